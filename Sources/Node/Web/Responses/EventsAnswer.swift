import API
import Cluster
import NodeRuntime

extension JobStanding {
    /// For a client that has missed events or reads the rest anew.
    init(_ job: JobView, hasGap: Bool) {
        self.init(
            job: "\(job.id)", state: job.state.rawValue, phase: "\(job.phase)", note: job.reason,
            cause: job.cause, run: Int(job.run), coordinator: "\(job.coordinator)", reload: hasGap)
    }
}

/// What happened to a job, as one answer: for jobs that have ended, and to begin with before a stream.
struct EventsAnswer: Encodable {
    private enum CodingKeys: CodingKey { case events, last }

    /// An event as in the stream.
    struct Item: Encodable {
        let id: String
        let event: String
        let data: ServerSentEvent.Fields
    }

    let standing: JobStanding
    let events: [Item]
    /// The last event that there is; nil: nobody remembers any.
    let last: String?

    /// - Parameter found: what happened after the last event that the client has; nil: nobody can tell.
    init(_ job: JobView, _ found: LiveEvents?) {
        standing = JobStanding(job, hasGap: found?.hasGap ?? false)
        events = (found?.events ?? []).map {
            Item(id: "\($0.id)", event: $0.what.name, data: ServerSentEvent.Fields(event: $0, job: job.id))
        }
        last = found.map { "\($0.last)" }
    }

    /// One object, that of the job with the events in it.
    func encode(to encoder: any Encoder) throws {
        try standing.encode(to: encoder)
        var keys = encoder.container(keyedBy: CodingKeys.self)
        try keys.encode(events, forKey: .events)
        try keys.encodeIfPresent(last, forKey: .last)
    }
}

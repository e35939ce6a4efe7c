import API
import Cluster
import NodeState

/// Builds the payload of a `state` event from the node's view of a job.
extension JobStateEvent {
    /// - Parameter hasGap: whether the client has missed events and must reload the job.
    init(_ job: JobView, hasGap: Bool) {
        self.init(
            job: "\(job.id)", state: job.state.rawValue, phase: "\(job.phase)", note: job.reason,
            cause: job.cause, run: Int(job.run), coordinator: "\(job.coordinator)", reload: hasGap)
    }
}

/// A job's past events as one JSON response. Clients use it for ended jobs, and before opening a stream.
struct EventsAnswer: Encodable {
    private enum CodingKeys: CodingKey { case events, last }

    /// An event as in the stream.
    struct Item: Encodable {
        let id: String
        let event: String
        let data: ServerSentEvent.Fields
    }

    let jobState: JobStateEvent
    let events: [Item]
    /// The id of the latest event; nil if no node has any.
    let last: String?

    /// - Parameter found: the events after the client's last one; nil if they are unavailable.
    init(_ job: JobView, _ found: LiveEvents?) {
        jobState = JobStateEvent(job, hasGap: found?.hasGap ?? false)
        events = (found?.events ?? []).map {
            Item(id: "\($0.id)", event: $0.what.name, data: ServerSentEvent.Fields(event: $0, job: job.id))
        }
        last = found.map { "\($0.last)" }
    }

    /// Encodes the job's state and its events as one flat object.
    func encode(to encoder: any Encoder) throws {
        try jobState.encode(to: encoder)
        var keys = encoder.container(keyedBy: CodingKeys.self)
        try keys.encode(events, forKey: .events)
        try keys.encodeIfPresent(last, forKey: .last)
    }
}

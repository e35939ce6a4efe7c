import API
import Cluster
import Foundation
import Hummingbird
import Logging
import NodeRuntime
import Synchronization

/// The event streams of jobs that somebody watches at this node. Each watched job is asked of its coordinator
/// a few times a second, however many watch it; with nobody left, the asking ends.
final class JobStreams: Sendable {
    /// Who watches one job here. All are told the same events, so who joins is given those before them.
    final class Watch: Sendable {
        let fan = EventFan()
        private let last = Mutex(LiveEventID.none)

        /// The last event that everybody was told.
        var told: LiveEventID { last.withLock { $0 } }

        /// A new client.
        ///
        /// - Parameters:
        ///   - id: the last event that it has; nil: it begins with the job as it stands.
        ///   - found: what happened after that; nil: nobody can tell.
        func join(
            _ job: JobView, after id: LiveEventID?, _ found: LiveEvents?, greeting: String = "",
            as client: EventClient = EventClient()
        ) -> EventClient {
            last.withLock { last -> EventClient in
                // With nobody else here, the telling goes on from where this client is.
                if fan.count == 0, let newest = found?.last ?? id { last = newest }
                let told = last
                var text = greeting
                let hasGap = found.map { $0.hasGap || $0.last < told } ?? false
                if let found, id != nil, !hasGap {
                    let missed = found.events.filter { $0.id <= told }
                    text += missed.map { ServerSentEvent.text($0, of: job.id) }.joined()
                } else {
                    // The client reads the whole state; this says from which event on it will hear.
                    let start: LiveEventID = found == nil ? (id ?? .none) : told
                    text += ServerSentEvent.text(
                        id: start, name: "state", data: JobStanding(job, hasGap: hasGap))
                }
                return fan.join(ByteBuffer(string: text), as: client)
            }
        }

        /// Tells everybody what happened after the event `asked`.
        ///
        /// - Returns: whether anything did.
        func tell(_ job: JobView, _ found: LiveEvents, after asked: LiveEventID) -> Bool {
            last.withLock { last -> Bool in
                // Somebody who joined meanwhile moved the place: the next question begins there.
                guard last == asked else { return false }
                last = found.last
                var text = found.events.map { ServerSentEvent.text($0, of: job.id) }.joined()
                if found.hasGap {
                    text = ServerSentEvent.text(
                        id: found.last, name: "state", data: JobStanding(job, hasGap: true))
                }
                if !text.isEmpty { fan.tell(ByteBuffer(string: text)) }
                return !text.isEmpty
            }
        }
    }

    /// How long an ended job's coordinator is asked for the last events.
    private static let afterglow = Duration.seconds(10)

    private let desk: any JobService
    private let watches = Mutex<[JobID: Watch]>([:])

    init(_ desk: any JobService) { self.desk = desk }

    /// Clients on all streams.
    var count: Int { watches.withLock { $0.values.reduce(0) { $0 + $1.fan.count } } }

    /// A stream of a job's events.
    ///
    /// - Parameters:
    ///   - id: the last event that the client has; nil: it begins with the job as it stands.
    ///   - client: who is told; a new one unless it hears of other things, too.
    func join(
        _ job: JobView, after id: LiveEventID?, as client: EventClient = EventClient()
    ) async -> EventClient {
        let (watch, isNew) = watches.withLock { watches -> (Watch, Bool) in
            if let watch = watches[job.id] { return (watch, false) }
            let watch = Watch()
            watches[job.id] = watch
            return (watch, true)
        }
        // A client of another node may have heard more than those here: they hear it first.
        if let id, id > watch.told, watch.fan.count > 0 { _ = await tellNews(of: job, watch) }
        var greeting = "retry: 1000\n\n"
        var found: LiveEvents?
        do { found = try await events(of: job, after: id) } catch {
            greeting += ": the coordinator cannot be reached\n\n"
        }
        let stream = watch.join(job, after: id, found, greeting: greeting, as: client)
        if isNew { Task { await self.follow(job.id, watch, isRunning: job.state == .running) } }
        return stream
    }

    /// What happened to a job after an event.
    ///
    /// - Parameter id: 0 as its number stands for all that is remembered, though the first ones may be gone.
    /// - Returns: nil when nobody can tell any more.
    /// - Throws: `BulkFailure` when the coordinator cannot be reached.
    func events(of job: JobView, after id: LiveEventID?) async throws -> LiveEvents? {
        try await desk.events(of: job, after: id.flatMap { $0.number == 0 ? nil : $0 } ?? .none)
    }

    /// Ends all streams.
    func finish() {
        for watch in watches.withLock({ Array($0.values) }) { watch.fan.finish() }
    }

    /// Asks for news while somebody listens. Many clients hear of several events at once, so that the number
    /// of writes stays in bounds. A job that has ended has no news until somebody resumes it.
    private func follow(_ id: JobID, _ watch: Watch, isRunning: Bool) async {
        var wasRunning = isRunning
        var (heard, quiet) = (ContinuousClock.now, ContinuousClock.now)
        var lonely = 0
        while lonely < 20 {
            let clients = watch.fan.count
            lonely = clients == 0 ? lonely + 1 : 0
            do { try await Task.sleep(for: clients > 200 ? .seconds(1) : .milliseconds(300)) } catch { break }
            if clients == 0 { continue }
            guard let job = await desk.job(id) else { break }
            if job.state == .running { heard = .now }
            defer { wasRunning = job.state == .running }
            if .now - heard < Self.afterglow, await tellNews(of: job, watch) {
                (heard, quiet) = (.now, .now)
            } else if wasRunning, job.state != .running, watch.told.number == 0 {
                // A job that ends within a moment leaves no events.
                let text = ServerSentEvent.text(
                    id: watch.told, name: "state", data: JobStanding(job, hasGap: true))
                watch.fan.tell(ByteBuffer(string: text))
            } else if .now - quiet > .seconds(10) {
                watch.fan.tell(ServerSentEvent.heartbeat)
                quiet = .now
            }
        }
        watches.withLock { $0[id] = nil }
        watch.fan.finish()
    }

    /// - Returns: whether there was any news.
    private func tellNews(of job: JobView, _ watch: Watch) async -> Bool {
        let asked = watch.told
        do {
            guard let found = try await desk.events(of: job, after: asked) else { return false }
            return watch.tell(job, found, after: asked)
        } catch {
            // The coordinator is gone or slow: another one is found, or it answers the next time.
            return false
        }
    }
}

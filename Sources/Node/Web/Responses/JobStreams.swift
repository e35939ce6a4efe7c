import API
import Cluster
import Foundation
import Hummingbird
import Logging
import NodeState
import Synchronization
import Threads

/// Serves the event streams of the jobs that clients watch through this node. Each watched job's coordinator
/// is polled a few times a second, however many clients there are, until the last one leaves.
final class JobStreams: Sendable {
    /// The subscribers of one job. All get the same broadcasts, so a new one first gets the events it missed.
    final class Watch: Sendable {
        let broadcaster: EventBroadcaster
        private let last = Mutex(LiveEventID.none)

        init(clock: NodeClock) { broadcaster = EventBroadcaster(clock: clock) }

        /// The id of the last event that was broadcast.
        var lastSent: LiveEventID { last.withLock { $0 } }

        /// Subscribes a client.
        ///
        /// - Parameters:
        ///   - id: the client's last event; nil to start with the job's current state.
        ///   - found: the events after `id`; nil if they are unavailable.
        func join(
            _ job: JobView, after id: LiveEventID?, _ found: LiveEvents?, preamble: String = "",
            as client: EventClient = EventClient()
        ) -> EventClient {
            last.withLock { last -> EventClient in
                // Without other subscribers, broadcasting continues from this client's position.
                if broadcaster.count == 0, let newest = found?.last ?? id { last = newest }
                let lastBroadcast = last
                var text = preamble
                let hasGap = found.map { $0.hasGap || $0.last < lastBroadcast } ?? false
                if let found, id != nil, !hasGap {
                    let missed = found.events.filter { $0.id <= lastBroadcast }
                    text += missed.map { ServerSentEvent.text($0, of: job.id) }.joined()
                } else {
                    // The client reloads the whole state; this id says where its stream starts.
                    let start: LiveEventID = found == nil ? (id ?? .none) : lastBroadcast
                    text += ServerSentEvent.text(
                        id: start, name: "state", data: JobStateEvent(job, hasGap: hasGap))
                }
                return broadcaster.join(ByteBuffer(string: text), as: client)
            }
        }

        /// Broadcasts the events after `position`, and returns whether there were any.
        func publish(_ job: JobView, _ found: LiveEvents, after position: LiveEventID) -> Bool {
            last.withLock { last -> Bool in
                // A client that joined meanwhile has moved the position; the next poll starts there.
                guard last == position else { return false }
                last = found.last
                var text = found.events.map { ServerSentEvent.text($0, of: job.id) }.joined()
                if found.hasGap {
                    text = ServerSentEvent.text(
                        id: found.last, name: "state", data: JobStateEvent(job, hasGap: true))
                }
                if !text.isEmpty { broadcaster.publish(ByteBuffer(string: text)) }
                return !text.isEmpty
            }
        }
    }

    /// How long an ended job's coordinator is asked for the last events.
    private static let gracePeriod = Duration.seconds(10)

    private let service: any JobService
    private let clock: NodeClock
    private let watches = Mutex<[JobID: Watch]>([:])

    init(_ service: any JobService, clock: NodeClock) {
        self.service = service
        self.clock = clock
    }

    /// Clients on all streams.
    var count: Int { watches.withLock { $0.values.reduce(0) { $0 + $1.broadcaster.count } } }

    /// Subscribes a client to a job's events.
    ///
    /// - Parameters:
    ///   - id: the client's last event; nil to start with the job's current state.
    ///   - client: the subscriber; pass an existing one to combine several streams.
    func join(
        _ job: JobView, after id: LiveEventID?, as client: EventClient = EventClient()
    ) async -> EventClient {
        let (watch, isNew) = watches.withLock { watches -> (Watch, Bool) in
            if let watch = watches[job.id] { return (watch, false) }
            let watch = Watch(clock: clock)
            watches[job.id] = watch
            return (watch, true)
        }
        // A client that comes from another node may be ahead, so the subscribers here catch up first.
        if let id, id > watch.lastSent, watch.broadcaster.count > 0 {
            _ = await publishNewEvents(of: job, watch)
        }
        var preamble = "retry: 1000\n\n"  // Browsers reconnect after this many milliseconds.
        var found: LiveEvents?
        do { found = try await events(of: job, after: id) } catch {
            preamble += ": the coordinator cannot be reached\n\n"
        }
        let stream = watch.join(job, after: id, found, preamble: preamble, as: client)
        if isNew { Task { await self.follow(job.id, watch, isRunning: job.state == .running) } }
        return stream
    }

    /// Returns the events of a job that follow the event `id`.
    ///
    /// - Parameter id: nil, or an id with the number 0, requests all events that are still kept.
    /// - Returns: nil if the job's events are no longer available.
    /// - Throws: `BulkFailure` when the coordinator cannot be reached.
    func events(of job: JobView, after id: LiveEventID?) async throws -> LiveEvents? {
        try await service.events(of: job, after: id.flatMap { $0.number == 0 ? nil : $0 } ?? .none)
    }

    /// Ends all streams.
    func finish() {
        for watch in watches.withLock({ Array($0.values) }) { watch.broadcaster.finish() }
    }

    /// Polls for events while there are subscribers. With many clients it polls less often, to bound the
    /// number of writes. An ended job has no new events until it is resumed.
    private func follow(_ id: JobID, _ watch: Watch, isRunning: Bool) async {
        var wasRunning = isRunning
        var lastActive = clock.now
        var lastWrite = clock.now
        var idlePolls = 0
        while idlePolls < 20 {
            let clients = watch.broadcaster.count
            idlePolls = clients == 0 ? idlePolls + 1 : 0
            do { try await clock.sleep(for: clients > 200 ? .seconds(1) : .milliseconds(300)) } catch {
                break
            }
            if clients == 0 { continue }
            guard let job = await service.job(id) else { break }
            if job.state == .running { lastActive = clock.now }
            defer { wasRunning = job.state == .running }
            if clock.now - lastActive < Self.gracePeriod, await publishNewEvents(of: job, watch) {
                lastActive = clock.now
                lastWrite = clock.now
            } else if wasRunning, job.state != .running, watch.lastSent.number == 0 {
                // A job that ends within a moment leaves no events.
                let text = ServerSentEvent.text(
                    id: watch.lastSent, name: "state", data: JobStateEvent(job, hasGap: true))
                watch.broadcaster.publish(ByteBuffer(string: text))
            } else if clock.now - lastWrite > .seconds(10) {
                watch.broadcaster.publish(ServerSentEvent.heartbeat)
                lastWrite = clock.now
            }
        }
        watches.withLock { $0[id] = nil }
        watch.broadcaster.finish()
    }

    /// Broadcasts the events that the subscribers lack, and returns whether there were any.
    private func publishNewEvents(of job: JobView, _ watch: Watch) async -> Bool {
        let position = watch.lastSent
        do {
            guard let found = try await service.events(of: job, after: position) else { return false }
            return watch.publish(job, found, after: position)
        } catch {
            // The coordinator is gone or slow. The next poll tries it again, or reaches its successor.
            return false
        }
    }
}

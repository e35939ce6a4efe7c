import Cluster
import Synchronization
import Threads
import Wire

/// A `PeerCall` under way. It has no thread: the link passes its frames in, and the clock its timeout.
final class PendingCall: Sendable {
    /// The ways to a node, which `BulkClient` provides.
    struct Route: Sendable {
        let node: NodeID
        /// Returns the link, which may still have to be dialled.
        let connect: @Sendable () -> BlockingFuture<BulkMultiplexer>
        /// Returns whether to dial again, given how long the node has been silent.
        let mayRetry: @Sendable (Duration) -> Bool
        /// Counts the bytes of a complete answer.
        let count: @Sendable (Int) -> Void
    }

    private struct State {
        /// Is nil once the call has ended.
        var report: (@Sendable (CallEvent) -> Void)?
        var lastHeard: NodeClock.Instant
        var stream: (link: BulkMultiplexer, number: UInt32)?
        var download: ResumableDownload
        var bytes: [UInt8] = []
    }

    /// The delay between two connection attempts.
    static let pause = Duration.milliseconds(200)

    private let request: BulkRequest
    private let limit: Int
    private let take: (@Sendable (UnsafeRawBufferPointer) -> Void)?
    private let route: Route
    private let clock: NodeClock
    private let state: Mutex<State>

    init<Answer>(
        _ call: PeerCall<Answer>, _ route: Route, clock: NodeClock,
        report: @escaping @Sendable (CallEvent) -> Void
    ) {
        request = call.request
        limit = call.limit
        take = call.take
        self.route = route
        self.clock = clock
        state = Mutex(
            State(report: report, lastHeard: clock.now, download: ResumableDownload(request, limit: limit)))
        watch(for: call.timeout, after: call.timeout)
        send()
    }

    /// Ends the call, with a report unless it is abandoned.
    func end(_ result: Result<[UInt8], BulkFailure>? = nil) {
        let last = state.withLock {
            exchange(&$0, with: State(lastHeard: $0.lastHeard, download: $0.download))
        }
        if let (link, number) = last.stream { link.forget(number) }
        if let result { last.report?(.ended(result)) }
    }

    private var silence: Duration? { state.withLock { $0.report == nil ? nil : clock.now - $0.lastHeard } }

    private func watch(for timeout: Duration, after span: Duration) {
        clock.after(span) { [weak self] in
            guard let self, let silence else { return }
            if silence < timeout { return watch(for: timeout, after: timeout - silence) }
            end(.failure(.unreachable(route.node)))
        }
    }

    private func send() {
        guard silence != nil else { return }
        route.connect().whenResolved { [self] link in
            do {
                guard silence != nil else { return }
                let link = try link.get()
                let number = try link.ask(state.withLock { $0.download.next }) { [self] in received($0) }
                state.withLock { $0.stream = (link, number) }
                if silence == nil { end() }
            } catch {
                if let failure = error as? BulkFailure { end(.failure(failure)) } else { retry() }
            }
        }
    }

    private func retry() {
        guard let silence, route.mayRetry(silence) else { return end(.failure(.unreachable(route.node))) }
        clock.after(Self.pause) { [self] in send() }
    }

    /// Handles a frame of the response, or the end of the link.
    private func received(_ frame: BulkMultiplexer.Frame?) {
        let node = route.node
        switch frame {
        case nil:
            // A command may have been executed already.
            if case .instruction = request { return end(.failure(.unreachable(node))) }
            // The answer to a repeated question may differ from the first.
            if take == nil {
                state.withLock { ($0.download, $0.bytes) = (ResumableDownload(request, limit: limit), []) }
            }
            retry()
        case .reply(.progress(let json)):
            // The progress of a later release still shows that the node works.
            let progress = (try? PeerJSON.decode(PeerProgress.self, from: json)) ?? PeerProgress()
            state.withLock { $0.lastHeard = clock.now }
            state.withLock { $0.report }?(.progress(progress))
        case .reply(let reply):
            // A header is no progress, because a node that cannot read its file sends it on every new link.
            advance { state throws(BulkFailure) in try state.download.answered(reply, by: node) }
        case .data(let bytes):
            advance { state throws(BulkFailure) in
                try state.download.received(bytes.count, from: node)
                state.lastHeard = clock.now
                if let take { take(bytes) } else { state.bytes.append(contentsOf: bytes) }
            }
        }
    }

    /// Applies a frame, unless the call has ended, and ends it if the answer is complete or invalid.
    private func advance(_ apply: (inout State) throws(BulkFailure) -> Void) {
        let result = state.withLock { state -> Result<[UInt8], BulkFailure>? in
            guard state.report != nil else { return nil }
            do throws(BulkFailure) { try apply(&state) } catch { return .failure(error) }
            guard state.download.isComplete else { return nil }
            route.count(state.download.position - state.download.start)
            return .success(state.bytes)
        }
        if let result { end(result) }
    }
}

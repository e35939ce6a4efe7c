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
    }

    private struct State {
        /// Is nil once the call has ended.
        var report: (@Sendable (CallEvent) -> Void)?
        var lastHeard: NodeClock.Instant
        var stream: (link: BulkMultiplexer, number: UInt32)?
        var length: Int?
        var bytes: [UInt8] = []
    }

    /// The delay between two connection attempts.
    static let pause = Duration.milliseconds(200)

    private let request: BulkRequest
    private let limit: Int
    private let route: Route
    private let clock: NodeClock
    private let state: Mutex<State>

    init<Answer>(
        _ call: PeerCall<Answer>, _ route: Route, clock: NodeClock,
        report: @escaping @Sendable (CallEvent) -> Void
    ) {
        request = call.request
        limit = call.limit
        self.route = route
        self.clock = clock
        state = Mutex(State(report: report, lastHeard: clock.now))
        watch(for: call.timeout, after: call.timeout)
        send()
    }

    /// Ends the call, with a report unless it is abandoned.
    func end(_ result: Result<[UInt8], BulkFailure>? = nil) {
        let last = state.withLock { exchange(&$0, with: State(lastHeard: $0.lastHeard)) }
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
                let number = try link.ask(request) { [self] in received($0) }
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

    /// Handles a part of the response, or the end of the link.
    private func received(_ part: BulkMultiplexer.Part?) {
        let node = route.node
        if part != nil { state.withLock { $0.lastHeard = clock.now } }
        switch part {
        case nil:
            // A command may have been executed already.
            if case .instruction = request { return end(.failure(.unreachable(node))) }
            state.withLock { ($0.length, $0.bytes) = (nil, []) }
            retry()
        case .reply(.progress(let json)):
            // The progress of a later release still shows that the node works.
            let progress = (try? PeerJSON.decode(PeerProgress.self, from: json)) ?? PeerProgress()
            state.withLock { $0.report }?(.progress(progress))
        case .reply(.follows(let length)):
            guard length <= limit else { return end(.failure(.tooLarge(node))) }
            state.withLock { $0.length = length }
            append([])
        case .data(let bytes): append(bytes)
        case .reply(.absent): end(.failure(.absent(node)))
        case .reply(.refused(let reason)): end(.failure(.refused(node, reason)))
        case .reply: end(.failure(.refused(node, "its reply does not match the request")))
        }
    }

    private func append(_ bytes: [UInt8]) {
        let result = state.withLock { state -> Result<[UInt8], BulkFailure>? in
            guard let length = state.length, state.bytes.count + bytes.count <= length else {
                return .failure(.tooLarge(route.node))
            }
            state.bytes += bytes
            return state.bytes.count == length ? .success(state.bytes) : nil
        }
        if let result { end(result) }
    }
}

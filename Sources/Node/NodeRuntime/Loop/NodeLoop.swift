public import Cluster
import Foundation
import NodeState
import NodeWork
public import Threads
import Transfers
import Wire

/// The event loop that drives the protocol's state machine, `Node`. It has a dedicated thread, an input queue
/// and one timer, so that rendering never delays gossip.
///
/// As `Node` requires, inputs are applied in arrival order and before the timer, and effects are performed in
/// order.
public final class NodeLoop: Sendable {
    /// The capacity of the input queue, which bounds memory. Further inputs are dropped, which the protocol
    /// tolerates like packet loss. The events of permits and names are kept, because nothing repeats them.
    static let maxWaiting = 65_536

    /// The node's clock, whose `protocolTime` the state machine gets.
    let clock: NodeClock
    private let state = Monitor(State())
    private let ended = DispatchSemaphore(value: 0)
    private let perform: @Sendable (Effect) -> Void

    private struct State {
        var startupInputs: [Input] = []
        var waiting: [Input] = []
        /// Each is called between the steps until it returns true.
        var readers: [@Sendable (Node) -> Bool] = []
        var isRunning = false
        var isStopped = false
        var dropped = 0
    }

    /// - Parameter perform: carries out one effect; called on the loop's thread, so it must not wait for
    ///   anything. Answers come back through `post`.
    public init(clock: NodeClock, perform: @escaping @Sendable (Effect) -> Void) {
        self.clock = clock
        self.perform = perform
    }

    /// Starts the thread. The node's first input is `.start`; what was posted before comes after it.
    ///
    /// - Parameter first: any number of inputs to follow `.start`. A node that heard others before it knew
    ///   its own disk would tell them that it has lost their mosaics.
    public func start(_ node: Node, first: [Input] = []) {
        state.withLock { state in
            state.isRunning = true
            state.startupInputs = [.start] + first
        }
        let thread = Thread { [self] in
            run(node)
            ended.signal()
        }
        thread.name = "arbutus protocol"
        thread.stackSize = 4 << 20
        thread.start()
    }

    /// Hands an input to the node; from any thread.
    public func post(_ input: Input) {
        let mustBeKept =
            switch input {
            case .permit, .name: true
            default: false
            }
        state.change { state in
            if state.waiting.count < Self.maxWaiting || mustBeKept {
                state.waiting.append(input)
            } else {
                state.dropped += 1
            }
        }
    }

    /// Calls `reader` with the node as it stands between two inputs, on the loop's thread: for views of
    /// members and jobs.
    public func ask(_ reader: @escaping @Sendable (Node) -> Void) {
        state.change {
            $0.readers.append { node in
                reader(node)
                return true
            }
        }
    }

    /// Blocks until `reader` finds a value in the protocol's state. Returns nil if a second passes first.
    func waitForState<T: Sendable>(_ reader: @escaping @Sendable (Node) -> T?) -> T? {
        let answer = BlockingFuture<T>()
        let end = clock.now + .seconds(1)
        state.change {
            $0.readers.append { [clock] node in
                guard let value = reader(node) else { return clock.now > end }
                answer.resolve(.success(value))
                return true
            }
        }
        return try? clock.wait(for: answer, atMost: .seconds(1))
    }

    /// Inputs that were dropped because too many waited.
    public var droppedInputs: Int { state.withLock { $0.dropped } }

    /// Ends the thread after the present input and waits for it; a loop that never started has none.
    public func stop() {
        let isRunning = state.change { state in
            state.isStopped = true
            return state.isRunning
        }
        guard isRunning else { return }
        ended.wait()
        ended.signal()
    }

    private func run(_ start: Node) {
        var node = start
        var unsatisfied: [@Sendable (Node) -> Bool] = []
        for input in state.withLock({ exchange(&$0.startupInputs, with: []) }) { step(&node, input) }
        while let (inputs, readers) = next(before: node.nextDeadline) {
            for input in inputs { step(&node, input) }
            if let deadline = node.nextDeadline, deadline <= clock.protocolTime { step(&node, .timer) }
            unsatisfied = (unsatisfied + readers).filter { !$0(node) }
        }
    }

    /// Waits for queued work. Returns empty lists at the deadline, and nil once the loop is stopped.
    private func next(before deadline: Instant?) -> ([Input], [@Sendable (Node) -> Bool])? {
        typealias Waiting = ([Input], [@Sendable (Node) -> Bool])
        let take = { (state: inout State) -> Waiting?? in
            guard !state.isStopped else { return .some(nil) }
            guard !state.waiting.isEmpty || !state.readers.isEmpty else { return nil }
            defer {
                state.waiting = []
                state.readers = []
            }
            return (state.waiting, state.readers)
        }
        guard let deadline else { return state.wait { take(&$0) } }
        let span = Duration.nanoseconds(max(0, (deadline - clock.protocolTime).nanoseconds))
        return clock.wait(on: state, atMost: span) { take(&$0) } ?? ([], [])
    }

    private func step(_ node: inout Node, _ input: Input) {
        for effect in node.step(input, at: clock.protocolTime) { perform(effect) }
    }
}

extension NodeLoop {
    /// Reads the protocol's state between two of its steps.
    func readState<T: Sendable>(_ reader: @escaping @Sendable (Node) -> T) async -> T {
        await withCheckedContinuation { continuation in ask { continuation.resume(returning: reader($0)) } }
    }

    /// Returns the live members, or nil if the protocol's thread does not respond, as during shutdown.
    ///
    /// It leaves out those that are not connected to this node and share no scenes, so that no search for a
    /// scene waits for them.
    func knownLiveMembers() -> [NodeID]? {
        readStateBlocking(within: .seconds(5)) { node in
            node.membership.table.rows.filter { row in
                row.status == .alive
                    && (node.membership.isConnected(to: row.id) || row.record.claim.engine?.sceneRoots != [])
            }.map(\.id)
        }
    }

    /// Returns the guests and the dial-only nodes, which may include this one, or none on a timeout.
    func guestsAndDialOnlyNodes() -> Set<NodeID> {
        readStateBlocking(within: .seconds(5)) { node in
            let records =
                node.membership.table.rows.map(\.record) + [node.membership.record].compactMap(\.self)
            return Set(
                records.filter { $0.isGuest || $0.claim.engine?.reachability?.isDialOnly == true }.map(\.id))
        } ?? []
    }

    /// Returns the live members, or none on a timeout, for callers that only look for a peer to ask.
    func liveMembers() -> [NodeID] { knownLiveMembers() ?? [] }

    /// Returns the offline members that may come back, or nil on a timeout.
    func missingMembers() -> OfflineProviders? { readStateBlocking { OfflineProviders($0) } }

    /// Returns a summary of the members, or nil on a timeout.
    func outline(localName: String) -> ClusterOutline? {
        readStateBlocking(within: .seconds(5)) { ClusterOutline($0, localName: localName) } ?? nil
    }

    /// Blocks to read the protocol's state between two of its steps. Returns nil on a timeout.
    ///
    /// The timeout is in real time, because it only guards against a thread that hangs or has stopped.
    func readStateBlocking<T: Sendable>(
        within span: Duration = .seconds(1), _ reader: @escaping @Sendable (Node) -> T
    ) -> T? {
        let answer = BlockingFuture<T>()
        ask { answer.resolve(.success(reader($0))) }
        guard let value = try? answer.wait(atMost: span) else { return nil }
        return value
    }
}

public import Cluster
import Foundation
import Threads

/// The one place that feeds a `Node` and carries out what it asks for: a thread of its own with a queue of
/// inputs and one timer, so that gossip never waits behind pixels.
///
/// It keeps the contract of `Node`: inputs go in as they came, all that wait before the timer, and effects
/// are carried out in order.
public final class NodeLoop: Sendable {
    /// Inputs that wait at most; what comes beyond is dropped, as a network drops packets. The protocol
    /// survives that, and memory stays bounded.
    static let maxWaiting = 65_536

    private let clock = MonotonicClock()
    private let state = Monitor(State())
    private let ended = DispatchSemaphore(value: 0)
    private let perform: @Sendable (Effect, NodeLoop) -> Void

    private struct State {
        var first: [Input] = []
        var waiting: [Input] = []
        var questions: [@Sendable (Node) -> Void] = []
        var isRunning = false
        var isStopped = false
        var dropped = 0
    }

    /// - Parameter perform: carries out one effect; called on the loop's thread, so it must not wait for
    ///   anything. Answers come back through `post`.
    public init(perform: @escaping @Sendable (Effect, NodeLoop) -> Void) { self.perform = perform }

    /// Starts the thread. The node's first input is `.start`; what was posted before comes after it.
    ///
    /// - Parameter first: follows `.start`, however long it is. A node that heard others before it knew its
    ///   own disk would tell them that it has lost their mosaics.
    public func start(_ node: Node, first: [Input] = []) {
        state.withLock { state in
            state.isRunning = true
            state.first = [.start] + first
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
        state.change { state in
            if state.waiting.count < Self.maxWaiting {
                state.waiting.append(input)
            } else {
                state.dropped += 1
            }
        }
    }

    /// Calls `question` with the node as it stands between two inputs, on the loop's thread: for views of
    /// members and jobs.
    public func ask(_ question: @escaping @Sendable (Node) -> Void) {
        state.change { $0.questions.append(question) }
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
        for input in state.withLock({ exchange(&$0.first, with: []) }) { step(&node, input) }
        while let (inputs, asked) = next(before: node.nextDeadline) {
            for input in inputs { step(&node, input) }
            if let deadline = node.nextDeadline, deadline <= clock.now { step(&node, .timer) }
            for question in asked { question(node) }
        }
    }

    /// What waits; empty lists when the deadline is reached first; nil when the loop is to end.
    private func next(before deadline: Instant?) -> ([Input], [@Sendable (Node) -> Void])? {
        typealias Waiting = ([Input], [@Sendable (Node) -> Void])
        let take = { (state: inout State) -> Waiting?? in
            guard !state.isStopped else { return .some(nil) }
            guard !state.waiting.isEmpty || !state.questions.isEmpty else { return nil }
            defer { (state.waiting, state.questions) = ([], []) }
            return (state.waiting, state.questions)
        }
        guard let deadline else { return state.wait { take(&$0) } }
        return state.wait(atMost: .nanoseconds(max(0, (deadline - clock.now).nanoseconds))) { take(&$0) } ?? (
            [], []
        )
    }

    private func step(_ node: inout Node, _ input: Input) {
        for effect in node.step(input, at: clock.now) { perform(effect, self) }
    }
}

import Foundation
import Synchronization

/// Runs all of a node's reading outside tasks, each inquiry on a thread of its own. `InquiryTurns` makes the
/// decisions.
public final class InquiryQueue: Sendable {
    /// Says whom an inquiry serves.
    public struct Owner: Sendable {
        let kind: InquiryTurns.Kind
        let user: String
        let session: String?
        let stop: StopSignal?
        let label: String?

        /// - Parameters:
        ///   - session: lets the user's next inquiry of that session cancel this one.
        ///   - stop: is set when the owner has gone.
        ///   - label: lets a client ask what the inquiry waits for.
        public init(
            _ kind: InquiryTurns.Kind, user: String = "", session: String? = nil, stop: StopSignal? = nil,
            label: String? = nil
        ) {
            self.kind = kind
            self.user = user
            self.session = session
            self.stop = stop
            self.label = label
        }
    }

    private struct Entry {
        let inquiry: Inquiry
        let label: String?
        let show: @Sendable (Wait?) -> Void
        let fail: @Sendable (InquiryFailure) -> Void
        let endObserving: (@Sendable () -> Void)?
    }

    private struct State {
        var turns: InquiryTurns
        var entries: [Int: Entry] = [:]
        var timer: Duration?
        /// The threads that are alive, including those of inquiries that have ended.
        var threadCount = 0
    }

    private let clock: NodeClock
    private let state: Monitor<State>
    private let lastID = Atomic(0)
    private let isClosed = Atomic(false)

    /// - Parameter functionSlots: how many inquiries may run Python at a time.
    public init(functionSlots: Int, clock: NodeClock) {
        self.clock = clock
        state = Monitor(State(turns: InquiryTurns(functionSlots: functionSlots)))
    }

    /// Queues an inquiry.
    ///
    /// - Parameters:
    ///   - show: receives the wait that users should see. It must neither block nor use this queue.
    ///   - done: is called once, even if the thread never returns from a read.
    public func start<Value: Sendable>(
        for owner: Owner, show: @escaping @Sendable (Wait?) -> Void = { _ in },
        _ work: @escaping @Sendable (Inquiry) throws -> Value,
        done: @escaping @Sendable (Result<Value, any Error>) -> Void
    ) {
        let id = lastID.add(1, ordering: .relaxed).newValue
        let inquiry = Inquiry { [weak self] in self?.handle($0, of: id) }
        let finish = { @Sendable (result: Result<Value, any Error>) in
            guard !inquiry.stop.set() else { return }
            inquiry.turns.signal()
            done(result)
        }
        let endObserving = owner.stop?.observe { inquiry.report(.cancelled) }
        state.withLock {
            $0.entries[id] = Entry(
                inquiry: inquiry, label: owner.label, show: show, fail: { finish(.failure($0)) },
                endObserving: endObserving)
        }
        inquiry.report(.added(owner.kind, user: owner.user, session: owner.session))
        if owner.stop?.isSet == true || isClosed.load(ordering: .acquiring) { inquiry.report(.cancelled) }
        guard !inquiry.stop.isSet else { return }
        state.withLock { $0.threadCount += 1 }
        let load = QueueLoad.named("\(owner.kind) inquiries")
        load.add()
        let thread = Thread { [state] in
            // Work without a client gives way to gossip (setpriority(2)). Child threads inherit that.
            if !owner.kind.hasClient { _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 5) }
            let turn = Result { try inquiry.awaitTurn() }
            load.begin()
            let result = Result {
                defer { load.end() }
                try turn.get()
                return try Inquiry.$current.withValue(inquiry) {
                    try Waits.observing(job: inquiry, { inquiry.report(.observed($0)) }) { try work(inquiry) }
                }
            }
            inquiry.report(.finished)
            finish(result)
            state.change { $0.threadCount -= 1 }
        }
        thread.name = "arbutus inquiry"
        thread.stackSize = 4 << 20
        thread.start()
    }

    /// Runs an inquiry, and returns its result.
    ///
    /// - Throws: `InquiryFailure`, and what `work` throws.
    public func run<Value: Sendable>(for owner: Owner, _ work: @escaping @Sendable (Inquiry) throws -> Value)
        async throws -> Value
    {
        try await withCheckedThrowingContinuation { continuation in
            start(for: owner, work) { continuation.resume(with: $0) }
        }
    }

    /// Returns what an inquiry with this label has been waiting for, if anything.
    public func wait(labelled label: String) -> Wait? {
        state.withLock { state in
            state.turns.items.first { $0.shown != nil && state.entries[$0.id]?.label == label }?.shown
        }
    }

    /// Cancels all inquiries, and waits for their threads unless a read hangs.
    public func shutDown() {
        isClosed.store(true, ordering: .releasing)
        for id in state.withLock({ $0.entries.keys.sorted(by: >) }) { handle(.cancelled, of: id) }
        while state.wait(atMost: .seconds(3), for: { $0.threadCount == 0 ? true : nil }) == nil,
            !HungReads.mayExist
        {}
    }

    private func handle(_ event: InquiryTurns.Event, of id: Int) {
        step { state, now in
            if case .finished = event { state.entries.removeValue(forKey: id)?.endObserving?() }
            return state.turns.handle(event, of: id, now: now)
        }
    }

    private func step(_ decide: (inout State, _ now: Duration) -> [InquiryTurns.Action]) {
        let failed = state.withLock { state in
            let now = clock.now.sinceBoot
            var failed: [(Entry, InquiryFailure)] = []
            for action in decide(&state, now) {
                switch action {
                case .start(let id): state.entries[id]?.inquiry.turns.signal()
                case .show(let id, let wait): state.entries[id]?.show(wait)
                case .fail(let id, let failure):
                    if let entry = state.entries.removeValue(forKey: id) { failed.append((entry, failure)) }
                }
            }
            if let deadline = state.turns.nextDeadline, state.timer.map({ deadline < $0 }) ?? true {
                state.timer = deadline
                clock.after(deadline - now) { [weak self] in
                    self?.step { state, now in
                        if state.timer == deadline { state.timer = nil }
                        return state.turns.advance(now: now)
                    }
                }
            }
            return failed
        }
        for (entry, failure) in failed {
            entry.endObserving?()
            entry.fail(failure)
        }
    }
}

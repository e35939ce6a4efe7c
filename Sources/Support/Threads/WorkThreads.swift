import Foundation

/// Threads that take orders from a queue, in the order in which they came: for work that blocks, on a disk, a
/// network or a processor.
public final class WorkThreads<Order: Sendable>: Sendable {
    private struct State: Sendable {
        var waiting: [Order] = []
        var isClosed = false
        var threads: Set<Int> = []
        /// The threads that wait for a read or for memory.
        var blocked: Set<Int> = []
        var started = 0
    }

    private let state = Monitor(State())
    private let name: String
    private let wanted: Int
    private let maxThreads: Int
    private let givesWay: Bool
    private let work: @Sendable (_ next: () -> Order?) -> Void

    /// - Parameters:
    ///   - name: of the threads, in debuggers.
    ///   - count: orders at work at a time, at least 1.
    ///   - givesWay: whether other threads of the process get a processor first, as gossip must beside pixel
    ///     work (a nice value of 5, setpriority(2)).
    ///   - replacesBlocked: whether a new thread takes the place of one that `Waits`, up to a bound.
    ///   - work: what a thread does: takes the next order until there is none.
    public init(
        _ name: String, count: Int, givesWay: Bool = false, replacesBlocked: Bool = false,
        work: @escaping @Sendable (_ next: () -> Order?) -> Void
    ) {
        (self.name, wanted, self.givesWay, self.work) = (name, max(1, count), givesWay, work)
        maxThreads = replacesBlocked ? 16 * wanted + 32 : wanted
        startThreads()
    }

    private func startThreads() {
        func take(_ state: inout State) -> Int? {
            guard !state.isClosed, state.threads.count < min(maxThreads, wanted + state.blocked.count) else {
                return nil
            }
            defer { state.started += 1 }
            return state.threads.insert(state.started).memberAfterInsert
        }
        while let number = state.withLock({ take(&$0) }) {
            let thread = Thread { [self] in run(number) }
            thread.name = "arbutus \(name) \(number)"
            thread.stackSize = 4 << 20
            thread.start()
        }
    }

    private func run(_ number: Int) {
        // On Linux 0 is the calling thread.
        if givesWay { _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 5) }
        Waits.observing { [self] wait in
            state.change {
                if wait != nil, $0.threads.contains(number) {
                    $0.blocked.insert(number)
                } else {
                    $0.blocked.remove(number)
                }
            }
            startThreads()
        } during: {
            work { next(for: number) }
        }
        state.change { _ = ($0.threads.remove(number), $0.blocked.remove(number)) }
    }

    /// Orders that wait.
    public var count: Int { state.withLock { $0.waiting.count } }

    /// - Returns: false when the threads have been told to end.
    @discardableResult
    public func add(_ order: Order) -> Bool {
        state.offer { state in
            guard !state.isClosed else { return false }
            state.waiting.append(order)
            return true
        }
    }

    /// Takes orders back that wait.
    public func remove(where isMeant: (Order) -> Bool) -> [Order] {
        state.withLock { state in
            let removed = state.waiting.filter(isMeant)
            state.waiting.removeAll(where: isMeant)
            return removed
        }
    }

    /// Takes no more orders.
    ///
    /// - Returns: those that waited, which nobody will do.
    @discardableResult
    public func close() -> [Order] {
        state.change { state in
            state.isClosed = true
            defer { state.waiting = [] }
            return state.waiting
        }
    }

    /// Waits until the threads have ended, which they do after `close` and what they have at work.
    /// A thread that is stuck in a read is left behind.
    public func wait() { state.wait { $0.threads == $0.blocked ? () : nil } }

    private func next(for number: Int) -> Order? {
        state.wait { state -> Order?? in
            // A thread that was replaced has returned, so one is too many.
            if state.threads.count > wanted + state.blocked.count, !state.blocked.contains(number) {
                state.threads.remove(number)
                return .some(nil)
            }
            guard state.waiting.isEmpty else { return .some(state.waiting.removeFirst()) }
            return state.isClosed ? .some(nil) : nil
        }
    }
}

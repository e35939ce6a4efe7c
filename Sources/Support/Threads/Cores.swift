import Synchronization

/// The cores that a process renders on. Those without a task of their own are lent to tasks that have work to
/// share, so a single task of many dates keeps all of them busy.
public final class Cores: Sendable {
    private struct State: Sendable {
        /// Threads at work, lent ones included.
        var busy = 0
        /// Started when a core is first lent.
        var threads: WorkThreads<@Sendable () -> Void>?
    }

    /// The steps of one call of `share`.
    private struct Steps {
        var next = 0
        var end: Int
        /// Lent threads that are at a step.
        var running = 0
    }

    private let count: Int
    private let givesWay: Bool
    private let state = Mutex(State())

    /// - Parameter givesWay: as for `WorkThreads`.
    public init(_ count: Int, givesWay: Bool = false) { (self.count, self.givesWay) = (count, givesWay) }

    deinit { _ = state.withLock { $0.threads?.close() } }

    /// Runs `body`, a task, on the calling thread and counts its core as busy meanwhile.
    public func working<T>(_ body: () throws -> T) rethrows -> T { try counting(1, body) }

    /// Runs `body`, in which a task waits: its core can be lent meanwhile.
    public func resting<T>(_ body: () throws -> T) rethrows -> T { try counting(-1, body) }

    /// Frees the core of a task that waits, or takes it back. Another thread calls this for the task.
    public func setWaiting(_ isWaiting: Bool) { state.withLock { $0.busy += isWaiting ? -1 : 1 } }

    private func counting<T>(_ change: Int, _ body: () throws -> T) rethrows -> T {
        state.withLock { $0.busy += change }
        defer { state.withLock { $0.busy -= change } }
        return try body()
    }

    /// Runs the steps `0..<count` on the calling thread and on cores that are or become spare. Steps begin in
    /// ascending order, and each that begins also ends before this returns, so one may wait for an earlier.
    ///
    /// - Parameter goesOn: asked on the calling thread before each of its steps, with the number of those
    ///   that have begun; after false no other begins.
    /// - Returns: whether all steps ran.
    @discardableResult
    public func share(
        _ count: Int, while goesOn: (_ begun: Int) -> Bool, _ step: @escaping @Sendable (Int) -> Void
    ) -> Bool {
        let steps = Monitor(Steps(end: count))
        while case let begun = steps.withLock({ $0.next }), begun < count, goesOn(begun) {
            guard let own = Self.take(steps, isLent: false) else { break }
            lend(upTo: count - own - 1) { [self, meter = TaskMeter.current, context = WorkContext()] in
                while !isOverbooked(), let number = Self.take(steps, isLent: true) {
                    context.run { if let meter { meter.measuring { step(number) } } else { step(number) } }
                    steps.change { $0.running -= 1 }
                }
            }
            step(own)
        }
        return steps.wait { steps in
            steps.end = steps.next
            return steps.running == 0 ? steps.next == count : nil
        }
    }

    private static func take(_ steps: Monitor<Steps>, isLent: Bool) -> Int? {
        steps.withLock { steps in
            guard steps.next < steps.end else { return nil }
            steps.next += 1
            if isLent { steps.running += 1 }
            return steps.next - 1
        }
    }

    /// Whether a task has begun on a core that is lent.
    private func isOverbooked() -> Bool { state.withLock { $0.busy > count } }

    private func lend(upTo wanted: Int, _ work: @escaping @Sendable () -> Void) {
        let (spare, threads) = state.withLock { state in
            let spare = max(0, min(wanted, count - max(1, state.busy)))
            state.busy += spare
            if spare > 0, state.threads == nil {
                state.threads = WorkThreads("worker lent", count: count - 1, givesWay: givesWay) { next in
                    while let work = next() { work() }
                }
            }
            return (spare, state.threads)
        }
        for _ in 0..<spare {
            guard let release = MemoryAccount.reserveForLentThread() else {
                state.withLock { $0.busy -= 1 }
                continue
            }
            threads?.add { [self] in
                work()
                release()
                state.withLock { $0.busy -= 1 }
            }
        }
    }
}

import Synchronization

/// Tracks the CPU cores that a process renders on. Idle cores are lent to tasks with parallel steps, so that
/// a single task with many dates keeps all cores busy.
public final class Cores: Sendable {
    private struct State: Sendable {
        /// The number of running threads, including lent ones.
        var busy = 0
        /// The helper threads, which start when a core is first lent.
        var threads: WorkThreads<@Sendable () -> Void>?
    }

    /// The progress of one parallel loop.
    private struct Steps {
        var next = 0
        var end: Int
        /// The number of lent threads that are running a step.
        var running = 0
    }

    private let count: Int
    private let hasLowPriority: Bool
    private let state = Mutex(State())

    /// - Parameter hasLowPriority: lowers the priority of the helper threads.
    public init(_ count: Int, hasLowPriority: Bool = false) {
        self.count = count
        self.hasLowPriority = hasLowPriority
    }

    deinit { _ = state.withLock { $0.threads?.close() } }

    /// Runs `body`, a task, on the calling thread and counts its core as busy meanwhile.
    public func withBusyCore<T>(_ body: () throws -> T) rethrows -> T { try counting(1, body) }

    /// Runs `body`, in which a task waits: its core can be lent meanwhile.
    public func withIdleCore<T>(_ body: () throws -> T) rethrows -> T { try counting(-1, body) }

    /// Frees the core of a task that waits, or takes it back. Another thread calls this for the task.
    public func setWaiting(_ isWaiting: Bool) { state.withLock { $0.busy += isWaiting ? -1 : 1 } }

    private func counting<T>(_ change: Int, _ body: () throws -> T) rethrows -> T {
        state.withLock { $0.busy += change }
        defer { state.withLock { $0.busy -= change } }
        return try body()
    }

    /// Runs the steps `0..<count` on the calling thread and on cores that are or become idle. Steps start in
    /// ascending order and end before this returns, so a step may wait for an earlier one.
    ///
    /// - Parameter shouldContinue: is called on the calling thread before each of its steps, with the number
    ///   of started steps. Once it returns false, no further step starts.
    /// - Returns: whether all steps ran.
    @discardableResult
    public func parallelFor(
        _ count: Int, while shouldContinue: (_ begun: Int) -> Bool, _ step: @escaping @Sendable (Int) -> Void
    ) -> Bool {
        let steps = Monitor(Steps(end: count))
        while case let begun = steps.withLock({ $0.next }), begun < count, shouldContinue(begun) {
            guard let callerStep = Self.take(steps, isLent: false) else { break }
            lend(upTo: count - callerStep - 1) { [self, meter = TaskMeter.current, context = WorkContext()] in
                while !isOverbooked(), let number = Self.take(steps, isLent: true) {
                    context.run { if let meter { meter.measuring { step(number) } } else { step(number) } }
                    steps.change { $0.running -= 1 }
                }
            }
            step(callerStep)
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

    /// Whether more threads are running than there are cores, as when a task starts while its core is lent.
    private func isOverbooked() -> Bool { state.withLock { $0.busy > count } }

    private func lend(upTo wanted: Int, _ work: @escaping @Sendable () -> Void) {
        let (spare, threads) = state.withLock { state in
            let spare = max(0, min(wanted, count - max(1, state.busy)))
            state.busy += spare
            if spare > 0, state.threads == nil {
                state.threads = WorkThreads("worker lent", count: count - 1, hasLowPriority: hasLowPriority) {
                    next in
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

public import Foundation

/// The source of all time in a node: timestamps, timeouts, pauses and timers. Tests pass a clock that they
/// can advance, so that they need not wait.
public struct NodeClock: Sendable {
    /// A point in time, counted from the machine's start. It includes the time in which the machine slept, so
    /// that a node notices having been suspended (Members.md, Stalls).
    public struct Instant: Hashable, Comparable, Sendable {
        public let sinceBoot: Duration

        public init(sinceBoot: Duration) { self.sinceBoot = sinceBoot }

        public static func < (a: Instant, b: Instant) -> Bool { a.sinceBoot < b.sinceBoot }

        public static func + (a: Instant, b: Duration) -> Instant { Instant(sinceBoot: a.sinceBoot + b) }

        public static func += (a: inout Instant, b: Duration) { a = a + b }

        public static func - (a: Instant, b: Duration) -> Instant { Instant(sinceBoot: a.sinceBoot - b) }

        public static func - (a: Instant, b: Instant) -> Duration { a.sinceBoot - b.sinceBoot }
    }

    /// The machine's clock.
    public static let system = NodeClock(
        now: {
            var time = timespec()
            clock_gettime(CLOCK_BOOTTIME, &time)
            return Instant(sinceBoot: .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec))
        }, date: { Date() }, longestPause: .seconds(86_400))

    private let readInstant: @Sendable () -> Instant
    private let readDate: @Sendable () -> Date
    private let longestPause: Duration

    /// - Parameter longestPause: how long a waiting thread may go without reading the clock again. It is
    ///   short for a clock that can jump.
    public init(
        now: @escaping @Sendable () -> Instant, date: @escaping @Sendable () -> Date, longestPause: Duration
    ) {
        readInstant = now
        readDate = date
        self.longestPause = longestPause
    }

    /// The time for measuring intervals. It never goes back.
    public var now: Instant { readInstant() }

    /// The calendar time, which an administrator may set back.
    public var date: Date { readDate() }

    /// The calendar time in seconds since 1970.
    public var unixTime: Double { date.timeIntervalSince1970 }

    /// The calendar time in seconds since 1970, rounded to milliseconds.
    public var timestamp: Double { (unixTime * 1000).rounded() / 1000 }

    /// Runs `work` on a queue after `span`.
    public func after(
        _ span: Duration, on queue: DispatchQueue = .global(), _ work: @escaping @Sendable () -> Void
    ) {
        run(at: now + span, on: queue, work)
    }

    /// Suspends the task for `span`.
    ///
    /// - Throws: `CancellationError`.
    public func sleep(for span: Duration) async throws {
        let deadline = now + span
        repeat { try await Task.sleep(for: pause(before: deadline)) } while now < deadline
    }

    /// Waits until a task has ended, but at most for `span`. The task goes on in any case.
    public func wait(for task: Task<Void, Never>, atMost span: Duration) async {
        guard span > .zero else { return }
        let timeout = Task { try await sleep(for: span) }
        Task {
            await task.value
            timeout.cancel()
        }
        _ = await timeout.result
    }

    /// Blocks the thread for `span`.
    public func block(for span: Duration) {
        let deadline = now + span
        while now < deadline { Thread.sleep(forTimeInterval: pause(before: deadline) / .seconds(1)) }
    }

    /// Waits until `body` returns a value for the state of a monitor. Returns nil on timeout.
    public func wait<State, Result>(
        on monitor: Monitor<State>, atMost span: Duration,
        for body: (inout sending State) -> sending Result?
    ) -> sending Result? {
        let deadline = now + span
        repeat {
            if let result = monitor.wait(atMost: pause(before: deadline), for: body) { return result }
        } while now < deadline
        return nil
    }

    /// Waits for the result of a future. Returns nil on timeout.
    public func wait<Value>(for future: BlockingFuture<Value>, atMost span: Duration) throws -> Value? {
        let deadline = now + span
        repeat {
            if let value = try future.wait(atMost: pause(before: deadline)) { return value }
        } while now < deadline
        return nil
    }

    private func run(at deadline: Instant, on queue: DispatchQueue, _ work: @escaping @Sendable () -> Void) {
        queue.asyncAfter(deadline: .now() + pause(before: deadline) / .seconds(1)) {
            if now < deadline { run(at: deadline, on: queue, work) } else { work() }
        }
    }

    private func pause(before deadline: Instant) -> Duration { min(max(.zero, deadline - now), longestPause) }
}

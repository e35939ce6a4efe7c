import Synchronization
package import Threads

/// Measures something on a disk that may hang. One measurement runs at a time, on a thread of its own, and
/// callers wait for it only briefly.
package final class DiskMeasurement<Value: Sendable>: Sendable {
    private struct State {
        var latest: (value: Value, at: NodeClock.Instant)?
        var running: (task: Task<Void, Never>, began: NodeClock.Instant)?
    }

    private let life: Duration
    private let timeout: Duration
    private let clock: NodeClock
    private let state = Mutex(State())
    private let queue = WorkQueue("disk measurements")

    /// - Parameter life: how long a value is used before the disk is measured again.
    package init(life: Duration, timeout: Duration = .seconds(2), clock: NodeClock) {
        self.life = life
        self.timeout = timeout
        self.clock = clock
    }

    /// Forgets the last value, so that the next call measures.
    func reset() { state.withLock { $0.latest = nil } }

    /// Returns a recent value. If the disk is slow to answer, it returns the last value, or nil without one.
    package func value(_ measure: @escaping @Sendable () -> Value) async -> Value? {
        let running = state.withLock { state in
            if state.running == nil, state.latest.map({ clock.now - $0.at >= life }) ?? true {
                state.running = (Task { await run(measure) }, clock.now)
            }
            return state.running
        }
        if let running { await clock.wait(for: running.task, atMost: timeout - (clock.now - running.began)) }
        return state.withLock { $0.latest?.value }
    }

    private func run(_ measure: @escaping @Sendable () -> Value) async {
        let value = await withCheckedContinuation { done in
            queue.async { done.resume(returning: measure()) }
        }
        state.withLock { $0 = State(latest: (value, clock.now)) }
    }
}

import Synchronization
package import Threads

/// Measures something on a disk that may hang. One measurement runs at a time, on a thread of its own, and
/// callers wait for it only briefly.
package final class DiskMeasurement<Value: Sendable>: Sendable {
    private struct State {
        var latest: (value: Value, at: NodeClock.Instant)?
        /// When the running measurement began, or nil if none runs.
        var began: NodeClock.Instant?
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
        let isDue = state.withLock { state in
            guard state.began == nil, state.latest.map({ clock.now - $0.at >= life }) ?? true else {
                return false
            }
            state.began = clock.now
            return true
        }
        if isDue {
            queue.async { [self] in
                let value = measure()
                state.withLock { $0 = State(latest: (value, clock.now)) }
            }
        }
        while let began = state.withLock({ $0.began }), clock.now - began < timeout, !Task.isCancelled {
            try? await clock.sleep(for: .milliseconds(2))
        }
        return state.withLock { $0.latest?.value }
    }
}

import Foundation
import Synchronization
public import Threads

/// A clock that a test advances by hand.
public final class TestClock: Sendable {
    private let offset = Mutex(Duration.zero)
    private let stoppedAt: (instant: NodeClock.Instant, date: Date)?

    /// - Parameter isRunning: whether real time passes too, as nodes with sockets need. Otherwise only
    ///   `advance` moves the clock.
    public init(isRunning: Bool = false) {
        stoppedAt = isRunning ? nil : (NodeClock.system.now, NodeClock.system.date)
    }

    /// The clock to pass to the code under test.
    public var clock: NodeClock {
        NodeClock(
            now: { (self.stoppedAt?.instant ?? NodeClock.system.now) + self.offset.withLock { $0 } },
            date: {
                (self.stoppedAt?.date ?? NodeClock.system.date) + self.offset.withLock { $0 } / .seconds(1)
            }, longestPause: .milliseconds(10))
    }

    /// Moves the clock forward. Timers and timeouts that are then due fire soon after, on their own threads.
    public func advance(by span: Duration) { offset.withLock { $0 += span } }
}

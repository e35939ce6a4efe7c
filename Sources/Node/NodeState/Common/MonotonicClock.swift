public import Cluster
import Foundation

/// The clock of the cluster protocol, which never uses wall-clock time. It counts nanoseconds since boot,
/// including sleep, so that a node notices having been suspended (Members.md, Stalls).
public struct MonotonicClock: Sendable {
    public init() {}

    /// The current time.
    public var now: Instant {
        var time = timespec()
        clock_gettime(CLOCK_BOOTTIME, &time)
        return Instant(nanoseconds: Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec))
    }
}

import TestSupport
import Testing

@testable import Files

/// Tests the adaptive limit on concurrent requests to a host, which falls on throttling and recovers on
/// success.
struct HostLimitTests {
    @Test func throttlingLowersTheLimitToWhatTheHostAccepts() {
        var limit = HostLimit(32)
        // The host accepts 6 of 32 requests; the refused ones wait for a free slot.
        for refused in 0..<26 { limit.recordThrottling(inFlight: 32 - refused) }
        expectEqual(limit.current, 6)
    }

    @Test func anUnreachedLimitFallsToNearTheActualConcurrency() {
        var limit = HostLimit(32)
        limit.recordThrottling(inFlight: 3)
        expectEqual(limit.current, 5)
        for _ in 0..<10 { limit.recordThrottling(inFlight: 1) }
        expectEqual(limit.current, 1)
    }

    @Test func successesRestoreTheConfiguredLimit() {
        var limit = HostLimit(4)
        limit.recordThrottling(inFlight: 4)
        for _ in 1..<3 * HostLimit.roundsBeforeIncrease { limit.recordResponse() }
        expectEqual(limit.current, 3)
        for _ in 0..<1000 { limit.recordResponse() }
        expectEqual(limit.current, 4)
    }
}

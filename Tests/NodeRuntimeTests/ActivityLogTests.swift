import API
import TestSupport
import Testing
import Threads

@testable import NodeRuntime

/// Tests that a node's cumulative CPU and network counters are turned into recent rates.
struct ActivityLogTests {
    @Test func totalsBecomeTheRatesOfTheLastFiveMinutes() {
        var totals = ActivityLog.Totals(time: NodeClock.Instant(sinceBoot: .zero))
        let log = ActivityLog(from: totals)
        for step in 1...70 {
            totals.time += .seconds(5)
            totals.cpuSeconds += 7.5
            totals.received += 5 * step
            log.add(totals)
        }
        expectEqual(log.activity.received, Array(11...70))
        expectTrue(Set(log.activity.cpu) == [1.5] && Set(log.activity.sent) == [0])
    }
}

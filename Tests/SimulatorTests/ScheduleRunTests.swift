import Simulator
import Testing

/// Tests schedules under deaths, splits, full restarts and wrong clocks.
@Suite struct ScheduleRunTests {
    @Test(arguments: UInt64(1)...24) func theInvariantsOfSchedulesHold(seed: UInt64) {
        #expect(ScheduleRun.violation(seed: seed).map { "\($0)" } == nil)
    }
}

import Simulator
import Testing

/// Tests a chain of schedules under deaths, splits, full restarts, wrong clocks and a changing catalogue.
@Suite struct ScheduleRunTests {
    @Test(arguments: UInt64(1)...24) func theInvariantsOfSchedulesHold(seed: UInt64) {
        var options = Simulation.Options()
        (options.seed, options.kinds, options.nodes) = (seed, [.names], seed == 1 ? 17 : 3 + Int(seed % 3))
        #expect(Simulation.run(options).violation.map { "\($0)" } == nil)
    }
}

import Simulator
import TestSupport
import Testing

/// Tests a chain of schedules under deaths, splits, full restarts, wrong clocks and a changing catalogue.
struct ScheduleRunTests {
    /// With seed 122, a wrong clock uses the id of a later update. With 20042, it replaces a version.
    @Test(arguments: Array(UInt64(1)...24) + [122, 20042]) func theInvariantsOfSchedulesHold(seed: UInt64) {
        var options = Simulation.Options()
        (options.seed, options.kinds, options.nodes) = (
            seed, [.names], seed > 24 ? 3 : seed == 1 ? 17 : 3 + Int(seed % 3)
        )
        expectEqual(Simulation.run(options).violation.map { "\($0)" }, nil)
    }
}

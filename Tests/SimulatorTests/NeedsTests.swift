import Cluster
import Simulator
import TestSupport
import Testing

/// Tests jobs that wait for their stages and for the results of other jobs.
struct NeedsTests {
    @Test func manyWaitingReadersLeaveRoomForTheStagesOfTheirInput() {
        var options = Simulation.Options()
        options.nodes = 2
        options.faultSpan = .seconds(20)
        options.jobs = (0...12).map { Workload(at: .seconds(5 + Double($0) / 100), machine: 0, costs: [1]) }
        options.jobs[0].stages = 2
        for reader in 1...12 { options.jobs[reader].inputs = [0] }
        let report = Simulation.run(options)
        expectEqual(report.violation.map { "\($0)" }, nil)
        expectEqual(report.completedJobs, 15)
    }

    @Test(arguments: UInt64(1)...12) func needsAreMetUnderOtherFaults(seed: UInt64) {
        var options = Simulation.Options.mixed(seed: seed)
        options.nodes = seed == 1 ? 18 : min(options.nodes, 5)
        options.faultSpan = .seconds(120)
        options.kinds.append(.needs)
        expectEqual(Simulation.run(options).violation.map { "\($0)" }, nil)
    }
}

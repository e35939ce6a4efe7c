import Cluster
import Simulator
import TestSupport
import Testing

/// Tests that the tasks of a user's function run only on nodes with the job's Python environment.
struct PythonEnvironmentTests {
    private func options(seed: UInt64, pythons: [Int: UInt64]) -> Simulation.Options {
        var options = Simulation.Options()
        (options.nodes, options.seed, options.slots, options.pythons) = (5, seed, 1, pythons)
        var job = Workload(at: .seconds(5), machine: 0, costs: [Double](repeating: 1, count: 60))
        job.python = 7
        options.jobs = [job]
        return options
    }

    @Test(arguments: UInt64(1)...4)
    func onlyMatchingNodesShareTheWork(seed: UInt64) throws {
        let outcome = Simulation.runJob(
            options(seed: seed, pythons: [1: 7, 2: 8, 3: 7]), limit: .seconds(90))
        expectEqual(outcome.violation, nil)
        #expect((30..<36).contains(try unwrap(outcome.makespan).seconds))
    }

    @Test func theJobWaitsWhileNoNodeMatches() {
        let outcome = Simulation.runJob(options(seed: 1, pythons: [1: 8]), limit: .seconds(90))
        expectTrue(outcome.violation == nil && outcome.makespan == nil)
    }
}

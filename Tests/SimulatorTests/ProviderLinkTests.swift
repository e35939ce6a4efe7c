import Cluster
import TestSupport
import Testing

@testable import Figures
@testable import Simulator

/// Tests jobs whose scenes are on one node with a slow link, as in the workload `deep` of the benchmarks.
struct ProviderLinkTests {
    /// Returns the seconds that 16 tasks with 200 MB each take on nodes of a tenth of a core at 100 Mb/s.
    private func seconds(nodes: Int) throws -> Double {
        var job = Figures.JobCase()
        (job.nodes, job.speeds, job.link) = (nodes, [0.1], .gigabits(0.1))
        var options = job.options(seed: 1)
        options.dataCosts = DataCosts()
        let task = VirtualTask(seconds: 1.2, inputBytes: 200_000_000, resultBytes: 1_000_000)
        options.jobs = [
            Workload(at: .seconds(3), machine: 0, tasks: Array(repeating: task, count: 16), inputsAt: 0)
        ]
        let outcome = Simulation.runJob(options, limit: job.limit)
        expectEqual(outcome.violation, nil)
        return try unwrap(outcome.makespan).seconds
    }

    @Test func moreNodesDoNotSlowTheJob() throws {
        var best = try seconds(nodes: 1)
        for nodes in [2, 4, 8] {
            let time = try seconds(nodes: nodes)
            #expect(time <= 1.1 * best, "\(nodes) nodes")
            best = min(best, time)
        }
    }
}

import Cluster
import Simulator
import TestSupport
import Testing

/// Tests fair scheduling between users: many jobs of one owner must not starve the job of another.
struct OwnerTests {
    /// Returns the duration of a small job that is submitted after `count` large jobs of `owner`.
    private func seconds(beside count: Int, of owner: String, nodes: Int, seed: UInt64) -> Double {
        var options = Simulation.Options()
        (options.nodes, options.seed, options.slots, options.cores) = (nodes, seed, 1 + Int(seed % 2), 2)
        options.jobs = (0...count).map { number in
            let costs = [Double](repeating: 1, count: number == 0 ? 24 : 400)
            var job = Workload(at: .seconds(number == 0 ? 15 : 5), machine: number % nodes, costs: costs)
            job.owner = number == 0 ? "small" : owner
            return job
        }
        // There are no faults, so the simulation can end with the small job.
        options.faultSpan = .seconds(15)
        let outcome = Simulation.runJob(options, limit: .seconds(105))
        expectEqual(outcome.violation, nil)
        return outcome.makespan?.seconds ?? .infinity
    }

    @Test(arguments: [(1, UInt64(2)), (3, 1)])
    func twentyJobsOfOneOwnerDelayAnotherNoMoreThanOne(nodes: Int, seed: UInt64) {
        expectTheDelayOfOneJob(beside: 20, nodes: nodes, seed: seed)
    }

    @Test(.tags(.nightly), arguments: [1, 3, 5], [UInt64(1), 2])
    func aHundredJobsOfOneOwnerDelayAnotherNoMoreThanOne(nodes: Int, seed: UInt64) {
        expectTheDelayOfOneJob(beside: 100, nodes: nodes, seed: seed)
    }

    private func expectTheDelayOfOneJob(beside count: Int, nodes: Int, seed: UInt64) {
        let times = [0, 1, count].map { seconds(beside: $0, of: "large", nodes: nodes, seed: seed) }
        // A task that runs is not interrupted.
        expectTrue(times[2] <= times[1] + 1.1 && times[1] <= 2 * times[0] + 2, "\(times)")
    }

    @Test func theJobsOfOneOwnerKeepTheirOrder() {
        expectEqual(seconds(beside: 20, of: "small", nodes: 1, seed: 1), .infinity)
    }
}

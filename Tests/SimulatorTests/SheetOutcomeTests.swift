import Cluster
import TestSupport
import Testing

@testable import Simulator

/// Tests that a mosaic which is cut into sheets (child jobs) spreads its work and files over the simulated
/// nodes.
struct SheetOutcomeTests {
    @Test func sheetsShareTheDisksAndTheWork() throws {
        var options = Simulation.Options()
        (options.nodes, options.seed, options.kinds, options.warm) = (4, 1, [], true)
        (options.cores, options.slots, options.link) = (2, 3, .gigabits(1))
        options.faultSpan = .seconds(2)
        let task = VirtualTask(seconds: 1, predicted: 1, inputBytes: 0, resultBytes: 1_000_000)
        options.jobs = [Workload(at: .seconds(3), machine: 0, tasks: Array(repeating: task, count: 385))]
        options.jobs[0].sheets = 12
        let outcome = Simulation.runSheets(options, limit: .seconds(600))
        expectEqual(outcome.violation, nil)
        let time = try unwrap(outcome.makespan)
        expectEqual(outcome.ideal, .seconds(48.125))
        expectTrue(time > outcome.ideal && time < .seconds(96))
        // The sheets total 384 MB, and each is stored on two disks.
        let largest = try unwrap(outcome.disks.max())
        expectTrue(largest < 384_000_000 && outcome.disks.reduce(0, +) >= 384_000_000)
    }
}

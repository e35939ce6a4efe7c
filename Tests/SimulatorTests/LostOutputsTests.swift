import Cluster
import Testing

@testable import Simulator

@Suite struct LostOutputsTests {
    /// A mosaic is published with its first copy. When that dies with the coordinator before the second one
    /// is made, the results of all tasks are still on other nodes.
    @Test(arguments: 1...4) func aMosaicThatDiedWithItsCoordinatorCostsNoTaskTwice(seed: UInt64) throws {
        var options = Simulation.Options()
        (options.nodes, options.seed) = (4, seed)
        options.faultSpan = .seconds(4)
        options.joinSpan = .milliseconds(100)
        options.link = .gigabits(0.1)
        options.jobs = [Workload(at: .seconds(3), machine: 0, costs: Array(repeating: 1, count: 32))]
        let simulation = Simulation(options)
        simulation.strike()
        let (world, job) = (simulation.world, Workload.id(0))

        func isComplete(_ machine: Machine) -> Bool {
            guard case .complete? = machine.node.jobs?.book[job]?.state.manifest else { return false }
            return machine.isRunning
        }
        func run(until isTrue: () -> Bool) {
            let end = world.time + 300_000_000_000
            while !isTrue(), world.time < end { simulation.go(on: .milliseconds(10)) }
        }

        run { world.machines.contains(where: isComplete) }
        let coordinator = try #require(world.machines.first(where: isComplete))
        #expect(world.machines.count { !$0.work.outputsByJob.isEmpty } == 1, "the second copy was quicker")
        let before = world.meter.runs
        world.crash(coordinator)
        let left = world.machines.filter(\.isRunning).map { machine in
            "\(machine.index): \(TaskSet(machine.work.blobs.values.flatMap(\.keys)))"
        }
        simulation.go(on: .seconds(20))
        let other = try #require(world.machines.first { $0.isRunning })
        world.strike(.ask(job: 0, other.index, .resume))
        simulation.go(on: .seconds(1))
        run { world.machines.count { $0.isRunning && !$0.work.outputsByJob.isEmpty } >= 2 }

        #expect(isComplete(other))
        #expect(world.meter.runs.count == 32)
        let again = world.meter.runs.filter { $0.value != before[$0.key] }.keys.map(\.task.index).sorted()
        #expect(again == [], "blobs were on machines \(left), \(other.index) goes on")
        #expect(world.checks.violation == nil)
    }
}

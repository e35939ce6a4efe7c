import Cluster
import TestSupport
import Testing

@testable import Simulator

/// Tests that simulations are deterministic, and that a simulated cluster converges and detects failed nodes.
struct SimulationTests {
    @Test(arguments: [1, 2, 3, 5, 20])
    func aClusterWithoutFaultsConverges(nodes: Int) {
        var options = Simulation.Options()
        options.nodes = nodes
        options.faultSpan = .seconds(20)
        let report = Simulation.run(options)
        expectEqual(report.violation, nil)
        expectEqual(report.falseDeaths, 0)
        expectEqual(report.convergedAfter, .seconds(1))
    }

    /// The seed alone determines the run (invariant S14 of Invariants.md).
    @Test func theSameSeedGivesTheSameTrace() {
        var options = Simulation.Options.mixed(seed: 29)
        options.nodes = 6
        let first = Simulation.run(options)
        expectEqual(first.trace, Simulation.run(options).trace)
        options.seed = 30
        #expect(first.trace != Simulation.run(options).trace)
    }

    /// Runs a sample of the seeds of `scripts/fuzz-seeds`, with all kinds of faults.
    @Test(arguments: [5, 16, 24, 33, 60, 65, 1258, 2000, 2001, 2002])
    func mixedFaultsBreakNothing(seed: UInt64) {
        var options = Simulation.Options.mixed(seed: seed)
        options.nodes = min(options.nodes, 8)
        let report = Simulation.run(options)
        expectEqual(report.violation, nil, "\(options.command)")
    }

    /// All nodes of a small cluster detect a crashed host within nine seconds.
    @Test(arguments: [2, 3, 7])
    func aSilentCrashIsKnownSoon(nodes: Int) {
        var options = Simulation.Options()
        options.nodes = nodes
        options.faultSpan = .seconds(60)
        options.extra = [ScheduledFault(at: .seconds(30), .crash(nodes - 1))]
        let report = Simulation.run(options)
        expectEqual(report.detections.count, 1)
        #expect(report.detections.allSatisfy { $0.kind == "crash" && $0.span < .seconds(9) })
    }

    /// Every node knows how another one ended, also those that heard of it by gossip.
    @Test(arguments: [4, 20])
    func aShutdownIsToldApartFromACrashEverywhere(nodes: Int) {
        var options = Simulation.Options()
        options.nodes = nodes
        options.faultSpan = .seconds(60)
        options.extra = [
            ScheduledFault(at: .seconds(30), .farewell(nodes - 1, .restarting)),
            ScheduledFault(at: .seconds(30), .crash(nodes - 2)),
        ]
        let simulation = Simulation(options)
        simulation.runFaults()
        let machines = simulation.world.machines
        for machine in machines.dropLast(2) {
            let table = machine.node.membership.table
            let ends = machines.suffix(2).map { table[$0.identity.id] }
            expectEqual(ends.map { $0?.status }, [.dead, .dead])
            expectEqual(ends.map { $0?.hasShutDown }, [false, true])
        }
    }

    /// A killed process is found out by its ring neighbour's link.
    @Test(arguments: [2, 3, 7])
    func aKilledProcessIsKnownSooner(nodes: Int) {
        var options = Simulation.Options()
        options.nodes = nodes
        options.faultSpan = .seconds(60)
        options.extra = [ScheduledFault(at: .seconds(30), .kill(nodes - 1))]
        let report = Simulation.run(options)
        #expect(report.detections.allSatisfy { $0.kind == "kill" && $0.span < .seconds(4) })
    }
}

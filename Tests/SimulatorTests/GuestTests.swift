import Cluster
import TestSupport
import Testing

@testable import Simulator

/// Tests guests, the temporary nodes that only render tasks. Losing them must lose no job and no output
/// (invariant S16 of Invariants.md).
struct GuestTests {
    private let job = Workload.id(0)

    /// Simulates six machines with faults at the given seconds. The first `hosts` are regular nodes, the rest
    /// are guests, and the last one gets the job after three seconds.
    private func run(
        hosts: Int, sheets: Int = 0, for seconds: Int = 70, _ faults: [(Double, Fault)]
    ) -> Simulation {
        var options = Simulation.Options()
        (options.nodes, options.hosts, options.seeds) = (6, hosts, 1)
        (options.joinSpan, options.faultSpan) = (.milliseconds(100), .seconds(seconds))
        options.jobs = [Workload(at: .seconds(3), machine: 5, costs: Array(repeating: 1, count: 49))]
        options.jobs[0].sheets = sheets
        options.extra = faults.map { ScheduledFault(at: .seconds($0.0), $0.1) }
        let simulation = Simulation(options)
        simulation.runFaults()
        return simulation
    }

    /// Expects that the job and its sheets completed in their first run, and that each regular node has all
    /// files.
    private func expectKept(_ simulation: Simulation, hosts: Int, sheets: Int = 0) throws {
        expectEqual(simulation.world.checks.violation, nil)
        let table = try unwrap(simulation.world.machines[0].node.jobs?.jobTable)
        let all = [try unwrap(table[job])] + table.children(of: job)
        expectEqual(all.count, 1 + sheets)
        for header in all {
            let files = try unwrap(header.files)
            expectTrue(header.isComplete && header.state.run == .first)
            for host in simulation.world.machines.prefix(hosts) {
                expectTrue(
                    files.contents.allSatisfy(host.work.has)
                        && files.outputs.map(host.work.hasOutputs) == true)
            }
        }
    }

    /// The crash times range from just after a guest accepts the job until after its end.
    @Test(arguments: [(1, 0), (2, 0), (1, 6), (2, 6)], [3.3, 4.5, 6, 7.5, 8.2, 20])
    func losingAllGuestsAtOnceLosesNothing(cluster: (hosts: Int, sheets: Int), at moment: Double) throws {
        let faults = (cluster.hosts..<6).map { (moment, Fault.crash($0)) }
        let simulation = run(hosts: cluster.hosts, sheets: cluster.sheets, faults)
        try expectKept(simulation, hosts: cluster.hosts, sheets: cluster.sheets)
    }

    @Test func guestsRenderAndHoldNothing() throws {
        let simulation = run(hosts: 1, for: 10, [])
        try expectKept(simulation, hosts: 1)
        let (host, guests) = (simulation.world.machines[0], simulation.world.machines.dropFirst())
        let header = try unwrap(host.node.jobs?.jobTable[job])
        expectTrue(header.outputReplicas == [host.identity.id] && header.termState.recordReplicas == [])
        #expect(guests.allSatisfy { !$0.work.blobs.isEmpty && $0.work.outputsByJob.isEmpty })
    }

    /// The only regular node returns while the guests are working, or after they have finished.
    @Test(arguments: [14.0, 40]) func guestsStandInAndGiveEverythingBack(at moment: Double) throws {
        let slow = (1..<6).map { (0.0, Fault.slow($0, 4)) }
        let end = (1..<6).map { (moment + 20, Fault.crash($0)) }
        let simulation = run(hosts: 1, for: 90, slow + [(5, .kill(0)), (moment, .start(0))] + end)
        try expectKept(simulation, hosts: 1)
    }

    @Test func guestsOfAnotherEngineDoNotDecideWhereAJobRuns() throws {
        try expectKept(run(hosts: 1, (1..<6).map { (0, .engine($0, 2)) }), hosts: 1)
    }

    @Test func deadGuestsAreNotMissedAndSoonForgotten() {
        let simulation = run(hosts: 1, for: 50, (1..<6).map { (10, .crash($0)) })
        let host = simulation.world.machines[0]
        expectEqual(host.node.membership.table.count(.dead), 5)
        expectTrue(host.node.membership.suspectedPartition == nil && host.node.membership.absentees == [])
        expectTrue(host.node.membership.missingPeers == [] && host.disk.content.peers == [])
        simulation.run(for: .seconds(100))
        expectEqual(host.node.membership.table.count, 0)
    }

    /// A guest gets the job while the only regular node is suspected to be down.
    @Test(arguments: [2.0, 2.5]) func aGuestWaitsForASuspectNode(since moment: Double) throws {
        try expectKept(run(hosts: 1, [(moment - 1, .stall(0, .seconds(5)))]), hosts: 1)
    }

    @Test func theLastNodeDoesNotLeaveItsMosaicToGuests() {
        let simulation = run(hosts: 1, for: 40, [(20, .drain(0, isReplaced: false))])
        expectTrue(simulation.world.machines[0].isRunning && !simulation.world.machines[0].node.isDraining)
    }

    @Test(arguments: [7, 12, 21] as [UInt64]) func mixedFaultsLoseNothing(seed: UInt64) {
        var options = Simulation.Options.mixed(seed: seed)
        (options.nodes, options.faultSpan) = (6, .seconds(120))
        options.kinds = options.kinds.filter { $0 != .guests } + [.guests]
        expectEqual(Simulation.run(options).violation, nil, "\(options.command)")
    }
}

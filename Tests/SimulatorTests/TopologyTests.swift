import Cluster
import TestSupport
import Testing

@testable import Simulator

/// Tests jobs on networks with firewalls, faulty paths, a slow link and changing addresses.
struct TopologyTests {
    private static let submission = Span.seconds(8)

    /// Returns a scenario whose nodes test their connections. Machine 0 gets a job of equal tasks.
    private func scenario(
        _ shape: OutputShape = .onePiece, nodes: Int, hosts: Int? = nil, tasks: Int,
        of task: VirtualTask = VirtualTask(seconds: 2), from begin: Span = .zero, _ faults: [TopologyFault]
    ) -> Scenario {
        Scenario(shape, seed: 1) { options in
            options.nodes = nodes
            options.hosts = hosts
            options.jobs[0].at = Self.submission
            options.jobs[0].tasks = Array(repeating: task, count: tasks)
            // A run without faults needs an entry too, or its nodes would not test their connections.
            options.extra = ([.slowLink(nil)] + faults).map { ScheduledFault(at: begin, .topology($0)) }
        }
    }

    /// Completes the job, and returns the seconds since its submission.
    private func seconds(_ scenario: Scenario) throws -> Double {
        try scenario.runToCompletion()
        return (Span(nanoseconds: scenario.world.time) - Self.submission).seconds
    }

    // MARK: Firewalls

    @Test(arguments: Firewall.allCases) func guestsBehindFirewallsDoTheirShare(_ firewall: Firewall) throws {
        let open = try seconds(scenario(nodes: 9, hosts: 3, tasks: 36, []))
        let closed = scenario(nodes: 9, hosts: 3, tasks: 36, (3..<9).map { .firewall($0, firewall) })
        #expect(try seconds(closed) <= 1.25 * open)
        let guests = closed.world.machines[3...]
        #expect(guests.allSatisfy { $0.reachability?.isDialOnly == true })
        #expect(guests.reduce(0) { $0 + (closed.world.meter.startedTasks[$1.index]?.count ?? 0) } >= 12)
        expectEqual(closed.world.checks.falseDeaths, 0)
    }

    @Test(arguments: [OutputShape.onePiece, .series])
    func aJobAtADialOnlyNodeLeavesAReplicaOnTheOpenNode(_ shape: OutputShape) throws {
        let scenario = scenario(shape, nodes: 3, tasks: 12, [.firewall(0, .stateful), .firewall(2, .nat)])
        try scenario.runToCompletion()
        #expect(scenario.isReplicated)
        #expect(scenario.files.allSatisfy(scenario.world.machines[1].work.hasOutputs))
    }

    @Test func aNodeIsOpenAgainWhenItsFirewallIsGone() throws {
        let scenario = scenario(nodes: 3, tasks: 1, [.firewall(2, .stateful)])
        let machine = scenario.world.machines[2]
        try scenario.runToCompletion()
        expectEqual(machine.reachability?.isDialOnly, true)
        scenario.world.inject(.topology(.firewall(2, nil)))
        scenario.simulation.run(for: .seconds(15))
        expectEqual(machine.reachability?.hasFaults, false)
    }

    // MARK: A second site

    private static let secondSite = TopologyFault.slowLink(
        SlowLink(far: [4, 5, 6, 7], roundTrip: .milliseconds(40), bytesPerSecond: 1_250_000))

    @Test(arguments: [OutputShape.onePiece, .series]) func farNodesDoNotSlowAJob(_ shape: OutputShape) throws
    {
        let task = VirtualTask(seconds: 1, resultBytes: 1_000_000)
        let near = try seconds(scenario(shape, nodes: 4, tasks: 48, of: task, []))
        let both = scenario(shape, nodes: 8, tasks: 48, of: task, [Self.secondSite])
        #expect(try seconds(both) <= 1.2 * near)
        expectEqual(both.world.checks.falseDeaths, 0)
    }

    /// The four near nodes alone would compute for 30 s.
    @Test func farNodesSpeedUpLongTasksWithLittleData() throws {
        let task = VirtualTask(seconds: 5, resultBytes: 10_000)
        #expect(try seconds(scenario(nodes: 8, tasks: 48, of: task, [Self.secondSite])) < 27)
    }

    // MARK: Faulty paths

    /// The fault begins during the job, which would take 7 s without it.
    @Test(arguments: PathFault.allCases, [OutputShape.onePiece, .series])
    func aJobGoesAroundAFaultyPath(_ fault: PathFault, _ shape: OutputShape) throws {
        let scenario = scenario(shape, nodes: 4, tasks: 24, from: .seconds(11), [.path(0, 3, fault)])
        #expect(try seconds(scenario) < 7 + 30)
        #expect(scenario.isReplicated)
    }

    /// Neither node can tell the other over a link that it cannot dial it.
    @Test func twoNodesBothFindOutThatLargePacketsAreDropped() throws {
        let scenario = scenario(nodes: 2, tasks: 12, from: .seconds(11), [.path(0, 1, .dropsLargePackets)])
        #expect(try seconds(scenario) < 12 + 30)
        let machines = scenario.world.machines
        try scenario.run {
            !machines[0].node.membership.isConnected(to: machines[1].identity.id)
                && !machines[1].node.membership.isConnected(to: machines[0].identity.id)
        }
    }

    @Test func aJobNamesTheLinkThatItCannotGoAround() throws {
        var options = FaultScenarios.jobBehindACut(nil)
        options.faultSpan = .seconds(32)
        let simulation = Simulation(options)
        simulation.runFaults()
        let machines = simulation.world.machines
        let reason = try unwrap(machines[0].node.jobs?.jobTable[Workload.id(0)]?.reason)
        expectEqual(reason.code, .waitingForLink)
        expectEqual(reason.nodes, [machines[0].identity.id, machines[2].identity.id])
        simulation.heal()
        #expect(simulation.awaitConvergence() != nil)
        expectEqual(simulation.completedJobs, 1)
    }

    // MARK: Addresses

    @Test func aNewAddressIsAnnounced() throws {
        let scenario = scenario(nodes: 3, tasks: 18, from: .seconds(11), [.newAddress(2)])
        let moved = scenario.world.machines[2]
        scenario.simulation.run(for: .seconds(19))
        #expect(moved.address != Machine.address(of: 2))
        for machine in scenario.world.machines[..<2] {
            expectEqual(machine.node.membership.table[moved.identity.id]?.record.claim.address, moved.address)
        }
        #expect(try seconds(scenario) < 7 + 30)
    }

    // MARK: Random faults

    /// Runs a sample of the seeds of `scripts/fuzz-seeds`.
    @Test(arguments: 1...4) func randomFaultsBreakNothing(seed: Int) {
        var options = Simulation.Options.mixed(seed: UInt64(seed))
        options.nodes = 2 + seed
        options.kinds = [.topology]
        options.faultSpan = .seconds(90)
        expectEqual(Simulation.run(options).violation, nil, "\(options.command)")
    }
}

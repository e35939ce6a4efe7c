import Cluster
import TestSupport
import Testing

@testable import Simulator

/// Tests that finished mosaics survive while machines leave, die and are replaced, both as single jobs and
/// cut into sheets (child jobs).
struct MosaicDurabilityTests {
    private let job = Workload.id(0)

    /// Simulates a cluster with faults at the given seconds. Machine 0 gets the job after three seconds.
    private func run(
        nodes: Int, sheets: Int, for seconds: Int = 60, taskSeconds: Double = 0.5, _ faults: [(Double, Fault)]
    ) -> Simulation {
        var options = Simulation.Options()
        (options.nodes, options.joinSpan, options.faultSpan) = (nodes, .milliseconds(100), .seconds(seconds))
        options.jobs = [
            Workload(at: .seconds(3), machine: 0, costs: Array(repeating: taskSeconds, count: 25))
        ]
        options.jobs[0].sheets = sheets
        options.extra = faults.map { ScheduledFault(at: .seconds($0.0), $0.1) }
        let simulation = Simulation(options)
        simulation.runFaults()
        return simulation
    }

    private func running(_ simulation: Simulation) -> [Machine] {
        simulation.world.machines.filter(\.isRunning)
    }

    /// The job and its sheets, as the first running node knows them.
    private func headers(_ simulation: Simulation) throws -> [JobHeader] {
        let table = try unwrap(running(simulation).first?.node.jobs?.jobTable)
        return [try unwrap(table[job])] + table.children(of: job)
    }

    /// Expects that the job and its sheets are complete, and that at least `copies` running machines have the
    /// files of each.
    private func expectKept(_ simulation: Simulation, sheets: Int, copies: Int) throws {
        expectEqual(simulation.world.checks.violation, nil)
        let all = try headers(simulation)
        expectEqual(all.count, 1 + sheets)
        for header in all {
            let files = try unwrap(header.files)
            let replicas = running(simulation).filter { machine in
                header.outputReplicas.contains(machine.identity.id)
                    && files.contents.allSatisfy(machine.work.has)
                    && files.outputs.map(machine.work.hasOutputs) == true
            }
            expectTrue(header.isComplete && replicas.count >= copies, "job \(header.id)")
        }
    }

    @Test(arguments: [0, 6], [true, false]) func everyMachineIsReplaced(sheets: Int, isDrained: Bool) throws {
        let faults = (0..<4).map { index in
            (Double(20 + 15 * index), isDrained ? Fault.drain(index, isReplaced: true) : .replace(index))
        }
        let simulation = run(nodes: 4, sheets: sheets, for: 90, faults)
        #expect(running(simulation).allSatisfy { $0.identity.number >= 4 })
        try expectKept(simulation, sheets: sheets, copies: 2)
    }

    @Test(arguments: [0, 6], [4.0, 20]) func allButOneLeaveAtOnce(sheets: Int, at moment: Double) throws {
        let simulation = run(
            nodes: 4, sheets: sheets, (0..<3).map { (moment, .drain($0, isReplaced: false)) })
        expectEqual(running(simulation).map(\.index), [3])
        try expectKept(simulation, sheets: sheets, copies: 1)
    }

    /// Nodes are replaced after they have taken a sheet, but before its request and plan are replicated.
    @Test(arguments: Array(stride(from: 3.12, to: 3.5, by: 0.02)))
    func sheetsOutliveNodesThatHaveJustTakenThem(moment: Double) throws {
        let simulation = run(nodes: 5, sheets: 6, for: 120, [3, 4].map { (moment, .replace($0)) })
        expectEqual(simulation.world.checks.violation, nil)
        #expect(try headers(simulation)[0].isComplete)
    }

    @Test(arguments: [0, 6]) func aMosaicOutlivesYearsDamageAndAllItsMachines(sheets: Int) throws {
        let damage = (0..<3).map { (Double(25 + 5 * $0), Fault.damage(job: 0, $0)) }
        let drains = (0..<3).map { (Double(50 + 15 * $0), Fault.drain($0, isReplaced: true)) }
        let simulation = run(nodes: 3, sheets: sheets, for: 100, [(20, .days(4000))] + damage + drains)
        #expect(running(simulation).allSatisfy { $0.identity.number >= 3 })
        try expectKept(simulation, sheets: sheets, copies: 2)
        let last = running(simulation)[0]
        let age = last.node.jobs?.jobTable.age(ofEnded: job, now: last.localTime(simulation.world.time))
        expectEqual(age.map { Int($0.seconds / 86_400) }, 4000)
    }

    @Test(arguments: [Release.oldestAllowed.protocolNumber, Release.currentProtocol], [0, 1] as [UInt64])
    func aDrainLeavesAnIntactReplica(stayingProtocol: UInt8, damaged: UInt64) throws {
        let job = Scenario(.onePiece, seed: 1) { $0.nodes = 2 }
        let staying = job.world.machines[1]
        staying.protocolNumber = stayingProtocol
        job.install(on: 1, engine: 1)
        try job.runToCompletion()
        let outputs = try unwrap(job.header?.files?.outputs)
        job.world.inject(.hiddenDamage(job: 0, pick: damaged))
        expectEqual(job.world.machines.count { $0.hasIntact(outputs) }, 1)
        job.world.inject(.drain(0, isReplaced: false))
        try job.run { !job.world.machines[0].isRunning }
        #expect(staying.hasIntact(outputs))
    }

    @Test func aReplicaNodeThatWasAwayForYearsLearnsOfTheDeletion() throws {
        let simulation = run(
            nodes: 3, sheets: 0, for: 90,
            [
                (20, .crash(0)), (25, .delete(job: 0, 1)), (30, .days(2000)), (40, .replace(1)),
                (55, .replace(2)), (70, .start(0)),
            ])
        expectTrue(simulation.world.checks.violation == nil && running(simulation).count == 3)
        #expect(running(simulation).allSatisfy { $0.work.isDeleted(job) && $0.work.outputsByJob.isEmpty })
    }

    @Test func theLastReplicaNodesWaitUntilADrainIsCancelled() throws {
        let simulation = run(nodes: 3, sheets: 0, (0..<3).map { (20, .drain($0, isReplaced: false)) })
        try expectKept(simulation, sheets: 0, copies: 2)
        let waiting = running(simulation)
        for machine in waiting {
            let duties = try unwrap(
                machine.node.jobs?.duties)
            expectTrue(duties.heldAlone == [job] && duties.isBlocked)
        }
        simulation.world.inject(.undrain(waiting[0].index))
        simulation.run(for: .seconds(10))
        expectEqual(running(simulation).map(\.index), [waiting[0].index])
        expectEqual(waiting[0].node.jobs?.view.localPeer.hasRoom, true)
    }

    @Test func aCancelledJobIsResumedOnNewMachines() throws {
        let faults = (0..<3).map { (Double(10 + 15 * $0), Fault.replace($0)) }
        let simulation = run(
            nodes: 3, sheets: 0, for: 90,
            faults + [(4, .ask(job: 0, 1, .cancel)), (60, .ask(job: 0, 1, .resume))])
        try expectEqual(headers(simulation).first?.state.run, RunID(2))
        try expectKept(simulation, sheets: 0, copies: 2)
    }

    @Test func aDeadMemberIsRemovedEverywhereAndMayComeBack() {
        let simulation = run(nodes: 3, sheets: 0, for: 40, [(15, .crash(2)), (30, .remove(2, by: 0))])
        let dead = simulation.world.machines[2].identity.id
        #expect(running(simulation).allSatisfy { $0.node.membership.table[dead]?.status == .left })
        #expect(running(simulation).allSatisfy { $0.node.membership.absentees.isEmpty })
        simulation.world.inject(.start(2))
        #expect(simulation.awaitConvergence() != nil)
    }

    /// The coordinator hangs at every moment around its planning, and another takes over.
    @Test(arguments: [3.01, 3.03, 3.05, 3.07, 3.1, 4]) func sheetsAreCutOnce(hangsAt moment: Double) throws {
        let simulation = run(nodes: 3, sheets: 6, [(moment, .stall(0, .seconds(12)))])
        try expectKept(simulation, sheets: 6, copies: 2)
    }

    /// All machines are paused together for longer than any timeout, as on a laptop that sleeps.
    @Test(arguments: [0, 6], [3.02, 3.05, 3.1, 4, 5] as [Double])
    func aPauseOfAllNodesCostsNoWorkAndNoRole(sheets: Int, moment: Double) throws {
        let stalls = (0..<3).map { Fault.stall($0, .seconds(150)) }
        let pauses = stalls.map { (moment, $0) } + stalls.map { (200.0, $0) }
        let simulation = run(nodes: 3, sheets: sheets, for: 360, pauses)
        try expectKept(simulation, sheets: sheets, copies: 2)
        #expect(try headers(simulation).allSatisfy { $0.term.counter == 1 })
        let first = running(simulation)[0]
        let age = first.node.jobs?.jobTable.age(ofEnded: job, now: first.localTime(simulation.world.time))
        expectEqual(age.map { (180..<210).contains($0.seconds) }, true, "the second pause counts")
    }

    @Test func aResumeMakesOnlyTheSheetWithAGapAgain() throws {
        let simulation = run(nodes: 3, sheets: 6, for: 30, [(0, .taskFault(job: 0, task: 5, .isPoison))])
        let before = try headers(simulation)
        expectTrue(!before[0].isComplete && before[0].state.outcome.outputs != nil)
        #expect(before[0].note.text.hasPrefix("1 of 6 sheets have gaps"))
        expectTrue(before[0].note.code == .sheetsFailed && before[0].note.tally == .init(1, of: 6))
        simulation.world.taskFaults = [:]
        simulation.world.inject(.ask(job: 0, 2, .resume))
        simulation.run(for: .seconds(30))
        try expectKept(simulation, sheets: 6, copies: 2)
        let now = Set(try headers(simulation).map(\.id))
        expectEqual(before.dropFirst().filter { !now.contains($0.id) }.map(\.origin?.number), [2])
    }

    @Test func cancellingAJobStopsItsSheets() throws {
        let simulation = run(nodes: 3, sheets: 6, for: 8, taskSeconds: 20, [(5, .ask(job: 0, 1, .cancel))])
        try expectEqual(headers(simulation).map(\.state.outcome), Array(repeating: .cancelled, count: 4))
        simulation.world.inject(.ask(job: 0, 1, .resume))
        simulation.run(for: .seconds(200))
        try expectKept(simulation, sheets: 6, copies: 2)
    }

    /// The node that deletes the parent job was offline while the sheets were made.
    @Test func sheetsAreDeletedWithTheirParentJob() throws {
        let simulation = run(
            nodes: 2, sheets: 6, for: 70,
            [(3.03, .kill(1)), (30, .kill(0)), (31, .start(1)), (33, .delete(job: 0, 1)), (40, .start(0))])
        try expectEqual(headers(simulation).map(\.isDeleted), [true])
        expectEqual(simulation.world.checks.observed.children.count, 6)
        #expect(running(simulation).allSatisfy { $0.work.outputsByJob.isEmpty })
    }

    /// Each run has random faults, and always sheets, drains and replaced machines.
    @Test(arguments: [7, 12, 21, 44, 58] as [UInt64]) func mixedFaultsLoseNothing(seed: UInt64) {
        var options = Simulation.Options.mixed(seed: seed)
        (options.nodes, options.faultSpan) = (min(options.nodes, 5), .seconds(120))
        let requiredKinds: [ScheduleKind] = [.sheets, .drains, .replacements]
        options.kinds = options.kinds.filter { !requiredKinds.contains($0) } + requiredKinds
        expectEqual(Simulation.run(options).violation, nil, "\(options.command)")
    }
}

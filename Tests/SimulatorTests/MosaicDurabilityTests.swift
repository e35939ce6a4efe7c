import Cluster
import Testing

@testable import Simulator

/// What is finished stays whole while machines leave, die and are replaced; in one piece and in sheets.
@Suite struct KeptMosaicsTests {
    private let job = Workload.id(0)

    /// A cluster after these faults, at seconds from its start. Machine 0 gets the job after three.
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
        simulation.strike()
        return simulation
    }

    private func running(_ simulation: Simulation) -> [Machine] {
        simulation.world.machines.filter(\.isRunning)
    }

    /// The job and its sheets, as the first running node knows them.
    private func headers(_ simulation: Simulation) throws -> [JobHeader] {
        let book = try #require(running(simulation).first?.node.jobs?.book)
        return [try #require(book[job])] + book.sheets(of: job)
    }

    /// Each has ended so, and so many running machines have all of its files.
    private func expectKept(_ simulation: Simulation, sheets: Int, copies: Int) throws {
        #expect(simulation.world.checks.violation == nil)
        let all = try headers(simulation)
        #expect(all.count == 1 + sheets)
        for header in all {
            let files = try #require(header.files)
            let holders = running(simulation).filter { machine in
                header.outputHolders.contains(machine.identity.id)
                    && files.contents.allSatisfy(machine.work.has)
                    && files.outputs.map(machine.work.hasOutputs) == true
            }
            #expect(header.isComplete && holders.count >= copies, "job \(header.id)")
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
        #expect(running(simulation).map(\.index) == [3])
        try expectKept(simulation, sheets: sheets, copies: 1)
    }

    /// Between the moment at which a node takes a sheet and that at which its keepers have request and plan.
    @Test(arguments: Array(stride(from: 3.12, to: 3.5, by: 0.02)))
    func sheetsOutliveNodesThatHaveJustTakenThem(moment: Double) throws {
        let simulation = run(nodes: 5, sheets: 6, for: 120, [3, 4].map { (moment, .replace($0)) })
        #expect(simulation.world.checks.violation == nil)
        #expect(try headers(simulation)[0].isComplete)
    }

    @Test(arguments: [0, 6]) func aMosaicOutlivesYearsDamageAndAllItsMachines(sheets: Int) throws {
        let damage = (0..<3).map { (Double(25 + 5 * $0), Fault.damage(job: 0, $0)) }
        let drains = (0..<3).map { (Double(50 + 15 * $0), Fault.drain($0, isReplaced: true)) }
        let simulation = run(nodes: 3, sheets: sheets, for: 100, [(20, .days(4000))] + damage + drains)
        #expect(running(simulation).allSatisfy { $0.identity.number >= 3 })
        try expectKept(simulation, sheets: sheets, copies: 2)
        let last = running(simulation)[0]
        let age = last.node.jobs?.book.age(ofEnded: job, now: last.local(simulation.world.time))
        #expect(age.map { Int($0.seconds / 86_400) } == 4000)
    }

    @Test func aHolderThatWasAwayForYearsLearnsOfTheDeletion() throws {
        let simulation = run(
            nodes: 3, sheets: 0, for: 90,
            [
                (20, .crash(0)), (25, .delete(job: 0, 1)), (30, .days(2000)), (40, .replace(1)),
                (55, .replace(2)), (70, .start(0)),
            ])
        #expect(simulation.world.checks.violation == nil && running(simulation).count == 3)
        #expect(running(simulation).allSatisfy { $0.work.isDeleted(job) && $0.work.outputsByJob.isEmpty })
    }

    @Test func theLastHoldersWaitUntilADrainIsCalledOff() throws {
        let simulation = run(nodes: 3, sheets: 0, (0..<3).map { (20, .drain($0, isReplaced: false)) })
        try expectKept(simulation, sheets: 0, copies: 2)
        let waiting = running(simulation)
        for machine in waiting {
            let duties = try #require(machine.node.jobs?.duties(now: machine.local(simulation.world.time)))
            #expect(duties.heldAlone == [job] && duties.isBlocked)
        }
        simulation.world.strike(.undrain(waiting[0].index))
        simulation.go(on: .seconds(10))
        #expect(running(simulation).map(\.index) == [waiting[0].index])
        #expect(waiting[0].node.jobs?.view.own.hasRoom == true)
    }

    @Test func aCancelledJobIsResumedOnNewMachines() throws {
        let faults = (0..<3).map { (Double(10 + 15 * $0), Fault.replace($0)) }
        let simulation = run(
            nodes: 3, sheets: 0, for: 90,
            faults + [(4, .ask(job: 0, 1, .cancel)), (60, .ask(job: 0, 1, .resume))])
        #expect(try headers(simulation).first?.state.run == RunID(2))
        try expectKept(simulation, sheets: 0, copies: 2)
    }

    @Test func aDeadMemberIsRemovedEverywhereAndMayComeBack() {
        let simulation = run(nodes: 3, sheets: 0, for: 40, [(15, .crash(2)), (30, .remove(2, by: 0))])
        let dead = simulation.world.machines[2].identity.id
        #expect(running(simulation).allSatisfy { $0.node.membership.table[dead]?.standing == .left })
        #expect(running(simulation).allSatisfy { $0.node.membership.absentees.isEmpty })
        simulation.world.strike(.start(2))
        #expect(simulation.rest() != nil)
    }

    /// The coordinator hangs at every moment around its planning, and another takes over.
    @Test(arguments: [3.01, 3.03, 3.05, 3.07, 3.1, 4]) func sheetsAreCutOnce(hangsAt moment: Double) throws {
        let simulation = run(nodes: 3, sheets: 6, [(moment, .stall(0, .seconds(12)))])
        try expectKept(simulation, sheets: 6, copies: 2)
    }

    @Test func aResumeMakesOnlyTheSheetWithAGapAgain() throws {
        let simulation = run(nodes: 3, sheets: 6, for: 30, [(0, .trouble(job: 0, task: 5, .isPoison))])
        let before = try headers(simulation)
        #expect(!before[0].isComplete && before[0].state.manifest.outputs != nil)
        #expect(before[0].note.text.hasPrefix("1 of 6 sheets have gaps"))
        #expect(before[0].note.code == .sheetsFailed && before[0].note.tally == .init(1, of: 6))
        simulation.world.troubles = [:]
        simulation.world.strike(.ask(job: 0, 2, .resume))
        simulation.go(on: .seconds(30))
        try expectKept(simulation, sheets: 6, copies: 2)
        let now = Set(try headers(simulation).map(\.id))
        #expect(before.dropFirst().filter { !now.contains($0.id) }.map(\.sheet?.number) == [2])
    }

    @Test func cancellingTheWholeStopsItsSheets() throws {
        let simulation = run(nodes: 3, sheets: 6, for: 8, taskSeconds: 20, [(5, .ask(job: 0, 1, .cancel))])
        #expect(try headers(simulation).map(\.state.manifest) == Array(repeating: .cancelled, count: 4))
        simulation.world.strike(.ask(job: 0, 1, .resume))
        simulation.go(on: .seconds(200))
        try expectKept(simulation, sheets: 6, copies: 2)
    }

    /// The node that deletes the whole was away while the sheets were made.
    @Test func sheetsGoWithTheirWholeWhereverItIsDeleted() throws {
        let simulation = run(
            nodes: 2, sheets: 6, for: 70,
            [(3.03, .kill(1)), (30, .kill(0)), (31, .start(1)), (33, .delete(job: 0, 1)), (40, .start(0))])
        #expect(try headers(simulation).map(\.isDeleted) == [true])
        #expect(simulation.world.checks.watch.sheets.count == 6)
        #expect(running(simulation).allSatisfy { $0.work.outputsByJob.isEmpty })
    }

    /// Drawn faults, with sheets, drains and new machines in each run.
    @Test(arguments: [7, 12, 21, 44, 58] as [UInt64]) func mixedFaultsLoseNothing(seed: UInt64) {
        var options = Simulation.Options.mixed(seed: seed)
        (options.nodes, options.faultSpan) = (min(options.nodes, 5), .seconds(120))
        let own: [ScheduleKind] = [.sheets, .drains, .replacements]
        options.kinds = options.kinds.filter { !own.contains($0) } + own
        #expect(Simulation.run(options).violation == nil, "\(options.command)")
    }
}

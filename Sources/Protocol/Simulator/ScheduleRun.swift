import Cluster

/// Runs a chain of schedules on a simulated cluster through deaths, splits, full restarts, wrong clocks and
/// a catalogue that changes, fails and gives short answers. It checks N1 to N8 of Invariants.md.
struct ScheduleRun {
    /// The schedule that searches, and in every third run those that read it and each other.
    private static let name = "weekly"
    private let readers: [(String, [String])]
    private static let interval = 180

    private let simulation: Simulation
    private let schedules: VirtualSchedules
    private var chance: SeededGenerator
    private var anchor = 0

    private var world: World { simulation.world }
    private var time: Int { VirtualSchedules.trueTime(world) }
    private var running: [Machine] { world.machines.filter(\.isRunning) }
    /// The last due time by the true clock.
    private var lastDue: Int { time - (time - anchor) % Self.interval }

    /// Runs to the end, or to the first violation. Of the options, only seed, nodes and fault count.
    static func run(_ options: RunOptions) -> Simulation.Report {
        var run = ScheduleRun(options)
        run.create()
        for _ in 0..<5 { run.disturbOneDueTime() }
        run.checkHealedCluster()
        run.checkLossAndFailure()
        run.removeDuringFaults()
        var report = run.simulation.report()
        report.options = options
        return report
    }

    private init(_ given: RunOptions) {
        chance = SeededGenerator(seed: given.seed ^ 0x6E61_6D65)
        var options = RunOptions()
        (options.seed, options.fault, options.nodes) = (given.seed, given.fault, max(3, given.nodes))
        options.faultSpan = .seconds(20)
        options.jobs = [Workload(at: .seconds(5), machine: 0, costs: [2, 2, 2])]
        options.jobs[0].stages = given.seed % 6 == 1 ? 1 : 0
        simulation = Simulation(options)
        readers = given.seed % 3 == 1 ? [("anomaly", [Self.name]), ("report", ["anomaly", Self.name])] : []
        schedules = VirtualSchedules(seed: chance.next())
        schedules.reads = Dictionary(uniqueKeysWithValues: readers)
        world.schedules = schedules
    }

    private mutating func create() {
        let year = 365 * 86_400
        schedules.clockErrors[anyMachine()] = [0, 1000, -1000, 7 * year, -year, -time].randomElement(
            using: &chance)
        simulation.runFaults()
        anchor = time
        let machine = world.machines[anyMachine()]
        var jobs: [String: JobID] = [:]
        // The readers are due far less often than their inputs change.
        for (name, reads) in [(Self.name, [])] + readers {
            let job = JobID(high: chance.next(), low: chance.next())
            schedules.submit(job, reading: reads.compactMap { jobs[$0] }.sorted(), at: machine, world)
            jobs[name] = job
            let schedule = Schedule(
                salt: job, request: Workload.request(0), interval: Self.interval * (reads.isEmpty ? 1 : 7),
                anchor: anchor, user: "", token: nil)
            let version = NameVersion(job: job, due: anchor, inputs: 0, isScheduled: true)
            change(.add(version, schedule, owner: ""), of: name, at: machine)
        }
        wait(40)
    }

    /// Injects faults around a due time, which has to be served before the next.
    private mutating func disturbOneDueTime() {
        let due = lastDue + Self.interval
        wait(due - time - 10)
        for _ in 0..<3 {
            simulation.run(for: chance.span(from: .zero, to: .seconds(10)))
            injectFault()
        }
        wait(due + Self.interval - time - 30)
        // A node without peers cannot know that its clock is wrong, and neither can two that disagree.
        let able = running.filter {
            schedules.searchFaults[$0.index] == nil && schedules.hangsUntil[$0.index, default: 0] < due
                && abs(clockError(of: $0)) < 5
        }
        require("N1", "no node has served the due time \(lastDue - anchor)") {
            able.isEmpty || schedules.submissions[lastDue] != nil
        }
        if chance.chance(0.5) { heal() }
    }

    private func clockError(of machine: Machine) -> Int {
        (machine.node.clusterTime(now: machine.localTime(world.time)) ?? 0) - time
    }

    private mutating func injectFault() {
        let machine = anyMachine()
        switch chance.below(7) {
        case 0: world.inject(.crash(machine))
        case 1: world.inject(.kill(machine))
        case 2: world.inject(.start(machine))
        case 3: world.inject(.partition(world.machines.map { _ in Int(chance.below(2)) }))
        case 4: schedules.searchFaults = [machine: chance.chance(0.5) ? .fails : .hangs]
        case 5: world.inject(.stall(machine, .seconds(20)))
        default: restartAll()
        }
    }

    private func checkHealedCluster() {
        heal()
        wait(lastDue + 2 * Self.interval - time - 30)
        let first = running[0].node.status(ofName: Self.name)?.record
        require("N1", "a node follows the wrong clock") { running.allSatisfy { abs(clockError(of: $0)) < 5 } }
        require("N1", "the name does not point to the last due time") { first?.current?.due == lastDue }
        require("N2", "the nodes have different versions") {
            running.allSatisfy { $0.node.status(ofName: Self.name)?.record == first }
        }
        require("N2", "a due time has two jobs") {
            let counts = schedules.submissions.values.map { $0.subtracting(schedules.mistimed).count }
            return counts.reduce(0) { $0 + max(0, $1 - 1) } <= schedules.mistimed.count
        }
        let kept = schedules.submissions.values.joined().count {
            running[0].node.jobs?.jobTable[$0]?.isDeleted == false
        }
        require("N5", "\(kept) versions are kept") { kept <= NameStatus.keptVersions }

        // A job may read other files than its check, and a search may miss a scene, until the next check.
        (schedules.findsNewScenes, schedules.flakiness) = (false, 0.5)
        wait(Self.interval)
        schedules.flakiness = 0
        wait(Self.interval)
        checkCurrentNames()
        let count = schedules.submissions.count
        wait(Self.interval)
        require("N4", "unchanged scenes have led to a job") { schedules.submissions.count == count }
    }

    /// Checks that all names are current, and were made from their last snapshots and their current inputs.
    private func checkCurrentNames() {
        for machine in running {
            let states = states(at: machine)
            for (name, reads) in [(Self.name, [])] + readers {
                let state = states[name]
                require("N7", "\(name) is \(state.map { "\($0.kind)" } ?? "gone") after the faults") {
                    state?.kind == .current
                }
                guard let status = state?.status, let job = status.currentJob else { continue }
                require("N6", "\(name) is current, but has read an old version of its input") {
                    job.inputs == reads.compactMap { states[$0]?.status.target }.sorted()
                }
                guard reads.isEmpty else { continue }
                require("N6", "\(name) is current, but was not made from the snapshot of its last check") {
                    let snapshots = schedules.snapshots[name]?[status.record.check.due] ?? []
                    return schedules.made[job.id].map { snapshots.contains($0.inputs) } == true
                }
            }
        }
    }

    /// Lets every search fail, and then deletes a scene for good.
    private func checkLossAndFailure() {
        func state(_ name: String) -> NameState? { states(at: running[0])[name] }
        let whole = state(Self.name)?.status.target
        for index in world.machines.indices { schedules.searchFaults[index] = .fails }
        wait(Self.interval)
        require("N7", "a schedule that cannot search, or its reader, shows no error") {
            states(at: running[0]).values.allSatisfy { $0.error != nil }
        }
        (schedules.searchFaults, schedules.deletedScenes) = ([:], 1)
        wait(Self.interval)
        require("N8", "a version without a scene was not held back") {
            state(Self.name)?.status.target == whole
                && states(at: running[0]).values.allSatisfy { $0.kind == .failed }
        }
        wait(Self.interval)
        require("N8", "a deleted scene has led to no version with a warning") {
            state(Self.name)?.status.target != whole && state(Self.name)?.warning != nil
        }
        checkCurrentNames()
        schedules.findsNewScenes = true
    }

    private func states(at machine: Machine) -> [String: NameState] {
        machine.node.states(of: machine.node.names.names, at: time)
    }

    /// Removes the schedule on one node, while another changes it.
    private mutating func removeDuringFaults() {
        for _ in 0..<2 { injectFault() }
        wait(25)
        guard let remover = running.first, let other = running.last else { return }
        change(.remove, at: remover)
        change(
            [.runNow, .resume(token: nil), .setInterval(60)].randomElement(using: &chance) ?? .pause,
            at: other)
        wait(30)
        restartAll()
        wait(30)
        heal()
        wait(120)
        let count = schedules.submissions.count
        restartAll()
        wait(Self.interval + 30)
        require("N3", "the removed schedule has returned") {
            schedules.submissions.count == count
                && running.allSatisfy { $0.node.status(ofName: Self.name) == nil }
        }
    }

    private func heal() {
        schedules.searchFaults = [:]
        world.inject(.partition([]))
        for index in world.machines.indices { world.inject(.start(index)) }
    }

    private func restartAll() {
        for index in world.machines.indices { world.inject(.crash(index)) }
        wait(3)
        for index in world.machines.indices { world.inject(.start(index)) }
    }

    private mutating func anyMachine() -> Int { Int.random(in: world.machines.indices, using: &chance) }

    private func change(_ change: NameChange, of name: String = name, at machine: Machine) {
        world.deliver(machine, .name(.change(name: name, change, number: 0)))
    }

    private func wait(_ seconds: Int) { simulation.run(for: .seconds(Double(max(0, seconds)))) }

    private func require(_ invariant: String, _ what: String, _ holds: () -> Bool) {
        guard world.checks.violation == nil, !holds() else { return }
        let views = running.map { machine in
            let state = states(at: machine)[Self.name]
            let job = state?.status.running.map { ", its job is \($0.termState.phase)" } ?? ""
            return "; n\(machine.index): \(state.map { "\($0.kind) \($0.error ?? "")" } ?? "no name")\(job)"
        }
        world.checks.fail(invariant, what + views.joined(), world.time)
    }
}

import Cluster

/// Runs a schedule on a simulated cluster through deaths, splits, full restarts and wrong clocks, and checks
/// N1 to N5 of Invariants.md.
package struct ScheduleRun {
    private static let name = "weekly"
    private static let interval = 180

    private let simulation: Simulation
    private let schedules = VirtualSchedules()
    private var chance: SeededGenerator
    private var anchor = 0

    private var world: World { simulation.world }
    private var time: Int { VirtualSchedules.trueTime(world) }
    private var running: [Machine] { world.machines.filter(\.isRunning) }
    /// The last due time by the true clock.
    private var lastDue: Int { time - (time - anchor) % Self.interval }

    /// Returns the first violation, or nil if there is none.
    package static func violation(seed: UInt64) -> Violation? {
        var run = ScheduleRun(seed: seed)
        run.create()
        for _ in 0..<5 { run.disturbOneDueTime() }
        run.checkHealedCluster()
        run.removeDuringFaults()
        return run.world.checks.violation
    }

    private init(seed: UInt64) {
        chance = SeededGenerator(seed: seed ^ 0x6E61_6D65)
        var options = RunOptions()
        options.seed = seed
        options.nodes = 3 + Int(seed % 3)
        options.faultSpan = .seconds(20)
        options.jobs = [Workload(at: .seconds(5), machine: 0, costs: [2, 2, 2])]
        simulation = Simulation(options)
        world.schedules = schedules
    }

    private mutating func create() {
        let year = 365 * 86_400
        schedules.clockErrors[anyMachine()] = [0, 1000, -1000, 7 * year, -year, -time].randomElement(
            using: &chance)
        simulation.runFaults()
        anchor = time
        let (job, machine) = (JobID(high: chance.next(), low: chance.next()), world.machines[anyMachine()])
        schedules.submit(job, due: anchor, at: machine, world)
        let schedule = Schedule(
            salt: job, request: Workload.request(0), interval: Self.interval, anchor: anchor, user: "",
            token: nil)
        change(
            .add(NameVersion(job: job, due: anchor, inputs: 0, isScheduled: true), schedule, owner: ""),
            at: machine)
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
        let able = running.filter { schedules.searchFaults[$0.index] == nil && abs(clockError(of: $0)) < 5 }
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
        require("N2", "a due time has two jobs") { schedules.submissions.values.allSatisfy { $0.count == 1 } }
        let kept = schedules.submissions.values.joined().count {
            running[0].node.jobs?.jobTable[$0]?.isDeleted == false
        }
        require("N5", "\(kept) versions are kept") { kept <= NameStatus.keptVersions }

        schedules.findsNewScenes = false
        wait(Self.interval)
        let count = schedules.submissions.count
        wait(Self.interval)
        require("N4", "unchanged scenes have led to a job") { schedules.submissions.count == count }
        schedules.findsNewScenes = true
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

    private func change(_ change: NameChange, at machine: Machine) {
        world.deliver(machine, .name(.change(name: Self.name, change, number: 0)))
    }

    private func wait(_ seconds: Int) { simulation.run(for: .seconds(Double(max(0, seconds)))) }

    private func require(_ invariant: String, _ what: String, _ holds: () -> Bool) {
        if world.checks.violation == nil, !holds() { world.checks.fail(invariant, what, world.time) }
    }
}

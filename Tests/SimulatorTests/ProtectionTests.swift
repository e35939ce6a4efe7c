import Cluster
import TestSupport
import Testing

@testable import Simulator

/// Tests that a job which crashes its process, needs too much memory, hangs or hogs the CPU does not harm
/// other nodes and users.
struct ProtectionTests {
    @Test(
        arguments: [OutputShape.onePiece, .oneFile, .series],
        [TaskFault.killsPlanning(1000), .killsAssembly(1000)])
    func aJobFailsIfItAlsoCrashesInAChildProcess(shape: OutputShape, trouble: TaskFault) throws {
        for seed in 1...UInt64(6) { try expectFewDeaths(Scenario(shape, seed: seed), shape, trouble) }
    }

    private func expectFewDeaths(_ job: Scenario, _ shape: OutputShape, _ trouble: TaskFault) throws {
        job.world.inject(.taskFault(job: 0, task: 0, trouble))
        var (down, deaths) = (Set<Int>(), 0)
        try job.run {
            let now = Set(job.world.machines.filter { !$0.isRunning }.map(\.index))
            deaths += now.subtracting(exchange(&down, with: now)).count
            return job.header?.isLive == false
        }
        expectEqual(job.header?.reason.code, .crashed)
        // Several nodes assemble at the same time, so each may die once under each of two coordinators.
        let isSerial = shape == .onePiece || trouble == .killsPlanning(1000)
        #expect(isSerial ? deaths == 2 : deaths <= 2 * 6, "\(deaths)")
    }

    /// The nodes do not come back, so only their silence shows the crashes. A task that crashes late is raced
    /// before anybody suspects its node.
    @Test(arguments: Array(1...UInt64(30)) + [87, 90, 169], [0, 0.7])
    func aTaskThatCrashesItsProcessKillsAtMostTwoNodes(seed: UInt64, afterSeconds: Double) throws {
        var chance = SeededGenerator(seed: seed)
        let costs = (0..<[1, 6, 40][chance.below(3)]).map { _ in afterSeconds + 0.05 + chance.unit() }
        let job = Scenario(.onePiece, seed: seed) { options in
            (options.nodes, options.slots) = (3 + chance.below(3), 1 + chance.below(3))
            options.jobs = [Workload(at: .seconds(8), machine: Int(seed % 3), costs: costs)]
        }
        let deadly = TaskID(chance.below(costs.count))
        var (victims, began) = (0, [Int: Int64]())
        try job.run {
            for machine in job.world.machines where machine.isRunning {
                guard machine.executor.executions.contains(where: { $0.task == deadly && !$1.isolated })
                else {
                    continue
                }
                let since = began[machine.index] ?? job.world.time
                began[machine.index] = since
                guard Double(job.world.time - since) >= afterSeconds * 1e9 else { continue }
                victims += 1
                job.world.inject(.kill(machine.index))
            }
            return job.header?.isLive == false || victims == 3
        }
        #expect(victims <= 2)
    }

    /// If both died, the next coordinator would know of only one death.
    @Test func aTaskOfTheCoordinatorIsRacedInAChildProcess() throws {
        let job = Scenario(.onePiece, seed: 1) { options in
            options.nodes = 3
            options.jobs = [Workload(at: .seconds(8), machine: 0, costs: [1, 1, 1])]
        }
        job.world.inject(.slow(0, 1000))
        var copies: [Bool] = []
        try job.run {
            let own = Set(job.world.machines[0].executor.executions.keys)
            copies = job.world.machines.dropFirst().flatMap { machine in
                machine.executor.executions.filter { own.contains($0.key) }.map(\.value.isolated)
            }
            return !copies.isEmpty
        }
        expectTrue(job.coordinator?.index == 0 && !copies.contains(false))
    }

    @Test(arguments: [JobPhase.planning, .running, .assembling], [false, true])
    func restartsAndLostMachinesDoNotFailAJob(phase: JobPhase, isAnnounced: Bool) throws {
        let job = Scenario(.onePiece, seed: 2)
        for _ in 0..<3 {
            try job.run { job.coordinator != nil && job.header?.termState.phase == phase }
            let index = try unwrap(job.coordinator).index
            job.world.inject(isAnnounced ? .farewell(index, .restarting) : .crash(index))
            try job.run { job.coordinator.map { $0.index != index } == true }
            if isAnnounced { job.world.inject(.start(index)) }
        }
        try job.runToCompletion()
        if isAnnounced || phase != .planning {
            expectEqual(job.header?.termState.deaths.isolates(phase), !isAnnounced)
        }
    }

    private func unequalNodes(_ shape: OutputShape, largest: Int) -> Scenario {
        let job = Scenario(shape, seed: 3) { $0.jobs[0].memory = 500 }
        for index in 0..<6 {
            job.world.machines[index].memory = index >= 4 ? largest : 100
            job.install(on: index, engine: 1)
        }
        return job
    }

    @Test(arguments: OutputShape.allCases) func smallNodesLeaveAJobToTheLargeOnes(shape: OutputShape) throws {
        try unequalNodes(shape, largest: 1000).runToCompletion()
    }

    @Test func aFailingTaskDoesNotWaitForTheVerdictOfSmallNodes() throws {
        let job = unequalNodes(.onePiece, largest: 1000)
        job.world.inject(.taskFault(job: 0, task: 5, .isPoison))
        try job.run { job.header?.reason.code == .tasksFailed }
    }

    @Test func aJobThatNoNodeCanPlanFailsAtOnce() throws {
        let job = unequalNodes(.onePiece, largest: 400)
        try job.run { job.header?.isLive == false }
        expectTrue(job.header?.reason.code == .noMemory && job.world.time < 10_000_000_000)
    }

    private func twoUsers(nodes: Int, slots: Int, _ first: [Double], _ second: [Double]) -> Scenario {
        Scenario(.onePiece, seed: 4) {
            ($0.nodes, $0.slots, $0.cores) = (nodes, slots, slots)
            $0.jobs = [
                Workload(at: .seconds(12), machine: 0, costs: second),
                Workload(at: .seconds(8), machine: nodes - 1, costs: first),
            ]
            ($0.jobs[0].owner, $0.jobs[1].owner) = ("second", "first")
        }
    }

    @Test(arguments: [1, 3]) func tasksThatWaitGiveTheirSlotsToOtherJobs(nodes: Int) throws {
        let job = twoUsers(nodes: nodes, slots: 2, Array(repeating: 1, count: 24), [1, 1, 1, 1])
        for task in 0..<24 { job.world.inject(.taskFault(job: 1, task: task, .blocks(until: .seconds(300)))) }
        try job.runToCompletion()
        #expect(job.world.time < 20_000_000_000)
        try job.run { job.jobTables[0][Workload.id(1)]?.reason.code == .waitingForRead }
        #expect(job.world.machines.allSatisfy { $0.executor.executions.count <= 2 })
        try job.run { job.jobTables[0][Workload.id(1)]?.isComplete == true }
    }

    @Test(arguments: [1, 3], [1, 3]) func usersGetEqualTimeThoughTheirTasksDifferAHundredfold(
        nodes: Int, slots: Int
    ) throws {
        let cores = nodes * slots
        let job = twoUsers(
            nodes: nodes, slots: slots, Array(repeating: 20, count: 40 * cores),
            Array(repeating: 0.2, count: 500 * cores))
        try job.run { job.header?.reason.code == .waitingForTurn }
        try job.runToCompletion()
        // Alone, the second job takes 100 s. A long task that has begun is not interrupted.
        let seconds = Double(job.world.time) / 1e9 - 12
        #expect((170...235).contains(seconds), "\(seconds)")
    }
}

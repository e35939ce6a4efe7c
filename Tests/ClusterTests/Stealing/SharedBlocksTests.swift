import Testing

@testable import Cluster

/// Tests that tasks which download the same source blocks are dealt and stolen together.
@Suite struct SharedBlocksTests {
    private let lan = LinkMeasure(roundTrip: .milliseconds(1), bytesPerSecond: 1e8)

    /// Returns a plan of tasks of one second, with a block of 2 MB for each set of readers.
    private func plan(_ count: Int, readers: [TaskSet]) -> JobPlan {
        var plan = testPlan(count)
        plan.sharedBlocks = SharedBlocks(
            readers.map { SharedBlocks.Part(tasks: $0, bytes: 2_000_000) }, taskCount: count)
        return plan
    }

    /// Returns a plan in which each four consecutive tasks share a block.
    private func aligned(blocks: Int) -> JobPlan {
        plan(4 * blocks, readers: (0..<blocks).map { TaskSet(4 * $0, 4 * $0 + 4) })
    }

    /// Returns a square of tasks in row order, each of which reads a quarter of four blocks.
    private func offset(side: Int) -> JobPlan {
        var readers = [TaskSet](repeating: TaskSet(), count: (side + 1) * (side + 1))
        for task in 0..<side * side {
            let corner = task + task / side
            for step in [0, 1, side + 1, side + 2] { readers[corner + step].insert(TaskID(task)) }
        }
        return plan(side * side, readers: readers)
    }

    private func dealt(_ plan: JobPlan, nodes: UInt64 = 8) -> [TaskSet] {
        let offers = Offers.split(plan.all, of: plan, among: (1...nodes).map(node))
        return BlockOffers.regroup(offers, of: plan) { _ in 1 }.map(\.tasks)
    }

    /// Returns a node that was granted `tasks`, and has started the first at time 0.
    private func victim(_ tasks: TaskSet, of plan: JobPlan) -> ClaimedWork {
        var work = ClaimedWork(job: job(1), of: node(1), run: .first, plan: plan.digest, known: plan)
        work.granted(Grant(plan: plan.digest, request: nil, tasks: tasks), held: nil)
        _ = work.start(tasks.tasks[0], now: at(0))
        return work
    }

    private func stolen(from victim: ClaimedWork, at seconds: Double, secondsPerCost: Double = 1) -> TaskSet {
        var victim = victim
        let ask = AskForWork(request: 1, start: 1, idleSlots: 1, secondsPerCost: secondsPerCost)
        return victim.asked(ask, by: node(2), slots: 1, over: lan, now: at(seconds))
    }

    @Test func separateOrSmallBlocksNeedNoCare() {
        #expect(plan(2, readers: [set(0..<1), set(1..<2)]).sharedBlocks == nil)
        #expect(SharedBlocks([SharedBlocks.Part(tasks: set(0..<4), bytes: 1000)], taskCount: 4) == nil)
        #expect(dealt(testPlan(16)).count == 8)
    }

    @Test func aSmallCommonBlockJoinsNoGroups() {
        let parts = [(set(0..<1, 2..<3), 2_000_000), (set(1..<2, 3..<4), 2_000_000), (set(0..<9), 1000)]
        let shared = SharedBlocks(parts.map { SharedBlocks.Part(tasks: $0, bytes: $1) }, taskCount: 4)
        #expect(shared?.groups == [set(0..<1, 2..<3), set(1..<2, 3..<4)])
        #expect(shared?.bytes(of: set(0..<1, 2..<3)) == 2_001_000)
    }

    @Test func eachBlockGoesToOneNode() {
        #expect(dealt(aligned(blocks: 4)) == [set(0..<4), set(4..<8), set(8..<12), set(12..<16)])
        let ranges = dealt(aligned(blocks: 13))
        #expect(ranges.count == 8)
        #expect(ranges.allSatisfy { [4, 8].contains($0.count) && $0.upper % 4 == 0 })
    }

    @Test func theTasksOfABlockNeedNotBeNeighbours() {
        let strips = [set(0..<2, 6..<8), set(2..<6)]
        #expect(dealt(plan(8, readers: strips), nodes: 2) == strips)
    }

    /// A cut between two rows repeats 9 of 81 blocks in the small job, and 49 of 2401 in the large one.
    @Test(arguments: [(8, 2), (48, 8)])
    func anOffsetAreaGoesToAsManyNodesAsTheAllowancePermits(side: Int, nodes: Int) throws {
        let plan = offset(side: side)
        let shared = try #require(plan.sharedBlocks)
        let ranges = dealt(plan)
        let bytes = ranges.reduce(0) { $0 + shared.bytes(of: $1) }
        #expect(ranges.count == nodes)
        #expect(ranges.reduce(TaskSet()) { $0.union($1) } == plan.all)
        #expect(bytes * 100 <= shared.bytes(of: plan.all) * 116)
    }

    @Test func noNodeIsMeasuredOnOneTaskOfABlock() {
        let plan = aligned(blocks: 8)
        var probes = SpeedProbe()
        let offers = probes.assignProbeTasks(
            plan.all, of: plan, among: [(node(1), 1), (node(2), 1)], now: at(0))
        #expect(offers.isEmpty)
    }

    @Test func aVictimGivesOnlyBlocksThatItHasNotStarted() {
        let plan = aligned(blocks: 3)
        #expect(stolen(from: victim(plan.all, of: plan), at: 0.5) == set(8..<12))
        #expect(stolen(from: victim(set(0..<4), of: plan), at: 0.5).isEmpty)
    }

    @Test func aHungVictimLosesTheRestOfItsBlock() {
        let work = victim(set(0..<4), of: aligned(blocks: 3))
        #expect(stolen(from: work, at: 2).isEmpty)
        #expect(stolen(from: work, at: 4) == set(2..<4))
    }

    @Test func aVictimThatRunsOtherJobsLosesTheRestOfItsBlock() {
        var work = victim(set(0..<4), of: aligned(blocks: 3))
        _ = work.finished(result(0), now: at(1))
        work.starvedSince = at(1)
        #expect(stolen(from: work, at: 2).isEmpty)
        #expect(!stolen(from: work, at: 5).isEmpty)
    }

    @Test func aBlockIsDownloadedAgainToSaveMinutes() {
        let work = victim(set(0..<4), of: aligned(blocks: 3))
        #expect(stolen(from: work, at: 20, secondsPerCost: 0).isEmpty)
        #expect(stolen(from: work, at: 100, secondsPerCost: 0) == set(2..<4))
    }
}

import TestSupport
import Testing

@testable import Cluster

/// Tests that tasks which download the same source blocks are dealt and stolen together.
struct SharedBlocksTests {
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
        return BlockOffers.regroup(offers, of: plan).map(\.tasks)
    }

    /// Returns a node that was granted `tasks`, and has started the first at time 0.
    private func victim(_ tasks: TaskSet, of plan: JobPlan) -> ClaimedWork {
        var work = ClaimedWork(job: job(1), of: node(1), run: .first, plan: plan.digest, known: plan)
        work.granted(Grant(plan: plan.digest, request: nil, tasks: tasks), held: nil)
        _ = work.start(tasks.tasks[0], now: at(0))
        return work
    }

    private func stolen(from victim: ClaimedWork, at seconds: Double) -> TaskSet {
        var victim = victim
        let ask = AskForWork(request: 1, start: 1, idleSlots: 1, secondsPerCost: 1)
        return victim.asked(ask, by: node(2), slots: 1, over: lan, now: at(seconds))
    }

    @Test func aVictimThatWaitsForItsServerIsNoFasterThanAnyThief() {
        var work = victim(set(0..<7), of: testPlan(7))
        let slowThief = AskForWork(request: 1, start: 1, idleSlots: 1, secondsPerCost: 10)
        #expect(work.asked(slowThief, by: node(2), slots: 1, over: lan, now: at(20)).isEmpty)
        work.waits(TaskID(0), for: JobReason("waiting", code: .waitingForRead), now: at(2))
        expectEqual(work.asked(slowThief, by: node(2), slots: 1, over: lan, now: at(20)).count, 3)
    }

    @Test func separateOrSmallBlocksNeedNoCare() {
        #expect(plan(2, readers: [set(0..<1), set(1..<2)]).sharedBlocks == nil)
        #expect(SharedBlocks([SharedBlocks.Part(tasks: set(0..<4), bytes: 1000)], taskCount: 4) == nil)
        expectEqual(dealt(testPlan(16)).count, 8)
    }

    @Test func aSmallCommonBlockJoinsNoGroups() {
        let parts = [(set(0..<1, 2..<3), 2_000_000), (set(1..<2, 3..<4), 2_000_000), (set(0..<9), 1000)]
        let shared = SharedBlocks(parts.map { SharedBlocks.Part(tasks: $0, bytes: $1) }, taskCount: 4)
        expectEqual(shared?.groups, [set(0..<1, 2..<3), set(1..<2, 3..<4)])
    }

    @Test func eachBlockGoesToOneNode() {
        expectEqual(dealt(aligned(blocks: 4), nodes: 4), [set(0..<4), set(4..<8), set(8..<12), set(12..<16)])
        let ranges = dealt(aligned(blocks: 13))
        expectEqual(ranges.count, 8)
        #expect(ranges.allSatisfy { [4, 8].contains($0.count) && $0.upper % 4 == 0 })
    }

    @Test func theTasksOfABlockNeedNotBeNeighbours() {
        let strips = [set(0..<2, 6..<8), set(2..<6)]
        expectEqual(dealt(plan(8, readers: strips), nodes: 2), strips)
    }

    @Test func largeGroupsAreSplitSoThatEveryNodeWorks() {
        for plan in [aligned(blocks: 4), offset(side: 8)] {
            expectEqual(dealt(plan).map(\.count), Array(repeating: plan.count / 8, count: 8))
        }
    }

    @Test func noNodeIsMeasuredOnOneTaskOfABlock() {
        let plan = aligned(blocks: 8)
        var probes = SpeedProbe()
        let offers = probes.assignProbeTasks(
            plan.all, of: plan, among: [(node(1), 1), (node(2), 1)], now: at(0))
        #expect(offers.isEmpty)
    }

    @Test func aVictimGivesWholeBlocksAsLongAsItHasAny() {
        let plan = aligned(blocks: 3)
        expectEqual(stolen(from: victim(plan.all, of: plan), at: 0.5), set(8..<12))
        #expect(stolen(from: victim(set(0..<4), of: plan), at: 0.5).contains(TaskID(3)))
    }
}

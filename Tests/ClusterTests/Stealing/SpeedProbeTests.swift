import TestSupport
import Testing

@testable import Cluster

/// Tests how a coordinator measures each node's speed on a cheap task before it hands out the rest of a job.
struct SpeedProbeTests {
    /// Costs 1, 2, 3, … : the lower quartile of 32 tasks begins at the ninth.
    let plan = testPlan(32) { Double($0 + 1) }

    /// Node 2's half of the cost starts at the 23rd task and has no cheap task, so it gets one from node 1's
    /// half.
    @Test func eachNodeIsTriedOnACheapTask() {
        var probes = SpeedProbe()
        let offers = probes.assignProbeTasks(
            plan.all, of: plan, among: [(node(1), 1), (node(2), 1)], now: at(0))
        expectEqual(
            offers,
            [
                Offers.Offer(node: node(1), tasks: set(8..<9)),
                Offers.Offer(node: node(2), tasks: set(9..<10)),
            ])
        expectEqual(probes.keptTasks, set(0..<8, 10..<32))
        expectEqual(probes.nextDeadline, at(2))
    }

    /// With equal costs, a node is tested within its own range, so that its next tasks reuse the decoded
    /// blocks.
    @Test func theFirstTaskIsOneOfTheNodesOwnRange() {
        let even = testPlan(48) { _ in 2 }
        var probes = SpeedProbe()
        let offers = probes.assignProbeTasks(
            even.all, of: even, among: [(node(1), 2), (node(2), 1)], now: at(0))
        expectEqual(offers.map(\.tasks), [set(0..<2), set(24..<25)])
        let (first, second) = (probes.claim(by: node(1)), probes.claim(by: node(2)))
        expectEqual(first, set(2..<24))
        expectEqual(second, set(25..<48))
    }

    @Test func aNodeThatAsksGetsItsReservedRange() {
        var probes = SpeedProbe()
        _ = probes.assignProbeTasks(plan.all, of: plan, among: [(node(1), 1), (node(2), 1)], now: at(0))
        let first = probes.claim(by: node(1))
        expectEqual(first.first, TaskID(0))
        #expect(first.intersection(set(8..<10)).isEmpty)
        let second = probes.claim(by: node(1))
        #expect(second.isEmpty)
        // The other node's range is released if that node does not ask in time.
        let early = probes.expired(now: at(1.9))
        let late = probes.expired(now: at(2))
        #expect(early.isEmpty)
        expectEqual(late, plan.all.subtracting(first).subtracting(set(8..<10)))
        #expect(probes.keptTasks.isEmpty)
    }

    /// Node 3 does not ask for its range. Node 2 is as fast as node 1, but its disk is full by then.
    @Test func unclaimedRangesGoToNodesWithDiskSpace() {
        let term = Term(counter: 1, node: node(1), start: 1)
        var header = JobHeader(id: job(1), title: "", request: digest(1), term: term)
        header.termState.fingerprint = engine
        let record = ReplicatedRecord(of: header, start: 1, hasObjectStore: false, now: at(0))
        let plan = testPlan(64)
        var scheduler = Scheduler(of: plan, Speeds(), fault: nil)
        scheduler.begin(done: TaskSet(), fault: nil)
        _ = scheduler.offer(record, view(3), now: at(0))
        for number in 1...2 as ClosedRange<UInt64> {
            let beat = Heartbeat(start: 1, sequence: 1, claimedTasks: TaskSet(), secondsPerCost: 1)
            _ = scheduler.handleHeartbeat(beat, from: node(number), slots: 1, now: at(1))
        }
        let dealt = scheduler.advance(record, view(3, noRoom: [2]), now: at(3))
        let takers = dealt.map { if case .send(_, let taker) = $0 { taker } else { node(0) } }
        expectEqual(takers, [node(1)])
    }

    @Test func aSmallJobIsDealtAtOnce() {
        var probes = SpeedProbe()
        let offers = probes.assignProbeTasks(
            plan.all, of: plan, among: [(node(1), 2), (node(2), 1)], now: at(0))
        #expect(offers.isEmpty)
        expectEqual(probes.nextDeadline, nil)
    }

    @Test func slownessIsMeasuredAgainstTheMedian() {
        var speed = MedianSpeed()
        let unknown = speed.isSlow(10, now: at(0))
        #expect(!unknown)
        for number in 1...4 as ClosedRange<UInt64> { speed.note(node(number), 1) }
        speed.note(node(5), 10)
        let usual = speed.secondsPerCost(now: at(1))
        expectEqual(usual, 1)
        let (slow, usualEnough) = (speed.isSlow(2.6, now: at(1)), speed.isSlow(2.4, now: at(1)))
        expectTrue(slow && !usualEnough)
        let fast = [1, 5, 6].map { speed.isFast(node($0), now: at(1)) }
        expectEqual(fast, [true, false, false])
    }
}

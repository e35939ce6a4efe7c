import TestSupport
import Testing

@testable import Cluster

/// Tests which results the future home nodes of a large file are told to fetch while tasks run.
struct EarlyFetchTests {
    private let id = JobID(high: 5, low: 6)

    private func plan(partitionBytes: [Int] = [400, 100]) -> JobPlan {
        var plan = testPlan(16)
        plan.partitions = partitionBytes.map { PlannedPartition(tasks: plan.all, bytes: $0) }
        return plan
    }

    /// Returns the view of node 1, whose links to the nodes 2 to 5 have these rates.
    private func view(_ rates: [Double], _ change: (inout Peer) -> Void = { _ in }) -> PeerView {
        var peers = (1...5).map { Peer(id: node($0), start: 1, fingerprint: engine) }
        for index in peers.indices { change(&peers[index]) }
        var view = PeerView(me: node(1), peers: peers)
        for (peer, rate) in zip(peers.dropFirst(), rates) {
            _ = view.linkRates.beginMeasuring(peer.id, now: at(0))
            view.linkRates.measured(peer.id, LinkMeasure(roundTrip: .zero, bytesPerSecond: rate), now: at(0))
        }
        return view
    }

    /// Each node has two results, and six tasks are left.
    private func results() -> PlanResults {
        var results = PlanResults(of: plan(), known: nil)
        for task in 0..<10 {
            _ = results.add(result(task))
            results.hold(TaskID(task), at: view([]).peers[task / 2].id, start: 1, sequence: nil)
        }
        return results
    }

    private func review(
        _ fetches: inout EarlyFetches, _ results: PlanResults, _ view: PeerView, at time: Double
    )
        -> [(task: TaskID, source: NodeID, home: NodeID)]
    {
        fetches.chooseHomes(of: id, results, view)
        return fetches.orders(results, view, now: at(time)).compactMap {
            guard case .fetch(_, let result, let source) = $0.order else { return nil }
            return (result.task, source, $0.home)
        }
    }

    private let gigabit = [100e6, 100e6, 100e6, 100e6]

    @Test func onlyAPartitionThatNeedsMostBytesFetchesEarly() {
        expectEqual(EarlyFetches(plan())?.partition, 0)
        expectEqual(EarlyFetches(plan(partitionBytes: [400]))?.partition, 0)
        expectTrue(EarlyFetches(plan(partitionBytes: [400, 400])) == nil)
        var series = plan()
        series.partitions = [PlannedPartition(tasks: TaskSet(0, 11), bytes: 400)]
        expectTrue(EarlyFetches(series) == nil)
    }

    @Test func nothingIsFetchedOnOneMachineOrAFastNetworkOrWithoutRoom() throws {
        for view in [view([]), view([900e6, 900e6, 100e6, 100e6]), view(gigabit) { $0.freeBytes = 399 }] {
            var fetches = try unwrap(EarlyFetches(plan()))
            expectTrue(review(&fetches, results(), view, at: 0).isEmpty)
        }
    }

    @Test func twoNodesFetchTwoResultsAtATimeAndEachOnce() throws {
        var (fetches, results) = (try unwrap(EarlyFetches(plan())), results())
        var all = review(&fetches, results, view(gigabit), at: 0)
        let homes = view(gigabit).ranked(for: id).prefix(2).map(\.id)
        expectEqual(all.map(\.home), [homes[0], homes[0], homes[1], homes[1]])
        expectTrue(all[0].source != all[2].source && review(&fetches, results, view(gigabit), at: 29).isEmpty)
        results.hold(all[0].task, at: homes[0], start: 1, sequence: nil)
        all += review(&fetches, results, view(gigabit), at: 29)
        expectEqual(all.dropFirst(4).map(\.home), [homes[0]])
        // No other transfer is ever reported.
        for round in 2...9 { all += review(&fetches, results, view(gigabit), at: 30 * Double(round)) }
        for home in homes {
            let tasks = all.filter { $0.home == home }.map(\.task)
            expectTrue(tasks.count == 8 && Set(tasks).count == 8)
        }
        expectTrue(all.allSatisfy { $0.source == view([]).peers[$0.task.index / 2].id })
    }

    @Test func nothingIsFetchedOnceAllTasksHaveBegun() throws {
        var (fetches, results) = (try unwrap(EarlyFetches(plan())), results())
        _ = results.add(result(10))
        results.hold(TaskID(10), at: node(1), start: 1, sequence: nil)
        expectTrue(review(&fetches, results, view(gigabit), at: 0).isEmpty)
    }

    @Test func aSuspectSourceHoldsUpNoOtherTransfer() throws {
        var fetches = try unwrap(EarlyFetches(plan()))
        let first = review(&fetches, results(), view(gigabit), at: 0)
        let stuck = try unwrap(first.first { $0.source != node(1) && !fetches.isHome($0.source) })
        let next = review(
            &fetches, results(), view(gigabit) { if $0.id == stuck.source { $0.status = .suspect } }, at: 1)
        expectTrue(next.contains { $0.home == stuck.home } && next.allSatisfy { $0.source != stuck.source })
    }

    @Test func aDeadHomeNodeIsReplacedAndASlowLinkIsLeftAlone() throws {
        var fetches = try unwrap(EarlyFetches(plan()))
        let (rates, slow) = ([100e6, 100e6, 100e6, 1e6], view([]).peers[4].id)
        var all = review(&fetches, results(), view(rates), at: 0)
        let (dead, other) = (all[0].home, all[2].home)
        let later = view(rates) { if $0.id == dead { $0.status = .dead } }
        for round in 1...9 { all += review(&fetches, results(), later, at: 30 * Double(round)) }
        expectTrue(!fetches.isHome(dead) && fetches.isHome(other) && Set(all.map(\.home)).count == 3)
        expectTrue(all.allSatisfy { $0.source != slow && $0.home != slow })
    }
}

import TestSupport
import Testing

@testable import Cluster

/// Tests that scheduling and work stealing weigh the cost of fetching inputs from their provider, the node
/// that stores them.
struct WorkCostTests {
    private let nodes = (1...8).map { node($0) }
    private let ask = AskForWork(request: 1, start: 1, idleSlots: 1)
    private let fastLink = LinkMeasure(roundTrip: .milliseconds(1), bytesPerSecond: 1e12)

    private func plan(
        _ count: Int, cost: Double, bytes: Int, readers: [NodeID] = [], provider: (Int) -> UInt64 = { _ in 1 }
    ) -> JobPlan {
        let groups = Set((0..<count).map(provider)).sorted().map { number in
            InputGroup(
                provider: node(number), readers: readers,
                bytes: (0..<count).map { provider($0) == number ? bytes : 0 })
        }
        let task = PlannedTask(key: digest(1), cost: cost, inputBytes: bytes)
        return JobPlan(
            digest: digest(2), fingerprint: engine, tasks: Array(repeating: task, count: count),
            inputs: groups)
    }

    private func stolen(from plan: JobPlan, over link: LinkMeasure) -> TaskSet {
        let load = Victim.Load(
            of: node(1), queue: plan.all, runningCost: 0, slots: 1, model: CostModel(), isSaturated: false)
        return Victim.give(ask, to: node(2), from: load, of: plan, over: link)
    }

    @Test func tasksThatCostMoreToServeThanToRunStayWithTheProvider() {
        let plan = plan(64, cost: 0.1, bytes: 60_000_000)
        expectEqual(Offers.split(plan.all, of: plan, among: nodes), [.init(node: node(1), tasks: plan.all)])
        #expect(stolen(from: plan, over: fastLink).isEmpty)
    }

    @Test func theProvidersLinkLimitsWhatOthersGet() {
        // The link carries the inputs of one task in the time in which the provider runs two.
        let plan = plan(64, cost: 1, bytes: 200_000_000)
        let offers = Offers.split(plan.all, of: plan, among: nodes)
        #expect((38...41).contains(offers[0].tasks.count))
        #expect(offers.allSatisfy { $0.tasks.ranges.count == 1 })
    }

    @Test func sixteenNodesWithASharedDiskGetOneDeepTaskEach() {
        let all = (1...16).map { node($0) }
        let plan = plan(16, cost: 0.56, bytes: 200_000_000, readers: all)
        expectEqual(
            Offers.split(plan.all, of: plan, among: all).map(\.tasks.count), Array(repeating: 1, count: 16))
        expectEqual(
            stolen(from: plan, over: LinkMeasure(roundTrip: .milliseconds(1), bytesPerSecond: 1e6)).count, 8
        )
    }

    @Test func eachHalfOfASplitArchiveIsRenderedWhereItIs() {
        let plan = plan(32, cost: 1, bytes: 100_000_000) { $0 < 16 ? 2 : 1 }
        expectEqual(
            Offers.split(plan.all, of: plan, among: [node(1), node(2)]).map(\.tasks),
            [
                set(16..<32), set(0..<16),
            ])
        expectEqual(stolen(from: plan, over: fastLink), set(0..<16))
    }

    @Test func offersCoverEveryTaskOnce() {
        var generator = TestGenerator(88)
        for _ in 0..<200 {
            let providers = (0...generator.next() % 150).map { _ in 1 + generator.next() % 10 }
            let plan = plan(
                providers.count, cost: Double(1 + generator.next() % 100) / 50,
                bytes: 1 << Int(generator.next() % 30)
            ) { providers[$0] }
            let offers = Offers.split(plan.all, of: plan, among: nodes) { Int($0.short % 4) }
            expectEqual(offers.flatMap(\.tasks.tasks).sorted(), plan.all.tasks)
        }
    }

    @Test(arguments: [(0.5, false), (8.0, true)])
    func aTaskQueuedBehindASlowLinkReturnsToItsScenes(seconds: Double, returns: Bool) {
        let plan = plan(2, cost: 1, bytes: 200_000_000)
        var ask = ask
        ask.secondsPerCost = 2
        var claims = Claims(open: plan.all, count: 2)
        let running = [RunningTask(task: TaskID(0), progress: 1, isCopy: false)]
        _ = claims.handleHeartbeat(
            Heartbeat(start: 1, sequence: 1, claimedTasks: plan.all, running: running), from: node(2),
            of: plan,
            now: at(0))
        let view = PeerView(me: node(1), peers: nodes.map { Peer(id: $0, start: 1, fingerprint: engine) })
        let victim = BestVictim(for: node(1), ask, claims, plan, CostModel(), view, now: at(seconds))
        expectEqual(victim?.isPromising, returns)
    }

    /// Each of four nodes runs one task and has a second queued. The provider, node 9, needs 10 s for a task.
    @Test func aSaturatedProviderGetsTheQueuedTasksThatItFinishesSooner() {
        let plan = plan(8, cost: 1, bytes: 200_000_000) { _ in 9 }
        var claims = Claims(open: plan.all, count: 8)
        func report(_ number: UInt64, _ beat: Heartbeat, _ seconds: Double) -> TaskSet? {
            claims.handleHeartbeat(beat, from: node(number), of: plan, now: at(seconds))?.elsewhere
        }
        func receiver(_ number: UInt64, sequence: UInt64) -> Heartbeat {
            let first = 2 * Int(number)
            return Heartbeat(
                start: 1, sequence: sequence, claimedTasks: set(first..<first + 2),
                running: [RunningTask(task: TaskID(first), progress: 1, isCopy: false)])
        }
        func recalled(after seconds: Double) -> TaskSet {
            Recall.tasks(for: node(9), slots: 1, claims, plan, allowed: plan.all, now: at(seconds))
        }
        for number in UInt64(0)..<4 { _ = report(number, receiver(number, sequence: 1), 0) }
        var provider = Heartbeat(start: 1, sequence: 1, claimedTasks: TaskSet(), running: [])
        provider.secondsPerCost = 10
        _ = report(9, provider, 0)
        #expect(recalled(after: 41).isEmpty, "the link is not saturated")
        (provider.sequence, provider.isSaturated) = (2, true)
        _ = report(9, provider, 1)
        #expect(recalled(after: 39).isEmpty)
        let queued = TaskSet([1, 3, 5, 7].map { TaskID($0) })
        expectEqual(recalled(after: 41), queued)

        // The provider keeps these tasks, although its id is the highest.
        (provider.sequence, provider.claimedTasks) = (3, queued)
        expectEqual(report(9, provider, 42), TaskSet())
        expectEqual(report(1, receiver(1, sequence: 2), 43), set(3..<4))
        #expect(recalled(after: 44).isEmpty)
    }

    @Test func anIdleProviderCopiesATaskWhoseInputsArriveSlowly() {
        let plan = plan(1, cost: 1, bytes: 200_000_000)
        var claims = Claims(open: plan.all, count: 1)
        let running = [RunningTask(task: TaskID(0), progress: 1, isCopy: false)]
        _ = claims.handleHeartbeat(
            Heartbeat(start: 1, sequence: 1, claimedTasks: plan.all, running: running), from: node(2),
            of: plan,
            now: at(0))
        func copy(for thief: UInt64, after seconds: Double) -> TaskID? {
            TaskCopies().localCopy(
                for: node(thief), secondsPerCost: 1, claims, plan, CostModel(), allowed: plan.all,
                now: at(seconds))
        }
        expectEqual(copy(for: 1, after: 1), nil)
        expectEqual(copy(for: 1, after: 2.5), TaskID(0))
        expectEqual(copy(for: 3, after: 2.5), nil)
    }
}

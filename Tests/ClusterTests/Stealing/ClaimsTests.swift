import TestSupport
import Testing

@testable import Cluster

/// Returns the set of tasks with the indices in these ranges.
func set(_ ranges: Range<Int>...) -> TaskSet {
    var set = TaskSet()
    for range in ranges { set.insert(TaskRange(range.lowerBound, range.upperBound)) }
    return set
}

/// Returns a worker's heartbeat that claims the given tasks.
func beat(
    _ sequence: UInt64, _ claimed: TaskSet, running: [Int] = [], recentTransfers: [Transfer] = [],
    start: UInt64 = 1,
    progress: UInt32 = 0
) -> Heartbeat {
    Heartbeat(
        start: start, sequence: sequence, claimedTasks: claimed,
        running: running.map { RunningTask(task: TaskID($0), progress: progress, isCopy: false) },
        recentTransfers: recentTransfers)
}

/// Tests how a coordinator tracks which worker has claimed which task, from heartbeats that expire.
struct ClaimsTests {
    let plan = testPlan(10)
    let a = node(1)
    let b = node(2)

    @Test func aClaimLastsThreeSecondsFromItsHeartbeat() {
        var claims = Claims(open: plan.all, count: 10)
        _ = claims.handleHeartbeat(beat(1, set(0..<6)), from: a, of: plan, now: at(0))
        expectEqual(claims.free, set(6..<10))
        expectEqual(claims.nextDeadline, at(3))
        _ = claims.handleHeartbeat(beat(2, set(2..<6)), from: a, of: plan, now: at(1))
        expectEqual(claims.free, set(0..<2, 6..<10))
        claims.advance(now: at(3.9))
        expectEqual(claims.free, set(0..<2, 6..<10))
        claims.advance(now: at(4))
        expectEqual(claims.free, plan.all)
    }

    @Test func aClaimLastsLongerByTheSlackOfItsHeartbeats() {
        var claims = Claims(open: plan.all, count: 10)
        _ = claims.handleHeartbeat(beat(1, plan.all), from: a, of: plan, slack: .seconds(4), now: at(0))
        claims.advance(now: at(6.9))
        #expect(claims.free.isEmpty)
        claims.advance(now: at(7))
        expectEqual(claims.free, plan.all)
    }

    @Test func staleAndDuplicateHeartbeatsAreIgnored() {
        var claims = Claims(open: plan.all, count: 10)
        _ = claims.handleHeartbeat(beat(2, set(0..<2)), from: a, of: plan, now: at(0))
        #expect(claims.handleHeartbeat(beat(1, set(0..<9)), from: a, of: plan, now: at(0.1)) == nil)
        #expect(claims.handleHeartbeat(beat(2, set(0..<2)), from: a, of: plan, now: at(2)) == nil)
        claims.advance(now: at(3))
        expectEqual(claims.free, plan.all)
        // A duplicate is also ignored after the claim has expired. Only a new heartbeat renews it.
        #expect(claims.handleHeartbeat(beat(2, set(0..<2)), from: a, of: plan, now: at(3.1)) == nil)
        expectEqual(claims.free, plan.all)
        #expect(claims.handleHeartbeat(beat(3, set(0..<2)), from: a, of: plan, now: at(3.2)) != nil)
        #expect(claims.handleHeartbeat(beat(1, set(4..<6), start: 2), from: a, of: plan, now: at(3.3)) != nil)
    }

    @Test func aRangeThatChangesHandsIsNoConflict() {
        var claims = Claims(open: plan.all, count: 10)
        _ = claims.handleHeartbeat(beat(1, set(0..<8), running: [0]), from: a, of: plan, now: at(0))
        // The thief's heartbeat overtakes the victim's.
        var answer = claims.handleHeartbeat(beat(1, set(4..<8)), from: b, of: plan, now: at(0.5))
        expectEqual(answer?.elsewhere, TaskSet())
        let recentTransfers = [Transfer(request: 1, thief: b, tasks: set(4..<8))]
        answer = claims.handleHeartbeat(
            beat(2, set(0..<4), running: [0], recentTransfers: recentTransfers), from: a, of: plan,
            now: at(0.6))
        expectEqual(answer?.elsewhere, TaskSet())
        expectEqual(claims.claimants(of: TaskID(5)), [b])
    }

    @Test func stolenTasksAreReservedForTheThiefForThreeSeconds() {
        var claims = Claims(open: plan.all, count: 10)
        _ = claims.handleHeartbeat(beat(1, set(0..<8)), from: a, of: plan, now: at(0))
        let recentTransfers = [Transfer(request: 1, thief: b, tasks: set(4..<8))]
        _ = claims.handleHeartbeat(
            beat(2, set(0..<4), recentTransfers: recentTransfers), from: a, of: plan, now: at(1))
        expectEqual(claims.free, set(8..<10))
        // Repeating the transfer does not prolong it.
        _ = claims.handleHeartbeat(
            beat(3, set(0..<4), recentTransfers: recentTransfers), from: a, of: plan, now: at(2))
        claims.advance(now: at(4))
        expectEqual(claims.free, set(4..<10))
    }

    @Test func aContestedTaskGoesToTheNodeRunningItOrElseTheLowerID() {
        var claims = Claims(open: plan.all, count: 10)
        _ = claims.handleHeartbeat(beat(1, set(0..<3), running: [0]), from: b, of: plan, now: at(0))
        _ = claims.handleHeartbeat(beat(1, set(0..<3), running: [1]), from: a, of: plan, now: at(0.1))
        // b runs 0; a runs 1; nobody runs 2.
        let toB = claims.handleHeartbeat(beat(2, set(0..<3), running: [0]), from: b, of: plan, now: at(1))
        expectEqual(toB?.elsewhere, set(1..<3))
        let toA = claims.handleHeartbeat(beat(2, set(0..<3), running: [1]), from: a, of: plan, now: at(1))
        expectEqual(toA?.elsewhere, set(0..<1))
    }

    /// If all thieves went to one victim, the last tasks of other nodes would not be stolen (invariant L7).
    @Test func aVictimGetsNoMoreThievesThanItHasTasks() {
        var claims = Claims(open: plan.all, count: 10)
        _ = claims.handleHeartbeat(beat(1, set(0..<3), running: [0]), from: a, of: plan, now: at(0))
        expectEqual(claims.nodes[a]?.hasNothingToSteal, false)
        claims.pointed(b, at: a, cost: 1, takes: true, now: at(0))
        expectEqual(claims.nodes[a]?.hasNothingToSteal, false)
        claims.pointed(node(3), at: a, cost: 0.5, takes: true, now: at(0))
        expectEqual(claims.nodes[a]?.hasNothingToSteal, true)
        // The victim may still have tasks that were too costly to steal. Its next heartbeat shows that.
        expectEqual(claims.possibleVictims, [a])
        _ = claims.handleHeartbeat(beat(2, set(1..<3), running: [1]), from: a, of: plan, now: at(1))
        expectEqual(claims.nodes[a]?.hasNothingToSteal, false)
    }

    /// A thief that is refused for its slow link is sent to another victim (seed 400003766).
    @Test func aVictimIsNotTriedTwiceWithinTwoSecondsUnlessTheThiefGotSomething() {
        var claims = Claims(open: plan.all, count: 10)
        _ = claims.handleHeartbeat(beat(1, set(0..<5), running: [0]), from: a, of: plan, now: at(0))
        expectEqual(claims.tried(a, by: b, now: at(0)), nil)
        claims.pointed(b, at: a, cost: 1, takes: true, now: at(0))
        #expect(claims.tried(a, by: b, now: at(1.9)) != nil)
        expectEqual(claims.tried(a, by: node(3), now: at(0)), nil)
        expectEqual(claims.tried(a, by: b, now: at(2)), nil)
        claims.pointed(b, at: a, cost: 1, takes: true, now: at(2))
        _ = claims.handleHeartbeat(beat(1, set(4..<5)), from: b, of: plan, now: at(2.1))
        expectEqual(claims.tried(a, by: b, now: at(2.2)), nil)
    }

    @Test func doneTasksAreNamed() {
        var claims = Claims(open: plan.all, count: 10)
        claims.close(set(1..<2))
        expectEqual(
            claims.handleHeartbeat(beat(1, set(0..<3)), from: a, of: plan, now: at(0))?.over, set(1..<2))
        claims.reopen(set(1..<2))
        expectEqual(claims.free, set(3..<10))
    }

    @Test func anotherStartReplacesTheFirstAndNamesWhatCrashed() {
        var claims = Claims(open: plan.all, count: 10)
        _ = claims.handleHeartbeat(beat(5, set(0..<3), running: [0, 1]), from: a, of: plan, now: at(0))
        #expect(claims.started(a, start: 1) == nil)
        expectEqual(claims.started(a, start: 2)?.tasks, [TaskID(0), TaskID(1)])
        _ = claims.handleHeartbeat(beat(1, set(7..<8), start: 2), from: a, of: plan, now: at(1))
        expectEqual(claims.free, set(0..<7, 8..<10))
    }

    @Test func impossibleHeartbeatsAreFlawed() {
        expectEqual(beat(1, set(0..<11)).flaw(count: 10), "owns task 10 of 10")
        expectEqual(beat(1, set(0..<1), running: [5]).flaw(count: 10), "runs a task that it does not own")
        let recentTransfers = [Transfer(request: 1, thief: b, tasks: set(4..<80))]
        expectEqual(
            beat(1, set(0..<1), recentTransfers: recentTransfers).flaw(count: 10),
            "gave away tasks that it cannot give away")
        expectEqual(beat(1, set(0..<10)).flaw(count: 10), nil)
    }

    @Test(arguments: [JobReason.Code.waitingForRead, .waitingForConnection])
    func aTaskThatWaitsForAConnectionGetsNoCopy(code: JobReason.Code) {
        var claims = Claims(open: plan.all, count: 10)
        for second in 0...4 {
            var waiting = beat(UInt64(second + 1), set(0..<1), running: [0])
            waiting.wait = JobReason("waiting", code: code)
            _ = claims.handleHeartbeat(waiting, from: a, of: plan, now: at(Double(second)))
        }
        let model = CostModel(secondsPerCost: 0.5)
        let copy = TaskCopies().rescue(for: b, claims, plan, model, allowed: plan.all, now: at(4))
        expectEqual(copy, (code == .waitingForRead ? TaskID(0) : nil))
    }

    @Test(arguments: [(3, 0...4), (32, 20...22)])
    func aSheetInALargeClusterIsCopiedLate(nodes: Int, seconds: ClosedRange<Int>) throws {
        let term = Term(counter: 1, node: node(1), start: 1)
        var header = JobHeader(id: job(2), title: "", request: digest(1), term: term)
        header.origin = ChildOrigin(parent: job(1), number: 1, key: .sheet(digest(2)), run: .first)
        header.termState.fingerprint = engine
        let record = ReplicatedRecord(of: header, start: 1, hasObjectStore: false, now: at(0))
        var scheduler = Scheduler(of: testPlan(1), Speeds(), fault: nil)
        scheduler.begin(done: TaskSet(), fault: nil)
        let first = (0...30).first { second in
            let (number, now) = (UInt64(second + 1), at(Double(second)))
            _ = scheduler.handleHeartbeat(
                beat(number, set(0..<1), running: [0]), from: node(1), slots: 1, now: now)
            let ask = AskForWork(request: number, start: 1, idleSlots: 1)
            _ = scheduler.asked(ask, by: node(2), record, view(nodes), now: now)
            return scheduler.claims.claimants(of: TaskID(0)).count == 2
        }
        #expect(seconds.contains(try unwrap(first)))
    }

    @Test(arguments: [(3, 3), (32, 1)])
    func anOverviewOfSheetsStaysAtTheCoordinatorOfALargeCluster(nodes: Int, workers: Int) {
        let term = Term(counter: 1, node: node(1), start: 1)
        var header = JobHeader(id: job(1), title: "", request: digest(1), term: term)
        header.termState.fingerprint = engine
        let record = ReplicatedRecord(of: header, start: 1, hasObjectStore: false, now: at(0))
        var plan = testPlan(64)
        plan.readsSheets = true
        var scheduler = Scheduler(of: plan, Speeds(), fault: nil)
        scheduler.begin(done: TaskSet(), fault: nil)
        expectEqual(scheduler.offer(record, view(nodes), now: at(0)).count, workers)
        let ask = AskForWork(request: 1, start: 1, idleSlots: 1)
        let refusal = record.send(.peer(.nothing(request: 1, byVictim: false)), to: node(2))
        expectEqual(
            (scheduler.asked(ask, by: node(2), record, view(nodes), now: at(0.1)) == [refusal]),
            (workers == 1))
    }

    @Test func aStuckTaskGetsACopyElsewhereAndTheFirstKeepsRunning() {
        var claims = Claims(open: plan.all, count: 10)
        let (copies, model) = (TaskCopies(), CostModel(secondsPerCost: 0.5))
        func rescue(_ second: Double, for thief: NodeID) -> TaskID? {
            copies.rescue(for: thief, claims, plan, model, allowed: plan.all, now: at(second))
        }
        for second in 0...4 {
            let moving = UInt32(min(second, 1))
            _ = claims.handleHeartbeat(
                beat(UInt64(second + 1), set(0..<1), running: [0], progress: moving), from: a, of: plan,
                now: at(Double(second)))
        }
        expectEqual(rescue(3.9, for: b), nil)
        expectEqual(rescue(4, for: a), nil)
        expectEqual(rescue(4, for: b), TaskID(0))
        claims.promise(set(0..<1), to: b, now: at(4))
        expectEqual(rescue(4.1, for: node(3)), nil)
        let reply = claims.handleHeartbeat(
            beat(6, set(0..<1), running: [0], progress: 1), from: a, of: plan, now: at(5))
        expectEqual(reply?.elsewhere, TaskSet())
    }

    @Test func aCopyThatWouldShareTheSlowLinkWaitsLonger() {
        let (provider, bytes) = (node(9), 200_000_000)
        let plan = JobPlan(
            digest: plan.digest, fingerprint: engine,
            tasks: Array(repeating: PlannedTask(key: digest(1), cost: 1, inputBytes: bytes), count: 10),
            inputs: [InputGroup(provider: provider, readers: [], bytes: Array(repeating: bytes, count: 10))])
        var claims = Claims(open: plan.all, count: 10)
        for id in [a, b, provider] {
            _ = claims.handleHeartbeat(
                id == a ? beat(1, set(0..<1), running: [0]) : beat(1, TaskSet()), from: id, of: plan,
                now: at(0))
        }
        func rescue(_ second: Double, for thief: NodeID) -> TaskID? {
            TaskCopies().rescue(
                for: thief, claims, plan, CostModel(secondsPerCost: 1), allowed: plan.all, now: at(second))
        }
        expectEqual(rescue(4, for: provider), TaskID(0))
        expectTrue(rescue(8, for: b) == nil && rescue(10, for: b) == TaskID(0))
    }

    @Test func speculationKeepsItsBudget() {
        var claims = Claims(open: plan.all, count: 10)
        var copies = TaskCopies()
        let model = CostModel(secondsPerCost: 1)
        var slow = beat(1, set(0..<2), running: [0, 1])
        slow.secondsPerCost = 10
        _ = claims.handleHeartbeat(slow, from: a, of: plan, now: at(0))
        let view = view(4)
        func next(_ thief: UInt64) -> TaskID? {
            copies.speculation(
                for: node(thief), secondsPerCost: 1, claims, plan, model, allowed: plan.all, view: view,
                now: at(1))
        }
        expectEqual(next(1), nil)
        expectEqual(next(2), TaskID(0))
        copies.speculated(TaskID(0), on: b, predicted: 1, now: at(1))
        // One is always allowed; the second has to fit into 5 % of the job's CPU.
        expectEqual(next(3), nil)
        copies.measured(.seconds(40))
        expectEqual(next(3), TaskID(0))
        copies.speculated(TaskID(0), on: node(3), predicted: 1, now: at(1))
        copies.measured(.seconds(100))
        expectEqual(next(4), TaskID(1))
    }
}

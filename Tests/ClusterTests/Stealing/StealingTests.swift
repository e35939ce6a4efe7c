import TestSupport
import Testing

@testable import Cluster

/// Tests `TaskSet`, the set of task ranges that nodes exchange for work stealing.
struct TaskSetTests {
    @Test func behavesLikeASetOfIntegers() {
        var generator = TestGenerator(3)
        func random() -> (TaskSet, Set<Int>) {
            var (ranges, model) = (TaskSet(), Set<Int>())
            for _ in 0..<Int(generator.next() % 6) {
                let lower = Int(generator.next() % 30)
                let upper = lower + Int(generator.next() % 8)
                if generator.happens(0.7) {
                    ranges.insert(TaskRange(lower, upper))
                    model.formUnion(lower..<upper)
                } else {
                    ranges.remove(TaskRange(lower, upper))
                    model.subtract(lower..<upper)
                }
            }
            return (ranges, model)
        }
        func list(_ model: Set<Int>) -> [TaskID] { model.sorted().map(TaskID.init) }
        for _ in 0..<1000 {
            let ((a, x), (b, y)) = (random(), random())
            expectEqual(a.tasks, list(x))
            expectEqual(a.count, x.count)
            expectEqual(a.union(b).tasks, list(x.union(y)))
            expectEqual(a.intersection(b).tasks, list(x.intersection(y)))
            expectEqual(a.subtracting(b).tasks, list(x.subtracting(y)))
            expectEqual(a, TaskSet(list(x).reversed()))
            #expect((0..<40).allSatisfy { a.contains(TaskID($0)) == x.contains($0) })
            expectEqual(TaskSet(decoding: a.encoded, count: 40), a)
            expectEqual(TaskSet(checking: a.ranges, count: 40), a)
        }
    }

    @Test func hostileRangesAreRefused() {
        expectEqual(TaskSet(checking: [TaskRange(4, 8), TaskRange(6, 9)], count: 10), nil)
        expectEqual(TaskSet(checking: [TaskRange(4, 11)], count: 10), nil)
        expectEqual(TaskSet(checking: [TaskRange(4, 4)], count: 10), nil)
        expectEqual(TaskSet(checking: [TaskRange(-4, 2)], count: 10), nil)
        expectEqual(TaskSet(decoding: [0, 11], count: 10), nil)
        expectEqual(TaskSet(decoding: [0, 0], count: 10), nil)
        expectEqual(TaskSet(decoding: [255, 255, 255, 255, 255, 255, 255, 255, 255, 1], count: 10), nil)
        expectEqual(TaskSet(decoding: [3], count: 10), nil)
        expectEqual(set(0..<100_000).encoded.count, 4)
    }
}

/// Tests how a plan is split into ranges of equal cost.
struct SplittingTests {
    @Test func theTailIsHalfOfTheCostNotOfTheTasks() {
        let plan = testPlan(8) { $0 < 6 ? 1 : 3 }
        expectEqual(plan.tail(of: plan.all, cost: 6), set(6..<8))
        expectEqual(plan.tail(of: set(0..<6), cost: 3), set(3..<6))
        expectEqual(plan.tail(of: set(7..<8), cost: 0.3), set(7..<8))
        expectEqual(plan.tail(of: TaskSet(), cost: 1), TaskSet())
        expectEqual(plan.tail(of: set(0..<2, 4..<6), cost: 2), set(4..<6))
    }

    @Test func offersAreRangesOfEqualCost() {
        let even = Offers.split(testPlan(12).all, of: testPlan(12), among: [node(1), node(2)])
        expectEqual(
            even, [.init(node: node(1), tasks: set(0..<6)), .init(node: node(2), tasks: set(6..<12))])
        let costly = testPlan(12) { $0 < 3 ? 3 : 1 }
        expectEqual(
            Offers.split(costly.all, of: costly, among: [node(1), node(2)]).map(\.tasks),
            [
                set(0..<3), set(3..<12),
            ])
        // Each range has at least four cheap tasks, but there is always one range.
        let (nine, two) = (testPlan(9) { _ in 0.04 }, testPlan(2) { _ in 0.04 })
        let five = (1...5).map { node($0) }
        expectEqual(Offers.split(nine.all, of: nine, among: five).count, 2)
        expectEqual(Offers.split(two.all, of: two, among: five).map(\.tasks), [set(0..<2)])
        // Costly tasks go to all nodes.
        let deep = testPlan(5) { _ in 4 }
        expectEqual(Offers.split(deep.all, of: deep, among: five).map(\.tasks.count), [1, 1, 1, 1, 1])
        expectEqual(
            Offers.preference([node(1), node(2), node(3)], holdingInputs: [node(2)]),
            [
                node(2), node(1), node(3),
            ])
    }

    @Test func offersCoverEverythingOnce() {
        var generator = TestGenerator(9)
        for _ in 0..<300 {
            let count = 1 + Int(generator.next() % 200)
            let costs = (0..<count).map { _ in Double(1 + generator.next() % 100) }
            let plan = testPlan(count) { costs[$0] }
            let nodes = (1...(1 + generator.next() % 20)).map { node($0) }
            let offers = Offers.split(plan.all, of: plan, among: nodes)
            expectEqual(offers.reduce(TaskSet()) { $0.union($1.tasks) }, plan.all)
            expectEqual(offers.reduce(0) { $0 + $1.tasks.count }, count)
        }
    }

    @Test func theModelLearnsAndForgetsItsGuess() {
        var model = CostModel(secondsPerCost: 100)
        model.learn(predicted: 2, took: .seconds(4))
        expectEqual(model.secondsPerCost, 2)
        model.learn(predicted: 2, took: .seconds(8))
        expectTrue(model.secondsPerCost > 2.9 && model.secondsPerCost < 3.2)
        model.learn(predicted: .nan, took: .seconds(1))
        model.adopt(secondsPerCost: 50)
        expectEqual(model.measured, 2)
    }
}

/// Tests how an idle node (the thief) asks for work.
struct ThiefTests {
    let target = Thief.Target(job: job(1), coordinator: node(1), workers: [node(2), node(3)])
    let orphan = Thief.Target(job: job(1), coordinator: nil, workers: [node(3)])

    @Test func anIdleNodeAsksTheCoordinatorAndThenTheVictim() {
        var (thief, generator) = (Thief(), TestGenerator(1))
        expectEqual(
            thief.becameIdle([target], now: at(0), using: &generator),
            [.ask(job(1), node(1), request: 1, asVictim: false)])
        expectEqual(thief.nextDeadline, at(1))
        expectEqual(thief.becameIdle([target], now: at(0.5), using: &generator), [])
        expectEqual(
            thief.pointed(at: node(2), request: 1, now: at(0.6)),
            [.ask(job(1), node(2), request: 2, asVictim: true)])
        // The duplicate is ignored, because a newer request is pending.
        expectEqual(thief.pointed(at: node(3), request: 1, now: at(0.7)), [])
        expectEqual(thief.granted(2, now: at(0.8)), true)
        expectEqual(thief.granted(2, now: at(0.8)), false)
        expectEqual(thief.nextDeadline, nil)
    }

    @Test func aGrantOverTwoSecondsAfterItsRequestIsVoid() {
        var (thief, generator) = (Thief(), TestGenerator(1))
        _ = thief.becameIdle([target], now: at(0), using: &generator)
        _ = thief.becameIdle([target], now: at(1), using: &generator)
        expectEqual(thief.granted(1, now: at(2)), true)
        expectEqual(thief.granted(2, now: at(3.1)), false)
        expectEqual(thief.granted(99, now: at(3.1)), false)
    }

    @Test func aRefusedThiefRests() {
        var (thief, generator) = (Thief(), TestGenerator(1))
        _ = thief.becameIdle([target], now: at(0), using: &generator)
        thief.refused(1, byVictim: false, now: at(0.1))
        expectEqual(thief.nextDeadline, at(0.6))
        expectEqual(thief.becameIdle([target], now: at(0.5), using: &generator), [])
        expectEqual(thief.becameIdle([target], now: at(0.6), using: &generator).count, 1)
        thief.refused(1, byVictim: true, now: at(0.7))
        expectEqual(thief.nextDeadline, at(1.6))
        thief.refused(2, byVictim: true, now: at(0.7))
        expectEqual(thief.nextDeadline, at(0.705))
    }

    @Test func withoutACoordinatorARandomWorkerIsAsked() {
        var (thief, generator) = (Thief(), TestGenerator(1))
        expectEqual(
            thief.becameIdle([orphan], now: at(0), using: &generator),
            [.ask(job(1), node(3), request: 1, asVictim: true)])
        var other = Thief()
        _ = other.becameIdle([target], now: at(0), using: &generator)
        // The coordinator did not answer within a second.
        let second = other.becameIdle([target], now: at(1), using: &generator)
        guard case .ask(_, let worker, request: 2, asVictim: true)? = second.first else {
            Issue.record("\(second)")
            return
        }
        #expect(target.workers.contains(worker))
    }

    @Test func jobsTakeTurns() {
        var (thief, generator) = (Thief(), TestGenerator(1))
        let two = [target, Thief.Target(job: job(2), coordinator: node(2), workers: [])]
        _ = thief.becameIdle(two, now: at(0), using: &generator)
        thief.refused(1, byVictim: false, now: at(0))
        expectEqual(
            thief.becameIdle(two, now: at(1), using: &generator),
            [.ask(job(2), node(2), request: 2, asVictim: false)])
        expectEqual(thief.becameIdle([], now: at(3), using: &generator), [])
        expectEqual(thief.nextDeadline, nil)
    }
}

/// Tests which tasks a busy node (the victim) gives to a thief.
struct VictimTests {
    let plan = testPlan(10)
    let lan = LinkMeasure(roundTrip: .milliseconds(1), bytesPerSecond: 1e8)

    func load(_ queue: TaskSet, running: Double = 0, saturated: Bool = false, of victim: UInt64 = 1)
        -> Victim.Load
    {
        Victim.Load(
            of: node(victim),
            queue: queue, runningCost: running, slots: 1, model: CostModel(secondsPerCost: 1),
            isSaturated: saturated)
    }

    let ask = AskForWork(request: 1, start: 1, idleSlots: 1)

    @Test func givesHalfFromTheTail() {
        expectEqual(Victim.give(ask, to: node(2), from: load(plan.all), of: plan, over: lan), set(5..<10))
        expectEqual(
            Victim.give(ask, to: node(2), from: load(set(3..<4), running: 1), of: plan, over: lan),
            set(3..<4))
        // Running tasks count towards the load, but cannot move.
        expectEqual(
            Victim.give(ask, to: node(2), from: load(set(1..<3), running: 2), of: plan, over: lan),
            set(1..<3))
    }

    /// Six tasks of 1 s lie between two of 8 s, all with equally large inputs. A thief that must fetch the
    /// inputs gets a costly task. A thief that has them takes cheap tasks from nodes that do not.
    @Test func inputsAreTransferredForTheLongestTasks() {
        let tasks = (0..<8).map { PlannedTask(key: digest(1), cost: $0 % 7 == 0 ? 8 : 1, inputBytes: 1000) }
        let plan = JobPlan(
            digest: digest(2), fingerprint: engine, tasks: tasks,
            inputs: [InputGroup(provider: node(1), readers: [], bytes: tasks.map(\.inputBytes))])
        var near = ask
        near.holdsInputs = true
        expectEqual(plan.groupsByCostPerByte, [set(1..<7), set(0..<1, 7..<8)])
        expectEqual(Victim.give(ask, to: node(2), from: load(set(0..<7)), of: plan, over: lan), set(0..<1))
        // The costly task is not enough, so the last cheap ones are added.
        expectEqual(
            Victim.give(ask, to: node(2), from: load(set(0..<7), running: 6), of: plan, over: lan),
            set(0..<1, 5..<7))
        // If both nodes have the inputs, the thief gets the tail as usual.
        expectEqual(Victim.give(near, to: node(2), from: load(plan.all), of: plan, over: lan), set(4..<8))
        let queue = load(set(1..<8), of: 3)
        expectEqual(Victim.give(near, to: node(2), from: queue, of: plan, over: lan), set(1..<7))
        expectEqual(Victim.give(ask, to: node(2), from: queue, of: plan, over: lan), set(7..<8))
    }

    /// A task with a third of the bytes and about a third of the cost ranks like a full one, so the range
    /// stays contiguous.
    @Test func tasksWithSimilarCostPerByteStayInOrder() {
        let tasks = (0..<8).map { number in
            PlannedTask(
                key: digest(1), cost: number % 2 == 0 ? 1 : 0.4, inputBytes: number % 2 == 0 ? 3000 : 1000)
        }
        let plan = JobPlan(
            digest: digest(2), fingerprint: engine, tasks: tasks,
            inputs: [InputGroup(provider: node(1), readers: [], bytes: tasks.map(\.inputBytes))])
        expectEqual(plan.groupsByCostPerByte, [plan.all])
        expectEqual(plan.heaviest(of: set(2..<8), cost: 2), plan.tail(of: set(2..<8), cost: 2))
    }

    @Test func aSaturatedVictimGivesNothing() {
        expectEqual(
            Victim.give(ask, to: node(2), from: load(plan.all, saturated: true), of: plan, over: lan),
            TaskSet())
    }

    @Test func theGainHasToExceedTwiceTheTransfer() {
        let tasks = (0..<4).map { _ in
            PlannedTask(key: digest(1), cost: 1, inputBytes: 80_000_000, resultBytes: 0)
        }
        let heavy = JobPlan(
            digest: digest(2), fingerprint: engine, tasks: tasks,
            inputs: [InputGroup(provider: node(1), readers: [], bytes: tasks.map(\.inputBytes))])
        // Two of four tasks: 1.68 s gained after serving them; 1.6 s of transfer.
        expectEqual(Victim.give(ask, to: node(2), from: load(heavy.all), of: heavy, over: lan), TaskSet())
        let fast = LinkMeasure(roundTrip: .milliseconds(1), bytesPerSecond: 2e8)
        expectEqual(Victim.give(ask, to: node(2), from: load(heavy.all), of: heavy, over: fast), set(2..<4))
        var near = ask
        near.holdsInputs = true
        expectEqual(Victim.give(near, to: node(2), from: load(heavy.all), of: heavy, over: lan), set(2..<4))
    }

    @Test func aSlowThiefGetsLessAndAnEvenSlowerOneNothing() {
        var slow = ask
        slow.secondsPerCost = 4
        expectEqual(Victim.give(slow, to: node(2), from: load(plan.all), of: plan, over: lan), set(8..<10))
        slow.secondsPerCost = 40
        expectEqual(Victim.give(slow, to: node(2), from: load(set(0..<2)), of: plan, over: lan), TaskSet())
    }

    @Test func tasksThatNeedMoreMemoryStay() {
        let tasks = (0..<4).map { PlannedTask(key: digest(1), cost: 1, memory: $0 == 3 ? 100 : 1) }
        let plan = JobPlan(digest: digest(2), fingerprint: engine, tasks: tasks)
        var small = ask
        small.memory = 10
        expectEqual(Victim.give(small, to: node(2), from: load(plan.all), of: plan, over: lan), set(2..<3))
    }
}

/// Tests how a worker orders, runs and reports the tasks that it is granted.
struct WorkerTests {
    let plan = testPlan(8) { [1, 5, 2, 1, 1, 1, 1, 1][$0] }

    func grant(_ tasks: TaskSet, request: UInt64? = nil, copies: Bool = false) -> Grant {
        Grant(plan: plan.digest, request: request, tasks: tasks, areCopies: copies)
    }

    func start(_ n: Int) -> Worker.Action { .start(job(1), TaskID(n), plan: plan.digest, isolated: false) }

    @Test func costlyTasksOfARangeComeFirst() {
        var worker = Worker(of: node(1), slots: 2, memory: .max)
        expectEqual(
            worker.granted(grant(set(0..<4)), of: job(1), run: .first, plan: plan, held: nil, now: at(0)),
            [start(1), start(2), .beat(job(1))])
        expectEqual(worker.finished(result(1), of: job(1), now: at(5)).actions, [start(0)])
        // Until the coordinator confirms it, the result is still listed.
        expectEqual(worker.claimedTasks(of: job(1)), set(0..<4))
        let reply = HeartbeatReply(sequence: 1, over: set(1..<2), elsewhere: TaskSet(), wantsHoldings: false)
        expectEqual(worker.replied(reply, of: job(1), now: at(5)), [])
        expectEqual(worker.claimedTasks(of: job(1)), set(0..<1, 2..<4))
    }

    @Test func onlyAHeartbeatWithoutNewsIsDelayed() {
        var worker = Worker(of: node(1), slots: 1, memory: .max)
        _ = worker.granted(grant(set(0..<4)), of: job(1), run: .first, plan: plan, held: nil, now: at(0))
        _ = worker.heartbeat(of: job(1), start: 1, holdSequence: 0, slack: .seconds(4), now: at(0))
        expectEqual(worker.advance(now: at(4.9)), [])
        expectEqual(worker.advance(now: at(5)), [.beat(job(1))])
        _ = worker.heartbeat(of: job(1), start: 1, holdSequence: 0, slack: .seconds(4), now: at(5))
        expectEqual(worker.nextDeadline, at(10))
        _ = worker.finished(result(1), of: job(1), now: at(5.5))
        expectEqual(worker.nextDeadline, at(6))
    }

    @Test func aHeartbeatIsNotDelayedWhileACopyRuns() {
        var worker = Worker(of: node(1), slots: 1, memory: .max)
        var copy = grant(set(0..<1))
        copy.areCopies = true
        _ = worker.granted(copy, of: job(1), run: .first, plan: plan, held: nil, now: at(0))
        _ = worker.heartbeat(of: job(1), start: 1, holdSequence: 0, slack: .seconds(4), now: at(0))
        expectEqual(worker.advance(now: at(1)), [.beat(job(1))])
    }

    /// Costs 5 and 4 count as equal, as do 2 and 1.5. Such tasks run in plan order, to reuse their
    /// neighbours' blocks.
    @Test func tasksOfSimilarCostRunInPlanOrder() {
        let plan = testPlan(5) { [1.5, 2, 4, 5, 1][$0] }
        var worker = Worker(of: node(1), slots: 1, memory: .max)
        let grant = Grant(plan: plan.digest, request: nil, tasks: plan.all, areCopies: false)
        var order: [TaskID] = []
        var actions = worker.granted(grant, of: job(1), run: .first, plan: plan, held: nil, now: at(0))
        while case .start(_, let task, _, _)? = actions.first, order.count < 5 {
            order.append(task)
            actions = worker.finished(result(task.index), of: job(1), now: at(Double(order.count))).actions
        }
        expectEqual(order, [2, 3, 0, 1, 4].map { TaskID($0) })
    }

    /// While two costly tasks compute, the third slot reads the inputs of a cheap one.
    @Test func theLastOfThreeSlotsTakesTheCheapest() {
        var worker = Worker(of: node(1), slots: 3, memory: .max)
        expectEqual(
            worker.granted(grant(set(0..<4)), of: job(1), run: .first, plan: plan, held: nil, now: at(0)),
            [start(1), start(2), start(3), .beat(job(1))])
    }

    /// A provider whose link is saturated runs as many tasks as possible itself, to save transfers. One slot
    /// still runs costly tasks, which must not come last.
    @Test func aProviderWithASaturatedLinkRunsCheapTasks() {
        let tasks = [1, 5, 2, 1, 1, 1, 1, 1.0].map { PlannedTask(key: digest(1), cost: $0) }
        let plan = JobPlan(
            digest: digest(2), fingerprint: engine, tasks: tasks,
            inputs: [InputGroup(provider: node(1), readers: [], bytes: tasks.map(\.inputBytes))])
        func started(_ me: NodeID, isFull: Bool) -> [Int] {
            var worker = Worker(of: me, slots: 3, memory: .max)
            worker.saturated(isFull)
            let grant = Grant(plan: plan.digest, request: nil, tasks: set(0..<4))
            let actions = worker.granted(grant, of: job(1), run: .first, plan: plan, held: nil, now: at(0))
            return actions.compactMap { if case .start(_, let task, _, _) = $0 { task.index } else { nil } }
        }
        expectEqual(started(node(1), isFull: true), [1, 3, 0])
        expectEqual(started(node(1), isFull: false), [1, 2, 3])
        expectEqual(started(node(2), isFull: true), [1, 2, 3])
    }

    @Test func aDoubledGrantChangesNothing() {
        var worker = Worker(of: node(1), slots: 1, memory: .max)
        _ = worker.granted(grant(set(0..<4)), of: job(1), run: .first, plan: plan, held: nil, now: at(0))
        let again = worker.granted(
            grant(set(0..<4)), of: job(1), run: .first, plan: plan, held: nil, now: at(0.1))
        expectEqual(again, [.beat(job(1))])
        expectEqual(worker.claimedTasks(of: job(1)), set(0..<4))
    }

    @Test func aCachedResultIsReportedAndNotRecomputed() {
        var worker = Worker(of: node(1), slots: 1, memory: .max)
        var held = StoredBlobs(plan: plan.digest)
        held.add(result(1))
        let actions = worker.granted(
            grant(set(1..<3)), of: job(1), run: .first, plan: plan, held: held, now: at(0))
        expectEqual(actions, [start(2), .beat(job(1))])
        let beat = worker.heartbeat(of: job(1), start: 1, holdSequence: 1, now: at(0))
        expectEqual(beat?.unconfirmed, [result(1)])
        expectEqual(beat?.claimedTasks, set(1..<3))
    }

    @Test func nothingStartsBeforeThePlanIsKnown() {
        var worker = Worker(of: node(1), slots: 1, memory: .max)
        expectEqual(
            worker.granted(grant(set(0..<4)), of: job(1), run: .first, plan: nil, held: nil, now: at(0)),
            [.fetchPlan(job(1), plan.digest), .beat(job(1))])
        #expect(!worker.needsWork)
        expectEqual(worker.planKnown(plan, now: at(1)), [start(1)])
    }

    @Test func theCoordinatorTakesBackWhatHasNotStartedAndStopsWhatIsDone() {
        var worker = Worker(of: node(1), slots: 1, memory: .max)
        _ = worker.granted(grant(set(0..<4)), of: job(1), run: .first, plan: plan, held: nil, now: at(0))
        let reply = HeartbeatReply(sequence: 1, over: set(1..<2), elsewhere: set(2..<3), wantsHoldings: false)
        expectEqual(worker.replied(reply, of: job(1), now: at(1)), [.stop(job(1), TaskID(1)), start(0)])
        expectEqual(worker.claimedTasks(of: job(1)), set(0..<1, 3..<4))
        // The stopped task may still finish, and its result is then reported.
        expectEqual(worker.finished(result(1), of: job(1), now: at(1)).took, nil)
        expectEqual(worker.claimedTasks(of: job(1)), set(0..<2, 3..<4))
    }

    /// A copy that was taken back before it started, and comes again as a task like any other, starts
    /// (L3, seed 1400003669).
    @Test func aTaskThatWasACopyOnceStarts() {
        var worker = Worker(of: node(1), slots: 1, memory: .max)
        _ = worker.granted(grant(set(1..<2)), of: job(1), run: .first, plan: plan, held: nil, now: at(0))
        _ = worker.resized(slots: 2, memory: .max, hasRoom: true, now: at(0))
        let copy = grant(set(3..<5), copies: true)
        let racing = worker.granted(copy, of: job(1), run: .first, plan: plan, held: nil, now: at(0))
        expectEqual(racing, [start(3), .beat(job(1))])
        let reply = HeartbeatReply(sequence: 1, over: TaskSet(), elsewhere: set(4..<5), wantsHoldings: false)
        expectEqual(worker.replied(reply, of: job(1), now: at(1)), [])
        expectEqual(worker.finished(result(3), of: job(1), now: at(2)).actions, [])
        expectEqual(
            worker.granted(grant(set(4..<5)), of: job(1), run: .first, plan: plan, held: nil, now: at(3)),
            [start(4), .beat(job(1))])
        expectEqual(
            worker.heartbeat(of: job(1), start: 1, holdSequence: 0, now: at(3))?.running.last,
            RunningTask(task: TaskID(4), progress: 0, isCopy: false))
    }

    @Test func aThiefGetsTheTailOnceAndTheHeartbeatSaysSo() {
        var worker = Worker(of: node(1), slots: 1, memory: .max)
        _ = worker.granted(grant(set(0..<8)), of: job(1), run: .first, plan: plan, held: nil, now: at(0))
        let ask = AskForWork(request: 7, start: 1, idleSlots: 1)
        let link = LinkMeasure(roundTrip: .milliseconds(1), bytesPerSecond: 0)
        let (given, actions) = worker.asked(ask, of: job(1), by: node(2), over: link, now: at(1))
        expectEqual(given, set(3..<8))
        expectEqual(actions, [.beat(job(1))])
        expectEqual(worker.asked(ask, of: job(1), by: node(2), over: link, now: at(1)).given, TaskSet())
        let beat = worker.heartbeat(of: job(1), start: 1, holdSequence: 0, now: at(1))
        expectEqual(beat?.recentTransfers, [Transfer(request: 7, thief: node(2), tasks: given)])
        expectEqual(
            worker.heartbeat(of: job(1), start: 1, holdSequence: 0, now: at(3.1))?.recentTransfers, [])
    }

    @Test func memoryAdmitsTasksAndALargeOneRunsAlone() {
        let tasks = zip([3.0, 2.0, 1.0], [60, 50, 50]).map {
            PlannedTask(key: digest(1), cost: $0, memory: $1)
        }
        let plan = JobPlan(digest: digest(2), fingerprint: engine, tasks: tasks)
        var worker = Worker(of: node(1), slots: 4, memory: 100)
        let grant = Grant(plan: plan.digest, request: nil, tasks: plan.all)
        let actions = worker.granted(grant, of: job(1), run: .first, plan: plan, held: nil, now: at(0))
        expectEqual(actions, [.start(job(1), TaskID(0), plan: plan.digest, isolated: false), .beat(job(1))])
        expectEqual(worker.finished(result(0), of: job(1), now: at(1)).actions.count, 2)
    }

    @Test func withoutRoomNothingIsClaimed() {
        var worker = Worker(of: node(1), slots: 1, memory: .max)
        _ = worker.granted(grant(set(0..<4)), of: job(1), run: .first, plan: plan, held: nil, now: at(0))
        expectEqual(worker.resized(slots: 1, memory: .max, hasRoom: false, now: at(1)), [.beat(job(1))])
        expectEqual(worker.claimedTasks(of: job(1)), set(1..<2))
        expectEqual(
            worker.granted(grant(set(4..<5)), of: job(1), run: .first, plan: plan, held: nil, now: at(1)),
            [])
        #expect(!worker.needsWork)
    }

    @Test func aLaterRunReplacesTheShareAndAnEarlierOneIsNotObeyed() {
        var worker = Worker(of: node(1), slots: 1, memory: .max)
        _ = worker.granted(grant(set(0..<4)), of: job(1), run: RunID(2), plan: plan, held: nil, now: at(0))
        expectEqual(
            worker.granted(grant(set(4..<6)), of: job(1), run: RunID(1), plan: plan, held: nil, now: at(1)),
            [])
        expectEqual(
            worker.granted(grant(set(4..<6)), of: job(1), run: RunID(3), plan: plan, held: nil, now: at(1)),
            [.stop(job(1), TaskID(1)), start(4), .beat(job(1))])
    }

    @Test func aCopyStartsAtOnceOrNotAtAll() {
        var worker = Worker(of: node(1), slots: 1, memory: .max)
        _ = worker.granted(grant(set(0..<2)), of: job(1), run: .first, plan: plan, held: nil, now: at(0))
        let copy = grant(set(6..<7), request: 1, copies: true)
        expectEqual(worker.granted(copy, of: job(1), run: .first, plan: plan, held: nil, now: at(1)), [])
        expectEqual(worker.claimedTasks(of: job(1)), set(0..<2))
    }
}

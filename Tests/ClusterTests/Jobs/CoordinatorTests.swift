import TestSupport
import Testing

@testable import Cluster

/// Tests the messages and actions of a job's coordinator. Node 1 of three coordinates a job of eight tasks.
struct CoordinatorTests {
    let plan = testPlan(8)
    let threeNodes = view(3)
    let first = Term(counter: 1, node: node(1), start: 1)

    func message(_ body: JobMessage.Body, term: Term? = nil, run: UInt32 = 1) -> JobMessage {
        JobMessage(job: job(1), run: RunID(run), term: term ?? first, body: body)
    }

    /// Returns a replica node's confirmation that it has stored the job's record.
    func kept(_ machine: NodeJobs, plan: Digest? = nil, done: TaskSet = TaskSet(), checksum: UInt64 = 0)
        -> JobMessage
    {
        let revision = machine.coordinators[job(1)]?.header.termState.revision ?? 0
        return message(.report(.kept(first, revision: revision, plan: plan, done: done, checksum: checksum)))
    }

    /// Returns the messages that the actions send to a peer.
    func sent(_ actions: [JobAction], to peer: NodeID) -> [JobMessage.Body] {
        actions.compactMap { action in
            guard case .send(let message, to: peer) = action else { return nil }
            return message.body
        }
    }

    /// Returns the task events that the actions report.
    func events(_ actions: [JobAction]) -> [TaskEvent] {
        actions.flatMap { action -> [TaskEvent] in
            guard case .progress(let report) = action else { return [] }
            return report.events
        }
    }

    /// Returns a coordinator that has planned the job and granted the first tasks.
    func running() -> NodeJobs {
        var (machine, generator) = (NodeJobs(view: threeNodes, slots: 1), TestGenerator(1))
        _ = machine.submit(job(1), title: "t", request: digest(1), now: at(0))
        guard let header = machine.coordinators[job(1)]?.header else { return machine }
        _ = machine.persisted(header, plan: nil, now: at(0.1))
        _ = machine.received(kept(machine), from: node(2), now: at(0.2))
        _ = machine.received(kept(machine), from: node(3), now: at(0.2))
        _ = machine.planned(job(1), run: .first, plan, now: at(0.3))
        _ = machine.received(kept(machine, plan: plan.digest), from: node(2), now: at(0.4))
        _ = machine.received(kept(machine, plan: plan.digest), from: node(3), now: at(0.4))
        _ = machine.advance(now: at(0.4), using: &generator)
        return machine
    }

    @Test func aJobIsOnTwoDisksBeforeItIsPlannedAndItsPlanBeforeItStarts() throws {
        var machine = NodeJobs(view: threeNodes, slots: 1)
        let asked = machine.submit(job(1), title: "t", request: digest(1), now: at(0))
        let header = try unwrap(machine.coordinators[job(1)]?.header)
        expectEqual(asked, [.persist(header, contentFrom: nil)])
        // Nothing is sent before the term is on disk. Then the two best candidates are asked to store
        // replicas.
        let stored = machine.persisted(header, plan: nil, now: at(0.1))
        expectEqual(stored.first, .changed(header))
        expectEqual(sent(stored, to: node(2)), [.order(.keep(header))])
        expectEqual(sent(stored, to: node(3)), [.order(.keep(header))])
        let confirmed = machine.received(kept(machine), from: node(2), now: at(0.2))
        #expect(confirmed.contains(.acknowledged(job(1), request: digest(1), copies: 2)))
        expectEqual(confirmed.last, .plan(job(1), .first, fingerprint: engine))
        // No task is granted while the replica node lacks the plan.
        let planned = machine.planned(job(1), run: .first, plan, now: at(0.3))
        #expect(!planned.contains { if case .start = $0 { true } else { false } })
        let shared = machine.received(kept(machine, plan: plan.digest), from: node(2), now: at(0.4))
        #expect(shared.contains(.start(job(1), TaskID(0), plan: plan.digest, isolated: false)))
        let offered = Offers.split(plan.all, of: plan, among: (1...3).map { node($0) })[1].tasks
        #expect(
            sent(shared, to: node(2)).contains {
                if case .order(.grant(let grant)) = $0 { grant.tasks == offered } else { false }
            })
    }

    /// A node that confirms an impossible record does not count as a replica (seeds 200151 and 200274).
    @Test func anImpossibleConfirmationDoesNotCountAsAReplica() throws {
        var machine = NodeJobs(view: threeNodes, slots: 1)
        _ = machine.submit(job(1), title: "t", request: digest(1), now: at(0))
        let header = try unwrap(machine.coordinators[job(1)]?.header)
        _ = machine.persisted(header, plan: nil, now: at(0.1))
        let revision = header.termState.revision
        func told(_ revision: UInt32, _ done: TaskSet) -> [JobAction] {
            let body = JobMessage.Body.report(
                .kept(
                    first, revision: revision, plan: digest(9), done: done, checksum: 0))
            return machine.received(message(body), from: node(2), now: at(0.2))
        }
        let tooNew = "says that it keeps revision \(revision + 1) of \(first), which is at \(revision)"
        expectEqual(told(revision + 1, TaskSet()), [.drop(node(2), reason: tooNew)])
        let beyond = TaskSet(JobPlan.maxTasks, JobPlan.maxTasks + 1)
        expectEqual(
            told(revision, beyond),
            [
                .drop(node(2), reason: "a log of task \(JobPlan.maxTasks), beyond any plan")
            ])
        expectEqual(machine.coordinators[job(1)]?.diskCount, 0)
    }

    /// A restarted coordinator whose disk is full must not announce its new term (seed 350008).
    @Test func nothingIsSentUnderAnUnpersistedTerm() throws {
        var (machine, generator) = (NodeJobs(view: threeNodes, slots: 1), TestGenerator(1))
        let past = Term(counter: 1, node: node(1), start: 9)
        let header = JobHeader(id: job(1), title: "t", request: digest(1), term: past)
        _ = machine.restore(
            header, plan: nil, done: [], blobs: [], hasOutputs: false, finishedFor: .zero, now: at(0))
        for step in 1...20 { _ = machine.advance(now: at(Double(step) * 0.25), using: &generator) }
        let term = try unwrap(machine.coordinators[job(1)]?.header.term)
        expectEqual(term, past.next(for: node(1), start: 1))
        let ask = AskForWork(request: 1, start: 1, idleSlots: 1, secondsPerCost: 1)
        let question = message(.peer(.ask(ask, asVictim: false)), term: past)
        let answer = machine.received(question, from: node(2), now: at(6))
        #expect(sent(answer, to: node(2)).isEmpty)
    }

    /// A node that takes over a job without its plan, and makes the same plan again, keeps the results that
    /// it received earlier (seed 200137).
    @Test func aPlanThatIsMadeAgainFindsItsResults() throws {
        var (machine, generator) = (NodeJobs(view: threeNodes, slots: 1), TestGenerator(1))
        let gone = Term(counter: 1, node: node(2), start: 1)
        let early = JobHeader(id: job(1), title: "t", request: digest(1), term: gone)
        _ = machine.restore(
            early, plan: nil, done: [], blobs: [], hasOutputs: false, finishedFor: .zero, now: at(0))
        var planned = early
        planned.termState.plan = plan.digest
        planned.termState.revision = 1
        _ = machine.received(
            JobMessage(job: job(1), run: .first, term: gone, body: .peer(.header(planned))), from: node(2),
            now: at(0))
        _ = machine.planKnown(job(1), plan, now: at(0.1))
        _ = machine.received(
            JobMessage(
                job: job(1), run: .first, term: gone, body: .peer(.results(plan: plan.digest, [result(6)]))),
            from: node(2), now: at(0.2))
        expectEqual(machine.done(of: job(1))?.done, set(6..<7))
        // The successor's header lacks the plan. Then the successor dies, and only this node is left.
        let lost = JobHeader(
            id: job(1), title: "t", request: digest(1), term: gone.next(for: node(3), start: 1))
        _ = machine.received(
            JobMessage(job: job(1), run: .first, term: lost.term, body: .peer(.header(lost))), from: node(3),
            now: at(0.3))
        _ = machine.viewChanged(view(3, dead: [2, 3]), now: at(4))
        for step in 0..<10 { _ = machine.advance(now: at(5 + Double(step)), using: &generator) }
        let mine = try unwrap(machine.coordinators[job(1)]?.header)
        expectEqual(mine.termState.plan, nil)
        _ = machine.persisted(mine, plan: nil, now: at(20))
        _ = machine.planned(job(1), run: .first, plan, now: at(20.1))
        expectEqual(machine.done(of: job(1))?[TaskID(6)], result(6).digest)
        expectEqual(machine.coordinators[job(1)]?.done?.done, set(6..<7))
    }

    @Test func aResultIsPersistedReplicatedAndPulledOnce() {
        var machine = running()
        let finished = message(
            .report(.finished(plan: plan.digest, result(6), took: .seconds(1), start: 1, holdSequence: 1)))
        let actions = machine.received(finished, from: node(2), now: at(2))
        #expect(actions.contains(.persistResults(job(1), plan: plan.digest, [result(6)])))
        #expect(actions.contains(.pull(job(1), plan: plan.digest, result(6), from: [node(2)])))
        expectEqual(sent(actions, to: node(3)), [.peer(.results(plan: plan.digest, [result(6)]))])
        expectEqual(machine.received(finished, from: node(2), now: at(2.1)), [])
        let held = machine.pulled(job(1), plan: plan.digest, result(6), from: node(2), .held, now: at(2.2))
        #expect(!held.contains { if case .pull = $0 { true } else { false } })
        expectEqual(
            machine.coordinators[job(1)]?.blobLocations?.nodesWithBlob(of: TaskID(6)), [node(1), node(2)])
    }

    /// The coordinator renders a task itself, and another node copies the blob.
    @Test func aTaskIsCreditedToTheNodeThatRenderedIt() throws {
        var machine = running()
        let made = machine.finished(job(1), plan: plan.digest, result(0), now: at(2))
        expectEqual(events(made), [.finished(TaskID(0), on: node(1), took: at(2) - at(0.4))])
        let copied = message(
            .report(.finished(plan: plan.digest, result(0), took: nil, start: 1, holdSequence: 1)))
        expectEqual(events(machine.received(copied, from: node(2), now: at(3))), [])
        let coordinator = try unwrap(machine.coordinators[job(1)])
        expectEqual(coordinator.blobLocations?.nodesWithBlob(of: TaskID(0)), [node(1), node(2)])
    }

    @Test func heartbeatsBecomeTaskEvents() {
        var machine = running()
        func beat(_ sequence: UInt64, _ claimed: TaskSet, runs task: Int, gave: [Transfer] = [])
            -> [TaskEvent]
        {
            let beat = Heartbeat(
                start: 1, sequence: sequence, claimedTasks: claimed,
                running: [RunningTask(task: TaskID(task), progress: 0, isCopy: false)], recentTransfers: gave)
            let report = message(.report(.heartbeat(plan: plan.digest, beat)))
            return events(machine.received(report, from: node(2), now: at(1)))
        }
        expectEqual(
            beat(1, TaskSet(3, 6), runs: 3),
            [
                .joined(node(2), slots: threeNodes[node(2)]?.slots ?? 0),
                .started(TaskID(3), on: node(2), isCopy: false), .claimed(TaskSet(3, 6), by: node(2)),
            ])
        expectEqual(beat(2, TaskSet(3, 6), runs: 3), [])
        let transfer = Transfer(request: 1, thief: node(3), tasks: TaskSet(5, 6))
        expectEqual(
            beat(3, TaskSet(3, 5), runs: 4, gave: [transfer]),
            [
                .stopped(TaskID(3), on: node(2)), .started(TaskID(4), on: node(2), isCopy: false),
                .stolen(TaskSet(5, 6), from: node(2), by: node(3)), .released(TaskSet(5, 6), by: node(2)),
            ])
        // Heartbeats repeat a transfer for two seconds, but it is one steal.
        expectEqual(beat(4, TaskSet(3, 5), runs: 4, gave: [transfer]), [])
        var generator = TestGenerator(1)
        #expect(events(machine.advance(now: at(4.5), using: &generator)).contains(.fellSilent(node(2))))
    }

    @Test func aMissingInputIsReportedUntilItsTaskSucceeds() {
        var machine = running()
        let (task, reason) = (TaskID(6), JobReason("the server is away"))
        let failed = message(.report(.failed(plan: plan.digest, task, .input(reason: reason))))
        expectEqual(
            events(machine.received(failed, from: node(2), now: at(1))),
            [
                .failed(task, on: node(2), reason), .waits(task, reason),
            ])
        var generator = TestGenerator(1)
        #expect(events(machine.advance(now: at(2), using: &generator)).contains(.retried(TaskSet([task]))))
        let finished = message(
            .report(.finished(plan: plan.digest, result(6), took: .seconds(1), start: 1, holdSequence: 1)))
        expectEqual(
            events(machine.received(finished, from: node(2), now: at(3))),
            [
                .finished(task, on: node(2), took: .seconds(1)), .recovered(TaskSet([task])),
            ])
    }

    @Test func twoDigestsOfATaskFailTheJobLoudly() {
        var machine = running()
        func finish(_ digest: Digest, _ peer: UInt64) -> [JobAction] {
            let result = TaskResult(task: TaskID(6), digest: digest)
            let body = JobMessage.Body.report(
                .finished(
                    plan: plan.digest, result, took: .seconds(1), start: 1, holdSequence: 1))
            return machine.received(message(body), from: node(peer), now: at(2))
        }
        _ = finish(digest(1), 2)
        #expect(finish(digest(2), 3).contains(.conflict(job(1), TaskID(6), digest(1), digest(2))))
        expectEqual(machine.jobTable[job(1)]?.state.outcome, .partial(done: 1, outputs: nil))
        expectEqual(machine.done(of: job(1))?[TaskID(6)] ?? digest(1), digest(1))
    }

    @Test func aDifferingReplicaLogRevealsConflicts() {
        var machine = running()
        let body = JobMessage.Body.report(
            .finished(
                plan: plan.digest, result(6), took: .seconds(1), start: 1, holdSequence: 1))
        _ = machine.received(message(body), from: node(2), now: at(2))
        let other = TaskResult(task: TaskID(6), digest: digest(5))
        var log = DoneLog(plan: plan.digest, count: 8)
        _ = log.add(other)
        let answer = machine.received(
            kept(machine, plan: plan.digest, done: log.done, checksum: log.checksum(of: log.done)),
            from: node(3),
            now: at(3))
        #expect(sent(answer, to: node(3)).contains(.order(.wantResults(plan: plan.digest, set(6..<7)))))
        let told = machine.received(
            message(.peer(.results(plan: plan.digest, [other]))), from: node(3), now: at(3.1))
        #expect(told.contains(.conflict(job(1), TaskID(6), result(6).digest, digest(5))))
    }

    @Test func aLowerTermIsToldTheHigherOneAndNotObeyed() throws {
        var machine = running()
        let header = try unwrap(machine.jobTable[job(1)])
        var reign = TermState(term: first.next(for: node(2), start: 1))
        (reign.phase, reign.plan, reign.fingerprint) = (.running, plan.digest, engine)
        let higher = JobHeader(
            id: job(1), title: "t", request: digest(1), termState: reign, state: header.state)
        let down = machine.received(
            message(.peer(.header(higher)), term: higher.term), from: node(2), now: at(3))
        #expect(machine.coordinators[job(1)] == nil)
        // This node reports its claimed tasks to the new coordinator at once.
        #expect(sent(down, to: node(2)).contains { if case .report(.heartbeat) = $0 { true } else { false } })
        let grant = Grant(plan: plan.digest, request: nil, tasks: set(7..<8))
        expectEqual(
            machine.received(message(.order(.grant(grant))), from: node(3), now: at(3.1)),
            [.send(message(.peer(.header(higher)), term: higher.term), to: node(3))])
        #expect(!machine.worker.claimedTasks(of: job(1)).contains(TaskID(7)))
        // A late message for the old term is only answered with the new header.
        let late = message(.report(.heartbeat(plan: plan.digest, beat(9, set(4..<8)))))
        expectEqual(
            machine.received(late, from: node(3), now: at(3.2)),
            [.send(message(.peer(.header(higher)), term: higher.term), to: node(3))])
    }

    @Test func aSuccessorWithoutThePlanBelievesTheLogsOfOthers() throws {
        var (machine, generator) = (NodeJobs(view: threeNodes, slots: 1), TestGenerator(1))
        let header = try unwrap(running().jobTable[job(1)])
        _ = machine.restore(
            header, plan: nil, done: [], blobs: [], hasOutputs: false, finishedFor: .zero, now: at(0))
        for tick in 1...100 where machine.coordinators[job(1)] == nil {
            _ = machine.advance(now: at(Double(tick) / 2), using: &generator)
        }
        let ours = try unwrap(machine.coordinators[job(1)]?.header)
        _ = machine.persisted(ours, plan: nil, now: at(60))
        let log = JobMessage.Body.report(
            .kept(
                ours.term, revision: ours.termState.revision, plan: plan.digest, done: set(0..<8), checksum: 0
            ))
        let actions = machine.received(message(log, term: ours.term), from: node(2), now: at(60.1))
        expectTrue(
            machine.coordinators[job(1)]?.isStored == true && machine.coordinators[job(1)]?.plan == nil)
        #expect(!actions.contains { if case .drop = $0 { true } else { false } })
    }

    @Test func impossibleMessagesDropThePeerAndChangeNothing() {
        var machine = running()
        let bad: [JobMessage.Body] = [
            .report(.heartbeat(plan: plan.digest, beat(9, set(0..<9)))),
            .report(.holdings(plan: plan.digest, set(0..<9), start: 1, sequence: 1)),
            .report(.knows(plan: plan.digest, set(0..<9), checksum: 0)),
            .report(.failed(plan: plan.digest, TaskID(8), .error(reason: "x"))),
            .report(.finished(plan: plan.digest, result(8), took: nil, start: 1, holdSequence: 1)),
            .peer(.results(plan: plan.digest, (0..<501).map { _ in result(1) })),
        ]
        for body in bad {
            let actions = machine.received(message(body), from: node(2), now: at(2))
            guard case .drop(node(2), _)? = actions.first, actions.count == 1 else {
                Issue.record("\(body) gave \(actions)")
                continue
            }
        }
        expectEqual(machine.coordinators[job(1)]?.done?.done, TaskSet())
    }

    /// A node without disk space runs no task, so a failing task is abandoned without waiting for it.
    @Test func aFailedTaskDoesNotWaitForNodesWithoutDiskSpace() {
        var machine = running()
        _ = machine.viewChanged(view(3, noRoom: [2, 3]), now: at(1))
        _ = machine.failed(job(1), plan: plan.digest, TaskID(0), .error(reason: "bad"), now: at(2))
        expectEqual(machine.coordinators[job(1)]?.failures.poison, set(0..<1))
    }

    /// The request says `on_error: fail`: there are no outputs with holes, and nobody works on in vain.
    @Test func aPlanWithoutHolesFailsWithTheFirstTaskThatIsGivenUp() throws {
        let strict = JobPlan(digest: digest(3), fingerprint: engine, tasks: plan.tasks, allowsHoles: false)
        var (machine, generator) = (NodeJobs(view: view(1), slots: 1), TestGenerator(1))
        _ = machine.submit(job(1), title: "t", request: digest(1), now: at(0))
        let header = try unwrap(machine.coordinators[job(1)]?.header)
        _ = machine.persisted(header, plan: nil, now: at(0.1))
        _ = machine.planned(job(1), run: .first, strict, now: at(0.2))
        _ = machine.advance(now: at(0.3), using: &generator)
        _ = machine.failed(job(1), plan: strict.digest, TaskID(0), .error(reason: "bad"), now: at(1))
        let ended = try unwrap(machine.jobTable[job(1)])
        expectEqual(ended.state.outcome, .partial(done: 0, outputs: nil))
        expectEqual(
            ended.note, JobReason("1 of 8 tasks failed: bad", code: .tasksFailed, tally: .init(1, of: 8)))
    }

    @Test func duplicateMessagesChangeNothing() {
        var machine = running()
        let messages: [JobMessage.Body] = [
            .report(.heartbeat(plan: plan.digest, beat(1, set(4..<8), running: [4]))),
            .report(.finished(plan: plan.digest, result(4), took: .seconds(1), start: 1, holdSequence: 1)),
            .report(.failed(plan: plan.digest, TaskID(5), .error(reason: "x"))),
            .report(.failed(plan: plan.digest, TaskID(7), .input(reason: "x"))),
            .report(.holdings(plan: plan.digest, set(4..<5), start: 1, sequence: 1)),
        ]
        for body in messages {
            _ = machine.received(message(body), from: node(2), now: at(2))
            let once = machine.coordinators[job(1)]
            _ = machine.received(message(body), from: node(2), now: at(2))
            let twice = machine.coordinators[job(1)]
            expectEqual(once?.claims?.open, twice?.claims?.open)
            expectEqual(once?.free, twice?.free)
            expectEqual(once?.done, twice?.done)
            expectEqual(once?.failures, twice?.failures)
            expectEqual(once?.blobLocations, twice?.blobLocations)
            expectEqual(once?.header, twice?.header)
        }
    }
}

/// Tests when failed tasks are retried, moved to another node or abandoned.
struct FailuresTests {
    @Test func inputsAreTriedAgainAfterOneToSixtySeconds() {
        var failures = Failures()
        var now = 0.0
        for pause in [1.0, 2, 4, 8, 16, 32, 60, 60] {
            let outcome = failures.failed(
                TaskID(1), on: node(1), .input(reason: "503"), live: [node(1)], now: at(now))
            expectEqual(outcome, .wait)
            expectEqual(failures.nextDeadline, at(now + pause))
            // A duplicate report changes nothing.
            _ = failures.failed(TaskID(1), on: node(1), .input(reason: "503"), live: [node(1)], now: at(now))
            expectEqual(failures.nextDeadline, at(now + pause))
            now += pause
            expectEqual(failures.advance(live: [node(1)], now: at(now)).retry, TaskSet([TaskID(1)]))
        }
        failures.succeeded(TaskID(1))
        expectEqual(failures, Failures())
    }

    @Test func errorsArePoisonWhenEveryLiveNodeFailed() {
        var failures = Failures()
        let live = [node(1), node(2), node(3), node(4)]
        func fail(_ n: UInt64) -> Failures.Outcome {
            failures.failed(TaskID(1), on: node(n), .error(reason: "bad"), live: live, now: at(0))
        }
        expectEqual(fail(1), .elsewhere)
        expectEqual(fail(1), .elsewhere)
        expectEqual(fail(2), .elsewhere)
        expectEqual(failures.avoided(by: node(1)), TaskSet([TaskID(1)]))
        // The others die: nobody is left to try it.
        expectEqual(failures.advance(live: [node(1), node(2)], now: at(1)).poisoned, TaskSet([TaskID(1)]))
        expectEqual(failures.reason(TaskID(1)), "bad")
    }

    /// Tasks that fail at different places of one file fail for one reason.
    @Test func aReasonIsReportedOnce() {
        var failures = Failures()
        func fail(_ task: Int, _ text: String, in file: String? = nil) {
            let reason = JobReason(text, code: file == nil ? .other : .unreadable, file: file)
            _ = failures.failed(
                TaskID(task), on: node(1), .error(reason: reason), live: [node(1)], now: at(0))
        }
        fail(1, "cannot read B04.tif at pixel 0,512: it ends before byte 1383", in: "B04.tif")
        fail(2, "cannot read B04.tif at pixel 512,0: it ends before byte 99", in: "B04.tif")
        let first = "cannot read B04.tif at pixel 0,512: it ends before byte 1383"
        expectEqual(failures.note(ofTasks: 9).text, "2 of 9 tasks failed: \(first)")
        fail(3, "cannot read B08.tif at pixel 512,0: it ends before byte 99", in: "B08.tif")
        for task in 4...6 { fail(task, "reason \(["a", "b", "c"][task - 4])") }
        let third = "cannot read B08.tif at pixel 512,0: it ends before byte 99; reason a"
        expectEqual(
            failures.note(ofTasks: 9).text, "6 of 9 tasks failed: \(first); \(third); and 2 other reasons")
    }

    @Test func aTaskWhoseProcessDiedTwiceRunsInAChildProcess() {
        var failures = Failures()
        failures.crashed(TaskID(1), on: node(1), start: 5)
        failures.crashed(TaskID(1), on: node(1), start: 5)
        #expect(!failures.needsIsolation(TaskID(1)))
        failures.crashed(TaskID(1), on: node(1), start: 6)
        #expect(failures.needsIsolation(TaskID(1)))
    }
}

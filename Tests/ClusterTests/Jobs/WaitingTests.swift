import TestSupport
import Testing

@testable import Cluster

/// Tests that jobs and tasks never wait for ever. Each test reproduces a hang that the simulator found.
struct WaitingTests {
    let plan = testPlan(4)

    func grant(_ tasks: Range<Int>) -> Grant { Grant(plan: plan.digest, request: nil, tasks: set(tasks)) }

    func worker(_ tasks: Range<Int>) -> Worker {
        var worker = Worker(of: node(1), slots: 1, memory: .max)
        _ = worker.granted(grant(tasks), of: job(1), run: .first, plan: plan, held: nil, now: at(0))
        return worker
    }

    @Test func aResultWhoseBlobIsLostIsNoLongerReported() {
        var worker = worker(0..<2)
        _ = worker.finished(result(0), of: job(1), now: at(1))
        let before = worker.heartbeat(of: job(1), start: 1, holdSequence: 1, now: at(1))
        expectEqual(before?.unconfirmed, [result(0)])
        worker.lostBlob(TaskID(0), of: job(1), plan: plan.digest)
        let after = worker.heartbeat(of: job(1), start: 1, holdSequence: 2, now: at(2))
        expectEqual(after?.unconfirmed, [])
        expectEqual(after?.claimedTasks, set(1..<2))
    }

    @Test func aTaskThatHangsIsStoppedAndCountsAsFailed() {
        var worker = worker(0..<2)
        worker.progressed(TaskID(0), of: job(1), to: 1, now: at(30))
        #expect(!worker.advance(now: at(149)).contains { if case .failed = $0 { true } else { false } })
        let reason = JobReason("it made no progress for over 120 s", code: .hung)
        expectEqual(
            worker.advance(now: at(150)),
            [
                .stop(job(1), TaskID(0)),
                .failed(job(1), TaskID(0), plan: plan.digest, reason: reason),
                .start(job(1), TaskID(1), plan: plan.digest, isolated: false),
                .beat(job(1)),
            ])
    }

    /// A task times out after 120 s without progress, apart from the time in which it waited for permits.
    @Test(arguments: [0, 100]) func waitingForPermitsDoesNotTimeOutATask(seconds: Int) {
        var worker = worker(0..<1)
        worker.extendTimeouts(by: .seconds(seconds))
        let isStopped = worker.advance(now: at(125)).contains { if case .stop = $0 { true } else { false } }
        expectEqual(isStopped, (seconds == 0))
    }

    @Test func aTaskThatTwoProcessesDiedOfRunsInAChildProcess() {
        var machine = NodeJobs(view: view(1), slots: 1)
        machine.restoreCrashes(job(1), plan: plan.digest, [TaskID(0): 2, TaskID(1): 1])
        let actions = machine.worker.granted(
            grant(0..<2), of: job(1), run: .first, plan: plan, held: nil, now: at(0))
        expectEqual(actions.first, .start(job(1), TaskID(0), plan: plan.digest, isolated: true))
        let (_, next) = machine.worker.finished(result(0), of: job(1), now: at(1))
        expectEqual(next, [.start(job(1), TaskID(1), plan: plan.digest, isolated: false)])
    }

    /// The user's request is refused after the coordinator has been silent for 30 s.
    @Test func aRequestIsAnsweredEvenIfTheCoordinatorIsSilent() {
        var (machine, generator) = (NodeJobs(view: view(2), slots: 1), TestGenerator(1))
        let term = Term(counter: 1, node: node(2), start: 1)
        let header = JobHeader(id: job(1), title: "t", request: digest(1), term: term)
        _ = machine.received(
            .headers([AgedHeader(header: header, finishedFor: .zero)]), from: node(2), now: at(0))
        _ = machine.request(.cancel, job(1), run: .first, number: 7, now: at(1))
        func isAnswer(_ action: JobAction) -> Bool {
            if case .answered(job(1), number: 7, .refused) = action { true } else { false }
        }
        #expect(!machine.advance(now: at(30.9), using: &generator).contains(where: isAnswer))
        #expect(machine.advance(now: at(32), using: &generator).contains(where: isAnswer))
        #expect(!machine.advance(now: at(40), using: &generator).contains(where: isAnswer))
    }

    /// The scenes may be on a node that is offline. Every node can show that reason until the plan is made.
    @Test func aPlanThatIsTriedAgainSaysWhy() throws {
        var machine = NodeJobs(view: view(1), slots: 1)
        _ = machine.submit(job(1), title: "t", request: digest(1), now: at(0))
        let header = try unwrap(machine.coordinators[job(1)]?.header)
        _ = machine.persisted(header, plan: nil, now: at(0.1))
        func wait(_ second: Double) -> [JobAction] {
            machine.planWaits(job(1), run: .first, reason: "no such scene", now: at(second))
        }
        #expect(wait(1).contains { if case .rumour = $0 { true } else { false } })
        expectEqual(machine.jobTable[job(1)]?.reason, "no such scene")
        expectEqual(wait(3), [])
        _ = machine.planned(job(1), run: .first, plan, now: at(4))
        expectEqual(machine.jobTable[job(1)]?.reason, "")
        expectEqual(wait(5), [])
    }

    @Test func aHeaderThatTheFullDiskDidNotTakeIsWrittenAgain() throws {
        var (machine, generator) = (NodeJobs(view: view(1), slots: 1), TestGenerator(1))
        _ = machine.submit(job(1), title: "t", request: digest(1), now: at(0))
        let header = try unwrap(machine.coordinators[job(1)]?.header)
        expectEqual(machine.persistFailed(header, reason: "the disk is full", now: at(0.1)), [])
        expectEqual(machine.nextDeadline, at(1.1))
        expectEqual(machine.advance(now: at(1.1), using: &generator), [.persist(header, contentFrom: nil)])
        let acknowledged = JobAction.acknowledged(job(1), request: digest(1), copies: 1)
        #expect(machine.persisted(header, plan: nil, now: at(1.2)).contains(acknowledged))
    }

    /// A coordinator that restarts on a full disk ends nothing under its new term before the disk has it.
    @Test func aCancelWaitsForTheTermOnDisk() throws {
        var (machine, generator) = (NodeJobs(view: view(1), slots: 1), TestGenerator(1))
        let old = TermState(term: Term(counter: 1, node: node(1), start: 9))
        let state = RunState(run: .first, outcome: .running, author: old.term)
        let known = JobHeader(id: job(1), title: "t", request: digest(1), termState: old, state: state)
        _ = machine.restore(
            known, plan: nil, done: [], blobs: [], hasOutputs: false, finishedFor: .zero, now: at(0))
        for tenth in 1...20 { _ = machine.advance(now: at(Double(tenth) / 10), using: &generator) }
        let mine = try unwrap(machine.coordinators[job(1)]?.header)
        expectEqual(mine.term.counter, 2)
        expectEqual(machine.persistFailed(mine, reason: "the disk is full", now: at(2.1)), [])
        expectEqual(machine.request(.cancel, job(1), run: .first, number: 7, now: at(2.2)), [])
        expectEqual(machine.coordinators[job(1)]?.isStored, false)
        _ = machine.persisted(mine, plan: nil, now: at(3))
        let answer = JobAction.answered(job(1), number: 7, .accepted)
        #expect(machine.advance(now: at(3.2), using: &generator).contains(answer))
        expectEqual(machine.jobTable[job(1)]?.state.outcome, .cancelled)
    }

    /// Both disks with the plan are gone: the last node takes over, looks for a quarter of an hour, and says
    /// why the run failed.
    @Test func aRunWithoutItsPlanFailsInTheEnd() throws {
        var (machine, generator) = (NodeJobs(view: view(1), slots: 1), TestGenerator(1))
        var reign = TermState(term: Term(counter: 1, node: node(8), start: 1))
        (reign.recordReplicas, reign.plan, reign.fingerprint) = ([node(9)], plan.digest, engine)
        let state = RunState(run: .first, outcome: .running, author: reign.term)
        let known = JobHeader(id: job(1), title: "t", request: digest(1), termState: reign, state: state)
        _ = machine.restore(
            known, plan: nil, done: [], blobs: [], hasOutputs: false, finishedFor: .zero, now: at(-3))
        for second in [-3.0, 0] { _ = machine.advance(now: at(second), using: &generator) }
        let mine = try unwrap(machine.coordinators[job(1)]?.header)
        expectEqual(mine.term.counter, 2)
        let stored = machine.persisted(mine, plan: nil, now: at(1))
        #expect(stored.contains { if case .fetchPlan(job(1), plan.digest, _) = $0 { true } else { false } })
        for second in 2...899 { _ = machine.advance(now: at(Double(second)), using: &generator) }
        expectEqual(machine.jobTable[job(1)]?.termState.phase, .waitingForPlan)
        expectEqual(machine.jobTable[job(1)]?.isLive, true)
        for second in 900...902 { _ = machine.advance(now: at(Double(second)), using: &generator) }
        let ended = try unwrap(machine.jobTable[job(1)])
        #expect(!ended.isLive)
        expectEqual(ended.state.outcome, .partial(done: 0, outputs: nil))
        expectEqual(
            ended.note, "no live node has the job's plan; start a node that stored it, then resume the job")
    }

    /// The write completes after a coordinator without the plan has stepped down, so its record is
    /// incomplete.
    @Test func aHeaderWithoutItsPlanIsNoRecord() throws {
        var (machine, generator) = (NodeJobs(view: view(2), slots: 1), TestGenerator(1))
        var reign = TermState(term: Term(counter: 1, node: node(8), start: 1))
        (reign.recordReplicas, reign.plan, reign.fingerprint) = ([node(1)], plan.digest, engine)
        let state = RunState(run: .first, outcome: .running, author: reign.term)
        let known = JobHeader(id: job(1), title: "t", request: digest(1), termState: reign, state: state)
        _ = machine.received(
            .headers([AgedHeader(header: known, finishedFor: .zero)]), from: node(2), now: at(0))
        for second in 0...5 { _ = machine.advance(now: at(Double(second)), using: &generator) }
        let mine = try unwrap(machine.coordinators[job(1)]?.header)
        var higher = known
        higher.termState = TermState(term: Term(counter: 9, node: node(2), start: 1))
        (higher.termState.plan, higher.termState.fingerprint) = (plan.digest, engine)
        _ = machine.received(
            .headers([AgedHeader(header: higher, finishedFor: .zero)]), from: node(2), now: at(6))
        #expect(machine.coordinators[job(1)] == nil)
        expectEqual(machine.persisted(mine, plan: nil, now: at(7)), [])
        expectEqual(machine.replicaReport(job(1)), .notKept(reason: "no record here"))
    }

    /// A faulty coordinator grants 2^40 tasks of a plan that has not arrived yet.
    @Test func aGrantBeyondAnyPlanIsRefused() {
        var machine = NodeJobs(view: view(2), slots: 1)
        let term = Term(counter: 1, node: node(2), start: 1)
        let header = JobHeader(id: job(1), title: "t", request: digest(1), term: term)
        _ = machine.received(
            .headers([AgedHeader(header: header, finishedFor: .zero)]), from: node(2), now: at(0))
        let grant = Grant(plan: plan.digest, request: nil, tasks: TaskSet(0, 1 << 40))
        let message = JobMessage(job: job(1), run: .first, term: term, body: .order(.grant(grant)))
        expectEqual(
            machine.received(message, from: node(2), now: at(1)),
            [.drop(node(2), reason: "grants task 1099511627775, beyond any plan")])
        #expect(machine.worker.claimedTasks(of: job(1)).isEmpty)
    }

    /// The only node with enough memory is gone, so the task waits, and the job says why.
    @Test func aTaskTooLargeForEveryLiveNodeWaitsWithAReason() throws {
        let large = JobPlan(
            digest: digest(3), fingerprint: engine,
            tasks: [PlannedTask(key: digest(4), cost: 1, memory: 1 << 33)])
        let smallNode = Peer(id: node(1), start: 1, fingerprint: engine, memory: 1 << 30)
        var machine = NodeJobs(view: PeerView(me: node(1), peers: [smallNode]), slots: 1)
        var generator = TestGenerator(1)
        _ = machine.submit(job(1), title: "t", request: digest(1), now: at(0))
        let header = try unwrap(machine.coordinators[job(1)]?.header)
        _ = machine.persisted(header, plan: nil, now: at(0.1))
        _ = machine.planned(job(1), run: .first, large, now: at(0.2))
        _ = machine.advance(now: at(0.3), using: &generator)
        let coordinator = try unwrap(machine.coordinators[job(1)])
        expectEqual(coordinator.failures.waiting, set(0..<1))
        #expect(
            coordinator.header.reason.text.hasPrefix(
                "waiting for a node with 8725 MB of memory; the largest has 1207 MB"))
        expectEqual(machine.jobTable[job(1)]?.termState.phase, .waitingForInput)
    }
}

import API
import Cluster
import Testing

@testable import NodeState

/// Tests how successive snapshots of a job's tasks become live events and progress figures. The expected
/// values are computed by hand.
@Suite struct JobTraceTests {
    private let a = NodeID(short: 0xa)
    private let b = NodeID(short: 0xb)
    private let plan = Digest(1, 2, 3, 4)

    private func snapshot(
        done: TaskSet = TaskSet(), fresh: [TaskID: NodeID] = [:], waiting: TaskSet = TaskSet(),
        givenUp: TaskSet = TaskSet(), reasons: [TaskID: JobReason] = [:], took: [TaskID: Span] = [:],
        _ shares: JobSnapshot.Share...
    ) -> JobSnapshot {
        var header = JobHeader(
            id: JobID(high: 1, low: 2), title: "test", request: Digest(9, 9, 9, 9),
            term: Term(counter: 1, node: a, start: 1))
        var termState = header.termState
        (termState.plan, termState.phase) = (plan, .running)
        header = JobHeader(
            id: header.id, title: header.title, request: header.request, termState: termState,
            state: header.state
        )
        return JobSnapshot(
            header: header, count: 4, done: done, fresh: fresh, waiting: waiting, givenUp: givenUp,
            reasons: reasons, shares: shares, took: took)
    }

    private func trace(_ first: JobSnapshot) -> JobTrace {
        JobTrace(
            first, plan: plan,
            sizes: (0..<4).map { _ in JobTrace.TaskSize(pixels: 100, bytes: 40, cost: 2) })
    }

    private func running(_ task: Int, isCopy: Bool = false) -> RunningTask {
        RunningTask(task: TaskID(task), progress: 1, isCopy: isCopy)
    }

    /// Filters out the progress events.
    private func withoutProgress(_ events: [LiveEventPayload]) -> [LiveEventPayload] {
        events.filter { if case .state = $0 { false } else { true } }
    }

    @Test func aTaskBeginsAndEnds() {
        let begin = snapshot(.init(node: a, claimedTasks: TaskSet(0, 2), running: [running(0)]))
        var trace = trace(begin)
        #expect(
            withoutProgress(trace.update(begin, at: 10)) == [
                .task(TaskUpdate(task: 0, state: "running", node: "\(a)", attempts: 1))
            ])
        let end = snapshot(
            done: TaskSet(0, 1), fresh: [TaskID(0): a], took: [TaskID(0): .seconds(1.5)],
            .init(node: a, claimedTasks: TaskSet(1, 2), running: [running(1)]))
        #expect(
            withoutProgress(trace.update(end, at: 12)) == [
                .task(TaskUpdate(task: 1, state: "running", node: "\(a)", attempts: 1)),
                .task(TaskUpdate(task: 0, state: "done", node: "\(a)", attempts: 1, seconds: 1.5)),
            ])
        let progress = trace.progress()
        #expect((progress.done, progress.running, progress.queued) == (1, 1, 0))
        #expect(progress.slowest == [.init(task: 0, node: "\(a)", seconds: 1.5)])
    }

    /// The worker reports a task's duration, even if no snapshot showed the task running.
    @Test func aShortTaskHasItsTime() {
        var trace = trace(snapshot())
        _ = trace.update(snapshot(), at: 0)
        let done = snapshot(
            done: TaskSet(0, 2), fresh: [TaskID(0): a, TaskID(1): b], took: [TaskID(0): .seconds(0.2)])
        _ = trace.update(done, at: 0.3)
        // The other task's result was cached.
        #expect(trace.tasks.prefix(2).map(\.seconds) == [0.2, nil])
        #expect(trace.progress().slowest == [.init(task: 0, node: "\(a)", seconds: 0.2)])
    }

    /// A new coordinator only knows where a result is stored, and learns from the history who rendered it.
    @Test func earlierResultsKeepTheirWorker() {
        var trace = JobTrace(
            snapshot(), plan: plan, sizes: [JobTrace.TaskSize(pixels: 100, bytes: 40, cost: 2)],
            former: [TaskID(0): TaskExecution(node: b, took: .seconds(3))])
        _ = trace.update(snapshot(done: TaskSet(0, 1), fresh: [TaskID(0): a]), at: 0)
        #expect(trace.progress().slowest == [.init(task: 0, node: "\(b)", seconds: 3)])
    }

    @Test func theNodeThatFinishesATaskIsCredited() {
        let begin = snapshot(.init(node: a, claimedTasks: TaskSet(0, 1), running: [running(0)]))
        var trace = trace(begin)
        _ = trace.update(begin, at: 0)
        _ = trace.update(snapshot(done: TaskSet(0, 1), fresh: [TaskID(0): b]), at: 1)
        #expect(trace.tasks[0].node == b)
    }

    @Test func tasksThatMoveBetweenLivingNodesAreASteal() {
        let before = snapshot(
            .init(node: a, claimedTasks: TaskSet(0, 4), running: [running(0)]),
            .init(node: b, claimedTasks: TaskSet(), running: []))
        var trace = trace(before)
        _ = trace.update(before, at: 0)
        // While both list them, nothing has moved.
        let between = snapshot(
            .init(node: a, claimedTasks: TaskSet(0, 4), running: [running(0)]),
            .init(node: b, claimedTasks: TaskSet(2, 4), running: []))
        #expect(withoutProgress(trace.update(between, at: 1)) == [])
        let after = snapshot(
            .init(node: a, claimedTasks: TaskSet(0, 2), running: [running(0)]),
            .init(node: b, claimedTasks: TaskSet(2, 4), running: []))
        let moved = withoutProgress(trace.update(after, at: 2))
        // Tasks that both nodes listed briefly count once, and only if one node alone had claimed them
        // before.
        #expect(moved == [.steal(StealUpdate(victim: "\(a)", thief: "\(b)", tasks: [[2, 4]], count: 2))])
        #expect(trace.steals == [a: [b: 2]])
    }

    @Test func tasksOfADeadNodeAreNoSteal() {
        let before = snapshot(.init(node: b, claimedTasks: TaskSet(0, 4), running: []))
        var trace = trace(before)
        _ = trace.update(before, at: 0)
        #expect(withoutProgress(trace.update(snapshot(), at: 4)) == [])
        let after = snapshot(.init(node: a, claimedTasks: TaskSet(0, 4), running: []))
        #expect(withoutProgress(trace.update(after, at: 5)) == [])
        #expect(trace.steals.isEmpty)
    }

    @Test func aCopyIsNoSteal() {
        let before = snapshot(
            .init(node: a, claimedTasks: TaskSet(0, 1), running: [running(0)]),
            .init(node: b, claimedTasks: TaskSet(), running: []))
        var trace = trace(before)
        _ = trace.update(before, at: 0)
        let after = snapshot(
            .init(node: a, claimedTasks: TaskSet(0, 1), running: [running(0)]),
            .init(node: b, claimedTasks: TaskSet(0, 1), running: [running(0, isCopy: true)]))
        #expect(
            withoutProgress(trace.update(after, at: 1)) == [
                .task(TaskUpdate(task: 0, state: "running", node: "\(b)", attempts: 2))
            ])
        #expect(trace.steals.isEmpty)
    }

    @Test func waitsAndFailuresCarryTheirReasons() {
        var trace = trace(snapshot())
        _ = trace.update(snapshot(), at: 0)
        let events = trace.update(
            snapshot(
                waiting: TaskSet(1, 2), givenUp: TaskSet(3, 4),
                reasons: [TaskID(1): "no such file", TaskID(3): "three failed"]), at: 1)
        let other = CauseReport(code: "other")
        #expect(
            withoutProgress(events) == [
                .task(
                    TaskUpdate(task: 1, state: "waiting", attempts: 0, reason: "no such file", cause: other)),
                .task(
                    TaskUpdate(
                        task: 3, state: "failed", attempts: 0, reason: "three failed", cause: other)),
            ])
        #expect(trace.progress().note == "no such file")
        // The task is being retried, so the job still waits for it.
        _ = trace.update(
            snapshot(givenUp: TaskSet(0, 1), reasons: [TaskID(0): "bad", TaskID(1): "away"]), at: 2)
        #expect(trace.progress().note == "away")
    }

    @Test func progressIsToldOnceASecondAndSaysHowLong() throws {
        let begin = snapshot(.init(node: a, claimedTasks: TaskSet(0, 4), running: [running(0)]))
        var trace = trace(begin)
        _ = trace.update(begin, at: 0)
        _ = trace.update(
            snapshot(
                done: TaskSet(0, 1), took: [TaskID(0): .seconds(0.5)],
                .init(node: a, claimedTasks: TaskSet(1, 4), running: [])), at: 0.5)
        let late = trace.update(
            snapshot(done: TaskSet(0, 2), .init(node: a, claimedTasks: TaskSet(2, 4), running: [])), at: 2)
        guard case .state(let progress)? = late.last else {
            Issue.record("no progress after two seconds")
            return
        }
        // Two tasks of 100 pixels have finished in the 2 s since counting began.
        #expect(progress.pixelsPerSecond == 100)
        #expect(progress.bytesPerSecond == 40)
        // Four units of cost are left at two a second: 1.6 s at best, 2.67 s and a usual task (0.5 s) at
        // worst.
        let left = try #require(progress.secondsLeft)
        #expect(abs(left[0] - 1.6) < 1e-9 && abs(left[1] - (4 / 1.5 + 0.5)) < 1e-9)
    }

    @Test func idsOfEventsCompareByTermThenNumber() {
        #expect(LiveEventID("3.17") == LiveEventID(term: 3, number: 17))
        #expect(LiveEventID(term: 2, number: 900) < LiveEventID(term: 3, number: 1))
        for text in ["", "3", "3.", ".4", "a.1", "-1.2", "1.2.3"] { #expect(LiveEventID(text) == nil) }
    }
}

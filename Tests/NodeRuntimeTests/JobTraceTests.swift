import API
import Cluster
import TestSupport
import Testing

@testable import NodeState

/// Tests how the events of a job's tasks become live events and progress figures. The expected values are
/// computed by hand.
struct JobTraceTests {
    private let a = NodeID(short: 0xa)
    private let b = NodeID(short: 0xb)

    private func header(_ phase: JobPhase = .running, _ outcome: RunOutcome = .running) -> JobHeader {
        let term = Term(counter: 1, node: a, start: 1)
        var termState = TermState(term: term)
        termState.plan = Digest(1, 2, 3, 4)
        termState.phase = phase
        return JobHeader(
            id: JobID(high: 1, low: 2), title: "test", request: Digest(9, 9, 9, 9), termState: termState,
            state: RunState(run: .first, outcome: outcome, author: term))
    }

    /// Returns the trace of a run of four tasks that was planned at the time 0.
    private func trace(former: [TaskID: TaskExecution] = [:]) -> JobTrace {
        var trace = JobTrace(header())
        trace.load(
            sizes: (0..<4).map { _ in JobTrace.TaskSize(pixels: 100, bytes: 40, cost: 2) }, former: former)
        _ = trace.record([.planned(count: 4)], at: 0)
        return trace
    }

    /// Filters out the progress events.
    private func withoutProgress(_ events: [LiveEventPayload]) -> [LiveEventPayload] {
        events.filter { if case .state = $0 { false } else { true } }
    }

    @Test func aTaskBeginsAndEnds() {
        var trace = trace()
        let begin: [TaskEvent] = [.started(TaskID(0), on: a, isCopy: false), .claimed(TaskSet(0, 3), by: a)]
        expectEqual(
            withoutProgress(trace.record(begin, at: 10)),
            [
                .task(TaskUpdate(task: 0, state: "running", node: "\(a)", attempts: 1))
            ])
        let end: [TaskEvent] = [
            .finished(TaskID(0), on: a, took: .seconds(1.5)), .started(TaskID(1), on: a, isCopy: false),
        ]
        expectEqual(
            withoutProgress(trace.record(end, at: 12)),
            [
                .task(TaskUpdate(task: 0, state: "done", node: "\(a)", attempts: 1, seconds: 1.5)),
                .task(TaskUpdate(task: 1, state: "running", node: "\(a)", attempts: 1)),
            ])
        let progress = trace.progress()
        #expect((progress.done, progress.running, progress.queued) == (1, 1, 1))
        expectEqual(progress.slowest, [.init(task: 0, node: "\(a)", seconds: 1.5)])
        expectEqual(TaskStates(trace, .none).tasks.map(\.state), ["done", "running", "queued", "waiting"])
    }

    /// The worker reports a task's duration, even if no heartbeat showed the task running.
    @Test func aShortTaskHasItsTime() {
        var trace = trace()
        _ = trace.record(
            [.finished(TaskID(0), on: a, took: .seconds(0.2)), .finished(TaskID(1), on: b, took: nil)],
            at: 0.3)
        // The other task's result was cached.
        expectEqual(trace.tasks.prefix(2).map(\.seconds), [0.2, nil])
        expectEqual(trace.progress().slowest, [.init(task: 0, node: "\(a)", seconds: 0.2)])
    }

    /// A new coordinator only learns where a result is stored, and from the history who rendered it.
    @Test func earlierResultsKeepTheirWorker() {
        var trace = trace(former: [TaskID(0): TaskExecution(node: b, took: .seconds(3))])
        for holder in [nil, a] {
            let results = [0, 1].map { InheritedResult(task: TaskID($0), node: holder, took: nil) }
            _ = trace.record([.inherited(results)], at: 0)
            expectEqual(trace.progress().done, 2)
        }
        expectEqual(trace.progress().slowest, [.init(task: 0, node: "\(b)", seconds: 3)])
        expectEqual(trace.progress().nodes.map(\.done), [1, 1])
        expectEqual(trace.progress().pixelsPerSecond, 0)
    }

    @Test func theNodeThatFinishesATaskIsCredited() {
        var trace = trace()
        _ = trace.record([.started(TaskID(0), on: a, isCopy: false)], at: 0)
        expectEqual(
            withoutProgress(trace.record([.started(TaskID(0), on: b, isCopy: true)], at: 1)),
            [
                .task(TaskUpdate(task: 0, state: "running", node: "\(b)", attempts: 2))
            ])
        expectEqual(trace.tasks[0].node, a)
        _ = trace.record([.finished(TaskID(0), on: b, took: .seconds(1))], at: 2)
        expectEqual(trace.tasks[0].node, b)
    }

    @Test func stealsAreCounted() {
        var trace = trace()
        let moved = withoutProgress(trace.record([.stolen(TaskSet(2, 4), from: a, by: b)], at: 2))
        expectEqual(moved, [.steal(StealUpdate(victim: "\(a)", thief: "\(b)", tasks: [[2, 4]], count: 2))])
        expectEqual(trace.steals, [a: [b: 2]])
        expectEqual(trace.progress().nodes.map { [$0.stolenIn, $0.stolenOut] }, [[0, 2], [2, 0]])
    }

    @Test func aSilentNodeHasNoTasks() {
        var trace = trace()
        _ = trace.record([.started(TaskID(0), on: b, isCopy: false), .claimed(TaskSet(0, 4), by: b)], at: 0)
        _ = trace.record([.fellSilent(b)], at: 4)
        #expect((trace.progress().running, trace.progress().queued) == (0, 0))
    }

    @Test func waitsAndFailuresCarryTheirReasons() {
        var trace = trace()
        let events = trace.record(
            [.waits(TaskID(1), "no such file"), .givenUp(TaskID(3), "three failed")], at: 1)
        let other = CauseReport(code: "other")
        expectEqual(
            withoutProgress(events),
            [
                .task(
                    TaskUpdate(task: 1, state: "waiting", attempts: 0, reason: "no such file", cause: other)),
                .task(
                    TaskUpdate(task: 3, state: "failed", attempts: 0, reason: "three failed", cause: other)),
            ])
        expectEqual(trace.progress().note, "no such file")
        // The task is being retried, so the job still waits for it.
        _ = trace.record([.retried(TaskSet(1, 2))], at: 2)
        #expect((trace.progress().waiting, trace.progress().note) == (0, "no such file"))
        _ = trace.record([.recovered(TaskSet(1, 2))], at: 3)
        expectEqual(trace.progress().note, "")
    }

    @Test func progressIsToldOnceASecondAndSaysHowLong() throws {
        var trace = trace()
        let early = trace.record([.finished(TaskID(0), on: a, took: .seconds(0.5))], at: 0.5)
        expectEqual(early, withoutProgress(early))
        let late = trace.record([.finished(TaskID(1), on: a, took: nil)], at: 2)
        guard case .state(let progress)? = late.last else {
            Issue.record("no progress after two seconds")
            return
        }
        // Two tasks of 100 pixels have finished in the 2 s since counting began.
        expectEqual(progress.pixelsPerSecond, 100)
        expectEqual(progress.bytesPerSecond, 40)
        // Four units of cost are left at two a second: 1.6 s at best, 2.67 s and a usual task (0.5 s) at
        // worst.
        let left = try unwrap(progress.secondsLeft)
        expectTrue(abs(left[0] - 1.6) < 1e-9 && abs(left[1] - (4 / 1.5 + 0.5)) < 1e-9)
    }

    /// A job without further events needs a timer only until its rate has fallen to zero.
    @Test func aStalledJobSettles() {
        var trace = trace()
        #expect(trace.isSettled)
        _ = trace.record([.finished(TaskID(0), on: a, took: .seconds(0.5))], at: 0.5)
        #expect(!trace.isSettled)
        expectEqual(trace.progress(at: 30).count, 1)
        expectTrue(trace.isSettled && trace.progress().pixelsPerSecond == 0)
    }

    /// No event names the tasks of partitions that an earlier run has assembled.
    @Test func allTasksHaveEndedOnceTheAssemblyBegins() {
        var trace = trace()
        _ = trace.record([.givenUp(TaskID(3), "three failed")], at: 1)
        _ = trace.record(header(.assembling), at: 2)
        #expect((trace.progress().done, trace.progress().givenUp) == (3, 1))
    }

    @Test func theEndIsToldAtOnce() {
        var trace = trace()
        let news = trace.record(header(.ended, .complete(outputs: Digest(5, 5, 5, 5))), at: 0.1)
        expectEqual(news, [.state(trace.progress())])
        #expect((trace.progress().state, trace.progress().done) == ("complete", 4))
    }

    @Test func idsOfEventsCompareByTermThenNumber() {
        expectEqual(LiveEventID("3.17"), LiveEventID(term: 3, number: 17))
        #expect(LiveEventID(term: 2, number: 900) < LiveEventID(term: 3, number: 1))
        for text in ["", "3", "3.", ".4", "a.1", "-1.2", "1.2.3"] { expectEqual(LiveEventID(text), nil) }
    }
}

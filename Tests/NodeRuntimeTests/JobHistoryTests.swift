import Cluster
import Foundation
import TestSupport
import Testing

@testable import NodeState

/// Tests that job histories are built from job headers and task events, merge in any order, and stay
/// bounded in size.
struct JobHistoryTests {
    private let a = NodeID(short: 0xa)
    private let b = NodeID(short: 0xb)
    private let job = JobID(high: 1, low: 2)

    private func header(
        _ phase: JobPhase, term: UInt64 = 1, by node: NodeID? = nil, manifest: RunOutcome = .running,
        note: JobReason = .none, reason: JobReason = .none
    ) -> JobHeader {
        let term = Term(counter: term, node: node ?? a, start: 1)
        var termState = TermState(term: term)
        termState.phase = phase
        termState.reason = reason
        return JobHeader(
            id: job, title: "test", request: Digest(9, 9, 9, 9), termState: termState,
            state: RunState(run: .first, outcome: manifest, author: term), note: note)
    }

    private func record(_ events: [TaskEvent], in writer: inout HistoryWriter, at time: Double) {
        _ = writer.record(
            TaskReport(job: job, run: .first, plan: Digest(1, 2, 3, 4), events: events), at: time)
    }

    private func writer() -> HistoryWriter {
        var writer = HistoryWriter(header(.planning), known: nil, at: 100)
        _ = writer.record(header(.planning), at: 100)
        _ = writer.record(header(.running), at: 101)
        return writer
    }

    /// A task that finished on the other node counts as a speculative copy, and a cached one takes no time.
    @Test func workIsClassifiedByItsOutcome() {
        var writer = writer()
        record(
            [
                .joined(a, slots: 1), .joined(b, slots: 2), .started(TaskID(0), on: a, isCopy: false),
                .started(TaskID(1), on: b, isCopy: false), .started(TaskID(0), on: b, isCopy: true),
            ], in: &writer, at: 102)
        record(
            [
                .finished(TaskID(0), on: a, took: .seconds(3)), .finished(TaskID(2), on: b, took: nil),
                .failed(TaskID(1), on: b, "no such file"), .stopped(TaskID(1), on: b),
            ], in: &writer, at: 106)
        let work = writer.chapter.work.map { "\($0.kind) \($0.task) \($0.begin)-\($0.end)" }.sorted()
        expectEqual(
            work, ["copy 0 2000-6000", "failed 1 2000-6000", "rendered 0 3000-6000", "reused 2 6000-6000"])
    }

    /// Three short tasks end on one slot while a long one runs on the other.
    @Test func tasksOfOneSlotFollowEachOther() {
        var writer = writer()
        record([.joined(a, slots: 2)], in: &writer, at: 102)
        for task in 0..<3 {
            record([.finished(TaskID(task), on: a, took: .seconds(1))], in: &writer, at: 103 + Double(task))
        }
        record([.finished(TaskID(3), on: a, took: .seconds(4))], in: &writer, at: 106)
        let bars = writer.chapter.work
        expectEqual(bars.map(\.begin), [2000, 3000, 4000, 2000])
        expectEqual(bars.map(\.end), [3000, 4000, 5000, 6000])
        expectEqual(bars.map { $0.lane == bars[0].lane }, [true, true, true, false])
    }

    /// Results that were made while no coordinator lived arrive without a duration.
    @Test func aSuccessorDoesNotCallEarlierResultsReused() {
        var successor = HistoryWriter(header(.running, term: 2, by: b), known: nil, at: 110)
        _ = successor.record(header(.running, term: 2, by: b), at: 110)
        let inherited = InheritedResult(task: TaskID(0), node: a, took: nil)
        record([.inherited([inherited]), .finished(TaskID(1), on: a, took: nil)], in: &successor, at: 111)
        #expect(successor.chapter.work.isEmpty)
    }

    /// Merges the parts from two successive coordinators and from the node that accepted the request.
    @Test func historiesMergeInAnyOrder() {
        var first = writer()
        var second = HistoryWriter(header(.running, term: 2, by: b), known: nil, at: 110)
        _ = second.record(header(.running, term: 2, by: b), at: 110)
        let old = first.nextRevision()
        _ = first.record(header(.assembling), at: 109)
        let parts = [
            JobHistory(chapters: [old]), JobHistory(chapters: [first.nextRevision()]),
            JobHistory(chapters: [second.nextRevision()]),
            JobHistory(requests: [
                .init(wish: .start, time: 99, node: "\(b)", name: "vm2", client: "10.0.0.7", run: 1)
            ]),
        ]
        var (forwards, backwards) = (JobHistory(), JobHistory())
        for part in parts { forwards.merge(part) }
        for part in parts.reversed() { backwards.merge(part) }
        expectEqual(forwards, backwards)
        let story = JobHistoryReport(forwards, id: job, title: "", state: .running, run: 1, now: 120)
        expectEqual(
            story.events.map(\.text),
            [
                "The job was submitted on node vm2 by 10.0.0.7", "Node 000000 coordinates the job",
                "Planning", "Rendering", "Assembling the mosaic", "Node vm2 took over as coordinator",
                "Rendering",
            ])
    }

    /// Both nodes have the same name, and only one of them goes down.
    @Test(arguments: [true, false]) func theTimelineHasTheOutagesOfEachNode(isWorkRecorded: Bool) throws {
        var writer = writer()
        record((isWorkRecorded ? [a, b] : [a]).map { .joined($0, slots: 1) }, in: &writer, at: 102)
        for (state, time) in [("dead", 104.0), ("alive", 107.0), ("dead", 115.0)] {
            writer.record(MemberUpdate(node: "\(b)", state: state, epoch: 1), at: time)
        }
        writer.recordNames(["\(a)": "vm", "\(b)": "vm"])
        let history = JobHistory(chapters: [writer.nextRevision()])
        let report = JobHistoryReport(history, id: job, title: "", state: .running, run: 1, now: 120)
        let rows = try unwrap(report.timeline).rows
        let expected = [JobTimeline.Outage(begin: 4, end: 7), JobTimeline.Outage(begin: 15, end: 20)]
        expectEqual(rows.map(\.outages), [[], expected])
    }

    /// A killed coordinator that restarts believes at first that the job is still running.
    @Test func aReturningCoordinatorAddsNothingAfterTheEnd() {
        var first = writer()
        var second = HistoryWriter(header(.running, term: 2, by: b), known: nil, at: 110)
        _ = second.record(header(.running, term: 2, by: b), at: 110)
        _ = second.record(header(.ended, term: 2, by: b, manifest: .cancelled), at: 115)
        var restarted = HistoryWriter(header(.running), known: first.nextRevision(), at: 130)
        _ = restarted.record(header(.running), at: 130)
        let history = JobHistory(chapters: [restarted.nextRevision(), second.nextRevision()])
        expectEqual(history.chapters[0].steps.last?.time, 130)
        let story = JobHistoryReport(history, id: job, title: "", state: .cancelled, run: 1, now: 500)
        expectEqual(story.events.map(\.time), [100, 100, 101, 110, 110, 115])
    }

    /// Retries of an unreachable scene produce alternating events, which name the node by its id.
    @Test func alternatingEventsAreCollapsed() throws {
        var writer = writer()
        for round in 0..<20 {
            let time = 110 + Double(round) * 70
            _ = writer.record(header(.waitingForInput), at: time)
            let attempts = [0, 1].map { file in
                TaskEvent.failed(
                    TaskID(file), on: a,
                    JobReason(
                        "cannot read /s/B0\(file).tif of node \(b): the node cannot be reached",
                        code: .unreadable))
            }
            record(attempts, in: &writer, at: time)
            _ = writer.record(header(.running), at: time + 5)
        }
        writer.recordNames(["\(a)": "vm1", "\(b)": "vm2"])
        let story = JobHistoryReport(
            JobHistory(chapters: [writer.nextRevision()]), id: job, title: "", state: .running, run: 1,
            now: 2000)
        expectEqual(
            story.events.map(\.text),
            [
                "Node vm1 coordinates the job", "Planning", "Rendering, 21 times within 22 min 24 s",
                "Waiting for a scene, 20 times within 22 min 10 s",
                "40 attempts failed on node vm1 within 22 min 10 s, first at task 0: cannot read "
                    + "/s/B00.tif of node vm2: the node cannot be reached",
            ])
    }

    /// Waits and failures are recognised by their codes, not by their messages.
    @Test func eventsAreClassifiedByCodeEvenInOlderHistories() {
        func events(_ chapter: HistoryChapter) -> [String] {
            let history = JobHistory(chapters: [chapter])
            return JobHistoryReport(history, id: job, title: "", state: .failed, run: 1, now: 500).events
                .filter(\.isBad).map(\.text)
        }
        var writer = writer()
        let reasons = [
            JobReason("checked 2 of 2 scenes", code: .checkingScenes, tally: .init(2, of: 2)),
            JobReason("waiting for node \(b)", code: .waitingForNodes, nodes: [b]),
        ]
        for reason in reasons { _ = writer.record(header(.planning, reason: reason), at: 102) }
        _ = writer.record(header(.ended, manifest: .partial(done: 0, outputs: nil), note: "no luck"), at: 104)
        writer.recordNames(["\(b)": "vm2"])
        var chapter = writer.nextRevision()
        let expected = ["Waiting for node vm2", "The job is failed: no luck"]
        expectEqual(events(chapter), expected)

        for index in chapter.steps.indices { chapter.steps[index].code = nil }
        chapter.add(HistoryStep(time: 101, kind: .wait, run: 1, text: "checked 2 of 2 scenes"))
        expectEqual(events(chapter), expected)
    }

    @Test func aCancelledJobSaysSo() {
        var writer = writer()
        _ = writer.record(header(.ended, manifest: .cancelled), at: 104)
        let history = JobHistory(chapters: [writer.nextRevision()])
        let story = JobHistoryReport(history, id: job, title: "", state: .cancelled, run: 1, now: 500)
        expectEqual(story.events.last?.text, "The job is cancelled")
        #expect((story.begin, story.end) == (100, 104))
        expectTrue(history.recordsEnd(of: 1) && !history.recordsEnd(of: 2))
    }

    /// A million tasks and a thousand reasons stay below a megabyte, and the time is still covered.
    @Test func aLongHistoryIsBounded() throws {
        var chapter = HistoryChapter(term: 1, node: "\(a)", begin: 0)
        chapter.participants = [.init(node: "\(a)", slots: 1)]
        for task in 0..<100_000 {
            chapter.add(
                HistoryWork(.rendered, participant: 0, task: task, begin: task * 10, end: task * 10 + 10))
        }
        for task in 0..<2000 {
            var step = HistoryStep(time: Double(task), kind: .failed, run: 1)
            (step.task, step.text) = (task, "reason \(task) " + String(repeating: "x", count: 480))
            chapter.add(step)
        }
        var history = JobHistory()
        for term in 1...60 {
            var copy = HistoryChapter(term: UInt64(term), node: "\(a)", begin: 0)
            (copy.steps, copy.work, copy.participants) = (chapter.steps, chapter.work, chapter.participants)
            history.merge(copy)
        }
        #expect(try JSONEncoder().encode(history).count < 1_000_000)
        let work = chapter.work.sorted { $0.begin < $1.begin }
        expectEqual(work.reduce(0) { $0 + $1.count }, 100_000)
        #expect((work.first?.begin, work.last?.end) == (0, 1_000_000))
    }

    /// A task keeps its measured duration, even if the previous result was reported late.
    @Test func aTaskIsAsLongAsItTook() {
        var writer = writer()
        for (task, time) in [(0, 103.0), (1, 103.3)] {
            record([.finished(TaskID(task), on: a, took: .seconds(0.6))], in: &writer, at: time)
        }
        expectEqual(writer.chapter.work.map { $0.end - $0.begin }, [600, 600])
    }

    /// Unknown kinds from a later version are decoded to fallback values.
    @Test func newKindsAreNoError() throws {
        let text = """
            {"requests":[],"chapters":[{"term":1,"node":"a","begin":5,"revision":1,"places":[],"names":{},
            "scenes":[],"sceneCount":0,"tasks":0,"work":[[99,0,0,1,1,0,5]],
            "steps":[{"time":5,"kind":"dance","run":1,"count":1}]}]}
            """
        let history = try JSONDecoder().decode(JobHistory.self, from: Data(text.utf8))
        expectEqual(history.chapters.first?.steps.first?.kind, .other)
        expectEqual(history.chapters.first?.work.first?.kind, .unfinished)
    }
}

/// Tests the one-sentence diagnosis of what delayed a job's completion.
struct SlowEndTests {
    private func bar(_ task: Int, _ begin: Double, _ end: Double, _ kind: String = "rendered")
        -> JobTimeline.Bar
    {
        JobTimeline.Bar(kind: kind, lane: 0, begin: begin, end: end, task: task, count: 1)
    }

    private func sentence(
        _ seconds: Double, _ rows: [String: [JobTimeline.Bar]], phases: [JobTimeline.Phase] = [],
        missing: [DelayAnalysis.Absence] = []
    ) -> String {
        let rows = rows.sorted { $0.key < $1.key }.map {
            JobTimeline.Row(node: $0.key, name: $0.key, slots: 1, busy: 0, bars: $0.value, outages: [])
        }
        return DelayAnalysis(seconds: seconds, phases: phases, rows: rows, missing: missing).sentence
    }

    @Test func theLastTask() {
        let rows = ["vm1": [bar(0, 0, 10)], "vm2": [bar(7, 0, 4, "failed")], "vm3": [bar(7, 5, 24)]]
        expectEqual(
            sentence(25, rows),
            "The last 14 s of rendering were spent on task 7 alone, on node vm3; it had failed on "
                + "node vm2 before.")
    }

    @Test func aNodeWithTasksLeft() {
        let rows = ["vm1": [bar(0, 0, 10)], "vm2": [bar(1, 0, 10), bar(2, 10, 20), bar(3, 20, 30)]]
        expectEqual(sentence(31, rows), "For 20 s only node vm2 had tasks left.")
    }

    @Test func aPauseAfterADeath() {
        let rows = ["vm1": [bar(0, 0, 10), bar(1, 22, 24)], "vm2": [bar(1, 0, 9, "unfinished")]]
        expectEqual(
            sentence(25, rows, missing: [.init(name: "vm2", begin: 12)]),
            "For 12 s no task ran, after node vm2 went down.")
    }

    /// Two of three nodes are lost while tasks remain. In a later case, one comes back.
    @Test func lostNodesAreNamed() {
        let tasks = (0..<10).map { bar($0, Double($0) * 10, Double($0) * 10 + 10) }
        let rows = [
            "a": tasks, "b": Array(tasks[..<7]) + [bar(17, 70, 79, "unfinished")], "c": Array(tasks[..<4]),
        ]
        let lost = [DelayAnalysis.Absence(name: "c", begin: 48), DelayAnalysis.Absence(name: "b", begin: 79)]
        expectEqual(
            sentence(105, rows, missing: lost),
            "Fewer nodes were available: node c was missing for the last 57 s, "
                + "node b for the last 26 s.")
        // The last tasks of a lost coordinator are not recorded.
        expectEqual(
            sentence(105, ["a": tasks, "c": rows["c"] ?? []], missing: [lost[0]]),
            "Fewer nodes were available: node c was missing for the last 57 s.")
        let back = ["a": tasks, "c": Array(tasks[..<4]) + Array(tasks[8...])]
        expectEqual(
            sentence(105, back, missing: [.init(name: "c", begin: 43, end: 75)]),
            "Fewer nodes were available: node c was missing for 32 s.")
        let waits = [
            JobTimeline.Phase(name: "waitingForInput", text: "Waiting for a scene", begin: 20, end: 50)
        ]
        expectEqual(
            sentence(
                60, ["a": [bar(0, 0, 20), bar(1, 34, 35, "failed"), bar(1, 50, 58)]], phases: waits,
                missing: [.init(name: "c", begin: 18, end: 30), .init(name: "c", begin: 35, end: 49)]),
            "Waiting for a scene took 30 s of 1 min; node c was missing for 26 s.")
    }

    /// All tasks had already started when the node left.
    @Test func aNodeThatLeavesAfterItsTasksIsNoReason() {
        let rows = ["a": [bar(0, 0, 19), bar(1, 19, 58)], "b": [bar(2, 0, 59)], "c": [bar(3, 0, 20)]]
        expectEqual(
            sentence(60, rows, missing: [.init(name: "c", begin: 21)]),
            "Nothing delayed the end of the job: the nodes had tasks until it finished.")
    }

    @Test func aLongPhase() {
        let phases = [
            JobTimeline.Phase(name: "assembling", text: "Assembling the mosaic", begin: 10, end: 40)
        ]
        expectEqual(
            sentence(40, ["vm1": [bar(0, 0, 5), bar(1, 5, 10)]], phases: phases),
            "Assembling the mosaic took 30 s of 40 s.")
    }

    @Test func noSlowEnd() {
        let rows = ["vm1": [bar(0, 0, 10), bar(1, 10, 20)], "vm2": [bar(2, 0, 19.5)]]
        expectEqual(
            sentence(20.5, rows),
            "Nothing delayed the end of the job: the nodes had tasks until it finished.")
    }
}

import Cluster
import Foundation
import Requests
import TestClock
import TestSupport
import Testing
import Threads

@testable import NodeRuntime
@testable import NodeState
@testable import NodeWork

/// Tests when a coordinator sends the progress of a job to its clients.
@Suite(.tags(.sockets)) struct LiveJobsTests {
    private let job = JobID(high: 1, low: 2)

    @Test func progressFollowsTheLastResultAndThenNeedsNoTimer() throws {
        let group = try NodeGroup()
        let bench = try JobShellHarness(1, in: group.folder, peers: JobShellHarness.Peers())
        defer { withExtendedLifetime(group) { bench.shell.shutDown() } }
        var request = MosaicRequest()
        request.scenes = [try TestScene.write(group.folder + "/s", columns: 300, rows: 200)]
        request.indices = ["ndvi"]
        let plan = try bench.plan(request, as: job)
        let time = TestClock()
        let live = LiveJobs(
            localID: bench.id, contents: bench.shell.contents, histories: bench.shell.histories,
            clock: time.clock)
        func record(_ event: TaskEvent) {
            live.record(TaskReport(job: job, run: .first, plan: plan.digest, events: [event]))
            live.flush()
        }
        live.changed(header(of: plan, on: bench.id))
        record(.planned(count: plan.count))
        expectEqual(lastProgress(live)?.count, plan.count)
        #expect(!live.hasTimer(for: job))

        // The last progress event is less than a second old, so the result does not cause another at once.
        record(.finished(TaskID(0), on: bench.id, took: .seconds(1)))
        expectEqual(lastProgress(live)?.done, 0)
        #expect(live.hasTimer(for: job))
        time.advance(by: .seconds(2))
        try eventually("the progress counts the result") { lastProgress(live)?.done == 1 }
        #expect(try unwrap(lastProgress(live)).pixelsPerSecond > 0)

        // The throughput is that of the last 20 seconds.
        live.flush()
        time.advance(by: .seconds(20))
        try eventually("the idle job has no timer") { !live.hasTimer(for: job) }
        expectEqual(lastProgress(live)?.pixelsPerSecond, 0)
    }

    private func header(of plan: JobPlan, on node: NodeID) -> JobHeader {
        let term = Term(counter: 1, node: node, start: 1)
        var termState = TermState(term: term)
        termState.plan = plan.digest
        termState.phase = .running
        return JobHeader(
            id: job, title: "test", request: Digest(9, 9, 9, 9), termState: termState,
            state: RunState(run: .first, outcome: .running, author: term))
    }

    private func lastProgress(_ live: LiveJobs) -> JobProgress? {
        let events = live.events(of: job, after: .none)?.events ?? []
        return events.compactMap { if case .state(let progress) = $0.what { progress } else { nil } }.last
    }
}

import Cluster
import Testing
import Threads

@testable import NodeRuntime
@testable import NodeWork

/// Tests how a node schedules the planning of several jobs on threads.
@Suite struct PlanningThreadsTests {
    /// The long plans end only after the short one.
    @Test func longPlansDoNotBlockAShortOne() {
        let (threads, ended) = (PlanningThreads(turn: .milliseconds(1), clock: .system), Monitor<[Int]>([]))
        for job in 1...8 {
            threads.start(JobID(high: 0, low: UInt64(job))) {
                ended.wait { $0.isEmpty ? nil : () }
                ended.change { $0.append(job) }
            }
        }
        threads.start(JobID(high: 0, low: 0)) { ended.change { $0.append(0) } }
        #expect(ended.wait { $0.count == 9 ? $0[0] : nil } == 0)
        threads.shutDown()
    }

    @Test func attemptsAtOneJobComeOneAfterTheOther() {
        let (threads, events) = (PlanningThreads(turn: .zero, clock: .system), Monitor<[Int]>([]))
        for attempt in 0..<20 {
            threads.start(JobID(high: 0, low: 0)) {
                for _ in 0..<2 { events.change { $0.append(attempt) } }
            }
        }
        #expect(events.wait { $0.count == 40 ? $0 : nil } == (0..<40).map { $0 / 2 })
        threads.shutDown()
    }
}

import Cluster
import TestSupport
import Testing
import Threads

@testable import NodeDisk

/// Tests which replica node copies a job's outputs to object storage, and when it retries.
struct CopyTrackerTests {
    private let a = NodeID(short: 1)
    private let b = NodeID(short: 2)
    private let c = NodeID(short: 3)
    private let begin = NodeClock.Instant(sinceBoot: .zero)

    private func status(_ state: StorageCopyStatus.State, because reason: String? = nil) -> StorageCopyStatus
    {
        StorageCopyStatus(state: state, address: "s3://b/1", reason: reason)
    }

    private func job(_ number: UInt64) -> JobHeader {
        let term = Term(counter: 1, node: a, start: 6)
        var termState = TermState(term: term)
        termState.phase = .ended
        return JobHeader(
            id: JobID(high: number, low: 0), title: "", request: Digest(1, 2, 3, 4), termState: termState,
            state: RunState(run: .first, outcome: .complete(outputs: Digest(5, 6, 7, 8)), author: term))
    }

    @Test func theFirstReplicaNodeCopies() {
        expectEqual(CopyTracker.turn(of: a, among: [a, b], statuses: [b: status(.waiting)]), .copy)
        expectEqual(
            CopyTracker.turn(of: b, among: [a, b], statuses: [a: status(.waiting)]),
            .leave(status(.waiting)))
        expectEqual(CopyTracker.turn(of: c, among: [a, b], statuses: [:]), .wait)
    }

    @Test func theNextNodeCopiesIfTheFirstIsGoneOrBlocked() {
        expectEqual(CopyTracker.turn(of: b, among: [b], statuses: [:]), .copy)
        let blocked = status(.waiting, because: "there are no credentials")
        expectEqual(CopyTracker.turn(of: b, among: [a, b], statuses: [a: blocked]), .copy)
        // A node that is not configured for this storage reports no status.
        expectEqual(CopyTracker.turn(of: b, among: [a, b], statuses: [:]), .copy)
    }

    @Test func aCopyThatIsRunningOrDoneIsNotRepeated() {
        for state in [StorageCopyStatus.State.copying, .copied] {
            let other = status(state)
            expectEqual(CopyTracker.turn(of: a, among: [a, b], statuses: [b: other]), .leave(other))
        }
    }

    @Test func unreachableStorageIsRetriedWithBackoff() {
        var (tracker, now) = (CopyTracker(), begin)
        var pauses: [Duration] = []
        for _ in 0..<9 {
            expectEqual(tracker.due([job(1)], now: now) { _ in ("1", "s3://b/1") }.count, 1)
            expectEqual(tracker.take(.copy, job(1).id, now: now), true)
            guard let pause = tracker.storeFailed(job(1).id, "away", now: now) else { break }
            pauses.append(pause)
            expectEqual(tracker.status(of: job(1).id), status(.waiting, because: "away"))
            expectEqual(tracker.take(.copy, job(1).id, now: now + pause / 2), false)
            now += pause + .seconds(15)
        }
        expectEqual(pauses, [5, 10, 20, 40, 80, 160, 320, 600, 600].map { .seconds($0) })
        expectEqual(tracker.take(.copy, job(1).id, now: now), true)
        tracker.succeeded(job(1).id)
        expectEqual(tracker.status(of: job(1).id), status(.copied))
        expectEqual(tracker.copied, ["1"])
    }

    @Test func whatIsCopiedIsNotLookedForAgain() {
        var tracker = CopyTracker(copied: ["1", "gone"])
        let due = tracker.due([job(1), job(2)], now: begin) { ("\($0.id.high)", "s3://b/\($0.id.high)") }
        expectEqual(due.map(\.id), [job(2).id])
        expectEqual(tracker.copied, ["1"])
        expectEqual(tracker.status(of: job(1).id)?.state, .copied)
    }

    @Test func fewAreCopiedAtATime() {
        var tracker = CopyTracker()
        let jobs = (1...3).map { job($0) }
        expectEqual(tracker.due(jobs, now: begin) { ("\($0.id.high)", "") }.count, 3)
        let begun = jobs.map { tracker.take(.copy, $0.id, now: begin) }
        expectEqual(begun, [true, true, false])
    }
}

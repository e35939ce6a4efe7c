import TestSupport
import Testing

@testable import Cluster

/// Regression tests for bugs that the simulator found in the replication of job records and in the
/// speculative execution of tasks.
struct RecordTests {
    let plan = testPlan(8)

    /// A coordinator took over without the plan's content and lost its term before its header was on disk.
    @Test func aDeposedCoordinatorWithoutThePlanKeepsNoRecord() {
        var machine = NodeJobs(view: view(3), slots: 1)
        var reign = TermState(term: Term(counter: 1, node: node(2), start: 1))
        (reign.phase, reign.plan, reign.fingerprint) = (.running, plan.digest, engine)
        let state = RunState(run: .first, outcome: .running, author: reign.term)
        let header = JobHeader(id: job(1), title: "t", request: digest(1), termState: reign, state: state)
        _ = machine.received(
            .headers([AgedHeader(header: header, finishedFor: .zero)]), from: node(2), now: at(0))
        _ = machine.takeOver(header, at(1))
        let mine = machine.coordinators[job(1)]?.header
        var higher = reign
        higher.term = Term(counter: 9, node: node(3), start: 1)
        let winner = JobHeader(id: job(1), title: "t", request: digest(1), termState: higher, state: state)
        _ = machine.received(
            .headers([AgedHeader(header: winner, finishedFor: .zero)]), from: node(3), now: at(2))
        #expect(machine.coordinators[job(1)] == nil)
        expectEqual(mine.map { machine.persisted($0, plan: nil, now: at(2)) }, [])
        expectEqual(machine.replicaReport(job(1)), .notKept(reason: "no record here"))
    }

    /// The first replica node is gone when the second confirms, so the record is on two disks, not three.
    @Test func aDiskWhoseNodeIsGoneIsNotCounted() {
        var replicas = RecordReplicas(job: job(1), now: at(0))
        _ = replicas.storedHere(view(3), needing: nil, now: at(0))
        func confirm(_ n: UInt64, _ view: PeerView) -> [RecordReplicas.Action] {
            replicas.confirmed(
                by: node(n), isNewest: true, plan: nil, done: nil, view, needing: nil, now: at(1))
        }
        #expect(confirm(2, view(3)).contains(.acknowledged(copies: 2)))
        let without = PeerView(me: node(1), peers: view(3).peers.filter { $0.id != node(2) })
        #expect(!confirm(3, without).contains { if case .acknowledged = $0 { true } else { false } })
        expectEqual(replicas.acknowledgedReplicas, 2)
    }

    /// The only replica node has another engine than the job. The plan is then only on the coordinator's
    /// disk, although other nodes could store it (seed 601427).
    @Test func aPlanThatNobodyElseHasIsNotShared() {
        var replicas = RecordReplicas(job: job(1), now: at(0))
        _ = replicas.storedHere(view(3), needing: nil, now: at(0))
        _ = replicas.confirmed(node(2), view(2), now: at(0.1))
        let other = PeerView(
            me: node(1),
            peers: view(3).peers.map { peer in
                var peer = peer
                if peer.id == node(2) { peer.fingerprint = digest(7) }
                return peer
            })
        #expect(!replicas.allHave(plan: plan.digest, other, needing: engine, now: at(0.2)))
        let alone = PeerView(me: node(1), peers: other.peers.filter { $0.id != node(3) })
        #expect(replicas.allHave(plan: plan.digest, alone, needing: engine, now: at(0.2)))
        _ = replicas.confirmed(
            by: node(3), isNewest: true, plan: plan.digest, done: nil, other, needing: engine, now: at(0.3))
        #expect(replicas.allHave(plan: plan.digest, other, needing: engine, now: at(0.3)))
    }

    /// The coordinator died before its plan was replicated, so a successor without it plans again (seed
    /// 601427).
    @Test func aPlanThatWasNotSharedIsMadeAnew() {
        var reign = TermState(term: Term(counter: 1, node: node(2), start: 1))
        (reign.phase, reign.plan, reign.fingerprint) = (.planning, plan.digest, engine)
        func taken(knowing plan: JobPlan?) -> TermState {
            let state = RunState(run: .first, outcome: .running, author: reign.term)
            let old = JobHeader(id: job(1), title: "t", request: digest(1), termState: reign, state: state)
            let new = Coordinator(
                takingOver: old, plan: plan, done: nil, me: node(1), start: 1, hasObjectStore: false,
                now: at(1))
            return new.header.termState
        }
        expectEqual(taken(knowing: nil).plan, nil)
        expectEqual(taken(knowing: nil).fingerprint, engine)
        expectEqual(taken(knowing: plan).plan, plan.digest)
        reign.phase = .running
        expectEqual(taken(knowing: nil).plan, plan.digest)
    }

    /// A worker that became the coordinator lacks the request, so a new replica node fetches it from an
    /// existing one (seed 601041).
    @Test func aCandidateAlsoFetchesFromReplicaNodes() throws {
        var machine = NodeJobs(view: view(3), slots: 1)
        var reign = TermState(term: Term(counter: 2, node: node(2), start: 1))
        (reign.recordReplicas, reign.phase, reign.plan, reign.fingerprint) =
            ([node(3)], .running, plan.digest, engine)
        let state = RunState(run: .first, outcome: .running, author: reign.term)
        let header = JobHeader(id: job(1), title: "t", request: digest(1), termState: reign, state: state)
        let keep = JobMessage(job: job(1), run: .first, term: reign.term, body: .order(.keep(header)))
        #expect(
            machine.received(keep, from: node(2), now: at(0)).contains(.persist(header, contentFrom: node(2)))
        )
        expectEqual(
            machine.persistFailed(header, reason: "not there", now: at(1)),
            [
                .persist(header, contentFrom: node(3))
            ])
        let refusal = JobMessage(
            job: job(1), run: .first, term: reign.term, body: .report(.notKept(reason: "not there")))
        expectEqual(
            machine.persistFailed(header, reason: "not there", now: at(2)), [.send(refusal, to: node(2))])
    }

    /// Speculation is charged by elapsed time. A copy that takes longer than predicted uses up the budget and
    /// is stopped, unless it is the one that is always allowed, or no other node runs the task.
    @Test func aCopyThatTakesTooLongIsStopped() {
        var copies = TaskCopies()
        var claims = Claims(open: plan.all, count: 8)
        _ = claims.handleHeartbeat(beat(1, set(0..<2), running: [0, 1]), from: node(1), of: plan, now: at(0))
        copies.measured(.seconds(100))
        copies.speculated(TaskID(0), on: node(2), predicted: 1, now: at(0))
        copies.speculated(TaskID(1), on: node(3), predicted: 1, now: at(0))
        let free = beat(1, set(0..<1), running: [0])
        let second = beat(1, set(1..<2), running: [1])
        _ = claims.handleHeartbeat(free, from: node(2), of: plan, now: at(1))
        _ = claims.handleHeartbeat(second, from: node(3), of: plan, now: at(1))
        #expect(copies.handleHeartbeat(second, from: node(3), claims, now: at(2)).isEmpty)
        // Two copies of 3 s each exceed 5 % of 100 s.
        expectEqual(copies.spent(now: at(3)), 6)
        #expect(copies.handleHeartbeat(free, from: node(2), claims, now: at(3)).isEmpty)
        expectEqual(copies.handleHeartbeat(second, from: node(3), claims, now: at(3)), set(1..<2))
        copies.finished(TaskID(0), on: node(2), took: .seconds(4))
        expectEqual(copies.speculatingNodes(of: TaskID(0)), [])
        expectEqual(copies.spent(now: at(5)), 9)
    }

    /// A speculative copy keeps running while lost frames let its claim expire. Only the known time is
    /// charged, and once its node is heard again, the copy can still be stopped.
    @Test func aSpeculativeCopyIsStillTrackedAfterItsClaimExpires() {
        var copies = TaskCopies()
        var claims = Claims(open: plan.all, count: 8)
        func original(_ number: UInt64, _ second: Double) {
            _ = claims.handleHeartbeat(
                beat(number, set(1..<2), running: [1]), from: node(1), of: plan, now: at(second))
        }
        original(1, 0)
        copies.measured(.seconds(100))
        copies.speculated(TaskID(0), on: node(2), predicted: 1, now: at(0))
        copies.finished(TaskID(0), on: node(2), took: .seconds(1))
        copies.speculated(TaskID(1), on: node(3), predicted: 1, now: at(0))
        let first = beat(1, set(1..<2), running: [1])
        _ = claims.handleHeartbeat(first, from: node(3), of: plan, now: at(1))
        #expect(copies.handleHeartbeat(first, from: node(3), claims, now: at(1)).isEmpty)
        original(2, 3)
        claims.advance(now: at(4))
        copies.advance(claims, now: at(4))
        expectEqual(copies.spent(now: at(60)), 5, "one second and four, whatever the silence")
        original(3, 5)
        let again = beat(2, set(1..<2), running: [1])
        _ = claims.handleHeartbeat(again, from: node(3), of: plan, now: at(7))
        expectEqual(copies.handleHeartbeat(again, from: node(3), claims, now: at(7)), set(1..<2))
        expectEqual(copies.spent(now: at(7)), 8)
    }

    /// A failed copy is charged for the time that it ran. A later grant of the task to its node is not
    /// speculative.
    @Test func aCopyThatFailedIsOver() {
        var copies = TaskCopies()
        copies.measured(.seconds(100))
        copies.speculated(TaskID(1), on: node(3), predicted: 1, now: at(0))
        copies.ended(set(0..<8), on: node(2), now: at(2))
        expectEqual(copies.speculatingNodes(of: TaskID(1)), [node(3)])
        copies.ended(set(0..<8), on: node(3), now: at(3))
        expectEqual(copies.speculatingNodes(of: TaskID(1)), [])
        expectEqual(copies.spent(now: at(60)), 3)
    }

    /// Copies of task 1, and the claims of those that run it.
    private struct Race {
        let plan: JobPlan
        var copies = TaskCopies()
        var claims: Claims

        init(_ plan: JobPlan) { (self.plan, claims) = (plan, Claims(open: plan.all, count: plan.count)) }

        /// Delivers a heartbeat that lists the task, and returns the tasks that the node must stop.
        mutating func heard(_ number: UInt64, _ from: UInt64, _ second: Double) -> TaskSet {
            let beat = beat(number, set(1..<2), running: [1])
            _ = claims.handleHeartbeat(beat, from: node(from), of: plan, now: at(second))
            return copies.handleHeartbeat(beat, from: node(from), claims, now: at(second))
        }
    }

    /// The speculation budget is used up, and the original's node is silent. The first copy to report stops,
    /// and the other, which now runs the task alone, continues.
    @Test func oneOfTwoCopiesContinues() {
        var race = Race(plan)
        race.copies.speculated(TaskID(0), on: node(2), predicted: 1, now: at(0))
        for copy: UInt64 in 3...4 {
            race.copies.speculated(TaskID(1), on: node(copy), predicted: 1, now: at(0))
        }
        race.copies.measured(.seconds(1000))
        #expect([3, 4].allSatisfy { race.heard(1, $0, 1).isEmpty })
        race.copies.finished(TaskID(0), on: node(2), took: .seconds(60))
        expectEqual(race.heard(2, 3, 2), set(1..<2))
        expectEqual(race.heard(2, 4, 2.5), TaskSet())
        expectEqual(race.copies.speculatingNodes(of: TaskID(1)), [node(4)])
        // The order to stop is repeated, because it may have been lost.
        expectEqual(race.heard(3, 3, 3), set(1..<2))
    }

    /// While a copy was not heard another took its place; now there are three, and one is too many.
    @Test func aThirdCopyStops() {
        var race = Race(plan)
        race.copies.measured(.seconds(1_000_000))
        race.copies.speculated(TaskID(1), on: node(3), predicted: 1, now: at(0))
        _ = race.heard(1, 3, 1)
        race.claims.advance(now: at(5))
        race.copies.advance(race.claims, now: at(5))
        expectEqual(race.copies.speculatingNodes(of: TaskID(1)), [])
        for copy: UInt64 in 4...5 {
            race.copies.speculated(TaskID(1), on: node(copy), predicted: 1, now: at(5))
        }
        #expect([4, 5].allSatisfy { race.heard(1, $0, 6).isEmpty })
        expectEqual(race.heard(2, 3, 7), set(1..<2))
        expectEqual(race.copies.speculatingNodes(of: TaskID(1)), [node(4), node(5)])
    }
}

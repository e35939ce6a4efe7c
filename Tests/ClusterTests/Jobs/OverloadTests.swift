import TestSupport
import Testing

@testable import Cluster

/// Tests the backoffs and limits that keep overloaded nodes from causing more work for each other.
struct OverloadTests {
    let term = Term(counter: 1, node: node(3), start: 1)

    private func header(_ number: UInt64 = 1, revision: UInt32 = 0) -> JobHeader {
        var reign = TermState(term: term)
        reign.recordReplicas = [node(1), node(2)]
        reign.revision = revision
        return JobHeader(
            id: job(number), title: "", request: digest(1), termState: reign,
            state: RunState(run: .first, outcome: .running, author: term))
    }

    @Test func theClockOfTheJobsStopsButNeverGoesBack() {
        var clock = JobClock()
        expectEqual(clock.read(at: at(10)), at(10))
        clock.stop(for: .seconds(60))
        expectEqual(clock.read(at: at(71)), at(11))
        expectEqual(clock.processTime(of: at(13)), at(73))
        // This lag began before the last reading.
        clock.stop(for: .seconds(3))
        expectEqual([72, 74, 75].map { clock.time(at: at($0)) }, [at(11), at(11), at(12)])
        expectTrue(clock.processTime(of: at(11)) <= at(72) && clock.processTime(of: .never) == .never)
    }

    @Test func remindersBackOffExponentially() {
        var reminder = Backoff(after: at(0))
        let times = (0...40).map(Double.init).filter { reminder.fireIfDue(at($0)) }
        expectEqual(times, [1, 2, 4, 8, 16, 32])
    }

    /// Only a few candidates are asked to store a replica, and slow ones are not reminded every second.
    @Test func slowCandidatesGetFewMessages() {
        let many = view(20)
        var keepers = RecordReplicas(job: job(1), now: at(0))
        var asked = keepers.storedHere(many, needing: nil, now: at(0)).count
        for step in 1...120 {
            asked += keepers.advance(many, needing: nil, now: at(Double(step) * 0.25)).count
        }
        expectEqual(asked, RecordReplicas.askedLimit * 6)
    }

    /// The coordinator's message about this job may be queued behind its other messages.
    @Test func otherMessagesOfTheCoordinatorAreSignsOfLife() {
        var watch = TakeOver(term: term, now: at(0))
        var three = view(3)
        three.noteMessage(from: node(3), now: at(2.5))
        expectEqual(watch.advance(header(), three, now: at(3)), [])
        expectEqual(watch.nextDeadline(isRecordReplica: true), at(5.5))
        // The coordinator keeps sending, but never about this job.
        three.noteMessage(from: node(3), now: at(11))
        expectEqual(watch.advance(header(), three, now: at(11)), [])
        expectEqual(watch.advance(header(), three, now: at(12)).count, 2)
    }

    @Test func aMistakenTakeOverLengthensTheTimeout() {
        var backoff = TakeoverBackoff()
        expectEqual(backoff.silence, .seconds(3))
        backoff.takes(from: node(3), start: 1, now: at(0))
        backoff.heard(node(2), start: 1, now: at(1))
        expectEqual(backoff.silence, .seconds(3))
        backoff.heard(node(3), start: 1, now: at(1))
        backoff.heard(node(3), start: 1, now: at(2))
        expectEqual(backoff.silence, .seconds(6))
        // Another process of the node is no proof that the first one lived.
        backoff.takes(from: node(2), start: 1, now: at(3))
        backoff.heard(node(2), start: 2, now: at(4))
        expectEqual(backoff.silence, .seconds(6))
        backoff.decay(at(61))
        expectEqual(backoff.silence, .seconds(3))
        backoff.healthScore = 7
        expectEqual(backoff.silence, .seconds(9))
    }

    @Test func aHeaderIsAskedOfOneNodeAtATime() {
        var table = JobTable()
        let (old, new) = (header(), header(revision: 2))
        expectEqual(table.heard(old.rumour, from: node(2), now: at(0)), [.send(.want([job(1)]), to: node(2))])
        expectEqual(table.heard(old.rumour, from: node(4), now: at(0.1)), [])
        expectEqual(table.heard(new.rumour, from: node(5), now: at(0.2)), [])
        let actions = table.received(AgedHeader(header: old, finishedFor: .zero), from: node(2), now: at(0.3))
        expectEqual(actions.last, .send(.want([job(1)]), to: node(5)))
        expectEqual(
            table.heard(new.rumour, from: node(4), now: at(1.4)), [.send(.want([job(1)]), to: node(4))])
    }

    @Test func gossipIsBoundedAndTableSyncCoversTheRest() {
        var gossip = JobGossip()
        for number in 1...30 { gossip.add(header(UInt64(number)).rumour, rounds: 2) }
        expectEqual(gossip.missing, JobGossip.comparisons)
        expectEqual(gossip.round().map(\.rumour.job), (7...30).map { job($0) })
        // A rumour that others already repeat needs no second round.
        gossip.heardAgain(header(7).rumour)
        expectEqual(gossip.round().map(\.rumour.job), (8...30).map { job($0) })
        #expect(gossip.isEmpty)
    }

    @Test func aNodeBeginsAFewJobsAtATime() {
        var machine = NodeJobs(view: view(1), slots: 1)
        var generator = TestGenerator(1)
        var planned: [JobID] = []
        func note(_ actions: [JobAction]) {
            planned += actions.compactMap { if case .plan(let id, _, _, _, _) = $0 { id } else { nil } }
        }
        for number in 1...20 {
            let id = job(UInt64(21 - number))
            note(machine.submit(id, title: "", request: digest(1), now: at(Double(number))))
            guard let header = machine.coordinators[id]?.header else { continue }
            note(machine.persisted(header, plan: nil, now: at(Double(number))))
            note(machine.advance(now: at(Double(number)), using: &generator))
        }
        let numbers: [UInt64] = [20, 19, 18, 17, 16, 15, 14, 13]
        expectEqual(planned, numbers.map { job($0) })
        note(machine.planFailed(planned[0], run: .first, reason: "no scene", now: at(30)))
        note(machine.advance(now: at(30), using: &generator))
        expectEqual(planned.last, job(12))
    }
}

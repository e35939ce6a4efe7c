import Testing

@testable import Cluster

/// What keeps busy nodes from making work for each other.
@Suite struct OverloadTests {
    let term = Term(counter: 1, node: node(3), start: 1)

    private func header(_ number: UInt64 = 1, revision: UInt32 = 0) -> JobHeader {
        var reign = Reign(term: term)
        reign.keepers = [node(1), node(2)]
        reign.revision = revision
        return JobHeader(
            id: job(number), title: "", request: digest(1), reign: reign,
            state: RunState(run: .first, manifest: .running, author: term))
    }

    @Test func whoDoesNotAnswerIsRemindedLessAndLessOften() {
        var reminder = RetryBackoff(after: at(0))
        let times = (0...40).map(Double.init).filter { reminder.isDue(at($0)) }
        #expect(times == [1, 2, 4, 8, 16, 32])
    }

    /// Candidates that are slow were all asked, and each of them every second.
    @Test func slowCandidatesGetFewMessages() {
        let many = view(20)
        var keepers = Keepers(job: job(1), now: at(0))
        var asked = keepers.storedHere(many, needing: nil, now: at(0)).count
        for step in 1...120 {
            asked += keepers.advance(many, needing: nil, now: at(Double(step) * 0.25)).count
        }
        #expect(asked == Keepers.askedLimit * 6)
    }

    /// The coordinator's message about this job waits behind others of the same process.
    @Test func otherMessagesOfTheCoordinatorAreSignsOfLife() {
        var watch = TakeOver(term: term, now: at(0))
        var three = view(3)
        three.hears(node(3), now: at(2.5))
        #expect(watch.advance(header(), three, now: at(3)) == [])
        #expect(watch.nextDeadline(isKeeper: true) == at(5.5))
        // It says other things for ever, and nothing about this job.
        three.hears(node(3), now: at(11))
        #expect(watch.advance(header(), three, now: at(11)) == [])
        #expect(watch.advance(header(), three, now: at(12)).count == 2)
    }

    @Test func aMistakenTakeOverMakesPatient() {
        var backoff = TakeoverBackoff()
        #expect(backoff.silence == .seconds(3))
        backoff.takes(from: node(3), start: 1, now: at(0))
        backoff.heard(node(2), start: 1, now: at(1))
        #expect(backoff.silence == .seconds(3))
        backoff.heard(node(3), start: 1, now: at(1))
        backoff.heard(node(3), start: 1, now: at(2))
        #expect(backoff.silence == .seconds(6))
        // Another process of the node is no proof that the first one lived.
        backoff.takes(from: node(2), start: 1, now: at(3))
        backoff.heard(node(2), start: 2, now: at(4))
        #expect(backoff.silence == .seconds(6))
        backoff.decay(at(61))
        #expect(backoff.silence == .seconds(3))
        backoff.healthScore = 7
        #expect(backoff.silence == .seconds(9))
    }

    @Test func aHeaderIsAskedOfOneNodeAtATime() {
        var book = JobTable()
        let (old, new) = (header(), header(revision: 2))
        #expect(book.heard(old.rumour, from: node(2), now: at(0)) == [.send(.want([job(1)]), to: node(2))])
        #expect(book.heard(old.rumour, from: node(4), now: at(0.1)) == [])
        #expect(book.heard(new.rumour, from: node(5), now: at(0.2)) == [])
        let told = book.received(AgedHeader(header: old, finishedFor: .zero), from: node(2), now: at(0.3))
        #expect(told.last == .send(.want([job(1)]), to: node(5)))
        #expect(book.heard(new.rumour, from: node(4), now: at(1.4)) == [.send(.want([job(1)]), to: node(4))])
    }

    @Test func rumoursAreTellableAndBooksMakeUpForTheRest() {
        var gossip = JobGossip()
        for number in 1...30 { gossip.add(header(UInt64(number)).rumour, rounds: 2) }
        #expect(gossip.missing == JobGossip.comparisons)
        #expect(gossip.round().map(\.rumour.job) == (7...30).map { job($0) })
        // What others tell us needs no second round.
        gossip.heardAgain(header(7).rumour)
        #expect(gossip.round().map(\.rumour.job) == (8...30).map { job($0) })
        #expect(gossip.isEmpty)
    }

    @Test func aNodeBeginsAFewJobsAtATime() {
        var machine = NodeJobs(view: view(1), slots: 1)
        var dice = TestGenerator(1)
        var planned: [JobID] = []
        func note(_ actions: [JobAction]) {
            planned += actions.compactMap { if case .plan(let id, _, _, _) = $0 { id } else { nil } }
        }
        for number in 1...20 {
            let id = job(UInt64(21 - number))
            note(machine.submit(id, title: "", request: digest(1), now: at(Double(number))))
            guard let header = machine.coordinators[id]?.header else { continue }
            note(machine.persisted(header, plan: nil, now: at(Double(number))))
            note(machine.advance(now: at(Double(number)), using: &dice))
        }
        #expect(planned == (0..<8).map { job(UInt64(20 - $0)) })
        note(machine.planFailed(planned[0], run: .first, reason: "no scene", now: at(30)))
        note(machine.advance(now: at(30), using: &dice))
        #expect(planned.last == job(12))
    }
}

import Testing

@testable import Cluster

/// What users delete stays deleted, on nodes that were away and beside nodes of an older version.
@Suite struct DeletionTests {
    private let term = Term(counter: 1, node: node(1), start: 1)

    private func header(_ run: UInt32, _ manifest: Manifest, holders: [UInt64] = []) -> JobHeader {
        JobHeader(
            id: job(1), title: "t", request: digest(1), reign: Reign(term: term),
            state: RunState(run: RunID(run), manifest: manifest, author: term),
            outputHolders: holders.map(node))
    }

    private var complete: JobHeader { header(1, .complete(outputs: digest(5)), holders: [1, 2]) }

    /// A book with a complete job that ended some days ago.
    private func book(days: Double = 0) -> JobTable {
        var book = JobTable()
        _ = book.update(complete, finishedFor: .seconds(days * 86_400), now: at(0))
        return book
    }

    private func hear(_ header: JobHeader, days: Double = 0, _ book: inout JobTable) -> [JobTable.Action] {
        book.received(
            AgedHeader(header: header, finishedFor: .seconds(days * 86_400)), from: node(2), now: at(2))
    }

    // MARK: The book

    @Test func nothingThatAnybodySaysBringsADeletedJobBack() throws {
        var book = book()
        let deleted = complete.deleted
        #expect(deleted.isDeleted && !deleted.isLive && deleted.outputHolders.isEmpty)
        #expect(book.delete(job(1), now: at(1)) == [.changed(deleted), .rumour(deleted.rumour)])
        #expect(book.delete(job(1), now: at(1)) == [])
        for old in [complete, header(2, .running), header(9, .complete(outputs: digest(6)), holders: [3])] {
            #expect(hear(old, &book) == [])
        }
        var other = self.book()
        _ = hear(deleted, &other)
        #expect(other[job(1)] == deleted)
    }

    /// For a node of an older version the job is cancelled, and its user may resume it there.
    @Test func whatAnOlderNodeMakesOfADeletedJobIsOutranked() throws {
        var book = book()
        _ = book.delete(job(1), now: at(1))
        let next = RunID.deleted.next.number
        for (run, manifest) in [
            (next, Manifest.running), (next, .complete(outputs: digest(7))), (next + 2, .running),
        ] {
            let resumed = header(run, manifest, holders: manifest.outputs == nil ? [] : [4])
            let told = hear(resumed, &book)
            let now = try #require(book[job(1)])
            #expect(now.isDeleted && !now.isLive && now.outputHolders.isEmpty)
            // The older node takes the higher state, and its run ends.
            #expect(resumed.state < now.state)
            #expect(told.first == .changed(now))
        }
    }

    @Test func mergingDeletedHeadersNeedsNoOrder() {
        let last = RunID.deleted.number
        let all = [
            complete, complete.deleted, header(2, .running), header(last + 1, .running),
            header(last + 1, .cancelled),
            header(last + 1, .partial(done: 2, outputs: digest(8)), holders: [3]),
            header(last + 2, .complete(outputs: digest(9)), holders: [4]),
        ]
        for a in all {
            for b in all {
                #expect(a.merged(with: b) == b.merged(with: a))
                for c in all {
                    #expect(a.merged(with: b).merged(with: c) == a.merged(with: b.merged(with: c)))
                }
            }
        }
    }

    /// A node may have been away since before the deletion.
    @Test func aDeletionIsRememberedForGood() {
        let day = 86_400.0
        var book = book(days: 80)
        _ = book.delete(job(1), now: at(1))
        #expect(hear(complete, days: 85, &book) == [])
        #expect(book.nextDeadline == nil && book.advance(now: at(3650 * day)) == [])
        #expect(book[job(1)]?.isDeleted == true && book[job(1)]?.title == "")
        var new = JobTable()
        _ = hear(complete.deleted, days: 3650, &new)
        #expect(hear(complete, &new) == [] && new[job(1)] == complete.deleted)
    }

    @Test func finishedJobsGoWhenTheirTimeIsOver() throws {
        let day = 86_400.0
        var book = book(days: 29.5)
        book.keepEnded(for: .seconds(30 * day), now: at(0))
        #expect(book.advance(now: at(0.4 * day)) == [])
        let due = try #require(book.nextDeadline)
        #expect(due <= at(0.5 * day))
        #expect(book.advance(now: at(0.5 * day)) == [])
        #expect(book.advance(now: at(0.5 * day + 60)).first == .changed(complete.deleted))
        #expect(book.advance(now: at(0.6 * day)) == [])
        #expect(book.nextDeadline == nil)
    }

    /// A node that was away tells of the first run, which ended long ago.
    @Test func aResumedJobIsAsOldAsItsLastRun() {
        let day = 86_400.0
        let second = header(2, .complete(outputs: digest(6)), holders: [1, 2])
        for isLate in [false, true] {
            var book = book(days: 29)
            book.keepEnded(for: .seconds(30 * day), now: at(0))
            if isLate { _ = hear(header(2, .running), &book) }
            _ = hear(second, &book)
            _ = hear(complete, days: 29, &book)
            #expect(book.advance(now: at(2 * day)) == [])
            #expect(book[job(1)] == second)
            #expect(book.advance(now: at(31 * day)) == [])
            #expect(!book.advance(now: at(31 * day + 60)).isEmpty)
            #expect(book[job(1)]?.isDeleted == true)
        }
    }

    /// The others may have resumed the job while this node was away.
    @Test func aNodeLooksAroundAndAsksBeforeItDeletesWhatIsOld() {
        let day = 86_400.0
        var book = book(days: 40)
        book.keepEnded(for: .seconds(30 * day), now: at(0))
        #expect(book.advance(now: at(300), view: view(2)) == [])
        let question = JobTable.Action.send(.want([job(1)]), to: node(2))
        #expect(book.advance(now: at(600), view: view(2)) == [question])
        #expect(book.advance(now: at(640), view: view(2)) == [])
        // Silence is no answer, and nor is an age that the other does not know.
        answer(0, &book, at: 650)
        #expect(book.advance(now: at(660), view: view(2)) == [question])
        answer(40, &book, at: 661)
        #expect(book.advance(now: at(700), view: view(2)) == [])
        #expect(book[job(1)] == complete)
        #expect(book.advance(now: at(720), view: view(2)).first == .changed(complete.deleted))
    }

    private func answer(_ days: Double, _ book: inout JobTable, at seconds: Double) {
        let aged = AgedHeader(header: complete, finishedFor: .seconds(days * 86_400))
        #expect(book.received(.headers([aged]), from: node(2), now: at(seconds)) == [])
    }

    /// This node started with a clock that is 40 days ahead; one of the others believes it.
    @Test func aWrongClockDeletesNothing() {
        let day = 86_400.0
        var book = book(days: 41)
        book.keepEnded(for: .seconds(30 * day), now: at(0))
        _ = book.advance(now: at(600), view: view(3))
        for age in [1, 41.0] { answer(age, &book, at: 601) }
        #expect(book.advance(now: at(661), view: view(3)) == [])
        #expect(book[job(1)] == complete)
        #expect(book.age(ofEnded: job(1), now: at(601)) == .seconds(day))
        // What a wrong clock says later changes nothing, and the job's time comes all the same.
        answer(41, &book, at: 700)
        #expect(book.nextDeadline == at(601 + 29 * day))
    }

    /// A node that heard only that a job is over learns when, once: nobody's clock changes what is known.
    @Test func whatIsKnownOfAnEndStands() {
        let day = 86_400.0
        var book = JobTable()
        _ = hear(complete, &book)
        #expect(book.age(ofEnded: job(1), now: at(2)) == .zero)
        _ = hear(complete, days: 3, &book)
        #expect(book.age(ofEnded: job(1), now: at(2)) == .seconds(3 * day))
        _ = hear(complete, days: 40, &book)
        _ = hear(complete, &book)
        #expect(book.age(ofEnded: job(1), now: at(2)) == .seconds(3 * day))
    }

    /// Many jobs at once are asked about bit by bit, also when a job is resumed meanwhile.
    @Test func thousandsOfOldJobsMakeNoStorm() {
        var lifetime = JobLifetime(.seconds(3600), now: at(0))
        var ends = Dictionary(uniqueKeysWithValues: (1...1000).map { (job(UInt64($0)), at(-10_000)) })
        var (deleted, time) = (0, 600.0)
        while let due = lifetime.due, deleted < 999 {
            #expect(due <= at(time + 60))
            time = max(time, Double(due.nanoseconds) / 1e9)
            let verdict = lifetime.judge(ends, most: 200, isAlone: false, now: at(time))
            #expect(verdict.doubted.count <= 200)
            for job in verdict.doubted { lifetime.heard(.seconds(9000), of: job, now: at(time + 1)) }
            for job in verdict.over { ends[job] = nil }
            deleted += verdict.over.count
            if verdict.doubted.contains(job(5)) { ends[job(5)] = at(time) }
        }
        #expect(ends.keys.sorted() == [job(5)])
        #expect(time < 600 + 60 * 11)
    }

    // MARK: A node

    @Test func aRunningJobIsDeletedOnlyByForce() {
        var machine = NodeJobs(view: view(3), slots: 1)
        _ = machine.received(
            .headers([AgedHeader(header: header(1, .running), finishedFor: .zero)]), from: node(2), now: at(0)
        )
        let refusal = UserAnswer.refused(reason: "job \(job(1)) is running; cancel it first")
        #expect(
            machine.delete(job(1), forced: false, number: 1, now: at(1))
                == [.answered(job(1), number: 1, refusal)])
        let told = machine.delete(job(1), forced: true, number: 2, now: at(1))
        #expect(told.contains(.erase(header(1, .running).deleted)))
        #expect(told.last == .answered(job(1), number: 2, .accepted))
        #expect(machine.watches.isEmpty && machine.records.isEmpty)
    }

    @Test func aDeletedJobIsNeitherResumedNorHandedInAgain() {
        var machine = NodeJobs(view: view(3), slots: 1)
        _ = machine.received(
            .headers([AgedHeader(header: complete.deleted, finishedFor: .zero)]), from: node(2), now: at(0))
        let refusal = UserAnswer.refused(reason: "job \(job(1)) was deleted")
        #expect(
            machine.request(.resume, job(1), run: .first, number: 1, now: at(1))
                == [.answered(job(1), number: 1, refusal)])
        #expect(
            machine.submit(job(1), title: "t", request: digest(1), now: at(1))
                == [.refused(job(1), request: digest(1), .deleted(job(1)))])
        // Another node passes on what its user asked, and learns of the deletion.
        let asked = JobMessage(
            job: job(1), run: .first, term: term, body: .talk(.request(.resume, number: 7)))
        let answer = machine.received(asked, from: node(2), now: at(1))
        #expect(answer.count == 1)
        guard case .send(let message, to: node(2))? = answer.first else {
            Issue.record("\(answer)")
            return
        }
        #expect(message.body == .talk(.answer(refusal, number: 7)))
    }

    @Test func aNodeThatWasAwayLearnsOfTheDeletion() {
        var world = TestWorld(seed: 3, nodes: 3, plan: testPlan(4))
        InterleavingTests.submit(&world, at: node(1))
        world.run(until: 30)
        #expect(world.nodes[node(3)]?.book[job(1)]?.isLive == false)
        world.kill(node(3), seenAfter: 1)
        world.later(5) { world in
            world.at(node(2)) { $0.delete(job(1), forced: false, number: 1, now: $1) }
        }
        world.later(10) { $0.restart(node(3)) }
        world.later(12) { world in
            world.at(node(3)) { $0.compareBooks(with: node(1), now: $1) }
        }
        world.run(until: 60)
        #expect(world.answers[1] == .accepted)
        #expect(world.trouble == [])
        for id in 1...3 { #expect(world.nodes[node(UInt64(id))]?.book[job(1)]?.isDeleted == true) }
        #expect(world.disks[node(3)]?.headers[job(1)]?.isDeleted == true)
    }
}

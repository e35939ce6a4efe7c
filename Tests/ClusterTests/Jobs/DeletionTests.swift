import TestSupport
import Testing

@testable import Cluster

/// Tests that deleted jobs stay deleted, also with nodes that were offline.
struct DeletionTests {
    private let term = Term(counter: 1, node: node(1), start: 1)

    private func header(_ run: UInt32, _ manifest: RunOutcome, replicas: [UInt64] = []) -> JobHeader {
        JobHeader(
            id: job(1), title: "t", request: digest(1), termState: TermState(term: term),
            state: RunState(run: RunID(run), outcome: manifest, author: term),
            outputReplicas: replicas.map(node))
    }

    private var complete: JobHeader { header(1, .complete(outputs: digest(5)), replicas: [1, 2]) }

    /// Returns a job table with a complete job that ended some days ago.
    private func table(days: Double = 0) -> JobTable {
        var table = JobTable()
        _ = table.update(complete, finishedFor: .seconds(days * 86_400), now: at(0))
        return table
    }

    private func receive(_ header: JobHeader, days: Double = 0, _ table: inout JobTable) -> [JobTable.Action]
    {
        table.received(
            AgedHeader(header: header, finishedFor: .seconds(days * 86_400)), from: node(2), now: at(2))
    }

    // MARK: The job table

    @Test func noHeaderRevivesADeletedJob() throws {
        var table = table()
        let deleted = complete.deleted
        expectTrue(deleted.isDeleted && !deleted.isLive && deleted.outputReplicas.isEmpty)
        expectEqual(table.delete(job(1), now: at(1)), [.changed(deleted), .rumour(deleted.rumour)])
        expectEqual(table.delete(job(1), now: at(1)), [])
        for old in [complete, header(2, .running), header(9, .complete(outputs: digest(6)), replicas: [3])] {
            expectEqual(receive(old, &table), [])
        }
        var other = self.table()
        _ = receive(deleted, &other)
        expectEqual(other[job(1)], deleted)
    }

    /// Older releases saw a deleted job as cancelled, so a journal may hold a run that resumed it.
    @Test func aDeletionOverridesAStoredResume() throws {
        var table = table()
        _ = table.delete(job(1), now: at(1))
        let next = RunID.deleted.next.number
        for (run, manifest) in [
            (next, RunOutcome.running), (next, .complete(outputs: digest(7))), (next + 2, .running),
        ] {
            let resumed = header(run, manifest, replicas: manifest.outputs == nil ? [] : [4])
            let actions = receive(resumed, &table)
            let now = try unwrap(table[job(1)])
            expectTrue(now.isDeleted && !now.isLive && now.outputReplicas.isEmpty)
            #expect(resumed.state < now.state)
            expectEqual(actions.first, .changed(now))
        }
    }

    @Test func mergingDeletedHeadersIsOrderIndependent() {
        let last = RunID.deleted.number
        let all = [
            complete, complete.deleted, header(2, .running), header(last + 1, .running),
            header(last + 1, .cancelled),
            header(last + 1, .partial(done: 2, outputs: digest(8)), replicas: [3]),
            header(last + 2, .complete(outputs: digest(9)), replicas: [4]),
        ]
        for a in all {
            for b in all {
                expectEqual(a.merged(with: b), b.merged(with: a))
                for c in all {
                    expectEqual(a.merged(with: b).merged(with: c), a.merged(with: b.merged(with: c)))
                }
            }
        }
    }

    /// A node may have been away since before the deletion.
    @Test func aDeletionIsRememberedForGood() {
        let day = 86_400.0
        var table = table(days: 80)
        _ = table.delete(job(1), now: at(1))
        expectEqual(receive(complete, days: 85, &table), [])
        expectTrue(table.nextDeadline == nil && table.advance(now: at(3650 * day)) == [])
        expectTrue(table[job(1)]?.isDeleted == true && table[job(1)]?.title == "")
        var new = JobTable()
        _ = receive(complete.deleted, days: 3650, &new)
        expectTrue(receive(complete, &new) == [] && new[job(1)] == complete.deleted)
    }

    @Test func finishedJobsExpire() throws {
        let day = 86_400.0
        var table = table(days: 29.5)
        table.keepEnded(for: .seconds(30 * day), now: at(0))
        expectEqual(table.advance(now: at(0.4 * day)), [])
        let due = try unwrap(table.nextDeadline)
        #expect(due <= at(0.5 * day))
        expectEqual(table.advance(now: at(0.5 * day)), [])
        expectEqual(table.advance(now: at(0.5 * day + 60)).first, .changed(complete.deleted))
        expectEqual(table.advance(now: at(0.6 * day)), [])
        expectEqual(table.nextDeadline, nil)
    }

    /// A node that was offline reports the first run, which ended long ago.
    @Test func aResumedJobIsAsOldAsItsLastRun() {
        let day = 86_400.0
        let second = header(2, .complete(outputs: digest(6)), replicas: [1, 2])
        for isLate in [false, true] {
            var table = table(days: 29)
            table.keepEnded(for: .seconds(30 * day), now: at(0))
            if isLate { _ = receive(header(2, .running), &table) }
            _ = receive(second, &table)
            _ = receive(complete, days: 29, &table)
            expectEqual(table.advance(now: at(2 * day)), [])
            expectEqual(table[job(1)], second)
            expectEqual(table.advance(now: at(31 * day)), [])
            #expect(!table.advance(now: at(31 * day + 60)).isEmpty)
            expectEqual(table[job(1)]?.isDeleted, true)
        }
    }

    /// The others may have resumed the job while this node was away.
    @Test func aNodeConsultsItsPeersBeforeExpiringAJob() {
        let day = 86_400.0
        var table = table(days: 40)
        table.keepEnded(for: .seconds(30 * day), now: at(0))
        expectEqual(table.advance(now: at(300), view: view(2)), [])
        let question = JobTable.Action.send(.want([job(1)]), to: node(2))
        expectEqual(table.advance(now: at(600), view: view(2)), [question])
        expectEqual(table.advance(now: at(640), view: view(2)), [])
        // Neither silence nor an unknown age counts as confirmation.
        answer(0, &table, at: 650)
        expectEqual(table.advance(now: at(660), view: view(2)), [question])
        answer(40, &table, at: 661)
        expectEqual(table.advance(now: at(700), view: view(2)), [])
        expectEqual(table[job(1)], complete)
        expectEqual(table.advance(now: at(720), view: view(2)).first, .changed(complete.deleted))
    }

    private func answer(_ days: Double, _ table: inout JobTable, at seconds: Double) {
        let aged = AgedHeader(header: complete, finishedFor: .seconds(days * 86_400))
        expectEqual(table.received(.headers([aged]), from: node(2), now: at(seconds)), [])
    }

    /// This node started with a clock that is 40 days ahead; one of the others believes it.
    @Test func aWrongClockDeletesNothing() {
        let day = 86_400.0
        var table = table(days: 41)
        table.keepEnded(for: .seconds(30 * day), now: at(0))
        _ = table.advance(now: at(600), view: view(3))
        for age in [1, 41.0] { answer(age, &table, at: 601) }
        expectEqual(table.advance(now: at(661), view: view(3)), [])
        expectEqual(table[job(1)], complete)
        expectEqual(table.age(ofEnded: job(1), now: at(601)), .seconds(day))
        // Later reports from the wrong clock change nothing, and the job still expires on time.
        answer(41, &table, at: 700)
        expectEqual(table.nextDeadline, at(601 + 29 * day))
    }

    /// A node that knows only that a job has ended accepts the first age that it receives, and no later one.
    @Test func aKnownEndTimeDoesNotChange() {
        let day = 86_400.0
        var table = JobTable()
        _ = receive(complete, &table)
        expectEqual(table.age(ofEnded: job(1), now: at(2)), .zero)
        _ = receive(complete, days: 3, &table)
        expectEqual(table.age(ofEnded: job(1), now: at(2)), .seconds(3 * day))
        _ = receive(complete, days: 40, &table)
        _ = receive(complete, &table)
        expectEqual(table.age(ofEnded: job(1), now: at(2)), .seconds(3 * day))
    }

    /// Expiry is confirmed in batches, even if a job is resumed meanwhile.
    @Test func manyOldJobsExpireInBatches() {
        var lifetime = JobLifetime(.seconds(3600), now: at(0))
        var ends = Dictionary(uniqueKeysWithValues: (1...1000).map { (job(UInt64($0)), at(-10_000)) })
        var (deleted, time) = (0, 600.0)
        while let due = lifetime.due, deleted < 999 {
            #expect(due <= at(time + 60))
            time = max(time, Double(due.nanoseconds) / 1e9)
            let verdict = lifetime.judge(ends, most: 200, isAlone: false, now: at(time))
            #expect(verdict.toConfirm.count <= 200)
            for job in verdict.toConfirm { lifetime.heard(.seconds(9000), of: job, now: at(time + 1)) }
            for job in verdict.over { ends[job] = nil }
            deleted += verdict.over.count
            if verdict.toConfirm.contains(job(5)) { ends[job(5)] = at(time) }
        }
        expectEqual(ends.keys.sorted(), [job(5)])
        #expect(time < 600 + 60 * 11)
    }

    // MARK: A node

    @Test func aRunningJobIsDeletedOnlyByForce() {
        var machine = NodeJobs(view: view(3), slots: 1)
        _ = machine.received(
            .headers([AgedHeader(header: header(1, .running), finishedFor: .zero)]), from: node(2), now: at(0)
        )
        let refusal = UserAnswer.refused(reason: "job \(job(1)) is running; cancel it first")
        expectEqual(
            machine.delete(job(1), forced: false, number: 1, now: at(1)),
            [.answered(job(1), number: 1, refusal)])
        let actions = machine.delete(job(1), forced: true, number: 2, now: at(1))
        #expect(actions.contains(.erase(header(1, .running).deleted)))
        expectEqual(actions.last, .answered(job(1), number: 2, .accepted))
        expectTrue(machine.takeoverMonitors.isEmpty && machine.records.isEmpty)
    }

    @Test func aDeletedJobIsNeitherResumedNorResubmitted() {
        var machine = NodeJobs(view: view(3), slots: 1)
        _ = machine.received(
            .headers([AgedHeader(header: complete.deleted, finishedFor: .zero)]), from: node(2), now: at(0))
        let refusal = UserAnswer.refused(reason: "job \(job(1)) was deleted")
        expectEqual(
            machine.request(.resume, job(1), run: .first, number: 1, now: at(1)),
            [.answered(job(1), number: 1, refusal)])
        expectEqual(
            machine.submit(job(1), title: "t", request: digest(1), now: at(1)),
            [.refused(job(1), request: digest(1), .deleted(job(1)))])
        // Another node passes on what its user asked, and learns of the deletion.
        let asked = JobMessage(
            job: job(1), run: .first, term: term, body: .peer(.request(.resume, number: 7)))
        let answer = machine.received(asked, from: node(2), now: at(1))
        expectEqual(answer.count, 1)
        guard case .send(let message, to: node(2))? = answer.first else {
            Issue.record("\(answer)")
            return
        }
        expectEqual(message.body, .peer(.answer(refusal, number: 7)))
    }

    @Test func aNodeThatWasAwayLearnsOfTheDeletion() {
        var world = TestWorld(seed: 3, nodes: 3, plan: testPlan(4))
        InterleavingTests.submit(&world, at: node(1))
        world.run(until: 30)
        expectEqual(world.nodes[node(3)]?.jobTable[job(1)]?.isLive, false)
        world.kill(node(3), seenAfter: 1)
        world.later(5) { world in
            world.at(node(2)) { $0.delete(job(1), forced: false, number: 1, now: $1) }
        }
        world.later(10) { $0.restart(node(3)) }
        world.later(12) { world in
            world.at(node(3)) { $0.compareJobTables(with: node(1), now: $1) }
        }
        world.run(until: 60)
        expectEqual(world.answers[1], .accepted)
        expectEqual(world.violations, [])
        for id in 1...3 { expectEqual(world.nodes[node(UInt64(id))]?.jobTable[job(1)]?.isDeleted, true) }
        expectEqual(world.disks[node(3)]?.headers[job(1)]?.isDeleted, true)
    }
}

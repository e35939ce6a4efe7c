import TestSupport
import Testing

@testable import Cluster

/// Tests how the records of names merge, and what a schedule decides from them.
struct NameTests {
    private let keys = KeyTable(first: KeyID(bits: 1), secret: [1])

    private func scheduled(_ name: String = "kelp") -> NameRecord {
        var record = NameRecord(name: name, owner: "ada")
        record.schedule = Schedule(
            salt: job(1), request: digest(1), interval: 600, anchor: 1000, user: "ada", token: digest(2))
        record.noteCheck(due: 1000, trigger: 0)
        return record
    }

    /// Returns a name with one version for each outcome, the oldest first.
    private func status(_ outcomes: [RunOutcome], isScheduled: Bool = true) -> NameStatus {
        var (record, table) = (scheduled(), JobTable())
        for (number, outcome) in zip(UInt64(1)..., outcomes) {
            let term = Term(counter: 1, node: node(1), start: 1)
            let header = JobHeader(
                id: job(number), title: "", request: digest(1), termState: TermState(term: term),
                state: RunState(run: .first, outcome: outcome, author: term), outputReplicas: [node(2)])
            _ = table.update(header, now: .zero)
            record.add(NameVersion(job: job(number), due: 1000, inputs: number, isScheduled: isScheduled))
        }
        return NameStatus(record, table, keys)
    }

    private let complete = RunOutcome.complete(outputs: digest(5))
    private let failed = RunOutcome.partial(done: 0, outputs: nil)

    @Test(arguments: [false, true]) func mergingDoesNotDependOnTheOrder(hasParts: Bool) {
        var generator = SeededGenerator(seed: 111)
        func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &generator) }
        func record() -> NameRecord {
            guard pick(6) > 0 else {
                return NameRecord(name: "kelp", generation: pick(2), isRemoved: pick(2) == 0, owner: "")
            }
            var record = scheduled()
            record.schedule?.revision = pick(2)
            record.schedule?.isPaused = pick(2) == 0
            record.schedule?.interval += pick(2)
            for part in [\Schedule.Changes.request, \.timing, \.pause] where pick(2) == 0 && hasParts {
                record.schedule?.note(part)
            }
            if hasParts, let parts = record.schedule?.changes {
                record.schedule?.revision = parts.all.reduce(0, +)
                record.schedule?.salt = job(UInt64(pick(2)))
            }
            record.trigger = UpdateTrigger(number: pick(2), time: pick(2))
            record.noteCheck(due: 1000 + pick(3), trigger: pick(2), error: pick(2) == 0 ? nil : "\(pick(2))")
            for _ in 0..<pick(4) {
                record.add(
                    NameVersion(
                        job: job(UInt64(pick(4))), due: pick(9), inputs: UInt64(pick(3)), isScheduled: true))
            }
            return record
        }
        for _ in 0..<500 {
            let (a, b, c) = (record(), record(), record())
            let all = a.merged(with: b).merged(with: c)
            expectTrue(all == c.merged(with: a).merged(with: b) && all == a.merged(with: c.merged(with: b)))
            expectTrue(
                all.merged(with: a) == all && all.includes(a) && (all == a) == (all.digest == a.digest))
        }
    }

    @Test func aPauseKeepsARequestThatWasReplacedElsewhere() throws {
        let first = try unwrap(scheduled().schedule)
        var (replaced, paused) = (first, first)
        replaced.request = digest(9)
        replaced.note(\.request)
        (paused.isPaused, paused.interval) = (true, 900)
        paused.note(\.pause)
        paused.note(\.timing)
        let merged = paused.merged(with: replaced)
        expectTrue(merged.request == digest(9) && merged.isPaused && merged.interval == 900)

        // Release 0.7.0 drops the counts. It must adopt the merged schedule, and its copies change nothing.
        for schedule in [replaced, paused, merged] {
            var relayed = schedule
            relayed.changes = Schedule.Changes()
            expectTrue(relayed.rank <= merged.rank && relayed.merged(with: merged) == merged)
        }
    }

    @Test func missedTimesCollapseAndAClockThatWasAheadBlocksNothing() {
        var record = scheduled()
        func due(at time: Int) -> Int? { NameState(NameStatus(record, JobTable(), keys), at: time).due }
        expectEqual([990, 1599, 1600, 7100].map(due), [nil, nil, 1600, 7000])
        record.noteCheck(due: 1_000_000_000, trigger: 0)
        expectEqual(due(at: 7100), 7000)
        record.schedule?.isPaused = true
        expectEqual(due(at: 7100), nil)
        record.trigger = UpdateTrigger(number: 1, time: 7050)
        expectEqual(due(at: 7100), 7050)
    }

    @Test func aRunningUpdateIsNotStartedAgain() {
        var peer = Peer(id: node(1), start: 1)
        peer.disks = DiskStates(folderID: 1)
        let alone = PeerView(me: node(1), peers: [peer])
        var turns = UpdateTurns()
        expectEqual(turns.begin(NameState(status([complete, .running]), at: 9000), alone, now: .zero), nil)
        expectEqual(
            turns.begin(NameState(status([complete, failed]), at: 9000), alone, now: .zero)?.due, 8800)
        expectEqual(turns.begin(NameState(status([complete, failed]), at: 9700), alone, now: at(1)), nil)
    }

    @Test func failuresNeverDisplaceTheLastResult() {
        let name = status([complete] + Array(repeating: failed, count: 40))
        expectTrue(name.target == job(1) && name.failed?.id == job(41))
        expectEqual(name.obsoleteJobs(view(2)), (UInt64(26)...40).reversed().map(job))
    }

    @Test func onlyOldResultsOfTheScheduleAreDeletedAndNoneWhileTheCurrentIsOffline() {
        let results = Array(repeating: complete, count: 7)
        expectEqual(status(results).obsoleteJobs(view(2)), [job(2), job(1)])
        expectEqual(status(results).obsoleteJobs(view(2, dead: [2])), [])
        expectEqual(status(results, isScheduled: false).obsoleteJobs(view(2)), [])
        #expect(status(results).isUpToDate(with: 7, view(2)))
        #expect(!status(results).isUpToDate(with: 7, view(2, dead: [2])))
    }

    @Test func aNamedJobDoesNotExpire() {
        var table = JobTable()
        for (_, header) in status([complete, complete]).jobs { _ = table.update(header, now: .zero) }
        table.keepEnded(for: .seconds(3600), now: .zero)
        table.namedJobs = [job(2)]
        for time in [4000.0, 4100, 4200] { _ = table.advance(now: at(time)) }
        expectEqual(table.all.map(\.isDeleted), [true, false])
    }

    @Test func theLimitsAreNamed() {
        var table = NameTable()
        for number in 0..<200 { _ = table.merge(scheduled("s\(number)"), jobs: JobTable()) }
        expectEqual(table.refusal(toAddTo: "new", isScheduled: true)?.contains("200 schedules"), true)
        expectEqual(table.refusal(toAddTo: "new", isScheduled: false), nil)
        for number in 0..<800 { _ = table.merge(NameRecord(name: "n\(number)", owner: ""), jobs: JobTable()) }
        expectEqual(table.refusal(toAddTo: "new", isScheduled: false)?.contains("1000 names"), true)
        expectEqual(table.refusal(toAddTo: "s0", isScheduled: true), nil)
    }
}

import Cluster
import TestSupport
import Testing
import Wire

/// Tests that the wire decoder rejects out-of-range values by field name, and skips the fields of newer
/// releases.
struct RefusalTests {
    private let digest = Digest(1, 2, 3, 4)

    private func frame(_ body: JobMessage.Body) -> Frame {
        .job(
            JobMessage(
                job: JobID(high: 1, low: 2), run: .first,
                term: Term(counter: 1, node: NodeID(short: 1), start: 1), body: body))
    }

    private func refusal(of frame: Frame) -> WireError? {
        do {
            _ = try WireFrame.decode(WireFrame.encode(frame))
            return nil
        } catch { return error }
    }

    @Test func impossibleSpeedsAreRefused() {
        for speed in [-1, .nan, .infinity, 1e10] {
            let ask = AskForWork(request: 1, start: 1, idleSlots: 1, secondsPerCost: speed)
            let refused = refusal(of: frame(.peer(.ask(ask, asVictim: false))))
            expectEqual(refused, .refused("ask.secondsPerCost", "\(Double(speed)) seconds per unit of cost"))
        }
    }

    @Test func tasksBeyondAnyPlanAreRefused() {
        let beyond = TaskSet(0, WireLimit.tasks + 1)
        expectEqual(
            refusal(of: frame(.order(.wantResults(plan: digest, beyond)))),
            .refused("wantResults.tasks", "an invalid set of tasks"))
        expectEqual(
            refusal(of: frame(.order(.damaged(plan: digest, TaskID(WireLimit.tasks))))),
            .refused("damaged.task", "no plan can have a task 4194304"))
    }

    @Test func overlongListsAreRefused() {
        let results = (0...JobMessage.resultLimit).map { TaskResult(task: TaskID($0), digest: digest) }
        expectEqual(
            refusal(of: frame(.peer(.results(plan: digest, results)))),
            .refused("results.results", "501 of them, more than 500"))
        let jobs = [JobID](repeating: JobID(high: 0, low: 0), count: 201)
        expectEqual(refusal(of: .jobTable(.want(jobs))), .refused("book.want", "201 of them, more than 200"))
    }

    @Test func anInvalidTermIsRefused() {
        let term = Term(counter: 1 << 49, node: NodeID(short: 1), start: 1)
        let message = JobMessage(
            job: JobID(high: 1, low: 2), run: .first, term: term, body: .order(.beat(revision: 1)))
        expectEqual(refusal(of: .job(message)), .refused("job.term", "\(term) is not valid"))
    }

    @Test func aHeartbeatThatRunsAnUnclaimedTaskIsRefused() {
        let beat = Heartbeat(
            start: 1, sequence: 1, claimedTasks: TaskSet(0, 2),
            running: [RunningTask(task: TaskID(2), progress: 0, isCopy: false)])
        expectEqual(
            refusal(of: frame(.report(.heartbeat(plan: digest, beat)))),
            .refused("heartbeat", "runs a task that it does not own"))
    }

    @Test func longMessagesAreTruncated() throws {
        let long = String(repeating: "é", count: 600)
        let frame = try WireFrame.decode(WireFrame.encode(frame(.report(.notKept(reason: long)))))
        guard case .job(let message) = frame, case .report(.notKept(let reason)) = message.body else {
            Issue.record("\(frame)")
            return
        }
        expectEqual(reason, String(repeating: "é", count: 510) + "…")
    }

    @Test func missingFieldsAreNamed() {
        // A job message without a job; a dead rumour without a subject.
        #expect(throws: WireError.missing("job.job")) { _ = try WireFrame.decode([0x32, 0x02, 0x10, 0x01]) }
        #expect(throws: WireError.missing("dead.subject")) {
            _ = try WireDatagram.decode([0x28, 0x01, 0x7a, 0x04, 0x1a, 0x02, 0x10, 0x01])
        }
    }

    @Test func unknownFieldsAreSkippedAndUnknownMessagesReported() throws {
        // Field 100 of a datagram, a varint, is skipped. An unknown kind of message is an error.
        let known = WireDatagram.encode(.ping(5))
        try expectEqual(WireDatagram.decode(known + [0xa0, 0x06, 0x01]).message, .ping(5))
        #expect(throws: WireError.unknown("frame")) { _ = try WireFrame.decode([0xa2, 0x06, 0x01, 0x00]) }
        // A rumour of an unknown kind (field 9) leaves the others and the message as they are.
        let rumours = try WireDatagram.decode(known + [0x7a, 0x02, 0x48, 0x01]).rumours
        expectEqual(rumours, [])
    }

    /// Release 0.6.0 sends and stores a long title in field 9, beside a shortened one.
    @Test func aLongTitleIsReadFromEitherField() throws {
        let term = Term(counter: 1, node: NodeID(short: 5), start: 6)
        func header(_ title: String) -> JobHeader {
            JobHeader(id: JobID(high: 1, low: 2), title: title, request: digest, term: term)
        }
        let long = header(String(repeating: "山", count: 200))
        try expectEqual(WireHeader.decode(WireHeader.encode(long)), long)
        let former = WireHeader.encode(header("山…")) + [0x4a, 0xd8, 0x04] + Array(long.title.utf8)
        try expectEqual(WireHeader.decode(former), long)
    }

    @Test func aRecordWithUnknownFieldsIsRelayedUnchanged() throws {
        var samples = Samples(seed: 5, areExtreme: false)
        let record = samples.record()
        let newer = record.sealed + [1, 2, 3]
        let read = try WireRecord.decode(newer)
        expectEqual(read.claim, record.claim)
        expectEqual(WireRecord.encode(read), newer)
    }

    @Test func pathsThatLeadUpwardsAreRefused() {
        for path in ["..", "a/../b", "/..", "a/.."] {
            #expect(throws: WireError.refused("path", "it leads to a parent folder")) {
                _ = try WireBulk.request(WireBulk.encode(.sceneFolder(path: path)))
            }
        }
        #expect(throws: WireError.refused("path", "it contains a zero byte")) {
            _ = try WireBulk.request(WireBulk.encode(.sceneStatus(path: "a\u{0}b")))
        }
        #expect(throws: WireError.refused("sceneRange", "0 bytes at 5")) {
            _ = try WireBulk.request(WireBulk.encode(.sceneRange(path: "a", version: 1, offset: 5, count: 0)))
        }
    }

    @Test func invalidTilesAndCoordinatesAreRefused() {
        let job = JobID(high: 1, low: 2)
        for (zoom, column, row) in [(-1, 0, 0), (25, 0, 0), (3, 8, 0), (3, 0, 8), (3, -1, 0)] {
            expectEqual(MapTileName(zoom: zoom, column: column, row: row), nil, "\(zoom)/\(column)/\(row)")
        }
        for (longitude, latitude) in [(361.0, 0.0), (0, 90.5), (.nan, 0), (0, .infinity)] {
            #expect(throws: WireError.refused("point", "it is not on the globe")) {
                _ = try WireBulk.request(
                    WireBulk.encode(.question(.point(job, longitude: longitude, latitude: latitude))))
            }
        }
    }
}

import Cluster
import Foundation
import Journals
import Requests
import TestSupport
import Testing
import Threads
import Wire

@testable import NodeDisk
@testable import NodeRuntime
@testable import NodeState
@testable import NodeWork

/// Tests that the files of a finished job return after a later run has failed.
@Suite(.tags(.sockets)) struct FinishedJobTests {
    /// Release 0.6.0 also overwrote the header beside the files with that of the failed run.
    @Test(.timeLimit(.minutes(2)), arguments: [false, true], [nil, 512])
    func aJobWhoseSecondRunFailedGetsItsFilesBack(isSpoiledByFormerRelease: Bool, sheets: Int?) async throws {
        let group = try NodeGroup()
        let first = try await group.start("a")
        var request = try TestScene.request(group.folder + "/s", columns: 700, rows: 40)
        request.sheets = sheets
        let (job, _) = try await first.submit(request)
        let before = try await first.outputs(of: first.end(of: job)).map(\.digest).sorted()
        try await eventually("the header is beside the files") {
            first.resources.outputs.records.header(of: job) != nil
        }
        let complete = try unwrap(first.resources.outputs.records.header(of: job))
        await group.stop(first)
        try FileManager.default.removeItem(atPath: group.folder + "/s")

        var termState = TermState(term: complete.term.next(for: NodeID(short: 9), start: 1))
        termState.phase = .ended
        termState.plan = complete.termState.plan
        termState.sheets = complete.termState.sheets
        let failed = WireHeader.encode(
            JobHeader(
                id: job, title: complete.title, request: complete.request, termState: termState,
                state: RunState(
                    run: RunID(2), outcome: .partial(done: 0, outputs: nil), author: termState.term)))
        let journal = try Journal(path: group.folder + "/a/journal.sqlite", clock: .system)
        let row = try unwrap(try journal.jobs().first { $0.id == job.bytes })
        try journal.setJob(Journal.Job(id: row.id, header: failed, finished: row.finished))
        journal.close()
        if isSpoiledByFormerRelease {
            try Data(failed).write(to: URL(filePath: "\(group.folder)/a/mosaics/records/\(job)/header"))
        }

        let second = try await group.start("a")
        try await eventually("the job is complete again") { await second.job(job)?.state == .complete }
        let found = try unwrap(await second.job(job))
        try await expectEqual(second.outputs(of: found).map(\.digest).sorted(), before)
        await group.stop()
    }
}

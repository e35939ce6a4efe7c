import Cluster
import Foundation
import Synchronization
import TestClock
import TestSupport
import Testing
import Threads

@testable import NodeDisk
@testable import NodeRuntime
@testable import NodeState
@testable import NodeWork

/// Tests the long timeouts of a node, with a clock that only the test moves.
@Suite(.tags(.sockets)) struct TimeoutTests {
    private let job = JobID(high: 1, low: 2)
    private let time = TestClock()

    @Test func anUnansweredSubmissionEndsAsUnconfirmed() async throws {
        let clock = time.clock
        let waiters = Waiters(clock: clock)
        let submission = Waiters.Submission(job: job, request: Digest(1, 2, 3, 4))
        let waited = Mutex<Duration?>(nil)
        let submitting = Task {
            let start = clock.now
            defer { waited.withLock { $0 = clock.now - start } }
            return await waiters.copies(of: submission, within: .seconds(30)) {}
        }
        try await eventually("the wait has ended") {
            time.advance(by: .seconds(10))
            return waited.withLock { $0 != nil }
        }
        await expectEqual(submitting.value, .failure(.unconfirmed(job)))
        #expect(try unwrap(waited.withLock { $0 }) >= .seconds(30))
        // A late answer must not resume the caller a second time, which would stop the process.
        waiters.submitted(submission, .success(2))
    }

    @Test func anInterruptedDownloadIsDroppedAfterTenMinutes() throws {
        let group = try NodeGroup()
        let peers = JobShellHarness.Peers()
        let source = try JobShellHarness(1, in: group.folder, peers: peers)
        let replica = try JobShellHarness(2, in: group.folder, peers: peers, clock: time.clock)
        defer { withExtendedLifetime(group) { for bench in [source, replica] { bench.shell.shutDown() } } }
        let outputs = try publishOneFile(in: source.shell.resources.outputs)
        // The manifest arrives, and the link breaks before the file.
        let copies = Mutex(0)
        peers.beforeCopy { [unowned peers, node = source.id] in
            if copies.withLock({ exchange(&$0, with: $0 + 1) }) == 1 { peers.cut(node) }
        }
        replica.shell.perform(.replicateOutputs(job, outputs, from: [source.id], asker: source.id))
        try replica.wait { if case .outputsNotStored = $0 { () } else { nil } }
        func downloads() throws -> Int {
            try FileManager.default.contentsOfDirectory(atPath: replica.shell.resources.outputs.work).count
        }
        time.advance(by: .seconds(599))
        try expectEqual(downloads(), 1)
        time.advance(by: .seconds(1))
        try eventually("the download is removed") { try downloads() == 0 }
    }

    private func publishOneFile(in store: OutputStore) throws -> Digest {
        let work = store.workFolder()
        try FileManager.default.createDirectory(atPath: work, withIntermediateDirectories: true)
        try Data("pixels".utf8).write(to: URL(filePath: work + "/ndvi.tif"))
        let file = try unwrap(try OutputStore.describe(work + "/ndvi.tif", as: "ndvi.tif"))
        return Digest(try store.publish(OutputManifest(files: [file]), of: job, from: work))
    }
}

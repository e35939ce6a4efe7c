import Blobs
import Cluster
import Foundation
import Logging
import Requests
import TestSupport
import Testing

@testable import Journals
@testable import NodeDisk
@testable import NodeRuntime
@testable import NodeState
@testable import NodeWork
@testable import Transfers

/// Tests how a node handles a full disk: it reports the condition once, and keeps the data that running jobs
/// need (Replicas.md, Full disks).
@Suite(.tags(.sockets)) struct FullDiskTests {
    private let folder = NSTemporaryDirectory() + "arbutus-room-" + UUID().uuidString

    /// A coordinator receives hundreds of results, and its journal can store none of them.
    @Test(.timeLimit(.minutes(1))) func aFullJournalIsLoggedOnce() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let log = CapturedNodeLog()
        let bench = try JobShellHarness(
            33, in: folder, peers: JobShellHarness.Peers(), logger: log.logger("node"))
        defer { bench.shell.shutDown() }
        // With this page limit, SQLite fails as it would on a full disk.
        try bench.items.journal.database.write { try $0.execute(script: "PRAGMA max_page_count = 1") }
        let job = JobID(high: 1, low: 33)
        for batch in 0..<5 {
            let results = (0..<500).map { number in
                TaskResult(task: TaskID(batch * 500 + number), digest: Digest(1, 2, 3, UInt64(number)))
            }
            bench.shell.perform(.persistResults(job, plan: Digest(4, 4, 4, 4), results))
        }
        // The journal's queue is serial, so this write finishes after the others.
        let header = JobHeader(
            id: job, title: "trial", request: Digest(5, 5, 5, 5),
            term: Term(counter: 1, node: bench.id, start: 1))
        bench.shell.perform(.persist(header, contentFrom: nil))
        _ = try bench.wait { event -> Bool? in
            switch event {
            case .persisted, .persistFailed: true
            default: nil
            }
        }
        expectEqual(log.count("node", "disk full: cannot write the journal"), 1)
        expectEqual(log.count("node", "cannot write"), 1)
    }

    /// The job waits for the disk, or goes to another node meanwhile.
    @Test(.timeLimit(.minutes(1))) func aFullJournalDoesNotFailThePlanning() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let bench = try JobShellHarness(34, in: folder, peers: JobShellHarness.Peers())
        defer { bench.shell.shutDown() }
        var request = MosaicRequest()
        request.scenes = [try TestScene.write(folder + "/scene", columns: 300, rows: 200)]
        request.indices = ["ndvi"]
        let database = bench.items.journal.database
        try bench.beginPlan(request, as: JobID(high: 1, low: 34)) {
            _ = try bench.wait { if case .persisted = $0 { true } else { nil } }
            // Storing the plan needs more pages than SQLite may use, so it fails as on a full disk.
            try database.write {
                try $0.execute(
                    script: """
                        CREATE TRIGGER filler BEFORE INSERT ON content
                        BEGIN INSERT INTO value VALUES ('filler', zeroblob(1000000)); END;
                        PRAGMA max_page_count = 1
                        """)
            }
        }
        let isWaiting = try bench.wait { event -> Bool? in
            switch event {
            case .planWaits: true
            case .planned, .planFailed: false
            default: nil
            }
        }
        expectTrue(isWaiting && bench.shell.resources.disks.disks.journal == .full)
        try database.write { try $0.execute(script: "PRAGMA max_page_count = 100000") }
        _ = try bench.wait { if case .planned = $0 { true } else { nil } }
    }

    /// The node refuses the job, so that the client tries the next node.
    @Test(.timeLimit(.minutes(1))) func aNodeWithAFullJournalRefusesAJob() async throws {
        let group = try NodeGroup()
        let node = try await group.start("a")
        // With this page limit, SQLite fails as it would on a full disk.
        try node.resources.journal.database.write {
            try $0.execute(script: "PRAGMA max_page_count = 1")
        }
        var request = MosaicRequest()
        request.scenes = (0..<5000).map { "\(group.folder)/no-scene-\($0)" }
        request.indices = ["ndvi"]
        let large = request
        await #expect(throws: SubmitError.self) { _ = try await node.submit(large) }
        expectEqual(group.log.count("a", "disk full"), 1)
        await group.stop()
    }

    @Test(.timeLimit(.minutes(1))) func aLiveJobKeepsItsBlobsWhateverTheBound() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let peers = JobShellHarness.Peers()
        let bench = try JobShellHarness(31, in: folder, peers: peers, storeLimit: 1)
        defer { bench.shell.shutDown() }
        let job = JobID(high: 1, low: 31)
        var request = MosaicRequest()
        request.scenes = [try TestScene.write(folder + "/scene", columns: 1100, rows: 700)]
        request.indices = ["ndvi"]
        let plan = try bench.plan(request, as: job)
        for task in plan.all.tasks { try expectEqual(bench.render(task, of: plan, as: job), nil) }
        let store = bench.items.store
        store.collect()
        expectEqual(store.usage().blobs, plan.count)
        let header = JobHeader(
            id: job, title: "", request: Digest(0, 0, 0, 0), term: Term(counter: 1, node: bench.id, start: 1))
        bench.shell.perform(.erase(header.deleted))
        try eventually("the blobs are evicted") {
            store.collect()
            return store.usage().blobs == 0
        }
    }

    @Test func aTaskThatExceedsTheMemoryLimitFailsWithAMessage() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let bench = try JobShellHarness(32, in: folder, peers: JobShellHarness.Peers(), memory: 48 << 20)
        defer { bench.shell.shutDown() }
        let job = JobID(high: 1, low: 32)
        var request = MosaicRequest()
        request.scenes = [try TestScene.write(folder + "/scene", columns: 1100, rows: 700)]
        request.indices = ["ndvi"]
        let plan = try bench.plan(request, as: job)
        guard case .error(let reason)? = try bench.render(TaskID(0), of: plan, as: job) else {
            Issue.record("it was started")
            return
        }
        #expect(reason.text.contains("memory"))
    }
}

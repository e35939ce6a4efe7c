import Blobs
import Cluster
import Foundation
import GRDB
import Logging
import Mosaic
import Synchronization
import TestSupport
import Testing

@testable import Journals
@testable import NodeRuntime

/// The disk's room: what a live job needs stays, and a full disk is the node's state (Jobs.md, No room).
@Suite(.tags(.sockets)) struct RoomTests {
    private let folder = NSTemporaryDirectory() + "arbutus-room-" + UUID().uuidString

    private func blob(_ byte: UInt8, in store: BlobStore) throws -> ContentHash {
        let key = ContentHash(of: [byte])
        _ = try [UInt8](repeating: byte, count: 1000).withUnsafeBytes { try store.put(key, $0) }
        return key
    }

    @Test(.timeLimit(.minutes(1))) func aFullDiskIsToldOnceAndSoIsItsEnd() throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let store = try BlobStore(folder: folder, limit: 1 << 20)
        let (needed, old) = (try blob(1, in: store), try blob(2, in: store))
        store.unpin(old)
        let isEnough = Mutex(false)
        let told = Mutex<[Bool]>([])
        let log = LogLines()
        let room = RoomWatch(
            store: store, pause: .milliseconds(20), logger: log.logger("room"),
            isEnough: { isEnough.withLock { $0 } },
            tell: { hasRoom in told.withLock { $0.append(hasRoom) } })
        room.lost("cannot write blob 3: no space left on device")
        room.lost("cannot write blob 4: no space left on device")
        #expect(told.withLock { $0 } == [false])
        #expect(store.find(needed) != nil)
        #expect(store.find(old) == nil)
        isEnough.withLock { $0 = true }
        let end = ContinuousClock.now + .seconds(20)
        while log.count("room", "free space again") == 0, ContinuousClock.now < end {
            Thread.sleep(forTimeInterval: 0.01)
        }
        #expect(told.withLock { $0 } == [false, true])
        #expect(log.count("room", "Failed writes: 2") == 1)
        room.lost("again")
        #expect(told.withLock { $0 } == [false, true, false])
        room.shutDown()
    }

    /// A coordinator hears of results by the hundred, and its journal takes none of them.
    @Test(.timeLimit(.minutes(1))) func aFullJournalIsToldOnceAndNotForEachResult() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let log = LogLines()
        let bench = try ShellBench(33, in: folder, peers: ShellBench.Peers(), logger: log.logger("node"))
        defer { bench.shell.shutDown() }
        // No more pages than there are: SQLite answers as on a full disk.
        try bench.items.journal.database.write { try $0.execute(sql: "PRAGMA max_page_count = 1") }
        let job = JobID(high: 1, low: 33)
        for batch in 0..<5 {
            let results = (0..<500).map { number in
                TaskResult(task: TaskID(batch * 500 + number), digest: Digest(1, 2, 3, UInt64(number)))
            }
            bench.shell.perform(.persistResults(job, plan: Digest(4, 4, 4, 4), results))
        }
        // The journal's queue takes one thing after the other.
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
        #expect(log.count("node", "disk full: cannot write the journal") == 1)
        #expect(log.count("node", "cannot write") == 1)
    }

    /// A refusal, so that the client asks the next node.
    @Test(.timeLimit(.minutes(1))) func aNodeWithAFullJournalRefusesAJob() async throws {
        let group = try NodeGroup()
        let node = try await group.start("a")
        // No more pages than there are: SQLite answers as on a full disk.
        try await node.shell.parts.journal.database.write { try $0.execute(sql: "PRAGMA max_page_count = 1") }
        var request = MosaicRequest()
        request.scenes = (0..<5000).map { "\(group.folder)/no-scene-\($0)" }
        request.indices = ["ndvi"]
        let large = request
        await #expect(throws: SubmitError.self) { _ = try await node.submit(large) }
        #expect(group.log.count("a", "disk full") == 1)
        await group.stop()
    }

    @Test(.timeLimit(.minutes(1))) func aLiveJobKeepsItsBlobsWhateverTheBound() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let peers = ShellBench.Peers()
        let bench = try ShellBench(31, in: folder, peers: peers, storeLimit: 1)
        defer { bench.shell.shutDown() }
        let job = JobID(high: 1, low: 31)
        var request = MosaicRequest()
        request.scenes = [try TestScene.write(folder + "/scene", columns: 1100, rows: 700)]
        request.indices = ["ndvi"]
        let plan = try bench.plan(request, as: job)
        for task in plan.all.tasks { #expect(try bench.render(task, of: plan, as: job) == nil) }
        let store = bench.items.store
        store.collect()
        #expect(store.usage().blobs == plan.count)
        let header = JobHeader(
            id: job, title: "", request: Digest(0, 0, 0, 0), term: Term(counter: 1, node: bench.id, start: 1))
        bench.shell.perform(.erase(header.deleted))
        let end = ContinuousClock.now + .seconds(20)
        while store.usage().blobs > 0, ContinuousClock.now < end {
            Thread.sleep(forTimeInterval: 0.01)
            store.collect()
        }
        #expect(store.usage().blobs == 0)
    }

    @Test func aTaskThatNeedsMoreMemoryThanThereIsFailsInASentence() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let bench = try ShellBench(32, in: folder, peers: ShellBench.Peers(), memory: 48 << 20)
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

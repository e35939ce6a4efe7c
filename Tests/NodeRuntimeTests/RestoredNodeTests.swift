import Cluster
import Foundation
import Journals
import Requests
import TestClock
import TestSupport
import Testing
import Threads

@testable import NodeRuntime
@testable import NodeState
@testable import NodeWork

/// Tests nodes that start from a backup or from copied data and settings.
@Suite(.tags(.sockets), .serialized) struct RestoredNodeTests {
    @Test(.timeLimit(.minutes(2))) func aClonedNodeTakesANewIdentity() async throws {
        let group = try NodeGroup()
        let time = TestClock(isRunning: true)
        let b = try await group.start("b")
        let a = try await group.start("a", clock: time.clock)
        try await group.waitForMembers()
        // Other files come and go while a node runs, and so does the journal's log until its first purge.
        a.shell.eraser.flush()
        try FileManager.default.createDirectory(
            atPath: group.folder + "/copy", withIntermediateDirectories: true)
        for file in ["node.key", "journal.sqlite", "journal.sqlite-wal"] {
            try FileManager.default.copyItem(
                atPath: "\(group.folder)/a/\(file)", toPath: "\(group.folder)/copy/\(file)")
        }
        // The node with the shorter uptime gives way.
        time.advance(by: .seconds(5))
        let copy = try await group.start("copy")
        expectEqual(copy.id, a.id)
        await expectEqual(copy.departure(), .renewed)
        expectEqual(a.waiters.exit, nil)
        await group.stop(copy)
        let oldKeyPath = "\(group.folder)/copy/node.key.of-\(a.id)"
        #expect(FileManager.default.fileExists(atPath: oldKeyPath))
        let renewed = try await group.start("copy")
        #expect(renewed.id != a.id)
        try await eventually("b sees both") {
            let alive = await b.members().filter { $0.status == .alive }.map(\.id)
            return Set(alive) == [a.id, renewed.id]
        }
        expectEqual(a.waiters.exit, nil)
        await group.stop()
    }

    @Test(.timeLimit(.minutes(2))) func mosaicsOnTheDiskAreFoundWithoutTheJournal() async throws {
        let group = try NodeGroup()
        let first = try await group.start("a")
        var request = MosaicRequest()
        request.scenes = [try TestScene.write(group.folder + "/s", columns: 300, rows: 200)]
        (request.indices, request.title) = (["ndvi"], "Meadows")
        let (job, _) = try await first.submit(request)
        let before = try await first.outputs(of: first.end(of: job)).map(\.digest).sorted()
        await group.stop(first)
        try group.deleteJournal(of: "a")
        let second = try await group.start("a")
        let found = try unwrap(await second.job(job))
        expectEqual(found.state, .complete)
        expectEqual(found.title, "Meadows")
        try await expectEqual(second.outputs(of: found).map(\.digest).sorted(), before)
        await group.stop(second)

        // Simulate the first release, which did not record the job that a mosaic belongs to.
        try group.deleteJournal(of: "a")
        try FileManager.default.removeItem(atPath: group.folder + "/a/mosaics/jobs")
        let third = try await group.start("a")
        let all = await third.jobs()
        expectEqual(all.map(\.title), ["Meadows"])
        try await expectEqual(third.outputs(of: try unwrap(all.first)).map(\.digest).sorted(), before)
        await group.stop()
    }

    /// The network drive with the mosaics disappears for a while.
    @Test(.timeLimit(.minutes(2))) func aJobWaitsForTheFolderOfMosaics() async throws {
        let group = try NodeGroup()
        let node = try await group.start("a")
        let (folder, away) = (group.folder + "/a/mosaics", group.folder + "/away")
        try FileManager.default.moveItem(atPath: folder, toPath: away)
        var request = MosaicRequest()
        request.scenes = [try TestScene.write(group.folder + "/s", columns: 300, rows: 200)]
        request.indices = ["ndvi"]
        let (job, _) = try await node.submit(request)
        try await eventually("the node says so") { group.log.count("a", "\(folder) is gone") > 0 }
        #expect(!FileManager.default.fileExists(atPath: folder))
        try FileManager.default.moveItem(atPath: away, toPath: folder)
        try await expectEqual(node.end(of: job).state, .complete)
        await group.stop()
    }

    @Test(.timeLimit(.minutes(2))) func nodesWithOneAddressFindEachOther() async throws {
        let group = try NodeGroup()
        let a = try await group.start("a")
        let address = Address("127.0.0.1:\(group.ports[0])")
        let b = try await group.start("b", advertise: address)
        let c = try await group.start("c", advertise: address)
        let all = Set([a.id, b.id, c.id])
        for (node, name) in [(a, "a"), (b, "b"), (c, "c")] {
            try await eventually("\(name) sees the others at addresses of their own") {
                let members = await node.members()
                return Set(members.filter { $0.status == .alive }.map(\.id)) == all.subtracting([node.id])
                    && Set(members.map(\.record.address)).count == 2
            }
        }
        for (node, name) in [(b, "b"), (c, "c")] {
            let warnings = await node.cluster.view().warnings
            #expect(warnings.contains { $0.kind == .address && $0.text.contains("\(a.id)") })
            try await eventually("\(name) logs it") { group.log.count(name, "Correct cluster.advertise") > 0 }
        }
        await group.stop()
    }
}

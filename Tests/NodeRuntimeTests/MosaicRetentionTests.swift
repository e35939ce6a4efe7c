import API
import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Requests
import TestSupport
import Testing
import Threads

@testable import NodeDisk
@testable import NodeRuntime
@testable import NodeScenes
@testable import NodeState
@testable import NodeWork

/// Tests that finished mosaics are repaired and stay available until they are deleted, and that deletion
/// leaves no trace.
@Suite(.tags(.sockets), .serialized) struct MosaicRetentionTests {
    /// Runs a job, and waits until every node of the group has a replica of its outputs.
    private func mosaic(_ group: NodeGroup, title: String = "Meadows", clip: String? = nil) async throws
        -> JobView
    {
        var request = MosaicRequest()
        request.scenes = [try TestScene.write(group.folder + "/s", columns: 300, rows: 200)]
        (request.indices, request.title, request.clip) = (["ndvi"], title, clip)
        let node = group.nodes[0]
        let (id, _) = try await node.submit(request)
        try await eventually("each node knows that each has a copy") {
            for other in group.nodes where await other.job(id)?.outputReplicas.count != group.nodes.count {
                return false
            }
            return true
        }
        return try unwrap(await node.job(id))
    }

    /// Corrupts four bytes in a node's replica of a file.
    ///
    /// - Returns: the file and its former bytes.
    private func corrupt(_ name: String, of job: JobView, on node: ClusterNode) throws -> (
        file: URL, bytes: Data
    ) {
        let file = URL(filePath: try unwrap(node.files.local(of: job).first { $0.name == name }?.path))
        let bytes = try Data(contentsOf: file)
        try (bytes.dropLast(4) + bytes.suffix(4).map { ~$0 }).write(to: file)
        return (file, bytes)
    }

    @Test(.timeLimit(.minutes(3))) func twoDamagedReplicasRepairEachOther() async throws {
        let group = try NodeGroup()
        let (a, b) = (try await group.start("a"), try await group.start("b"))
        try await eventually("they see each other") { await a.members().count == 1 }
        let job = try await mosaic(group)
        await expectEqual(a.checker.check(job).map(\.state), [.whole, .whole])
        let corrupted = [try corrupt("ndvi.tif", of: job, on: a), try corrupt("ndvi.png", of: job, on: b)]
        // Remove the cached tasks and the scenes, so that only the other replica can help.
        for node in [a, b] { node.resources.store.collect(everything: true) }
        try FileManager.default.removeItem(atPath: group.folder + "/s")
        let found = await b.checker.check(job)
        expectEqual(found.map(\.state), [.repaired, .repaired])
        expectEqual(found.flatMap(\.files).sorted(), ["ndvi.png", "ndvi.tif"])
        for (file, bytes) in corrupted { try expectEqual(Data(contentsOf: file), bytes) }
        let outputs = try unwrap(job.outputs).hash
        try Data("{".utf8).write(to: URL(filePath: "\(a.resources.outputs.folder)/manifests/\(outputs).json"))
        _ = await b.checker.check(job)
        try await eventually("the manifest is whole again") { a.resources.outputs.manifest(outputs) != nil }
        await group.stop()
    }

    @Test(.timeLimit(.minutes(3))) func theOnlyCopyIsRepairedFromTheTasksAsLongAsThatIsPossible() async throws
    {
        let group = try NodeGroup()
        let node = try await group.start("a")
        let job = try await mosaic(group)
        let (file, bytes) = try corrupt("ndvi.tif", of: job, on: node)
        node.resources.store.collect(everything: true)
        try await node.peerQueries.blocking { node.scrubber.round() }
        try expectEqual(Data(contentsOf: file), bytes)
        await expectEqual(node.meter.figures().mosaics, [0, 1, 0])

        _ = try corrupt("ndvi.tif", of: job, on: node)
        node.resources.store.collect(everything: true)
        try FileManager.default.removeItem(atPath: group.folder + "/s")
        await expectEqual(node.checker.check(job).map(\.state), [.damaged])
        try await eventually("it counts as no copy") { await node.meter.figures().mosaics == [1, 0, 0] }
        // Intact files are still served, and the damaged one is quarantined.
        let files = try await node.outputs(of: job)
        expectEqual(files.filter { $0.path == nil }.map(\.name), ["ndvi.tif"])
        #expect(FileManager.default.fileExists(atPath: file.path + ".damaged"))
        _ = try await node.delete(job, forced: false)
        try expectEqual(
            FileManager.default.contentsOfDirectory(atPath: node.resources.outputs.folder + "/files"),
            [])
        await group.stop()
    }

    @Test(.timeLimit(.minutes(3))) func aJobThatAnEarlierReleaseForgotComesBackAndMoves() async throws {
        let group = try NodeGroup()
        let first = try await group.start("a")
        let (job, other) = (try await mosaic(group), try await mosaic(group, title: "Other"))
        let created = try unwrap(await first.facts.times(of: [job])[job.id]?.created)
        try await eventually("the record is beside the outputs") {
            first.resources.outputs.records.header(of: job.id) != nil
        }
        let rows = try first.resources.journal.jobs().filter { $0.id == other.id.bytes }
        await group.stop(first)
        try group.deleteJournal(of: "a")
        let journal = try Journal(path: group.folder + "/a/journal.sqlite", clock: .system)
        try journal.setJob(try unwrap(rows.first))
        journal.close()
        let end = Date(timeIntervalSince1970: 1_600_000_000)
        try FileManager.default.setAttributes(
            [.modificationDate: end],
            ofItemAtPath: "\(first.resources.outputs.folder)/manifests/\(try #require(job.outputs).hash).json"
        )

        let (a, b) = (try await group.start("a"), try await group.start("b"))
        try await eventually("the new node has a copy") {
            await b.job(job.id)?.outputReplicas.count == 2
        }
        let back = try unwrap(await b.job(job.id))
        let times = await b.facts.times(of: [back])[job.id]
        expectTrue(times?.created == created && times?.finished == end.timeIntervalSince1970)
        // For `jobs.keep`, the recovered job counts as having just ended.
        let age = await a.loop.readState { $0.jobs?.jobTable.age(ofEnded: job.id, now: a.clock.protocolTime) }
        #expect(try unwrap(age).seconds < 86_400)
        await group.stop()
    }

    @Test(.timeLimit(.minutes(3))) func datesAndHistoryMoveWithTheMosaic() async throws {
        let group = try NodeGroup()
        let a = try await group.start("a")
        let job = try await mosaic(group)
        try await eventually("the history is written") {
            a.queryHandler.histories.history(of: job.id).recordsEnd(of: 1)
        }
        let before = await a.facts.times(of: [job])[job.id]
        let b = try await group.start("b")
        try await eventually("they see each other") { await a.members().count == 1 }
        try await a.drains.begin(a.id, forced: false)
        await expectEqual(a.departure(), .drained)
        await group.stop()
        let again = try await group.start("b")
        let moved = try unwrap(await again.job(job.id))
        let after = await again.facts.times(of: [moved])[job.id]
        expectTrue(again.id == b.id && after?.created != nil)
        expectTrue(after?.created == before?.created && after?.started == before?.started)
        #expect(again.queryHandler.histories.history(of: job.id).recordsEnd(of: 1))
        var query = JobQuery()
        query.since = (after?.created ?? 0) + 1
        await expectEqual(again.jobs(matching: query).matched, 0)
        (query.since, query.words) = (after?.created, ["MEAD", "complete"])
        await expectEqual(again.jobs(matching: query).jobs.map(\.id), [job.id])
        await group.stop()
    }

    @Test(.timeLimit(.minutes(3))) func nothingOfADeletedJobCanBeReadOnAnyDisk() async throws {
        let group = try NodeGroup()
        let (a, _) = (try await group.start("a"), try await group.start("b"))
        try await eventually("they see each other") { await a.members().count == 1 }
        let clip =
            #"{"type":"Polygon","coordinates":[[[16.2123457,46],[16.4,46],[16.3,46.2],[16.2123457,46]]]}"#
        let job = try await mosaic(group, title: "Farm of the secret", clip: clip)
        func filesWithTraces() -> [String] {
            ((try? FileManager.default.subpathsOfDirectory(atPath: group.folder)) ?? []).filter { name in
                let bytes = FileManager.default.contents(atPath: "\(group.folder)/\(name)") ?? Data()
                return ["16.2123457", "of the secret"].contains { bytes.range(of: Data($0.utf8)) != nil }
            }
        }
        #expect(filesWithTraces().contains { $0.hasPrefix("b/journal") })
        _ = try await a.delete(job, forced: false)
        expectEqual(filesWithTraces().filter { $0.hasPrefix("a/") }, [])
        try await eventually("the other node has deleted it, too") { filesWithTraces().isEmpty }
        await group.stop()
    }

    @Test func thePlanningTimeoutRestartsAfterProgress() {
        var waits = PlanningWaits()
        let fault = ScenesUnlisted(description: "away", nodes: [], listed: 0)
        func keepsWaiting(after error: any Error, reached: Int, at seconds: Int) -> Bool {
            let now = NodeClock.Instant(sinceBoot: .seconds(seconds))
            return waits.wait(after: error, reached: reached, now: now, date: Date()) != nil
        }
        #expect(keepsWaiting(after: fault, reached: 5, at: 0))
        #expect(keepsWaiting(after: fault, reached: 5, at: 899))
        #expect(!keepsWaiting(after: fault, reached: 5, at: 900))
        #expect(keepsWaiting(after: fault, reached: 6, at: 5000))
        #expect(keepsWaiting(after: TransientSearchError("busy"), reached: 0, at: 5100))
        #expect(!keepsWaiting(after: TransientSearchError("busy"), reached: 0, at: 5160))
    }

    @Test func aSearchWaitsForANodeThatStillReadsItsFolders() throws {
        let group = try NodeGroup()
        let bench = try JobShellHarness(41, in: group.folder, peers: JobShellHarness.Peers(), missing: [42])
        defer { withExtendedLifetime(group) { bench.shell.shutDown() } }
        var locator = bench.shell.resources.scenes
        try expectEqual(locator.checkLists(since: .zero), [NodeID(short: 42)])
        var known = NodesScenes()
        (known.pending, known.notes) = (["\(bench.id)"], ["it is still reading"])
        locator.lists = { [known] in known }
        let error = try #require(throws: ScenesUnlisted.self) { try locator.checkLists(since: .zero) }
        expectTrue(
            error.nodes == [bench.id]
                && locator.isTransient(error, asking: locator.localProviders, since: locator.clock.now))
    }
}

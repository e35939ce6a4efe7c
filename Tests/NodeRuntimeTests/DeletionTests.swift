import API
import Blobs
import Cluster
import Foundation
import Journals
import Requests
import TestSupport
import Testing

@testable import NodeRuntime
@testable import NodeState
@testable import NodeWork

/// Tests that deleting a job removes its files from every node, and keeps the files that other jobs need.
@Suite(.tags(.sockets), .serialized) struct DeletionTests {
    private func files(_ folder: String) -> [String] {
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: folder) else { return [] }
        return names
    }

    private func ndvi(_ group: NodeGroup, columns: Int = 1100) throws -> MosaicRequest {
        try TestScene.request("\(group.folder)/scene-\(columns)", columns: columns, rows: 40)
    }

    private func waitForCompletion(_ job: JobID, _ group: NodeGroup) async throws {
        try await eventually("the job is complete, with its outputs on all nodes") {
            for node in group.nodes {
                guard let view = await node.job(job), view.state == .complete,
                    view.outputReplicas.count == group.nodes.count
                else { return false }
            }
            return true
        }
    }

    @Test(.timeLimit(.minutes(3)), arguments: [nil, 1024])
    func aNodeThatWasAwayDeletesTheJobWhenItIsBack(sheets: Int?) async throws {
        let group = try NodeGroup()
        let (a, b) = (try await group.start("a"), try await group.start("b"))
        try await eventually("they see each other") { await a.members().count == 1 }
        var request = try ndvi(group)
        request.sheets = sheets
        let (job, _) = try await a.submit(request)
        try await waitForCompletion(job, group)
        let (folderA, folderB) = (group.folder + "/a", group.folder + "/b")
        #expect(!files(folderB + "/mosaics/files").isEmpty)
        await group.stop(b)
        try await eventually("its size is known") {
            guard let view = await a.job(job) else { return false }
            return await a.facts.sizes(of: [view])[job] ?? 0 > 1000
        }
        let deleted = try await a.delete(try unwrap(await a.job(job)), forced: false)
        expectEqual(deleted.jobID, "\(job)")
        #expect(deleted.size ?? 0 > 1000)
        await expectEqual(a.job(job), nil)
        #expect(await a.jobs().isEmpty)
        expectTrue(files(folderA + "/mosaics/files") == [] && files(folderA + "/mosaics/manifests") == [])
        expectEqual(files(folderA + "/mosaics/records"), [])
        expectEqual(a.resources.store.usage().blobs, 0)
        #expect(!files(folderB + "/mosaics/files").isEmpty)

        let back = try await group.start("b")
        try await eventually("the other node has deleted it, too") {
            await back.job(job) == nil && files(folderB + "/mosaics/files") == []
                && back.shell.resources.store.usage().blobs == 0
        }
        await expectEqual(a.job(job), nil)
        // A client that repeats its request cannot reuse the deleted job's id.
        await #expect(throws: SubmitError.self) { _ = try await back.submit(request, id: job) }
        await group.stop()
    }

    @Test(.timeLimit(.minutes(3))) func anIdenticalJobKeepsTheSharedFiles() async throws {
        let group = try NodeGroup()
        let node = try await group.start("a")
        let request = try ndvi(group)
        let (first, _) = try await node.submit(request)
        try await waitForCompletion(first, group)
        let (second, _) = try await node.submit(request)
        try await waitForCompletion(second, group)
        let count = files(group.folder + "/a/mosaics/files").count
        _ = try await node.delete(try unwrap(await node.job(first)), forced: false)
        let kept = try unwrap(await node.job(second))
        let outputs = try await node.outputs(of: kept)
        #expect(!outputs.isEmpty)
        #expect(files(group.folder + "/a/mosaics/files").count <= count)
        let plan = try unwrap(kept.header.termState.plan)
        #expect(try node.resources.journal.content(plan.bytes) != nil)
        _ = try await node.delete(kept, forced: false)
        expectEqual(files(group.folder + "/a/mosaics/files"), [])
        expectEqual(node.resources.store.usage().blobs, 0)
        await group.stop()
    }

    /// The task results of a finished job are only a cache, and can be evicted when space is needed.
    @Test(.timeLimit(.minutes(3))) func nothingStaysPinnedAfterTheEnd() async throws {
        let group = try NodeGroup()
        let (a, b) = (try await group.start("a"), try await group.start("b"))
        try await eventually("they see each other") { await a.members().count == 1 }
        for columns in [300, 700, 1100] {
            let (job, _) = try await a.submit(try ndvi(group, columns: columns))
            try await waitForCompletion(job, group)
        }
        for node in [a, b] {
            try await eventually("the store can be emptied") {
                node.resources.store.collect(everything: true)
                return node.resources.store.usage().blobs == 0
            }
        }
        await group.stop()
    }
}

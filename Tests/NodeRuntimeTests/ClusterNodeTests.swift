import Blobs
import Cluster
import Engine
import Foundation
import Logging
import Platform
import Requests
import TestSupport
import Testing
import Wire

@testable import NodeRuntime
@testable import NodeState
@testable import NodeWork
@testable import Transfers

/// Tests membership and jobs on several nodes in one process, with real sockets, encryption, journals and
/// rendering.
@Suite(.tags(.sockets), .serialized) struct ClusterNodeTests {
    @Test(.timeLimit(.minutes(2))) func nodesFindEachOther() async throws {
        let group = try NodeGroup()
        for name in ["a", "b", "c"] { try await group.start(name) }
        for node in group.nodes {
            try await eventually("node \(node.id) sees two others") {
                await node.members().filter { $0.status == .alive }.count == 2
            }
        }
        await group.stop()
    }

    @Test(.timeLimit(.minutes(2))) func aNodeWithAnotherKeyCannotJoin() async throws {
        let group = try NodeGroup()
        let node = try await group.start("a")
        let stranger = try await group.start("b", secret: [UInt8](repeating: 8, count: 32))
        try await eventually("the stranger is refused") { await node.meter.figures().handshakesFailed > 0 }
        #expect(await node.members().isEmpty)
        #expect(await stranger.members().isEmpty)
        await group.stop()
    }

    @Test(.timeLimit(.minutes(3))) func aClusterJobMatchesALocalRunByteForByte() async throws {
        let group = try NodeGroup()
        for name in ["a", "b", "c"] { try await group.start(name) }
        try await group.waitForMembers()
        let request = try TestScene.request(group.folder + "/scene", columns: 3000, rows: 520)
        let (job, copies) = try await group.nodes[1].submit(request)
        #expect(copies >= 2)
        try await expectEqual(group.nodes[0].end(of: job).state, .complete)
        try await eventually("the job is complete on every node") {
            for node in group.nodes {
                guard case .complete? = await node.job(job)?.header.state.outcome else { return false }
            }
            return true
        }
        #expect(try await replicaCount(of: job, request, group) >= 2)
        await group.stop()
    }

    /// Clients that submit the same job to all nodes at once each get an answer, and none times out.
    @Test(.timeLimit(.minutes(2))) func aJobSubmittedToAllNodesAtOnceIsOneJob() async throws {
        let group = try NodeGroup()
        for name in ["a", "b", "c"] { try await group.start(name) }
        try await group.waitForMembers()
        var request = MosaicRequest()
        request.scenes = [group.folder + "/no-scene"]
        request.indices = ["ndvi"]
        let (id, nodes) = (JobID(high: 7, low: 7), group.nodes)
        try await withThrowingTaskGroup(of: Void.self) { [request] tasks in
            for node in nodes { tasks.addTask { _ = try await node.submit(request, id: id) } }
            try await tasks.waitForAll()
        }
        for node in nodes { await expectEqual(node.jobs().map(\.header.id), [id]) }
        await group.stop()
    }

    /// A job runs on the engine version that most nodes have. A node with another version hands it over and
    /// renders nothing, but may hold replicas of its record and outputs.
    @Test(.timeLimit(.minutes(3))) func aNodeWithAnotherEngineTakesNoPart() async throws {
        let group = try NodeGroup()
        for name in ["a", "b"] { try await group.start(name) }
        let other = try await group.start("c", engine: "different engine")
        try await group.waitForMembers()
        let request = try TestScene.request(group.folder + "/scene", columns: 18000, rows: 16)
        let (job, _) = try await other.submit(request)
        try await eventually("the job is complete on every node") {
            for node in group.nodes {
                guard case .complete? = await node.job(job)?.header.state.outcome else { return false }
            }
            return true
        }
        let header = try unwrap(await other.job(job)?.header)
        #expect(header.term.node != other.id)
        let figures = await other.meter.figures()
        #expect((figures.tasks["finished"] ?? 0, figures.assemblies) == (0, 0))
        try await expectEqual(replicaCount(of: job, request, group), 2)
        for name in ["a", "b", "c"] { #expect(group.log.count(name, "node has a different engine") >= 1) }
        await group.stop()
    }

    /// Counts the nodes that hold the outputs, and checks that their bytes match a run on one machine.
    private func replicaCount(of job: JobID, _ request: MosaicRequest, _ group: NodeGroup) async throws -> Int
    {
        let plan = try JobPlanner(request).plan()
        let single = RenderPlan(request: request, plan: plan, fingerprint: try EngineFingerprint().text)
        let runner = JobRunner(
            job: single, store: try BlobStore(folder: group.folder + "/single", limit: 1 << 30),
            limits: MachineLimits(threads: 2, memory: 1 << 30))
        _ = try runner.run(into: group.folder + "/out")
        try await eventually("two nodes have the outputs") {
            guard let view = await group.nodes[0].job(job) else { return false }
            return group.nodes.count { !$0.files.local(of: view).isEmpty } >= min(2, group.nodes.count)
        }
        var count = 0
        for node in group.nodes {
            guard let view = await node.job(job) else { continue }
            let files = node.files.local(of: view)
            if files.isEmpty {
                try await expectProxying(view, node, "\(group.folder)/out")
                continue
            }
            count += 1
            for file in files where file.name != "provenance.json" {
                let ours = try Data(contentsOf: URL(fileURLWithPath: try unwrap(file.path)))
                let reference = try Data(contentsOf: URL(fileURLWithPath: "\(group.folder)/out/\(file.name)"))
                expectEqual(ours, reference, "\(file.name) of node \(node.id)")
            }
        }
        return count
    }

    /// Checks that a node without a replica proxies the outputs and stores nothing.
    private func expectProxying(_ job: JobView, _ node: ClusterNode, _ folder: String) async throws {
        let file = try unwrap(try await node.outputs(of: job).first { $0.name == "ndvi.tif" })
        let whole = try Data(contentsOf: URL(fileURLWithPath: "\(folder)/ndvi.tif"))
        expectTrue(file.path == nil && file.bytes == whole.count)
        try await expectEqual(node.files.bytes(100..<300, of: file, of: job), Array(whole[100..<300]))
        try await expectEqual(node.smallOutput("mosaic.json", of: job)?.isEmpty, false)
        #expect(node.files.local(of: job).isEmpty)
    }

    @Test(.timeLimit(.minutes(3))) func scenesOfOneNodeAreReadByAllThroughTheSealedLink() async throws {
        let group = try NodeGroup()
        let scenes = group.folder + "/scenes"
        let provider = try await group.start("a", roots: [scenes])
        let reader = try await group.start("b", readsScenesLocally: false)
        try await group.start("c", readsScenesLocally: false)
        try await group.waitForMembers()
        let request = try TestScene.request(scenes + "/s", columns: 18000, rows: 16)
        let (job, _) = try await reader.submit(request)
        try await eventually("the job is complete on every node") {
            for node in group.nodes {
                guard case .complete? = await node.job(job)?.header.state.outcome else { return false }
            }
            return true
        }
        #expect(try await replicaCount(of: job, request, group) >= 2)
        // Any path outside the scene roots is reported as absent.
        let peers = reader.shell.resources.scenes.peers
        try FileManager.default.createSymbolicLink(
            atPath: scenes + "/link", withDestinationPath: group.folder)
        for path in [
            "/etc/passwd", group.folder + "/a/node.key", scenes + "/link", scenes + "/link/a/node.key", "s",
            "/",
        ] { try expectEqual(peers.reply(.sceneStatus(path: path), from: provider.id), .absent, "\(path)") }
        // A path with `..` violates the protocol, so the provider closes the link.
        #expect(throws: BulkFailure.self) {
            try peers.reply(.sceneStatus(path: scenes + "/../a/node.key"), from: provider.id)
        }
        #expect(throws: BulkFailure.absent(provider.id)) {
            try peers.bytes(
                .sceneRange(path: group.folder + "/a/node.key", version: 0, offset: 0, count: 10),
                from: provider.id, limit: 10)
        }
        guard case .status(let status) = try peers.reply(.sceneStatus(path: scenes + "/s"), from: provider.id)
        else {
            Issue.record("the reader got no status after the provider had closed the link")
            return
        }
        #expect(status.isFolder)
        await group.stop()
    }
}

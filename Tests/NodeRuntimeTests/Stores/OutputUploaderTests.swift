import Cluster
import Foundation
import Requests
import TestSupport
import Testing

@testable import NodeDisk
@testable import NodeRuntime
@testable import NodeState
@testable import ObjectStorage

/// Tests that nodes copy finished outputs to object storage, for which the tests use a local folder.
@Suite(.tags(.sockets), .timeLimit(.minutes(3))) struct OutputUploaderTests {
    /// Runs a job, and waits until its outputs have two replicas, or one on a single node.
    private func finishedJob(_ group: NodeGroup) async throws -> JobView {
        let request = try TestScene.request(group.folder + "/scene", columns: 700, rows: 40)
        let node = group.nodes[0]
        let job = try await node.submit(request).id
        try await eventually("the job is complete") {
            guard let view = await node.job(job), view.state == .complete else { return false }
            return view.outputReplicas.count == min(2, group.nodes.count)
        }
        return try unwrap(await node.job(job))
    }

    private func waitForCopy(of job: JobView, _ node: ClusterNode) async throws -> StorageCopyStatus {
        try await eventually("the copy is whole") {
            await node.copies.status(of: job)?.state == .copied
        }
        return try unwrap(await node.copies.status(of: job))
    }

    @Test func finishedOutputsAreCopiedOnce() async throws {
        let group = try NodeGroup()
        let store = StoreSettings(try StoreAddress("file://\(group.folder)/team"), readsBack: true)
        let node = try await group.start("a", store: store)
        let job = try await finishedJob(group)
        let copy = try await waitForCopy(of: job, node)
        let folder = String(copy.address.dropFirst("file://".count))
        #expect(folder.hasPrefix("\(group.folder)/team/\(job.id)/"))
        for file in try await node.outputs(of: job) {
            #expect(
                FileManager.default.contentsEqual(
                    atPath: try unwrap(file.path), andPath: "\(folder)/\(file.name)"),
                "\(file.name)")
        }
        // After a restart, the node remembers the copy and does not repeat it.
        await group.stop(node)
        try FileManager.default.removeItem(atPath: folder)
        let again = try await group.start("a", store: store)
        try await expectEqual(waitForCopy(of: job, again), copy)
        #expect(!FileManager.default.fileExists(atPath: folder))
        await group.stop()
    }

    /// Unavailable storage delays no job. If the copying node stops, the other one takes over.
    @Test func anotherReplicaNodeTakesOver() async throws {
        let group = try NodeGroup()
        // A file at this path prevents the folder from being created.
        let place = group.folder + "/team"
        try Data().write(to: URL(filePath: place))
        let store = StoreSettings(try StoreAddress("file://" + place))
        for name in ["a", "b"] { try await group.start(name, store: store) }
        try await eventually("they see each other") { await group.nodes[0].members().count == 1 }
        let job = try await finishedJob(group)
        let nodes = group.nodes.sorted { $0.id < $1.id }
        // The replica nodes retry in turn, so a second query might find one of them copying.
        var seen: StorageCopyStatus?
        try await eventually("the copy waits") {
            seen = await nodes[1].copies.status(of: job)
            return seen?.reason != nil
        }
        let waiting = try unwrap(seen)
        expectEqual(waiting.state, .waiting)
        expectEqual(waiting.reason?.contains("cannot copy to file://\(place)"), true)
        #expect(nodes.contains { waiting.reason?.contains("node \($0.id) ") == true })
        await group.stop(nodes[0])
        try FileManager.default.removeItem(atPath: place)
        _ = try await waitForCopy(of: try unwrap(await nodes[1].job(job.id)), nodes[1])
        #expect(FileManager.default.fileExists(atPath: place + "/\(job.id)"))
        await group.stop()
    }

    /// Every node reports a copy's status, even one without object storage.
    @Test func everyNodeReportsTheCopy() async throws {
        let group = try NodeGroup()
        let store = StoreSettings(
            try StoreAddress("file://\(group.folder)/team"), url: "https://maps.example.org/m")
        let node = try await group.start("a", store: store)
        let other = try await group.start("b")
        try await eventually("they see each other") { await other.members().count == 1 }
        let job = try await finishedJob(group)
        let copy = try await waitForCopy(of: job, node)
        await expectEqual(other.copies.status(of: job), copy)
        let place = copy.address.split(separator: "/").suffix(2).joined(separator: "/")
        try await expectEqual(
            node.copies.link(to: copy.address + "/ndvi.tif"),
            "https://maps.example.org/m/\(place)/ndvi.tif")
        for wrong in [
            "file:///etc/passwd", copy.address, copy.address + "/../../x", "file://\(group.folder)/a",
        ] {
            await #expect(throws: RuntimeError.self) { try await node.copies.link(to: wrong) }
        }
        await #expect(throws: RuntimeError.self) {
            try await other.copies.link(to: copy.address + "/ndvi.tif")
        }
        await group.stop()
    }
}

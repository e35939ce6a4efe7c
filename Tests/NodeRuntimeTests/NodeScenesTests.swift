import Basics
import Blobs
import Catalogues
import Cluster
import Engine
import Foundation
import Journals
import Logging
import Platform
import Requests
import Sample
import Synchronization
import TestClock
import TestSupport
import Testing
import Threads
import Wire

@testable import NodeRuntime
@testable import NodeScenes
@testable import NodeState
@testable import Transfers

/// Tests that every node lists the scenes on all nodes' disks, and that jobs can search them.
@Suite(.tags(.sockets), .serialized) struct NodeScenesTests {
    private func scenes(_ node: ClusterNode) async -> NodesScenes {
        do { return try await node.previews.scenes() } catch {
            Issue.record("\(error)")
            return NodesScenes()
        }
    }

    /// Writes two neighbouring tiles, one per node, and a copy of the first tile on the second node.
    private func write(in folder: String) throws -> (first: String, second: String) {
        let paths = try SampleWriter(SampleOptions(outputFolder: folder + "/disk-a", size: 200)).write()
        let name = { (path: String) in (path as NSString).lastPathComponent }
        let files = FileManager.default
        try files.createDirectory(atPath: folder + "/disk-b/copies", withIntermediateDirectories: true)
        try files.moveItem(atPath: paths[1], toPath: "\(folder)/disk-b/\(name(paths[1]))")
        try files.copyItem(atPath: paths[0], toPath: "\(folder)/disk-b/copies/\(name(paths[0]))")
        return (paths[0], "\(folder)/disk-b/\(name(paths[1]))")
    }

    @Test(.timeLimit(.minutes(3))) func aJobReadsWhatTheNodesHave() async throws {
        let group = try NodeGroup()
        let paths = try write(in: group.folder)
        let a = try await group.start("a", roots: [group.folder + "/disk-a"], hasOwnDisk: true)
        let b = try await group.start("b", roots: [group.folder + "/disk-b"], hasOwnDisk: true)
        let c = try await group.start("c", hasOwnDisk: true)
        try await eventually("all nodes know all scenes") {
            for node in group.nodes {
                let known = await scenes(node)
                let providerCounts = known.scenes.compactMap(\.nodes?.count).sorted()
                guard known.isWhole, providerCounts == [1, 2] else { return false }
            }
            return true
        }
        let known = await scenes(c)
        expectTrue(known.notes == [] && known.problems == [])
        let both = try unwrap(known.scenes.first { $0.nodes?.count == 2 })
        expectEqual(Set(both.nodes ?? []), ["\(a.id)", "\(b.id)"])
        let other = try unwrap(known.scenes.first { $0.nodes == ["\(b.id)"] })
        expectTrue(other.address == paths.second && other.bandNames?.contains("nir") == true)

        var request = MosaicRequest()
        (request.search, request.indices) = (SceneQuery(stac: "nodes"), ["ndvi"])
        let corners = try known.scenes.map { try #require($0.footprint?.rings.first) }
        let (x, y) = (corners.flatMap { [$0[0], $0[4]] }, corners.flatMap { [$0[1], $0[5]] })
        request.area = Area(
            west: try unwrap(x.min()), south: try unwrap(y.min()), east: try unwrap(x.max()),
            north: try unwrap(y.max()))
        let (job, _) = try await c.submit(request)
        try await eventually("the job is complete") {
            guard case .complete? = await c.job(job)?.header.state.outcome else { return false }
            return true
        }
        // The output must match a job that names the same paths in the order of the search results.
        let found = try ListedSearch(known.scenes).find(
            request, in: try unwrap(request.area), bands: ["red", "nir"])
        var plain = request
        (plain.search, plain.scenes) = (nil, (found.request.found ?? []).compactMap(\.address))
        expectEqual(plain.scenes.count, 2)
        let single = RenderPlan(
            request: plain, plan: try JobPlanner(plain).plan(), fingerprint: try EngineFingerprint().text)
        _ = try JobRunner(
            job: single, store: try BlobStore(folder: group.folder + "/single", limit: 1 << 30),
            limits: MachineLimits(threads: 2, memory: 1 << 30)
        ).run(into: group.folder + "/out")
        var files: [JobOutput] = []
        for node in group.nodes where files.isEmpty {
            files = await node.job(job).map(node.files.local) ?? []
        }
        let ndvi = try unwrap(files.first { $0.name == "ndvi.tif" })
        expectEqual(
            FileManager.default.contents(atPath: try unwrap(ndvi.path)),
            FileManager.default.contents(atPath: "\(group.folder)/out/ndvi.tif"))
        await group.stop()
    }

    /// A fake peer that answers requests with a closure.
    private struct Peer: FakePeerFiles {
        let answer: @Sendable (BulkRequest) throws -> [UInt8]

        func copy(
            _ request: BulkRequest, from nodes: [NodeID], limit: Int,
            take: (UnsafeRawBufferPointer) throws -> Void
        ) throws -> [NodeID] {
            try answer(request).withUnsafeBytes(take)
            return nodes
        }

        func reply(_ request: BulkRequest, from node: NodeID) throws -> BulkReply {
            throw BulkFailure.unreachable(node)
        }
    }

    private func disk(_ folder: String) throws -> DiskScenes {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let walk = try SceneScanner(roots: [], data: folder, passingOver: [], clock: .system)
        return DiskScenes(walk, name: "own", clock: .system, logger: Logger(label: "test"))
    }

    @Test func nodesThatCannotListTheirScenesAreNamed() throws {
        let folder = NSTemporaryDirectory() + "arbutus-lists-" + UUID().uuidString
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let (localID, other) = (NodeID(short: 1), NodeID(short: 2))
        func all(_ answer: @escaping @Sendable (BulkRequest) throws -> [UInt8]) throws -> NodesScenes {
            ClusterScenes(
                localID: localID, disk: try disk(folder), peers: Peer(answer: answer), clock: .system
            ) {
                [localID, other]
            }.all()
        }
        let silent = try all { _ in throw BulkFailure.unreachable(other) }
        expectEqual(silent.notes.first, "node own is still reading its folders; more scenes may follow")
        expectEqual(silent.notes.last?.hasPrefix("the scenes of node \(other) are missing: "), true)
    }

    /// A list that did not change does not go over the network again.
    @Test func aKnownListIsNotSentAgain() throws {
        let folder = NSTemporaryDirectory() + "arbutus-lists-" + UUID().uuidString
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let asked = Mutex<[BulkRequest]>([])
        var scene = FoundScene(id: "S2", collection: "c", sensor: .sentinel2)
        scene.address = "/data/S2"
        let whole = SceneList(number: 9, name: "vm2", scenes: [scene], problems: [], isWhole: true)
        var same = whole
        (same.scenes, same.problems) = (nil, nil)
        let answers = try [whole, same].map { Array(try JSONEncoder().encode($0)) }
        let peer = Peer { request in
            asked.withLock { asked in
                asked.append(request)
                return answers[asked.count - 1]
            }
        }
        let time = TestClock()
        let scenes = ClusterScenes(
            localID: NodeID(short: 1), disk: try disk(folder), peers: peer, clock: time.clock
        ) {
            [NodeID(short: 2)]
        }
        expectEqual(scenes.all().scenes.map(\.id), ["S2"])
        time.advance(by: .seconds(3))
        expectEqual(scenes.all().scenes.map(\.id), ["S2"])
        expectEqual(asked.withLock { $0 }, [.question(.scenes(after: nil)), .question(.scenes(after: 9))])
    }
}

/// Tests a node's incremental scan of its scene folders across restarts.
@Suite(.tags(.sockets)) final class SceneWalkTests {
    private let folder = NSTemporaryDirectory() + "arbutus-walk-" + UUID().uuidString

    init() throws {
        try FileManager.default.createDirectory(atPath: folder + "/node", withIntermediateDirectories: true)
    }

    deinit {
        do { try FileManager.default.removeItem(atPath: folder) } catch { print("left \(folder): \(error)") }
    }

    private func walk() throws -> SceneScanner {
        // Files that have just been written would be read again in each round.
        let time = TestClock(isRunning: true)
        time.advance(by: .seconds(10))
        let walk = try SceneScanner(
            roots: [folder + "/scenes/", folder + "/scenes/a"], data: folder + "/node",
            passingOver: [folder + "/scenes/out"], clock: time.clock)
        try walk.loadIndex()
        return walk
    }

    /// Scans all folders once.
    ///
    /// - Returns: the number of folders and scenes that were read.
    private func round(_ walk: SceneScanner) throws -> Int {
        var count = 0
        let isDone = walk.round { seconds in
            if seconds != nil { count += 1 }
            return true
        }
        #expect(isDone)
        try walk.keep()
        return count
    }

    @Test func aStartReadsOnlyWhatChanged() throws {
        for name in ["a", "b", "out"] {
            _ = try TestScene.write("\(folder)/scenes/\(name)", columns: 60, rows: 50)
        }
        let first = try walk()
        try expectEqual(round(first), 3)
        expectEqual(first.listings.values.flatMap(\.scenes).map(\.id).sorted(), ["a", "b"])
        first.close()

        let second = try walk()
        expectEqual(second.listings, first.listings)
        try expectEqual(round(second), 0)
        try FileManager.default.removeItem(atPath: folder + "/scenes/a")
        _ = try TestScene.write(folder + "/scenes/c", columns: 60, rows: 50)
        try expectEqual(round(second), 2, "the folder and the new scene")
        expectEqual(second.listings.values.flatMap(\.scenes).map(\.id).sorted(), ["b", "c"])
        second.close()
        try expectEqual(walk().listings, second.listings)
    }

    /// A file that crashes GDAL must not keep the node in a crash loop.
    @Test func aSceneThatKeepsCrashingTheNodeIsSkipped() throws {
        let scene = try TestScene.write(folder + "/scenes/a", columns: 60, rows: 50)
        for deaths in 1...3 {
            let mark = try ScanCrashMarker(folder + "/node/scenes.reading")
            expectEqual((mark.crashingPath == scene), (deaths == 3))
            // The process dies here.
            if deaths < 3 { mark.begin(scene) }
        }
        let walk = try walk()
        _ = try round(walk)
        expectEqual(walk.listings[scene]?.scenes, [])
        expectEqual(walk.listings[scene]?.problem?.hasPrefix("this node crashed each time"), true)
    }
}

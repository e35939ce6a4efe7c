import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Platform
import Requests
import Sample
import TestClock
import TestSupport
import Testing
import Threads
import Wire

@testable import NodeDisk
@testable import NodeRuntime
@testable import NodeState
@testable import NodeWork
@testable import Transfers

/// Tests that a node can plan and render from scenes that only another node has (LinksAndKeys.md, Bulk
/// links).
@Suite(.tags(.sockets)) final class PeerSceneReadingTests {
    private let folder = NSTemporaryDirectory() + "arbutus-peers-" + UUID().uuidString
    private let job = JobID(high: 3, low: 4)
    private let peers = JobShellHarness.Peers()
    private let readerTime = TestClock(isRunning: true)
    private let provider: JobShellHarness
    private let reader: JobShellHarness

    init() throws {
        try FileManager.default.createDirectory(atPath: folder + "/scenes", withIntermediateDirectories: true)
        provider = try JobShellHarness(
            11, in: folder, peers: peers, roots: [folder + "/scenes"], members: [12])
        reader = try JobShellHarness(
            12, in: folder, peers: peers, roots: [], readsScenesLocally: false, members: [11],
            clock: readerTime.clock)
    }

    deinit {
        for bench in [provider, reader] { bench.shell.shutDown() }
        do { try FileManager.default.removeItem(atPath: folder) } catch { print("left \(folder): \(error)") }
    }

    /// The layouts in which a scene can be stored.
    enum Kind: String, CaseIterable {
        case folderOfBands, sideCars, safe, zippedSafe, itemFolder, itemFile, fileAddress
    }

    private func write(_ kind: Kind) throws -> String {
        let sceneFolder = "\(folder)/scenes/\(kind)"
        func sample(_ format: SampleFormat) throws -> String {
            try SampleWriter(
                SampleOptions(outputFolder: sceneFolder, size: 200, granules: 1, format: format)
            ).write()[0]
        }
        switch kind {
        case .folderOfBands: return try TestScene.write(sceneFolder, columns: 600, rows: 520)
        case .fileAddress:
            return "file://" + (try TestScene.write(sceneFolder, columns: 600, rows: 520)) + "/"
        case .sideCars:
            let path = try TestScene.write(sceneFolder, columns: 600, rows: 520, hasSideCars: true)
            #expect(FileManager.default.fileExists(atPath: path + "/B04.tif.aux.xml"))
            return path
        case .safe: return try sample(.safe)
        case .zippedSafe:
            let path = try sample(.safe)
            try TestScene.zip(path, to: path + ".zip")
            try FileManager.default.removeItem(atPath: path)
            return path + ".zip"
        case .itemFolder: return try sample(.cog)
        case .itemFile:
            let path = try sample(.cog)
            let items = try FileManager.default.contentsOfDirectory(atPath: path).filter {
                $0.hasSuffix(".json") && $0 != "labels.json"
            }
            return "\(path)/\(try #require(items.first))"
        }
    }

    private func request(_ scene: String) -> MosaicRequest {
        var request = MosaicRequest()
        request.scenes = [scene]
        request.indices = ["ndvi"]
        return request
    }

    /// Returns a request whose planning reads no pixels, which would cache all of a small file.
    private func requestWithoutSampling(_ scene: String) -> MosaicRequest {
        var request = request(scene)
        request.offset = 0
        return request
    }

    @Test(arguments: Kind.allCases) func outputsMatchALocalRunOnTheProvider(_ kind: Kind) throws {
        let request = request(try write(kind))
        let planned = try reader.plan(request, as: job)
        // The plan equals the provider's, because keys and outputs do not depend on how files are read.
        let single = RenderPlan(
            request: request, plan: try JobPlanner(request).plan(), fingerprint: "engine under test")
        expectEqual(planned.tasks.map(\.key), single.keys.map { Digest($0) })
        expectEqual(planned.inputProviders, [provider.id])
        for task in planned.all.tasks { try expectEqual(reader.render(task, of: planned, as: job), nil) }
        reader.shell.perform(.assemble(job, .first, Assembly(plan: planned.digest)))
        let outputs = try reader.wait {
            if case .assembled(_, _, let outputs, _) = $0 { outputs } else { nil }
        }
        let manifest = try unwrap(reader.items.outputs.manifest(outputs.hash))
        let runner = JobRunner(
            job: single, store: try BlobStore(folder: folder + "/single", limit: 1 << 30),
            limits: MachineLimits(threads: 2, memory: 1 << 30))
        _ = try runner.run(into: folder + "/out")
        for file in manifest.files where file.name != "provenance.json" {
            let ours = FileManager.default.contents(
                atPath: reader.items.outputs.path(of: try unwrap(ContentHash(hexadecimal: file.digest))))
            let reference = FileManager.default.contents(atPath: "\(folder)/out/\(file.name)")
            expectTrue(ours == reference && ours != nil, "\(file.name)")
        }
        #expect(manifest.files.contains { $0.name == "ndvi.tif" })
        #expect(peers.questions > 0)
    }

    @Test func aNodeThatHasTheSameFileReadsItItself() throws {
        let scene = try write(.folderOfBands)
        let twin = try JobShellHarness(13, in: folder, peers: peers, members: [11])
        defer { twin.shell.shutDown() }
        let planned = try provider.plan(request(scene), as: job)
        let content = try unwrap(try provider.items.journal.content(planned.digest.bytes))
        _ = try twin.shell.contents.keep(content, of: job)
        _ = try twin.shell.contents.plan(planned.digest, of: job)
        let before = peers.questions
        try expectEqual(twin.render(TaskID(0), of: planned, as: job), nil)
        expectEqual(peers.questions, before)
    }

    @Test func aTaskWaitsForAnUnreachableProvider() throws {
        let planned = try reader.plan(requestWithoutSampling(try write(.folderOfBands)), as: job)
        peers.cut(provider.id)
        guard case .input(let reason)? = try reader.render(TaskID(0), of: planned, as: job) else {
            Issue.record("a task that reads from a dead node is to wait")
            return
        }
        #expect(reason.text.contains("node \(provider.id): the node cannot be reached"))
        peers.add(provider)
        try eventually("the provider is asked again") {
            readerTime.advance(by: .seconds(2))
            return try reader.render(TaskID(0), of: planned, as: job) == nil
        }
    }

    /// The path may be mistyped or be on the offline node, so the reason for waiting is reported at once.
    @Test func aPlanThatWaitsForANodeSaysWhy() throws {
        let bench = try JobShellHarness(14, in: folder, peers: peers, members: [11], missing: [15])
        defer { bench.shell.shutDown() }
        try bench.beginPlan(request("/no/such/scene"), as: job)
        let reason = try bench.wait { event in
            if case .planWaits(job, _, let reason) = event { reason } else { nil }
        }
        let away = "node \(NodeID(short: 15))"
        expectTrue(reason.code == .waitingForNodes && reason.nodes.count == 1)
        #expect(reason.text.hasPrefix("waiting for \(away) until "))
        #expect(
            reason.text.contains("cannot read /no/such/scene: no reachable node has it; start \(away)"))
    }

    /// The search recorded which node has the scene, so the plan waits for no other.
    @Test func aPlanWaitsForTheNodeThatListedItsScene() throws {
        let bench = try JobShellHarness(14, in: folder, peers: peers, members: [11], missing: [15, 16])
        defer { bench.shell.shutDown() }
        var request = request("/no/such/scene")
        var found = FoundScene(id: "S2A", collection: "sentinel-2-l2a", sensor: .sentinel2)
        (found.address, found.nodes) = ("/no/such/scene", ["\(NodeID(short: 16))"])
        (request.scenes, request.found) = ([], [found])
        func wait(_ job: JobID) throws -> String {
            try bench.wait { if case .planWaits(job, _, let reason) = $0 { reason.text } else { nil } }
        }
        try bench.beginPlan(request, as: job)
        #expect(try wait(job).hasPrefix("waiting for node \(NodeID(short: 16)) until "))
        let typed = JobID(high: 5, low: 6)
        try bench.beginPlan(self.request("/no/such/scene"), as: typed)
        let either = "one of the nodes \(NodeID(short: 15)), \(NodeID(short: 16))"
        #expect(try wait(typed).hasPrefix("waiting for \(either) until "))
    }

    @Test func aFileThatChangedIsAnotherFile() throws {
        let scene = try write(.folderOfBands)
        let planned = try reader.plan(requestWithoutSampling(scene), as: job)
        let path = scene + "/B04.tif"
        let later = Date(timeIntervalSinceNow: 100)
        try FileManager.default.setAttributes([.modificationDate: later], ofItemAtPath: path)
        var failure: FailureKind?
        try eventually("the cached status of the file has expired") {
            readerTime.advance(by: .seconds(120))
            let key = try unwrap(reader.shell.contents.key(of: TaskID(0), planned.digest, job))
            reader.shell.resources.store.remove(key)
            failure = try reader.render(TaskID(0), of: planned, as: job)
            return failure != nil
        }
        guard case .error(let reason)? = failure else {
            Issue.record("a changed file is an error, and there was \(String(describing: failure))")
            return
        }
        #expect(reason.text.contains("changed"))
        #expect(!reason.text.contains("@"))
    }

    /// Users without admin rights may only read scenes below the scene roots.
    @Test func unprivilegedUsersReadOnlySharedScenes() throws {
        let shared = try write(.folderOfBands)
        let secret = folder + "/secret"
        _ = try TestScene.write(secret, columns: 600, rows: 520)
        // Another node has it.
        try reader.shell.resources.scenes.checkShared(shared)
        try provider.shell.resources.scenes.checkShared(shared)
        for path in [secret, folder + "/scenes/../secret", folder + "/none"] {
            for bench in [reader, provider] {
                #expect(throws: UnsharedScene(path: path, mayBecomeAvailable: false), "\(path)") {
                    try bench.shell.resources.scenes.checkShared(path)
                }
            }
        }
        let lonely = try JobShellHarness(
            17, in: folder, peers: peers, roots: [], readsScenesLocally: false, missing: [15])
        defer { lonely.shell.shutDown() }
        #expect(throws: UnsharedScene(path: shared, mayBecomeAvailable: true)) {
            try lonely.shell.resources.scenes.checkShared(shared)
        }
    }

    @Test func pathsOutsideTheRootsAreNotFound() throws {
        let secret = folder + "/secret"
        _ = try TestScene.write(secret, columns: 600, rows: 520)
        let link = folder + "/scenes/link"
        try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: secret)
        for path in [
            secret, link, link + "/B04.tif", folder + "/scenes/../secret", "/dev/zero", "/etc/passwd",
        ] {
            let failure = #expect(throws: RuntimeError.self) { try reader.plan(request(path), as: job) }
            expectEqual(failure?.description.contains("it is not on node"), true, "\(path)")
            expectEqual(failure?.description.contains("scene_roots"), true)
        }
        let relative = #expect(throws: RuntimeError.self) {
            try reader.plan(request("scenes/folderOfBands"), as: JobID(high: 9, low: 9))
        }
        expectEqual(relative?.description.contains("relative path"), true)
    }
}

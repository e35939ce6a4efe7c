import Basics
import Cluster
import Engine
import Foundation
import Requests
import Scenes
import Synchronization
import TestSupport
import Testing

@testable import NodeRuntime
@testable import NodeWork

/// Tests jobs whose scenes come from a catalogue search that a node runs during planning.
@Suite(.tags(.sockets)) struct SearchedJobsTests {
    private let folder = NSTemporaryDirectory() + "arbutus-searched-" + UUID().uuidString
    private let job = JobID(high: 1, low: 2)

    private var request: MosaicRequest {
        var request = MosaicRequest()
        request.search = SceneQuery(stac: "earth-search")
        request.area = Area(west: 16.3, south: 46, east: 16.4, north: 46.1)
        request.offset = 0
        return request
    }

    /// A fake signer that records its calls and maps each URL to a local file.
    private final class Signer: FileSigner {
        let folder: String
        let asked = Mutex<[String]>([])

        init(_ folder: String) { self.folder = folder }

        func isOpen(_ stac: String) -> Bool { false }

        func sign(_ file: FoundFile, isRefused: Bool) -> SignedAddress {
            asked.withLock { $0.append("\(file.stac) \(file.scene) \(file.asset)") }
            return SignedAddress(url: "file://\(folder)/\(file.asset).tif", ends: nil)
        }
    }

    private var found: FoundScene {
        var scene = FoundScene(id: "first", collection: "c", sensor: .sentinel2)
        scene.bands = ["red": "B04", "nir": "B08"].mapValues {
            FoundBand(asset: $0, href: "https://files.example.org/first/\($0).tif")
        }
        return scene
    }

    /// Later runs read what the first one found, whatever the catalogue has by then.
    @Test func aJobIsSearchedOnce() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let signer = Signer(try TestScene.write(folder + "/scene", columns: 1100, rows: 700))
        let asked = Mutex(0)
        let search: SceneSearching = { [found] request, area, bands in
            asked.withLock { $0 += 1 }
            expectTrue(
                area == Area(west: 16.3, south: 46, east: 16.4, north: 46.1) && bands == ["nir", "red"])
            var request = request
            request.found = [found]
            return SearchedRequest(request)
        }
        let bench = try JobShellHarness(
            1, in: folder, peers: JobShellHarness.Peers(), search: search, signer: signer)
        defer { bench.shell.shutDown() }
        let plan = try bench.plan(request, as: job)
        let content = try bench.shell.contents.bytes(plan.digest).map { String(decoding: $0, as: UTF8.self) }
        expectEqual(content?.contains("https://files.example.org/first/B04.tif"), true)
        expectEqual(content?.contains(signer.folder), false, "a plan has no signed address")

        var termState = JobHeader(
            id: job, title: "trial", request: Digest(1, 2, 3, 4),
            term: Term(counter: 1, node: bench.id, start: 1)
        ).termState
        termState.plan = plan.digest
        let digest = try bench.shell.contents.keep(Array(try JSONEncoder().encode(request)), of: job)
        let header = JobHeader(
            id: job, title: "trial", request: digest, termState: termState,
            state: JobHeader(
                id: job, title: "trial", request: digest,
                term: Term(counter: 1, node: bench.id, start: 1)
            ).state)
        bench.shell.perform(.changed(header))
        try expectEqual(bench.plan(request, as: job), plan)
        expectEqual(asked.withLock { $0 }, 1)
    }

    /// Credentials stay on their node, which searches and signs for the others.
    @Test func aNodeWithoutCredentialsSearchesAndSignsThroughAPeer() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let signer = Signer(try TestScene.write(folder + "/scene", columns: 1100, rows: 700))
        let peers = JobShellHarness.Peers()
        let withoutKey = try JobShellHarness(1, in: folder, peers: peers, members: [2]) { _, _, _ in
            throw CredentialsMissing("earth-search needs KEY, which vm1 does not have")
        }
        defer { withoutKey.shell.shutDown() }
        let search: SceneSearching = { [found] request, _, _ in
            var request = request
            request.found = [found]
            return SearchedRequest(request)
        }
        let withKey = try JobShellHarness(
            2, in: folder, peers: peers, members: [1], search: search, signer: signer)
        defer { withKey.shell.shutDown() }
        let plan = try withoutKey.plan(request, as: job)
        try expectEqual(withoutKey.render(TaskID(0), of: plan, as: job), nil)
        expectEqual(Set(signer.asked.withLock { $0 }), ["earth-search first B04", "earth-search first B08"])

        peers.cut(withKey.id)
        let other = JobID(high: 1, low: 3)
        try withoutKey.beginPlan(request, as: other)
        let reason = try withoutKey.wait {
            if case .planWaits(other, _, let reason) = $0 { reason } else { nil }
        }
        #expect(
            reason.text.contains("earth-search needs KEY, which vm1 does not have (no other reachable node"))
    }

    @Test func aServicesSceneWithAPathIsRefused() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let path = try TestScene.write(folder + "/scene", columns: 1100, rows: 700)
        let search: SceneSearching = { [found] request, _, _ in
            var (request, scene) = (request, found)
            (scene.address, scene.bands) = (path, [:])
            request.found = [scene]
            return SearchedRequest(request)
        }
        let bench = try JobShellHarness(1, in: folder, peers: JobShellHarness.Peers(), search: search)
        defer { bench.shell.shutDown() }
        #expect {
            try bench.plan(request, as: job)
        } throws: {
            "\($0)".contains("items from a catalogue must use URLs")
        }
    }

    @Test func aSearchErrorBecomesTheJobsFailure() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let bench = try JobShellHarness(1, in: folder, peers: JobShellHarness.Peers()) { _, _, _ in
            throw RequestError("earth-search has no scene there")
        }
        defer { bench.shell.shutDown() }
        #expect {
            try bench.plan(request, as: job)
        } throws: {
            "\($0)" == "earth-search has no scene there"
        }
    }
}

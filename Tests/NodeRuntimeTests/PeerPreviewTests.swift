import Catalogues
import Cluster
import Foundation
import Scenes
import TestSupport
import Testing

@testable import NodeRuntime
@testable import NodeScenes
@testable import NodeWork

/// Tests that a node without a catalogue's credentials gets scene previews through a node that has them.
@Suite(.tags(.sockets), .timeLimit(.minutes(1))) struct PeerPreviewTests {
    /// Fake catalogues, of which the one named `closed` requires credentials.
    private struct FakeCatalogues: SceneCatalogues {
        var hasCredentials: Bool

        var states: [SceneServiceState] {
            var closed = SceneServiceState(name: "closed")
            closed.obstacle = hasCredentials ? nil : "closed needs KEY, which vm1 does not have"
            return [SceneServiceState(name: "open"), closed]
        }

        func quickLook(of scene: SceneName) throws -> QuickLook {
            guard hasCredentials else {
                throw CredentialsMissing("closed needs KEY, which vm1 does not have")
            }
            return try unwrap(QuickLook(Data([0xFF, 0xD8, 0xFF, 0xE0])))
        }

        func collections(_ query: CollectionQuery) throws -> [SceneCollection] { [] }
    }

    @Test func aNodeWithoutCredentialsGetsPreviewsFromAPeer() throws {
        let folder = NSTemporaryDirectory() + "arbutus-choosing-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let peers = JobShellHarness.Peers()
        let withoutKey = try JobShellHarness(
            1, in: folder, peers: peers, members: [2], catalogues: FakeCatalogues(hasCredentials: false))
        defer { withoutKey.shell.shutDown() }
        let services = withoutKey.shell.resources.scenes.services
        let scene = SceneName(service: "closed", collection: "c", id: "x")
        try expectEqual(
            services.states().map(\.obstacle), [nil, "closed needs KEY, which vm1 does not have"])
        #expect(throws: CredentialsMissing.self) { try services.quickLook(of: scene) }

        let withKey = try JobShellHarness(
            2, in: folder, peers: peers, members: [1], catalogues: FakeCatalogues(hasCredentials: true))
        defer { withKey.shell.shutDown() }
        try expectEqual(services.states().map(\.obstacle), [nil, nil])
        try expectEqual(services.quickLook(of: scene).type, "image/jpeg")
    }
}

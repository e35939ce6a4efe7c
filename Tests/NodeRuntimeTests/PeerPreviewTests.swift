import Cluster
import Foundation
import Scenes
import TestSupport
import Testing

@testable import NodeRuntime

/// People who choose scenes see what any node of the cluster can show.
@Suite(.tags(.sockets), .timeLimit(.minutes(1))) struct SceneChoosingTests {
    /// Services of a node with or without credentials for `closed`.
    private struct Shown: SceneCatalogues {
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
            return try #require(QuickLook(Data([0xFF, 0xD8, 0xFF, 0xE0])))
        }
    }

    @Test func aNodeWithoutCredentialsShowsWhatAnotherHasThem() throws {
        let folder = NSTemporaryDirectory() + "arbutus-choosing-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let peers = ShellBench.Peers()
        let poor = try ShellBench(
            1, in: folder, peers: peers, members: [2], catalogues: Shown(hasCredentials: false))
        defer { poor.shell.shutDown() }
        let services = poor.shell.parts.scenes.services
        let scene = SceneName(service: "closed", collection: "c", id: "x")
        #expect(try services.states().map(\.obstacle) == [nil, "closed needs KEY, which vm1 does not have"])
        #expect(throws: CredentialsMissing.self) { try services.quickLook(of: scene) }

        let rich = try ShellBench(
            2, in: folder, peers: peers, members: [1], catalogues: Shown(hasCredentials: true))
        defer { rich.shell.shutDown() }
        #expect(try services.states().map(\.obstacle) == [nil, nil])
        #expect(try services.quickLook(of: scene).type == "image/jpeg")
    }
}

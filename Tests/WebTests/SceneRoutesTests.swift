import Basics
import Cluster
import Foundation
import HTTPTypes
import Logging
import NodeRuntime
import NodeScenes
import Platform
import Sample
import TestSupport
import Testing

@testable import Web

/// Tests the routes that list the scenes on a node's disk.
@Suite(.tags(.sockets)) struct SceneRoutesTests {
    /// Starts a node with three scenes of two tiles; the western tile has two, ten days apart.
    private func withClient(_ body: (RouterClient) async throws -> Void) async throws {
        let folder = NSTemporaryDirectory() + "arbutus-web-" + UUID().uuidString
        _ = try SampleWriter(
            SampleOptions(outputFolder: folder + "/scenes", size: 128, granules: 3)
        ).write { _ in }
        var logger = Logger(label: "web test")
        logger.logLevel = .critical
        var setup = NodeSetup(
            name: "vm1", data: folder + "/node", listen: Address("127.0.0.1:0"), seeds: [],
            secret: [UInt8](repeating: 5, count: 32),
            limits: MachineLimits(threads: 1, memory: 1 << 30), outputs: folder + "/mosaics", logger: logger)
        setup.sceneRoots = [folder + "/scenes"]
        let node = try ClusterNode(setup)
        _ = try await node.start()
        try await eventually("all scenes are indexed") { try await node.previews.scenes().isWhole }
        try await body(
            RouterClient(
                WebServer(node, host: "127.0.0.1", port: 0, access: AccessRules(), logger: logger)))
        await node.shutDown()
        try FileManager.default.removeItem(atPath: folder)
    }

    @Test func scenesAreACollectionOfTheStacAPI() async throws {
        try await withClient { client in
            let collections = try await client.json("/stac/collections")["collections"]?.list ?? []
            expectEqual(collections.map { $0["id"]?.text }, ["mosaics", "scenes"])
            let collection = try await client.json("/stac/collections/scenes")
            expectEqual(collection, collections.last)
            let extent = try unwrap(collection["extent"]?["spatial"]?["bbox"]?.list?.first?.numbers)
            expectTrue(extent.count == 4 && extent[0] < extent[2] && extent[1] < extent[3])

            let page = try await client.json("/stac/search?collections=scenes&limit=2")
            expectEqual(page["numberMatched"]?.number, 3)
            let features = try unwrap(page["features"]?.list)
            expectEqual(features.count, 2)
            let next = try unwrap(
                page["links"]?.list?.first { $0["rel"]?.text == "next" }?["href"]?.text)
            let path = try unwrap(next.range(of: "/stac").map { String(next[$0.lowerBound...]) })
            let rest = try await client.json(path)["features"]?.list ?? []
            expectEqual(rest.count, 1)
            expectEqual(Set((features + rest).compactMap { $0["id"]?.text }).count, 3)

            let first = features[0]
            expectEqual(first["collection"]?.text, "scenes")
            expectEqual(first["properties"]?["arbutus:nodes"]?.list?.map(\.text), ["vm1"])
            expectEqual(first["assets"]?["scene"]?["href"]?.text?.hasPrefix("/"), true)
            expectEqual(first["geometry"]?["type"]?.text, "MultiPolygon")
            let id = try unwrap(first["id"]?.text)
            try await expectEqual(client.json("/stac/collections/scenes/items/\(id)"), first)
            try await expectEqual(client.get("/stac/collections/scenes/items/none").status, .notFound)
            try await expectEqual(client.json("/stac/search?ids=\(id)")["numberMatched"]?.number, 1)
            try await expectEqual(client.json("/stac/search?collections=mosaics")["numberMatched"]?.number, 0)
            let time = try unwrap(first["properties"]?["datetime"]?.text)
            try await expectEqual(client.json("/stac/search?datetime=\(time)")["numberMatched"]?.number, 1)

            let late = "filter=grid:code+=+'MGRS-33TWM'+AND+datetime+%3E+'2024-07-11'"
            let found = try await client.json("/stac/search?\(late)&sortby=-eo:cloud_cover")
            expectEqual(found["numberMatched"]?.number, 1)
            let only = try unwrap(found["features"]?.list?.first)
            expectEqual(only["properties"]?["datetime"]?.text?.hasPrefix("2024-07-20"), true)
            try await expectEqual(
                client.json("/stac/search?ids=\(only["id"]?.text ?? "")")["features"]?.list,
                [
                    only
                ])
        }
    }

    @Test func commandsGetTheScenesOfAnArea() async throws {
        try await withClient { client in
            let all = try await client.json("/scenes")
            expectEqual(all["scenes"]?.list?.count, 3)
            let ring = try unwrap(all["scenes"]?.list?.last?["footprint"]?.list?.first?.numbers)
            let (x, y) = ((ring[0] + ring[4]) / 2, (ring[1] + ring[5]) / 2)
            let near = try await client.json("/scenes?bbox=\(x),\(y),\(x + 0.001),\(y + 0.001)")
            expectEqual(near["scenes"]?.list?.count, 2, "two acquisitions of one tile")
            try await expectEqual(client.json("/scenes?bbox=1,1,2,2")["scenes"]?.list?.count, 0)
            try await expectEqual(client.get("/scenes?bbox=1,1").status, .badRequest)
        }
    }
}

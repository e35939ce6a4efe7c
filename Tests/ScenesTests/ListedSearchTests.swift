import Basics
import Foundation
import Requests
import TestSupport
import Testing

@testable import Catalogues

/// Tests searching the scenes on the nodes' disks by area, date, cloud cover and bands.
struct ListedSearchTests {
    private let area = Area(west: 15, south: 46, east: 16, north: 47)

    private func scene(
        _ id: String, _ day: String, cloud: Double? = 10, west: Double = 15,
        bands: [String] = ["nir", "red"],
        _ collection: String = "sentinel-2-l2a"
    ) -> FoundScene {
        var scene = FoundScene(id: id, collection: collection, sensor: .sentinel2)
        (scene.datetime, scene.cloudCover, scene.tile) = (SceneTime("\(day)T10:00:00Z"), cloud, "33T\(west)")
        (scene.address, scene.nodes, scene.bandNames) = ("/data/\(id)", ["n1"], bands)
        scene.footprint = Footprint([
            [[west, 46], [west + 1, 46], [west + 1, 47], [west, 47], [west, 46]]
        ])
        return scene
    }

    private func request(_ change: (inout SceneQuery) throws -> Void = { _ in }) throws -> MosaicRequest {
        var query = SceneQuery(stac: "nodes")
        try change(&query)
        var request = MosaicRequest()
        (request.area, request.search) = (area, query)
        return request
    }

    private var scenes: [FoundScene] {
        [
            scene("july", "2024-07-03"), scene("cloudy", "2024-07-13", cloud: 80),
            scene("elsewhere", "2024-07-03", west: 40), scene("may", "2024-05-03"),
            scene("green", "2024-07-23", bands: ["green"]),
            scene("landsat", "2024-07-04", "landsat-c2-l2"),
        ]
    }

    @Test func placeDateCloudsAndBandsDecide() throws {
        let wanted = try request {
            $0.datetime = try DateRange("2024-07")
            $0.maxCloud = 20
        }
        let outcome = try ListedSearch(scenes).find(wanted, in: area, bands: ["red", "nir"])
        expectEqual(outcome.request.found?.map(\.id), ["july"])
        expectEqual(outcome.request.found?.first?.address, "/data/july")
        expectEqual(outcome.request.search?.collections, ["sentinel-2-l2a"])
        expectEqual(
            outcome.notes,
            [
                "nodes: 1 acquisition (sentinel-2-l2a), 2024-07-03",
                "these collections are available too, but were not used: landsat-c2-l2; "
                    + "to use them, name the collections",
            ])
        try outcome.request.validate()
    }

    @Test func withoutDatesAllAreLookedThrough() throws {
        let outcome = try ListedSearch(scenes).find(request(), in: area, bands: ["red"])
        expectEqual(outcome.request.found?.map(\.id), ["cloudy", "july", "may"])
    }

    @Test func anEmptyResultSuggestsAWiderSearch() throws {
        let wanted = try request {
            $0.datetime = try DateRange("2024-07-10/2024-07-20")
            $0.maxCloud = 20
        }
        let reason = thrownMessage { try ListedSearch(scenes).find(wanted, in: area, bands: ["red"]) }
        #expect(reason.hasPrefix("the nodes have no scene"))
        #expect(
            reason.contains(
                "the clearest of 1 acquisition in that period has 80 % clouds; use a cloud limit of 80")
        )
        let lack = thrownMessage { try ListedSearch(scenes).find(request(), in: area, bands: ["swir22"]) }
        #expect(lack.hasPrefix("the nodes have no scene with swir22"))
        #expect(
            thrownMessage { try ListedSearch([]).find(request(), in: area, bands: []) }
                .hasPrefix("the nodes have no scenes; add scene folders to their work.scene_roots"))
        let unknown = try request { $0.collections = ["sentinel-2-l2"] }
        #expect(
            thrownMessage { try ListedSearch(scenes).find(unknown, in: area, bands: []) }
                .contains("sentinel-2-l2a"))
    }

    @Test func aListHasEverythingThatPasses() throws {
        var query = SceneQuery(stac: "nodes")
        try expectEqual(ListedSearch(scenes).list(query, in: nil).count, 6)
        try expectEqual(ListedSearch(scenes).list(query, in: area).count, 5)
        query.maxCloud = 20
        query.collections = ["landsat-c2-l2"]
        try expectEqual(ListedSearch(scenes).list(query, in: area).map(\.id), ["landsat"])
    }
}

import TestSupport
import Testing

@testable import Basics
@testable import Requests

/// Tests how search results are filtered by date and area, and how duplicates of an acquisition are dropped.
struct SceneFilterTests {
    private func scene(
        _ id: String, _ time: String, tile: String = "33TWM", cloud: Double? = 10, baseline: Double? = 5.09,
        collection: String = "sentinel-2-l2a"
    ) -> FoundScene {
        var scene = FoundScene(id: id, collection: collection, sensor: .sentinel2)
        (scene.datetime, scene.tile, scene.cloudCover, scene.baseline) = (
            SceneTime(time), tile, cloud, baseline
        )
        return scene
    }

    /// The two halves of a granule belong to one acquisition, and an older processing is a duplicate.
    @Test func keepsAllPiecesOfTheBestProcessing() {
        let scenes = [
            scene("old", "2024-07-03T10:07:35Z", baseline: 5.0), scene("west", "2024-07-03T10:07:35Z"),
            scene("east", "2024-07-03T10:07:50Z"), scene("next", "2024-07-08T10:07:35Z"),
        ]
        var filter = SceneFilter()
        expectEqual(filter.choose(scenes).map(\.id), ["next", "west", "east"])
        expectEqual(SceneFilter.acquisitions(in: scenes), 2)
        filter.limit = 1
        expectEqual(filter.choose(scenes).map(\.id), ["next"])
        filter.dates = DateRange(from: nil, to: Timestamp.seconds("2024-07-05"))
        expectEqual(filter.choose(scenes).map(\.id), ["west", "east"])
    }

    @Test(arguments: [true, false], [true, false])
    func aMissingHalfComesFromAnotherProcessing(hasStrips: Bool, isCollection: Bool) {
        func half(_ id: String, south: Double, isPreferred: Bool = false) -> FoundScene {
            var half = scene(
                id, "2024-07-03T10:07:35Z", baseline: isPreferred && !isCollection ? 5.1 : 4,
                collection: isPreferred && isCollection ? "new" : "old")
            half.strip = hasStrips ? "\(south)" : nil
            half.footprint = Footprint(Area(west: 179.5, south: south, east: -179.5, north: south + 0.5))
            return half
        }
        var filter = SceneFilter()
        filter.collections = ["new", "old"]
        let others = [half("north", south: 46.5), half("south", south: 46)]
        // The second has another outline and another strip, as after reprocessing.
        for best in [46.5, 46.52].map({ half("best", south: $0, isPreferred: true) }) {
            expectEqual(filter.choose(others + [best]).map(\.id), ["best", "south"])
            expectEqual(SceneFilter.newScenes(others, besides: [best]).map(\.id), ["south"])
        }
    }

    @Test func thePreferredCollectionComesBeforeAHigherBaseline() {
        var filter = SceneFilter()
        filter.collections = ["sentinel-2-c1-l2a", "sentinel-2-l2a"]
        let scenes = [
            scene("a", "2024-07-03T10:07:35Z", baseline: 5.11),
            scene("c1", "2024-07-03T10:07:35Z", baseline: 5.0, collection: "sentinel-2-c1-l2a"),
            scene("only", "2024-07-08T10:07:35Z"),
        ]
        expectEqual(filter.choose(scenes).map(\.id), ["only", "c1"])
    }

    @Test func theLimitIsForEachTile() {
        var filter = SceneFilter()
        (filter.limit, filter.order) = (1, .leastCloud)
        let scenes = [
            scene("a1", "2024-07-03T10:07:35Z", cloud: 30), scene("a2", "2024-07-08T10:07:35Z", cloud: 50),
            scene("b1", "2024-07-03T10:07:40Z", tile: "33TWN", cloud: 5),
            scene("b2", "2024-07-08T10:07:40Z", tile: "33TWN", cloud: nil),
        ]
        expectEqual(filter.choose(scenes).map(\.id), ["b1", "a1"])
        filter.maxCloud = 20
        expectEqual(filter.choose(scenes).map(\.id), ["b1"])
    }

    @Test(arguments: [
        ("LC08_L2SP_033032_20231008_02_T1", "033032"), ("HLS.S30.T33TWM.2024185T100559.v2.0", "T33TWM"),
    ])
    func placesWithoutATileAreReadFromTheName(_ id: String, _ place: String) {
        expectEqual(FoundScene(id: id, collection: "", sensor: .landsat).locationKey, place)
    }

    @Test func footprintsAcross180TouchWhatTheyCover() {
        // Catalogues give a granule over Fiji vertices on both sides of 180°.
        let fiji = Footprint([[[179.2, -17], [-179.8, -17], [-179.8, -18], [179.2, -18]]])
        #expect(fiji.touches(Area(west: 179.5, south: -17.6, east: -179.9, north: -17.5)))
        #expect(fiji.touches(Area(west: -179.95, south: -17.6, east: -179.9, north: -17.5)))
        #expect(!fiji.touches(Area(west: 15, south: -17.6, east: 16, north: -17.5)))
        #expect(!fiji.touches(Area(west: -179.7, south: -17.6, east: -179, north: -17.5)))
    }

    /// The bounding box of a half-empty granule overstates its coverage.
    @Test func onlyTheOutlineCounts() {
        let triangle = Footprint([[[15, 46], [16, 46], [15, 47]]])
        #expect(triangle.touches(Area(west: 15.1, south: 46.1, east: 15.2, north: 46.2)))
        #expect(!triangle.touches(Area(west: 15.8, south: 46.8, east: 15.9, north: 46.9)))
        #expect(triangle.touches(Area(west: 14, south: 45, east: 17, north: 48)))
    }
}

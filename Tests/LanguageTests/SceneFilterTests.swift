import Testing

@testable import Mosaic

@Suite struct SceneFilterTests {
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

    /// Halves of a granule are two items of one acquisition, and an older processing is a copy of it.
    @Test func ofAnAcquisitionAllPiecesOfTheBestProcessingStay() {
        let scenes = [
            scene("old", "2024-07-03T10:07:35Z", baseline: 5.0), scene("west", "2024-07-03T10:07:35Z"),
            scene("east", "2024-07-03T10:07:50Z"), scene("next", "2024-07-08T10:07:35Z"),
        ]
        var filter = SceneFilter()
        #expect(filter.choose(scenes).map(\.id) == ["next", "west", "east"])
        #expect(SceneFilter.acquisitions(in: scenes) == 2)
        filter.limit = 1
        #expect(filter.choose(scenes).map(\.id) == ["next"])
        filter.dates = DateRange(from: nil, to: Timestamp.seconds("2024-07-05"))
        #expect(filter.choose(scenes).map(\.id) == ["west", "east"])
    }

    @Test func thePreferredCollectionComesBeforeAHigherBaseline() {
        var filter = SceneFilter()
        filter.collections = ["sentinel-2-c1-l2a", "sentinel-2-l2a"]
        let scenes = [
            scene("a", "2024-07-03T10:07:35Z", baseline: 5.11),
            scene("c1", "2024-07-03T10:07:35Z", baseline: 5.0, collection: "sentinel-2-c1-l2a"),
            scene("only", "2024-07-08T10:07:35Z"),
        ]
        #expect(filter.choose(scenes).map(\.id) == ["only", "c1"])
    }

    @Test func theLimitIsForEachTile() {
        var filter = SceneFilter()
        (filter.limit, filter.order) = (1, .leastCloud)
        let scenes = [
            scene("a1", "2024-07-03T10:07:35Z", cloud: 30), scene("a2", "2024-07-08T10:07:35Z", cloud: 50),
            scene("b1", "2024-07-03T10:07:40Z", tile: "33TWN", cloud: 5),
            scene("b2", "2024-07-08T10:07:40Z", tile: "33TWN", cloud: nil),
        ]
        #expect(filter.choose(scenes).map(\.id) == ["b1", "a1"])
        filter.maxCloud = 20
        #expect(filter.choose(scenes).map(\.id) == ["b1"])
    }

    @Test(arguments: [
        ("LC08_L2SP_033032_20231008_02_T1", "033032"), ("HLS.S30.T33TWM.2024185T100559.v2.0", "T33TWM"),
    ])
    func placesWithoutATileAreReadFromTheName(_ id: String, _ place: String) {
        #expect(FoundScene(id: id, collection: "", sensor: .landsat).place == place)
    }

    @Test func footprintsAcross180TouchWhatTheyCover() {
        // As catalogues write a granule of the Fiji islands: corners at both ends of the map.
        let fiji = Footprint([[[179.2, -17], [-179.8, -17], [-179.8, -18], [179.2, -18]]])
        #expect(fiji.touches(Area(west: 179.5, south: -17.6, east: -179.9, north: -17.5)))
        #expect(fiji.touches(Area(west: -179.95, south: -17.6, east: -179.9, north: -17.5)))
        #expect(!fiji.touches(Area(west: 15, south: -17.6, east: 16, north: -17.5)))
        #expect(!fiji.touches(Area(west: -179.7, south: -17.6, east: -179, north: -17.5)))
    }

    /// The rectangle around a half-empty granule says more than there is.
    @Test func onlyTheOutlineCounts() {
        let triangle = Footprint([[[15, 46], [16, 46], [15, 47]]])
        #expect(triangle.touches(Area(west: 15.1, south: 46.1, east: 15.2, north: 46.2)))
        #expect(!triangle.touches(Area(west: 15.8, south: 46.8, east: 15.9, north: 46.9)))
        #expect(triangle.touches(Area(west: 14, south: 45, east: 17, north: 48)))
    }
}

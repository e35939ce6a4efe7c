import Basics
import Requests
import TestSupport
import Testing

@testable import Catalogues
@testable import Products
@testable import Scenes

/// Tests recognising products in STAC items, grouping items into acquisitions, and detecting missing
/// overpasses.
struct CatalogueItemTests {
    private func found(
        _ id: String, in collection: String, assets: [String], more: String = "", properties: String = "",
        indices: [String] = []
    ) throws -> FoundScene {
        let list = assets.map { "\"\($0)\": {\"href\": \"s3://bucket/\($0).tif\"\(more)}" }
        let text = """
            {"type": "Feature", "id": "\(id)", "collection": "\(collection)",
             "assets": {\(list.joined(separator: ","))},
             "properties": {"datetime": "2020-06-01T00:00:00Z"\(properties)}}
            """
        var request = MosaicRequest()
        request.indices = indices
        return try ItemReader(required: request.neededBands(), for: request).scene(Json(Array(text.utf8)))
    }

    @Test func itemsAreReadByTheirProducts() throws {
        let layers = ["NDVI", "EVI", "pixel_reliability", "view_zenith_angle"].map { "250m_16_days_\($0)" }
        let modis = try found("MOD13Q1.A2020153.h30v10.061", in: "modis-13Q1-061", assets: layers)
        expectEqual(modis.product, "modis-vegetation")
        expectEqual(modis.bands.mapValues(\.asset), ["ndvi": layers[0], "scl": layers[2]])
        expectEqual(modis.item().mask(of: "scl")?.title, "pixel reliability of MODIS")
        let hls = try found(
            "HLS.S30.T33TWM.2020153T100601.v2.0", in: "HLSS30_2.0", assets: ["B04", "B08", "B8A"])
        expectTrue(hls.bands["nir"]?.asset == "B8A" && hls.tile == "33TWM")
        let radar = try found("S1A_x_rtc", in: "sentinel-1-rtc", assets: ["vv", "vh"], indices: ["vv"])
        expectTrue(radar.product == "sentinel-1" && radar.bands.keys.sorted() == ["vv"])
        let heat = try found(
            "LC08_L2SP_190027_20200601_02_T1", in: "landsat-c2-l2", assets: ["lwir11"], indices: ["lwir"])
        expectEqual(heat.bands["lwir"]?.asset, "lwir11")
    }

    @Test func unknownCollectionsAreReadAsRawValues() throws {
        let declared = #", "raster:bands": [{"scale": 0.1, "nodata": 0}]"#
        let scene = try found(
            "a", in: "leaves", assets: ["Lai_500m", "Fpar_500m"], more: declared, indices: ["lai"])
        expectTrue(scene.sensor == .plain && scene.bands.mapValues(\.asset) == ["lai": "Lai_500m"])
        expectTrue(scene.bands["lai"]?.scale == 0.1 && scene.bands["lai"]?.nodata == 0)
    }

    @Test func aFileWithAFreeStoreIsFree() throws {
        let stores =
            #", "storage:schemes": {"own": {"requester_pays": false}, "sold": {"requester_pays": true}}"#
        func isRequesterPays(_ refs: String) throws -> Bool? {
            try found(
                "a", in: "x", assets: ["red", "nir"], more: #", "storage:refs": \#(refs)"#, properties: stores
            )
            .bands["red"]?.isRequesterPays
        }
        try expectEqual(isRequesterPays(#"["own", "sold"]"#), nil)
        try expectEqual(isRequesterPays(#"["sold"]"#), true)
    }

    private func scene(_ id: String, _ time: Double, latitude: Double = 47) -> FoundScene {
        var scene = FoundScene(id: id, collection: "c", sensor: .sentinel2)
        (scene.tile, scene.datetime) = ("33TWN", SceneTime(Timestamp.text(time)))
        scene.footprint = Footprint(Area(west: 15, south: latitude - 0.5, east: 16, north: latitude + 0.5))
        return scene
    }

    @Test func oneSatelliteHasOneAcquisitionAndTwoHaveTwo() {
        let candidate = scene("S2B_33TWN_20220803_0_L2A", 1_659_524_343)
        let same = scene("S2B_MSIL2A_20220803T104629_R051_T33TWN", 1_659_523_589)
        let other = scene("S2A_MSIL2A_20220803T105701_R094_T33TWN", 1_659_524_221)
        expectEqual(SceneFilter.newScenes([same, other], besides: [candidate]), [other])
        expectEqual(SceneFilter.acquisitions(in: [candidate, same, other]), 2)
    }

    private func missingPasses(
        _ period: String, latitude: Double = 47, _ satellite: (_ day: Int, _ time: Double) -> String?
    ) throws -> [String] {
        let dates = try DateRange(period)
        let times = stride(from: try unwrap(dates.start) + 36_000, to: try unwrap(dates.end), by: 86_400)
        let scenes = times.enumerated().compactMap { day, time in
            satellite(day, time).map { name in
                var candidate = scene(name, time, latitude: latitude)
                candidate.product = name.hasPrefix("HLS") ? "hls-s30" : nil
                return candidate
            }
        }
        return RevisitSchedule(scenes).incompleteMonths(in: dates, now: 2e9, isArchive: true).map(\.month)
    }

    @Test func expectedPassesKnowWhenEachSatelliteBegan() throws {
        func flying(_ day: Int, _ time: Double) -> String? {
            [0: "S2B", 5: time < 1_737_417_600 ? "S2A" : "S2C", 2: time > 1_741_824_000 ? "S2A" : nil][
                day % 10] ?? nil
        }
        try expectEqual(missingPasses("2024-10/2025-06", flying), [])
        try expectEqual(
            missingPasses("2024-10/2025-06") { (31..<61).contains($0) ? nil : flying($0, $1) },
            [
                "2024-11"
            ])
    }

    @Test func noPassIsExpectedInThePolarNightOrOfHLS() throws {
        func lit(_ day: Int, _: Double) -> String? {
            (36..<308).contains(day) ? [0: "S2A", 5: "S2B"][day % 10] : nil
        }
        try expectEqual(missingPasses("2023", latitude: 68, lit), [])
        try expectEqual(missingPasses("2023", lit), ["2023-01", "2023-11", "2023-12"])
        try expectEqual(missingPasses("2023") { day, _ in day % 23 == 0 ? "HLS.S30.T33TWN" : nil }, [])
    }
}

import CGDAL
import Foundation
import RealData
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Files
@testable import Products
@testable import Scenes

/// Tests reading scenes from the STAC items of various catalogues: their assets, bands and offsets.
struct StacItemTests {
    private let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    private func item(_ text: String) throws -> StacItem {
        try StacItem(Json(parsing: Array(text.utf8), called: "item.json"), called: "item.json")
    }

    /// An Earth Search item with a COG and, for `-jp2`, the original of red, and a remote near infrared.
    private func earthSearch(applied: Bool?, red: String = "B04.tif") -> String {
        let flag = applied.map { "\"earthsearch:boa_offset_applied\": \($0)," } ?? ""
        let raster = "\"raster:bands\": [{\"data_type\": \"uint16\", \"scale\": 0.0001, \"offset\": -0.1}]"
        return """
            {"type": "Feature", "stac_version": "1.0.0", "id": "S2A_33TWM_20230815_0_L2A",
             "collection": "sentinel-2-l2a", "bbox": [-180, -90, 180, 90],
             "properties": {"datetime": "2023-08-15T09:57:57.246000Z", \(flag) "eo:cloud_cover": 0.2,
              "grid:code": "MGRS-33TWM", "s2:processing_baseline": "05.09",
              "s2:datatake_id": "GS2A_20230815T095031_042547_N05.09", "proj:shape": [1, 1]},
             "assets": {
              "red": {"href": "\(red)", "roles": ["data"], \(raster)},
              "red-jp2": {"href": "s3://sentinel-s2-l2a/x/B04.jp2", "roles": ["data"], \(raster)},
              "nir": {"href": "https://127.0.0.1:9/B08.tif", "roles": ["data"], \(raster)},
              "visual": {"href": "TCI.tif", "roles": ["visual"]},
              "scl": {"href": "https://127.0.0.1:9/SCL.tif", "roles": ["data"]}}}
            """
    }

    @Test func localFilesComeBeforeRemoteOnesAndTheGridFromTheFile() throws {
        try folder.write(earthSearch(applied: true), to: "s/S2.json")
        try TinyRaster.band(10).write(try folder.preparePath("s/B04.tif"))
        try TinyRaster.band(10).write(try folder.preparePath("s/T33TWM_20230815T095031_B08_10m.jp2"))
        try TinyRaster.band(20, value: 4, type: GDALByte).write(try folder.preparePath("s/SCL.tif"))
        for address in ["\(folder.path)/s", "\(folder.path)/s/S2.json"] {
            let scene = try resolve(address)[0]
            expectEqual(scene.id, "S2A_33TWM_20230815_0_L2A")
            expectEqual(scene.bands.keys.sorted(), ["nir", "red"])
            expectEqual(scene.bands["red"]?.grid.columns, 12)
            expectEqual(
                scene.bands["red"]?.radiometry,
                Radiometry(scale: 0.0001, offset: 0, origin: .offsetAlreadyApplied))
            expectEqual(
                scene.bands["nir"]?.file.address, "\(folder.path)/s/T33TWM_20230815T095031_B08_10m.jp2")
            expectEqual(scene.classification?.file.address, "\(folder.path)/s/SCL.tif")
            expectEqual(scene.tile, "33TWM")
        }
    }

    /// The items of a search result share a folder, and band files there belong to at most one of them.
    @Test func severalItemsDoNotShareTheFilesBesideThem() throws {
        let one = earthSearch(applied: true, red: "https://127.0.0.1:9/B04.tif")
        try folder.write(
            "{\"type\": \"FeatureCollection\", \"features\": [\(one), \(one)]}", to: "s/found.json")
        try folder.write("{\"type\": \"FeatureCollection\", \"features\": [\(one)]}", to: "s/alone.json")
        try TinyRaster.band(10).write(try folder.preparePath("s/B04.tif"))
        func red(_ name: String) throws -> String? {
            try ItemScenes.drafts(file: "\(folder.path)/s/\(name)", called: name)[0].sources["red"]?.address
        }
        try expectEqual(red("alone.json"), "\(folder.path)/s/B04.tif")
        try expectEqual(red("found.json"), "/vsicurl/https://127.0.0.1:9/B04.tif")
    }

    @Test func relativeAddressesInAListCountFromTheSelfLink() throws {
        try TinyRaster.band(10).write(try folder.preparePath("a/B04.tif"))
        let item = """
            {"type": "Feature", "id": "a", "assets": {"red": {"href": "./B04.tif"}},
             "links": [{"rel": "self", "href": "\(folder.path)/a/item.json"}]}
            """
        try folder.write("{\"type\": \"FeatureCollection\", \"features\": [\(item)]}", to: "list.json")
        try expectEqual(
            resolve("\(folder.path)/list.json")[0].bands["red"]?.file.address,
            "\(folder.path)/a/B04.tif")
    }

    /// Earth Search v0 (`sentinel-s2-l2a-cogs`) has names of its own.
    @Test func oldItemsTellTheirOffsetToo() throws {
        func item(_ applied: Bool) throws -> StacItem {
            try self.item(
                """
                {"type": "Feature", "id": "S2A_33TWM_20220815_0_L2A", "collection": "sentinel-s2-l2a-cogs",
                 "properties": {"sentinel:boa_offset_applied": \(applied),
                  "sentinel:processing_baseline": "04.00"},
                 "assets": {"B04": {"href": "B04.tif"}}}
                """)
        }
        expectTrue(try item(true).isOffsetApplied == true && item(false).isOffsetApplied == false)
        try expectEqual(item(false).about.baseline, 4)
    }

    @Test func theAppliedFlagDecidesBeforeRasterBands() throws {
        try TinyRaster.band(10).write(try folder.preparePath("B04.tif"))
        let expected: [(Bool?, Radiometry)] = [
            (true, Radiometry(scale: 0.0001, offset: 0, origin: .offsetAlreadyApplied)),
            (false, Radiometry(scale: 0.0001, offset: -1000, origin: .rasterBands)),
            (nil, Radiometry(scale: 0.0001, offset: -1000, origin: .rasterBands)),
        ]
        for (applied, radiometry) in expected {
            try folder.write(earthSearch(applied: applied), to: "item.json")
            let scene = try resolve("\(folder.path)/item.json", needed: ["red"]) { $0.mask = .none }[0]
            expectEqual(scene.bands["red"]?.radiometry, radiometry)
        }
        try folder.write(earthSearch(applied: true), to: "item.json")
        let settled = try resolve("\(folder.path)/item.json", needed: ["red"]) {
            $0.mask = .none
            $0.offset = -1000
        }[0]
        expectEqual(
            settled.bands["red"]?.radiometry, Radiometry(scale: 0.0001, offset: -1000, origin: .option))
    }

    @Test func theFlagDoesNotSpeakOfTheOriginalJP2() throws {
        try folder.write(earthSearch(applied: true, red: "https://127.0.0.1:9/B04.tif"), to: "s/item.json")
        try TinyRaster.band(10).write(try folder.preparePath("s/B04.jp2"))
        let scene = try resolve("\(folder.path)/s") { $0.mask = .none }[0]
        expectEqual(
            scene.bands["red"]?.radiometry, Radiometry(scale: 0.0001, offset: -1000, origin: .rasterBands))
    }

    /// The flag does not apply to an original JP2 even if the item does not list that file.
    @Test func anOriginalJP2BesideAnItemOfCOGsKeepsItsOffset() throws {
        try folder.write(
            """
            {"type": "Feature", "id": "S2A_33TWM_20220815_0_L2A", "collection": "sentinel-s2-l2a-cogs",
             "properties": {"sentinel:boa_offset_applied": true, "sentinel:processing_baseline": "04.00"},
             "assets": {"B04": {"href": "https://127.0.0.1:9/B04.tif"}}}
            """, to: "s/item.json")
        for name in ["B04.jp2", "B08.jp2"] {
            try TinyRaster.band(10).write(try folder.preparePath("s/\(name)"))
        }
        let scene = try resolve("\(folder.path)/s") { $0.mask = .none }[0]
        #expect(["red", "nir"].allSatisfy { scene.bands[$0]?.radiometry.offset == -1000 })
    }

    @Test func bandsOfSTAC11CarryTheirOwnScale() throws {
        let parsed = try item(
            """
            {"type": "Feature", "stac_version": "1.1.0", "id": "x",
             "properties": {"constellation": "sentinel-2"},
             "assets": {"B04": {"href": "B04.tif", "bands": [
               {"name": "B04", "eo:common_name": "red", "raster:scale": 0.0001, "raster:offset": -0.1}]},
              "stack": {"href": "stack.tif", "bands": [{"name": "B03"}, {"name": "B04"}, {"name": "B08"}]}}}
            """)
        let red = try unwrap(parsed.assetBands["red"])
        expectEqual(red.map(\.assetKey), ["B04", "stack"])
        expectEqual(red[0].facts.scale, 0.0001)
        expectEqual(red[0].facts.offset, -0.1)
        expectEqual(parsed.assetBands["nir"]?.map(\.number), [3])
    }

    @Test func planetaryComputerGoesByTheBaseline() throws {
        func item(_ baseline: String) -> String {
            """
            {"type": "Feature", "id": "S2B_MSIL2A_20190629T212529_R043_T06VVN_20201006T080531",
             "collection": "sentinel-2-l2a", "properties": {"s2:processing_baseline": "\(baseline)",
              "s2:mgrs_tile": "06VVN", "s2:datatake_id": "GS2B_20190629T212529_012081_N\(baseline)"},
             "assets": {"B04": {"href": "B04.tif", "roles": ["data"]}}}
            """
        }
        try TinyRaster.band(10).write(try folder.preparePath("B04.tif"))
        for (baseline, offset) in [("02.12", 0.0), ("03.01", 0), ("04.00", -1000), ("05.10", -1000)] {
            try folder.write(item(baseline), to: "item.json")
            let scene = try resolve("\(folder.path)/item.json") { $0.mask = .none }[0]
            expectEqual(
                scene.bands["red"]?.radiometry,
                Radiometry(scale: 1e-4, offset: offset, origin: .processingBaseline))
        }
    }

    @Test func anEarthDailyMosaicFallsBackToNir08() throws {
        try folder.write(
            """
            {"type": "Feature", "id": "eda", "collection": "ai-ready-mosaics-sample", "properties": {},
             "assets": {"cog": {"href": "m.tif", "bands": [{"name": "blue"}, {"name": "green"},
              {"name": "red"},
              {"name": "nir08"}]}}}
            """, to: "item.json")
        var raster = TinyRaster.band(10)
        raster.bands = 4
        try raster.write(try folder.preparePath("m.tif"))
        let scene = try resolve("\(folder.path)/item.json", needed: ["red", "nir"])[0]
        expectEqual(scene.sensor, .earthDaily)
        expectEqual(scene.bands.mapValues(\.number), ["red": 3, "nir": 4])
        expectEqual(
            scene.bands["nir"]?.radiometry, Radiometry(scale: 1e-4, offset: -1000, origin: .earthDaily))
    }

    /// `SR_B4` is near infrared on Landsat 7 and red on Landsat 8.
    @Test(arguments: [("landsat-7", "swir16", "nir"), ("landsat-8", "nir", "red")])
    func landsatBandsAreThoseOfThePlatform(platform: String, fifth: String, fourth: String) throws {
        let item = try item(
            """
            {"type": "Feature", "id": "x", "collection": "ls_sr", "properties": {"platform": "\(platform)"},
             "assets": {"SR_B4": {"href": "4.tif"}, "SR_B5": {"href": "5.tif"}}}
            """)
        expectEqual(item.assetBands.mapValues { $0.map(\.href) }, [fourth: ["4.tif"], fifth: ["5.tif"]])
    }

    @Test func anAddressMayBeWrittenAsAURL() throws {
        try folder.write(
            """
            {"type": "Feature", "id": "x", "properties": {},
             "assets": {"red": {"href": "./part%201/a.tif"}, "nir": {"href": "part%202/b.tif"}}}
            """, to: "item.json")
        for path in ["part 1/a.tif", "part%202/b.tif"] {
            try TinyRaster.band(10).write(try folder.preparePath(path))
        }
        let scene = try resolve("\(folder.path)/item.json", needed: ["red", "nir"])[0]
        expectEqual(
            scene.bands.mapValues(\.file.address),
            [
                "red": "\(folder.path)/part 1/a.tif", "nir": "\(folder.path)/part%202/b.tif",
            ])
    }

    /// NASA's catalogue gives neither platform nor band names; others give those of the satellite.
    @Test func harmonizedItemsSayWhatTheyAreByTheirNames() throws {
        func item(_ id: String, _ collection: String, _ properties: String = "") throws -> StacItem {
            let assets = ["B04", "B05", "B8A", "B10", "Fmask"].map {
                "\"\($0)\": {\"href\": \"https://a/\($0).tif\"}"
            }
            return try self.item(
                "{\"type\": \"Feature\", \"id\": \"\(id)\", \"collection\": \"\(collection)\", "
                    + "\"properties\": {\(properties)}, \"assets\": {\(assets.joined(separator: ","))}}")
        }
        let landsat = try item(
            "HLS.L30.T33TWM.2024192T095905.v2.0", "HLSL30_2.0", #""platform": "landsat-8""#)
        expectEqual(
            landsat.assetBands.mapValues { $0[0].assetKey },
            [
                "red": "B04", "nir": "B05", "bt11": "B10", "scl": "Fmask",
            ])
        let sentinel = try item("a", "hls2-s30")
        expectEqual(
            sentinel.assetBands.mapValues { $0[0].assetKey },
            ["red": "B04", "rededge1": "B05", "nir": "B8A", "cirrus": "B10", "scl": "Fmask"])
        expectEqual([landsat, sentinel].map(\.about.product?.name), ["hls-l30", "hls-s30"])
    }

    @Test(arguments: [
        (#""s2:processing_baseline": "05.09""#, 5.09), (#""processing:version": "02.13""#, 2.13),
        (#""processing:version": 5.11"#, 5.11),
        (#""s2:processing_baseline": null, "processing:version": "N0400""#, 4),
    ])
    func theBaselineIsReadInEachSpelling(_ property: String, _ baseline: Double) throws {
        let item = try item(
            """
            {"type": "Feature", "id": "a", "collection": "sentinel-2-l2a", "properties": {\(property)},
             "assets": {"red": {"href": "https://a/b.tif"}}}
            """)
        expectEqual(item.about.baseline, baseline)
    }

    @Test func itemsNobodyCanTrustEndInAnError() throws {
        func error(_ text: String) -> String { thrownMessage { try item(text) } }
        #expect(error("{").contains("not valid JSON"))
        #expect(error("[1, 2]").contains("not a STAC item"))
        #expect(error(#"{"type": "Feature", "assets": [1]}"#).contains("not a STAC item"))
        #expect(error(String(repeating: "[", count: 100_000)).contains("not valid JSON"))
        #expect(
            error(#"{"type": "Feature", "id": 7, "assets": {"red": {"href": 5}, "nir": 3, "B04": {}}}"#)
                .contains("none of its assets"))
        #expect(error(#"{"type": "Feature", "assets": {"vh": {"href": "a.tif"}}}"#).contains("(vh)"))
        let odd = try item(
            #"""
            {"type": "Feature", "id": "a\nb", "properties": {"datetime": 12, "eo:cloud_cover": "many",
             "earthsearch:boa_offset_applied": "yes", "s2:processing_baseline": [4]}, "collection": {},
             "assets": {"red": {"href": "B04.tif", "roles": "data", "eo:bands": {"a": 1},
              "raster:bands": [{"scale": "big", "offset": true}]}}}
            """#)
        expectEqual(odd.about.id, "a?b")
        expectEqual(odd.about.acquired, nil)
        expectEqual(odd.about.cloudCover, nil)
        expectEqual(odd.isOffsetApplied, nil)
        expectEqual(odd.assetBands["red"]?[0].facts.scale, nil)
        expectEqual(odd.assetBands["red"]?[0].facts.offset, nil)
    }

    @Test(arguments: [
        ("/vsistdin/", "not allowed in items"), ("/vsimem/x.tif", "not allowed in items"),
        ("gopher://x/B04.tif", "scheme"),
        ("a\\nb", "'a?b'"), ("missing.tif", "no such file"), ("<VRTDataset/>", "no such file"),
    ])
    func addressesInItemsAreNotTrusted(_ href: String, _ reason: String) throws {
        try folder.write(
            "{\"type\": \"Feature\", \"id\": \"x\", \"assets\": {\"red\": {\"href\": \"\(href)\"}}}",
            to: "item.json")
        #expect(thrownMessage { try resolve("\(folder.path)/item.json", needed: ["red"]) }.contains(reason))
    }

    @Test func aCollectionOfItemsGivesItsScenesInOrder() throws {
        try TinyRaster.band(10).write(try folder.preparePath("B04.tif"))
        let one = #"{"type": "Feature", "id": "a", "assets": {"red": {"href": "./B04.tif"}}}"#
        let two = one.replacing("\"a\"", with: "\"b\"")
        try folder.write("{\"type\": \"FeatureCollection\", \"features\": [\(two), \(one)]}", to: "items")
        try expectEqual(resolve("\(folder.path)/items").map(\.id), ["b", "a"])
        try folder.write(one, to: "one.json")
        try folder.write(two, to: "two.json")
        #expect(thrownMessage { try resolve(folder.path) }.contains("it contains 2 STAC items; give their"))
    }
}

/// Tests STAC items recorded from real catalogues.
struct RealItemsTests {
    /// Every recorded item of Sentinel-2 and Landsat gives bands; no file is opened.
    @Test func everyRecordedItemIsUnderstood() throws {
        var understood = 0
        for path in try RealData.paths(in: "stac") {
            let name = path.split(separator: "/").last ?? ""
            guard ["S2", "LC08_L2SP", "LE07", "site"].contains(where: name.hasPrefix) else { continue }
            let json = try Json(parsing: VirtualFile.read(path, limit: Json.sizeLimit), called: path)
            for feature in json["features"]?.array ?? [json] {
                let item = try StacItem(feature, called: path)
                understood += 1
                #expect(item.assetBands["red"] != nil, "\(item.about.id)")
                expectTrue(item.about.sensor == .landsat || item.about.tile != nil, "\(item.about.id)")
            }
        }
        expectEqual(understood, 28)
    }

    /// A draft of STAC named assets after their files, and gave bands as numbers.
    @Test func anItemWithoutNamesOfBandsIsRefused() throws {
        let path = try RealData.path("stac/LC08_L2SR_081119_20200101_20200823_02_T2.json")
        let refusal = thrownMessage { try ItemScenes.drafts(file: path, called: path) }
        #expect(refusal.contains("none of its assets has a known band name"))
    }

    @Test(arguments: [
        ("S2B_MSIL2A_20190629T212529_R043_T06VVN_20201006T080531.json", 0.0),
        ("S2C_MSIL2A_20250330T100051_N0511_R122_T33UWP_20250330T145914_cdse_stac_v110.json", -1000),
    ])
    func theOffsetFollowsTheItem(_ name: String, _ offset: Double) throws {
        let path = try RealData.path("stac/\(name)")
        let draft = try unwrap(try ItemScenes.drafts(file: path, called: path).first)
        let evidence = try unwrap(draft.sources["red"]?.evidence)
        let radiometry = evidence.decide(
            sensor: draft.about.sensor, sample: .uint16, fileScale: nil, fileOffset: nil, option: nil)
        expectTrue(radiometry.scale == 0.0001 && radiometry.offset == offset && radiometry.origin != .assumed)
    }
}

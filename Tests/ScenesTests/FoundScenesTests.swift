import Basics
import Foundation
import Requests
import TestSupport
import Testing

@testable import Catalogues
@testable import Products
@testable import Scenes

/// Tests converting the STAC items of a catalogue search into the `FoundScene` records that a job stores.
struct FoundScenesTests {
    private func json(_ text: String) throws -> Json { try Json(parsing: Array(text.utf8), called: "item") }

    /// Returns an Earth Search item whose original JP2 of the red band is in a requester-pays bucket.
    private func item(
        red: String = "https://cogs.example.org/B04.tif", more: String = "", applied: Bool = false
    ) throws -> Json {
        let raster = #""raster:bands": [{"data_type": "uint16", "scale": 0.0001, "offset": -0.1}]"#
        return try json(
            """
            {"type": "Feature", "id": "S2A_33TWM_20230815_0_L2A", "collection": "sentinel-2-l2a",
             "geometry": {"type": "Polygon", "coordinates": [[[15, 46], [16, 46], [16, 47], [15, 46]]]},
             "properties": {"datetime": "2023-08-15T09:57:57.246000Z", "eo:cloud_cover": 0.2,
              "earthsearch:boa_offset_applied": \(applied), "grid:code": "MGRS-33TWM",
              "s2:processing_baseline": "05.09", "s2:product_type": "S2MSI2A",
              "s2:generation_time": "2023-08-15T14:03:05.000000Z",
              "s2:datatake_id": "GS2A_20230815T095031_042547_N05.09",
              "s2:datastrip_id": "S2A_OPER_MSI_L2A_DS_2APS_20230815T140305_S20230815T095624_N05.09"},
             "assets": {\(more) "red": {"href": "\(red)", \(raster)},
              "red-jp2": {"href": "s3://sentinel-s2-l2a/x/B04.jp2", \(raster)},
              "nir": {"href": "https://cogs.example.org/B08.tif", \(raster)},
              "swir16": {"href": "https://cogs.example.org/B11.tif", \(raster)},
              "scl": {"href": "https://cogs.example.org/SCL.tif"}}}
            """)
    }

    @Test func aJobKeepsWhatItNeeds() throws {
        let scene = try ItemReader(required: ["red", "nir"]).scene(item())
        expectEqual(scene.bands.keys.sorted(), ["nir", "red", "scl"])
        expectEqual(scene.bands["red"]?.href, "https://cogs.example.org/B04.tif")
        expectTrue(scene.tile == "33TWM" && scene.baseline == 5.09 && scene.level == "L2A")
        expectTrue(scene.datatake == "S2A_20230815T095031" && scene.strip == "20230815T095624")
        expectEqual(scene.footprint?.rings, [[15, 46, 16, 46, 16, 47, 15, 46]])
        try expectEqual(ItemReader().scene(item()).bands.count, 4)
    }

    /// Only scenes on the nodes' disks have paths. A server's items cannot set one.
    @Test func anItemCannotNameAPathOrANode() throws {
        let names = #""address": "/etc", "nodes": ["0011"], "band_names": ["red"]"#
        let text = """
            {"type": "Feature", "id": "x", "collection": "c", \(names), "properties": {\(names)},
             "assets": {"red": {"href": "https://a.example.org/B04.tif", \(names)}}}
            """
        let scene = try ItemReader(required: ["red"]).scene(json(text))
        expectTrue(scene.address == nil && scene.nodes == nil && scene.bandNames == nil)
        expectEqual(scene.bands["red"]?.href, "https://a.example.org/B04.tif")
    }

    @Test func itemsThatLackABandAreLeftOut() throws {
        #expect {
            try ItemReader(required: ["red", "swir22"]).scene(item())
        } throws: {
            "\($0)"
                == "\"S2A_33TWM_20230815_0_L2A\" has no swir22 among its bands (nir, red, red_jp2, swir16)"
        }
        #expect {
            try ItemReader(required: ["swir16"]).scene(
                json(#"{"type": "Feature", "id": "x", "assets": {"swir16": {"href": "/data/B11.tif"}}}"#))
        } throws: {
            "\($0)" == "\"x\" has no remote file for swir16"
        }
    }

    /// HTTPS is preferred to a requester-pays bucket, unless S3 is the configured way of access.
    @Test func anAddressOfHTTPSComesBeforeAPaidBucket() throws {
        let alternate = """
            "B8A": {"href": "s3://paid/B8A.tif", "alternate": {"https": {"href": "https://free/B8A.tif"}}},
            """
        var reader = ItemReader()
        try expectEqual(reader.scene(item(more: alternate)).bands["nir08"]?.href, "https://free/B8A.tif")
        try expectEqual(
            reader.scene(item(red: "/vsizip/x")).bands["red"]?.href, "s3://sentinel-s2-l2a/x/B04.jp2")
        reader.prefersS3 = true
        try expectEqual(reader.scene(item()).bands["red"]?.href, "s3://sentinel-s2-l2a/x/B04.jp2")
    }

    /// A user who enabled requester-pays reads from the bucket if the HTTPS copy needs a login.
    @Test func aRequesterPaysCopyIsUsedWhenEnabled() throws {
        let sold = """
            "B8A": {"href": "https://login/B8A.tif", "alternate": {"s3": {"storage:requester_pays": true,
             "href": "s3://sold/B8A.tif"}}},
            """
        var reader = ItemReader()
        let band = try reader.scene(item(more: sold)).bands["nir08"]
        expectTrue(band?.href == "https://login/B8A.tif" && band?.isRequesterPays == true)
        reader.acceptsRequesterPays = true
        try expectEqual(reader.scene(item(more: sold)).bands["nir08"]?.href, "s3://sold/B8A.tif")
        try expectEqual(reader.scene(item()).bands["red"]?.isRequesterPays, nil)
    }

    @Test(arguments: [
        ("", "/data/B04.tif", "https://stac.example.org/data/B04.tif"),
        ("", "./B04.tif", "https://stac.example.org/v1/collections/c/items/B04.tif"),
        (
            "http://stac:8080/collections/c/items/x", "../../../B04.tif",
            "https://stac.example.org/v1/B04.tif"
        ),
        ("https://files.example.org/x/x.json", "B04.tif", "https://files.example.org/x/B04.tif"),
        ("s3://bucket/x/x.json", "B04.tif", "s3://bucket/x/B04.tif"),
        ("https://files.example.org/x.json", "https://other/B04.tif", "https://other/B04.tif"),
    ])
    func relativeAddressesBeginAtTheItem(_ selfLink: String, _ href: String, _ whole: String) throws {
        let links = selfLink.isEmpty ? "" : "{\"rel\": \"self\", \"href\": \"\(selfLink)\"}"
        var reader = ItemReader()
        reader.root = try APIRoot("https://stac.example.org/v1")
        let scene = try reader.scene(
            json(
                """
                {"type": "Feature", "id": "x", "collection": "c", "links": [\(links)],
                 "assets": {"red": {"href": "\(href)"}}}
                """))
        expectEqual(scene.bands["red"]?.href, whole)
    }

    /// The period of a composite, and not its first moment alone, is compared with the dates of a search.
    @Test func aCompositeIsThereThroughoutItsPeriod() throws {
        let scene = try ItemReader().scene(
            json(
                """
                {"type": "Feature", "id": "july", "collection": "c",
                 "assets": {"red": {"href": "s3://a/b.tif"}},
                 "properties": {"datetime": null, "start_datetime": "2024-07-01T00:00:00Z",
                  "end_datetime": "2024-07-31T23:59:59Z"}}
                """))
        var filter = SceneFilter()
        for (dates, isThere) in [
            ("2024-07-15", true), ("2024-07-31/..", true), ("../2024-06", false), ("2024-08", false),
        ] {
            filter.dates = try DateRange(dates)
            expectEqual(filter.admits(scene), isThere, "\(dates)")
        }
        let feature = try json(FoundItems.geoJSON([scene]))["features"]?.array?.first
        try expectEqual(ItemReader().scene(unwrap(feature)).period, scene.period)
    }

    /// A found scene has the same radiometry as the item itself.
    @Test(arguments: [true, false]) func nothingThatTellsTheNumbersIsLost(_ applied: Bool) throws {
        let item = try item(applied: applied)
        var request = MosaicRequest()
        request.found = [try ItemReader().scene(item)]
        let draft = try unwrap(try FoundDrafts.drafts(of: request, SceneFiles()).first)
        let direct = try ItemScenes.draft(StacItem(item, called: "x"), in: "/nowhere", called: "x")
        expectEqual(draft.sources, direct.sources)
        expectEqual(draft.about, direct.about)
    }

    @Test func geoJSONOfFoundScenesIsReadAgain() throws {
        let scene = try ItemReader().scene(item(applied: true))
        let features = try unwrap(try json(FoundItems.geoJSON([scene]))["features"]?.array)
        expectEqual(features.count, 1)
        try expectEqual(ItemReader().scene(features[0]), scene)
    }

    @Test func aSearchThatNobodyDidIsNoJob() {
        var request = MosaicRequest()
        request.search = SceneQuery(stac: "earth-search")
        #expect(throws: SceneError.self) { try SceneResolver(request: request).resolve() }
    }

    @Test func nothingFoundNamesWhatWouldBe() throws {
        func scene(_ day: String, _ cloud: Double) -> FoundScene {
            var scene = FoundScene(id: day, collection: "c", sensor: .sentinel2)
            (scene.datetime, scene.cloudCover, scene.tile) = (SceneTime(day + "T10:00:00Z"), cloud, "33TWM")
            return scene
        }
        var filter = SceneFilter()
        filter.area = Area(west: 15, south: 46, east: 16, north: 47)
        (filter.dates, filter.maxCloud) = (try DateRange("2024-07"), 5)
        var absence = EmptySearchReport(filter, subject: "earth-search has no scene of sentinel-2-l2a")
        let start =
            "earth-search has no scene of sentinel-2-l2a in the area (15–16° E, 46–47° N) from "
            + "2024-07-01 to 2024-07-31 with at most 5 % clouds; "
        expectEqual(absence.sentence, start + "check the area, or use other dates")
        var uncounted = scene("2024-07-03", 0)
        uncounted.cloudCover = nil
        absence.cloudier = [uncounted]
        expectEqual(
            absence.sentence,
            start
                + "the cloud cover of the acquisition in that period is unknown; search without a cloud limit"
        )
        absence.cloudier = [scene("2024-07-03", 31.2), scene("2024-07-08", 11.4)]
        absence.onOtherDates = [scene("2024-06-20", 2), scene("2024-06-28", 3), scene("2024-08-02", 1)]
        expectEqual(
            absence.sentence,
            start
                + "the clearest of 2 acquisitions in that period has 11.4 % clouds; use a cloud limit of 12; "
                + "the nearest dates are 2024-06-28 (3 % clouds) and 2024-08-02 (1 % clouds)")
    }

    @Test func collectionsThatAreNotThereGetNearNames() {
        let known = ["sentinel-2-l2a", "sentinel-2-c1-l2a", "landsat-c2-l2", "naip"]
        expectEqual(
            CollectionNames.unknownCollectionError(
                about: ["sentinel2-l2a"], among: known, at: "earth-search")?.description,
            "earth-search has no collection \"sentinel2-l2a\"; did you mean sentinel-2-l2a or "
                + "sentinel-2-c1-l2a?")
        expectEqual(
            CollectionNames.unknownCollectionError(about: ["naip"], among: known, at: "earth-search"), nil)
        expectEqual(
            CollectionNames.unknownCollectionError(about: ["zzzzzz"], among: known, at: "earth-search")?
                .description
                .hasSuffix("landsat-c2-l2, naip, sentinel-2-c1-l2a, sentinel-2-l2a"), true)
    }
}

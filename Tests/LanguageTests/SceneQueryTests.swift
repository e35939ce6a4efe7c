import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Requests

/// Tests validation and JSON coding of a request's catalogue search and of the scenes that it found.
struct SceneQueryTests {
    private func request(_ json: String) throws -> MosaicRequest {
        try JSONDecoder().decode(MosaicRequest.self, from: Data(json.utf8))
    }

    @Test func aSearchSurvivesAJSONRoundTrip() throws {
        let written = try request(
            """
            {"bbox": [15, 46, 16, 47], "search": {"stac": "earth-search", "collections": ["sentinel-2-l2a"],
             "datetime": "2024-07", "max_cloud": 20, "limit": 3}}
            """)
        try written.validate()
        expectEqual(written.search?.datetime?.end, Timestamp.seconds("2024-07-31T23:59:59Z"))
        let again = try JSONDecoder().decode(MosaicRequest.self, from: JSONEncoder().encode(written))
        expectEqual(again, written)
    }

    /// Nodes of the previous release refuse unknown keys.
    @Test func requestsWithoutASearchOmitItsKeys() throws {
        let text = String(decoding: try JSONEncoder().encode(request(#"{"scenes": ["a"]}"#)), as: UTF8.self)
        expectTrue(!text.contains("search") && !text.contains("found"))
    }

    @Test(arguments: [
        (
            #"{"search": {"stac": "x"}}"#,
            "a search needs an area; give a bounding box, two corners, a clip or fields"
        ),
        (
            #"{"bbox": [15, 46, 16, 47], "search": {"stac": "x", "max_cloud": 120}}"#,
            "a cloud limit of 120 is out of range; use 0 to 100 percent"
        ),
        (
            #"{"bbox": [15, 46, 16, 47], "search": {"stac": "x", "limit": 0}}"#,
            "a limit of 0 leaves no scenes; give the maximum number of acquisitions per tile, at least 1"
        ),
    ])
    func searchesThatCannotBeAreRefused(_ json: String, _ sentence: String) throws {
        let request = try request(json)
        #expect(throws: RequestError(sentence)) { try request.validate() }
    }

    /// A request may come from elsewhere with scenes that its writer made up.
    @Test(arguments: [
        "/etc/passwd", "file:///etc/passwd", "/vsipeer/0011/data/B04.tif", "/vsizip/a.zip/B04.tif",
        "https:///B04.tif", "B04.tif", "https://example.org/a.vrt", "https://example.org/a.VRT?x=1",
        "<VRTDataset/>", "https://user@example.org/B04.tif", "https://example.org/B 04.tif", "ftp://a/b.tif",
        "/vsicurl/https://example.org/B04.tif",
    ])
    func foundScenesNameFilesOnServersOnly(_ href: String) throws {
        var request = MosaicRequest()
        var scene = FoundScene(id: "S2", collection: "c", sensor: .sentinel2)
        scene.bands["red"] = FoundBand(asset: "red", href: href)
        request.found = [scene]
        #expect(throws: RequestError.self) { try request.validate() }
        request.found?[0].bands["red"]?.href = "https://example.org/B04.tif?sig=a%2Fb"
        try request.validate()
    }

    /// Only the nodes' scene lists may name local paths; a catalogue may not.
    @Test func onlyTheNodesOwnScenesHaveAPath() throws {
        var request = MosaicRequest()
        request.area = Area(west: 15, south: 46, east: 16, north: 47)
        var scene = FoundScene(id: "S2", collection: "c", sensor: .sentinel2)
        scene.address = "/data/S2.SAFE"
        request.found = [scene]
        for stac in [nil, "earth-search", "https://nodes", "Nodes"] {
            request.search = stac.map(SceneQuery.init)
            #expect {
                try request.validate()
            } throws: {
                "\($0)".hasPrefix(
                    "the item \"S2\" has the path \"/data/S2.SAFE\", but items from a catalogue")
            }
        }
        request.search = SceneQuery(stac: "nodes")
        try request.validate()
        for path in ["data/S2", "/vsicurl/https://a/b.tif", "/vsipeer/0011/data", "/a\nb", "https://a/b.tif"]
        {
            request.found?[0].address = path
            #expect(throws: RequestError.self) { try request.validate() }
        }
    }
}

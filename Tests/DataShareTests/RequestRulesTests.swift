import Basics
import Cluster
import Foundation
import Requests
import TestSupport
import Testing

@testable import DataShare

/// Tests the restrictions on requests from the database, whose authors are less trusted than operators.
struct RequestRulesTests {
    private func validated(_ text: String) throws -> MosaicRequest {
        try RequestRules(catalogues: ["earth-search"], largestArea: 100_000).request(text)
    }

    private func refusal(_ text: String) -> String {
        do { return "taken: \(try validated(text))" } catch { return "\(error)" }
    }

    @Test func takesScenesOfTheNodes() throws {
        let request = try validated(#"{"indices": ["ndvi"], "scenes": ["/data/a.SAFE"]}"#)
        expectEqual(request.scenes, ["/data/a.SAFE"])
    }

    @Test func takesResultsOfJobs() throws {
        let request = try validated(#"{"scenes": ["job:5f1c"], "mask_file": "job:ab12/water"}"#)
        expectTrue(request.scenes == ["job:5f1c"] && request.maskFile == "job:ab12/water")
    }

    @Test(arguments: [
        (#"[1]"#, "JSON object"),
        (#"{"indices": 5, "scenes": ["/data/a"]}"#, "`indices` must be an array"),
        (#"{"indices": ["ndvi"]}"#, "no scenes"),
        (
            #"{"indices": ["ndvi"], "scenes": ["/vsicurl/http://127.0.0.1/a.tif"]}"#,
            "below work.scene_roots"
        ),
        (#"{"indices": ["ndvi"], "scenes": ["https://127.0.0.1/a.tif"]}"#, "is not allowed"),
        (#"{"scenes": ["/data/a"], "mask_file": "https://127.0.0.1/a.tif"}"#, "is not allowed"),
        (#"{"scenes": ["/data/a"], "layers": {"a": "https://127.0.0.1/a.tif"}}"#, "is not allowed"),
        (#"{"scenes": ["/data/a"], "like": "/vsis3/bucket/a.tif"}"#, "is not allowed"),
        (#"{"search": {"stac": "earth-search"}, "like": "/data/a.tif"}"#, "add a `clip`"),
        (#"{"scenes": ["/data/a"], "mask_file": "/vsis3/bucket/a.tif"}"#, "is not allowed"),
        (#"{"scenes": ["/data/a"], "mask_file": "/data/{scene}/../../a.tif"}"#, "is not allowed"),
        (#"{"indices": ["ndvi"], "scenes": ["/data/a"], "crs": "/data/secret"}"#, "use EPSG:"),
        (
            #"{"indices": ["ndvi"], "search": {"stac": "https://example.org"}, "bbox": [1, 1, 2, 2]}"#,
            "use one of earth-search"
        ),
        (#"{"indices": ["ndvi"], "scenes": ["/data/a"], "clip": "/data/secret"}"#, "`clip` is not a polygon"),
        (#"{"indices": ["ndvi"], "scenes": ["/data/a"], "fields": "/data/secret"}"#, "has no polygons"),
        (#"{"indices": ["ndvi"], "scenes": ["/data/a"], "fields": {"features": []}}"#, "has no polygons"),
        (
            #"{"indices": ["ndvi"], "search": {"stac": "earth-search"}, "bbox": [1, 1, 20, 20]}"#,
            "raise share.largest_area"
        ),
        (
            #"""
            {"indices": ["ndvi"], "scenes": ["/data/a"],
             "clip": {"type": "Polygon", "coordinates": [[[1, 1], [20, 1], [20, 20], [1, 1]]]}}
            """#, "raise share.largest_area"
        ),
    ])
    func refuses(_ text: String, _ reason: String) {
        #expect(refusal(text).contains(reason), "\(refusal(text))")
    }

    /// GDAL would ask a server what a `crs` of this kind means.
    @Test func aClipKeepsOnlyItsVertices() throws {
        let request = try validated(
            #"""
            {"indices": ["ndvi"], "scenes": ["/data/a"], "clip":
                {"type": "FeatureCollection",
                 "crs": {"type": "link", "properties": {"href": "http://127.0.0.1/"}},
                 "features": [{"type": "Feature", "properties": {}, "geometry":
                    {"type": "Polygon", "coordinates": [[[1, 1], [2, 1], [2, 2.5], [1, 1]]]}}]}}
            """#)
        expectEqual(
            request.clip, #"{"coordinates":[[[[1,1],[2,1],[2,2.5],[1,1]]]],"type":"MultiPolygon"}"#)
        expectEqual(request.clipPath, nil)
    }

    @Test func fieldsKeepOnlyNamesAndVertices() throws {
        let fields = #"""
            {"type": "FeatureCollection",
             "crs": {"type": "link", "properties": {"href": "http://127.0.0.1/"}},
             "features": [{"type": "Feature", "properties": {"name": "A"}, "geometry":
                {"type": "Polygon", "coordinates": [[[1, 1], [2, 1], [2, 2], [1, 1]]]}},
                {"type": "Feature", "properties": {"name": "B"}, "geometry": null}]}
            """#
        let request = try validated(#"{"indices": ["ndvi"], "scenes": ["/data/a"], "fields": \#(fields)}"#)
        let text = try unwrap(request.fields)
        expectTrue(!text.contains("crs") && text.contains(#""name":"A""#) && text.contains(#""name":"B""#))
        #expect(text.contains("[[[[1,1],[2,1],[2,2],[1,1]]]]"))
        let quoted = String(decoding: try JSONEncoder().encode(fields), as: UTF8.self)
        try expectEqual(
            validated(#"{"indices": ["ndvi"], "scenes": ["/data/a"], "fields": \#(quoted)}"#), request)
    }

    /// Task keys depend on this text.
    @Test func fieldsKeepLongIDsAndPoints() throws {
        let fields = #"""
            {"type": "Feature", "id": 1234567890123456789, "properties": {"B": "a/b", "a": 1.50},
             "geometry": {"type": "Point", "coordinates": [15, 47.5]}}
            """#
        let request = try validated(#"{"indices": ["ndvi"], "scenes": ["/data/a"], "fields": \#(fields)}"#)
        let expected =
            #"{"features":[{"geometry":{"coordinates":[[15,47.5]],"type":"MultiPoint"},"#
            + #""id":1234567890123456789,"properties":{"a":1.5,"B":"a\/b"},"type":"Feature"}],"#
            + #""type":"FeatureCollection"}"#
        expectEqual(request.fields, expected)
    }

    @Test func aDegreeAtTheEquatorIsLarge() {
        let size = Area(west: 0, south: 0, east: 1, north: 1).squareKilometres
        #expect(abs(size - 12_364) < 10)
    }

    @Test func aJobHasTheIdOfItsRequest() throws {
        let id = try unwrap(UUID(uuidString: "00112233-4455-6677-8899-aabbccddeeff"))
        expectEqual("\(JobID(id))", "00112233445566778899aabbccddeeff")
    }
}

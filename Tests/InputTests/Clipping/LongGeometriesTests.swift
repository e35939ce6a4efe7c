import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Files
@testable import Projection
@testable import Vectors

/// Tests the separate parser for GeoJSON polygons with many vertices, whose results must equal GDAL's.
struct LongGeometriesTests {
    private static let circle = (0...5000).map { step in
        let angle = Double(step % 5000) / 5000 * 2 * .pi
        return (x: 15 + cos(angle) / 10, y: 47 + sin(angle) / 10)
    }
    private static let ring = "[" + circle.map { "[\($0.x), \($0.y), 300]" }.joined(separator: ",") + "]"
    private static let hole = "[[15,47],[15.01,47],[15,47.01],[15,47]]"
    private static let polygon = #"{"coordinates": [\#(ring),\#(hole)], "type": "Polygon"}"#

    private static func feature(_ geometry: String, _ name: String) -> String {
        #"{"type":"Feature","properties":{"name":"\#(name)"},"geometry":\#(geometry)}"#
    }

    @Test(arguments: 0..<3) func longCoordinateListsAreExtractedAndRestored(form: Int) throws {
        let text = [
            Self.polygon, Self.feature(Self.polygon, "a"),
            #"{"type":"MultiPolygon","coordinates":[[\#(Self.ring),\#(Self.hole)]]}"#,
        ][form]
        var bytes = Array(text.utf8)
        _ = try LongGeometries(takingFrom: &bytes)
        #expect(bytes.count < 300)
        let rings = try Clip(text: text).polygons.map(Ring.all)
        expectEqual(rings.map(\.count), [2])
        expectTrue(rings[0][0].x == Self.circle.map(\.x) && rings[0][0].y == Self.circle.map(\.y))
    }

    @Test func fieldsKeepTheirOrderAndTheirLimit() throws {
        let small = #"{"type":"Polygon","coordinates":[\#(Self.hole)]}"#
        let features = zip([Self.polygon, small, Self.polygon], ["a", "b", "c"]).map(Self.feature)
        let text = SourceAccess(
            #"{"type":"FeatureCollection","features":[\#(features.joined(separator: ","))]}"#)
        let fields = try FieldFile.read(text)
        expectEqual(fields.names, ["a", "b", "c"])
        expectEqual(fields.shapes.map { $0.polygons[0][0].x.count }, [5001, 4, 5001])
        for limit in [FieldLimit(rows: 2, corners: .max), FieldLimit(rows: 3, corners: 10_000)] {
            #expect(throws: RasterError.self) { try FieldFile.read(text, limit: limit) }
        }
    }

    @Test func aBrokenCornerIsNamed() {
        let text = Self.polygon.replacing("[15.01,47]", with: "[15.01,\"north\"]")
        #expect {
            try Clip.read(text, near: Area(west: 14, south: 46, east: 16, north: 48))
        } throws: { "\($0)".contains("[15.01, \"north\"] instead of a vertex") }
    }
}

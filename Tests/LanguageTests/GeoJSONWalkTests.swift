import Basics
import TestSupport
import Testing

/// Tests the walk through GeoJSON, in both representations of JSON.
struct GeoJSONWalkTests {
    private struct Walk: Equatable {
        var parts: [GeoJSON.Part] = []
        var faults: [String] = []

        init(_ root: some GeoJSONNode) {
            for geometry in GeoJSON.geometries(in: root) {
                guard let type = GeoJSON.GeometryType(of: geometry) else { continue }
                var found: [String] = []
                parts += GeoJSON.parts(of: geometry, as: type) { fault in
                    switch fault {
                    case .noCoordinates(let type): found.append(type.rawValue)
                    case .notAPolygon: found.append("polygon")
                    case .notALine: found.append("line")
                    case .notAPosition: found.append("position")
                    }
                }
                faults += found
            }
        }
    }

    private func walk(_ text: String) throws -> Walk {
        let walk = Walk(try Json(Array(text.utf8)))
        try expectEqual(walk, Walk(JSONValue(parsing: text.utf8)))
        return walk
    }

    @Test func partsComeInDocumentOrder() throws {
        let walk = try walk(
            """
            {"type": "FeatureCollection", "features": [
              {"type": "Feature", "geometry": {"type": "MultiPoint", "coordinates": [[1, 2, 300], [3, 4]]}},
              {"type": "Feature", "geometry": null},
              {"type": "Feature", "geometry": {"type": "GeometryCollection", "geometries": [
                {"type": "LineString", "coordinates": [[5, 6]]},
                {"type": "MultiPolygon", "coordinates": [[[[7, 8]], [[9, 0]]]]}]}}]}
            """)
        let expected: [GeoJSON.Part] = [
            .point(SIMD2(1, 2)), .point(SIMD2(3, 4)), .line([SIMD2(5, 6)]),
            .polygon([[SIMD2(7, 8)], [SIMD2(9, 0)]]),
        ]
        expectEqual(walk.parts, expected)
        expectEqual(walk.faults, [])
    }

    @Test func malformedValuesAreReportedAndSkipped() throws {
        let walk = try walk(
            """
            {"type": "GeometryCollection", "geometries": [
              {"type": "Point"}, {"type": "MultiPolygon", "coordinates": 1},
              {"type": "MultiPolygon", "coordinates": [1, [2, [[3], [[4], 5], [6, "x"], [7, 8]]]]}]}
            """)
        let expected: [GeoJSON.Part] = [.polygon([]), .polygon([[], [SIMD2(7, 8)]])]
        expectEqual(walk.parts, expected)
        expectEqual(
            walk.faults, ["Point", "MultiPolygon", "polygon", "line", "position", "position", "position"])
    }
}

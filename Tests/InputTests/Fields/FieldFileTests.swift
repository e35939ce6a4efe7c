import Plans
import TestSupport
import Testing

@testable import Basics
@testable import Files
@testable import Vectors

/// Tests reading fields (polygons for zonal statistics) from files, and embedding them in a request.
struct FieldFileTests {
    private static func text(_ features: [(String, String)]) -> String {
        let all = features.map { properties, geometry in
            #"{"type":"Feature","properties":{\#(properties)},"geometry":\#(geometry)}"#
        }
        return #"{"type":"FeatureCollection","crs":{"type":"name","properties":{"name":"EPSG:32633"}},"#
            + #""features":[\#(all.joined(separator: ","))]}"#
    }

    private static func polygon(_ vertices: String) -> String {
        #"{"type":"Polygon","coordinates":[[\#(vertices)]]}"#
    }

    private static let square = polygon("[0,0],[30,0],[30,30],[0,30],[0,0]")
    private static let grid = Grid(
        crs: CRS("EPSG:32633"), originX: 0, originY: 100, pixelWidth: 10, pixelHeight: 10, columns: 10,
        rows: 10)

    private func names(_ properties: [String], naming column: String? = nil) throws -> [String] {
        let text = Self.text(properties.map { ($0, Self.square) })
        return try FieldFile.read(SourceAccess(text), FieldColumns(id: column)).outlines(on: Self.grid).names
    }

    @Test func theFirstColumnWithUniqueValuesNamesTheFields() throws {
        try expectEqual(
            names([#""fid":1,"farm":"x","plot":"a""#, #""fid":2,"farm":"x","plot":"b""#]), ["a", "b"])
        try expectEqual(names([#""fid":1,"farm":"x""#, #""fid":2,"farm":"x""#]), ["1", "2"])
        try expectEqual(
            names([#""farm":"x","Plot":7"#, #""farm":"y","Plot":8"#], naming: "plot"), ["7", "8"])
    }

    @Test func embeddedFieldsEqualThoseOfTheFile() throws {
        let file = try FieldFile.read(
            SourceAccess(
                Self.text([
                    (#""n":"a \"b\"""#, Self.polygon("[0.1,0.2],[33.3333333333,0],[30,77.7],[0.1,0.2]")),
                    (#""n":"bow""#, Self.polygon("[0,0],[30,30],[30,0],[0,30],[0,0]")),
                    (#""n":"none""#, "null"),
                    (
                        #""n":"twice""#,
                        #"{"type":"MultiPolygon","coordinates":[[[[0,0],[20,0],[20,20],[0,20],[0,0]]],"#
                            + "[[[10,0],[30,0],[30,20],[10,20],[10,0]]]]}"
                    ),
                ])))
        let original = try file.outlines(on: Self.grid)
        let carried = try FieldFile.read(SourceAccess(try file.geoJSON())).outlines(
            on: Self.grid)
        expectEqual(carried, original)
        expectEqual(original.names, ["a \"b\"", "bow", "none", "twice"])
        // What two parts of a field cover counts once.
        expectEqual(original.areas.dropFirst().map { ($0 * 1e6).rounded() / 1e6 }, [4.5, 0, 6])
    }
}

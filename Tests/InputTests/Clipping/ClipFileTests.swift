import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Projection
@testable import Vectors

/// Tests reading clip polygons from GeoJSON, GeoPackage, Shapefile and other vector formats.
struct ClipFileTests {
    private let files: VectorFixture
    private let everywhere = Area(west: -180, south: -90, east: 180, north: 90)
    private let around = Area(west: 14, south: 46, east: 16, north: 48)

    init() throws { files = try VectorFixture() }

    private func errorMessage(_ path: String) -> String {
        do {
            return "read as \(try Clip.read(path, near: around).text)"
        } catch { return "\(error)" }
    }

    private func polygon(_ vertices: String) -> String {
        "{\"type\":\"Polygon\",\"coordinates\":[[\(vertices)]]}"
    }

    /// A square of 2 km in UTM zone 33, east of its central meridian.
    @Test(arguments: [
        ("a.gpkg", "GPKG", 32633 as Int32?), ("a.shp", "ESRI Shapefile", 32633),
        ("a.fgb", "FlatGeobuf", 32633),
        ("a.kml", "KML", nil), ("a.shp", "ESRI Shapefile", nil),
    ])
    func everyKindOfFileGivesTheSameArea(name: String, driver: String, epsg: Int32?) throws {
        let transform = try CoordinateTransform(from: CRS("EPSG:32633"), to: .wgs84)
        var (x, y) = (
            [501_000.0, 503_000, 503_000, 501_000, 501_000],
            [5_197_000.0, 5_197_000, 5_199_000, 5_199_000, 5_197_000]
        )
        var expected = (x, y)
        transform.transform(x: &expected.0, y: &expected.1)
        if epsg == nil { (x, y) = expected }
        let vertices = zip(x, y).map { "\($0) \($1)" }.joined(separator: ",")
        let path = try files.write(name, driver, epsg: epsg, [("fields", ["POLYGON((\(vertices)))"])])
        let clip = try Clip.read(path, near: around)
        let area = try unwrap(clip.area(within: around))
        for (found, wanted) in [
            (area.west, expected.0.min()!), (area.east, expected.0.max()!), (area.south, expected.1.min()!),
            (area.north, expected.1.max()!),
        ] { #expect(abs(found - wanted) < 2e-9) }
        // The text form that a plan carries gives the same area.
        try expectEqual(Clip(text: clip.text).area(within: around), area)
    }

    @Test func aGeometryNeedsNoFile() throws {
        let text = polygon("[15.0,46.9],[15.1,46.9],[15.1,47.0],[15.0,46.9]")
        try expectEqual(Clip.read(text, near: around).text, text)
        #expect(errorMessage("{\"type\":\"Point\",\"coordinates\":[15,47]}").contains("no polygon"))
    }

    /// Task keys are made of the text.
    @Test func plainGeoJSONStaysAsItIsWritten() throws {
        let text = "\n " + polygon("[15.0,46.9],[15.1,46.9],[15.1,47.0],[15.0,46.9]") + " "
        try expectEqual(Clip.read(files.file("a.geojson", text), near: around).text, text)
        let named =
            "{\"type\":\"FeatureCollection\",\"crs\":{\"type\":\"name\",\"properties\":"
            + "{\"name\":\"urn:ogc:def:crs:OGC:1.3:CRS84\"}},\"features\":[{\"type\":\"Feature\","
            + "\"properties\":{},\"geometry\":\(text)}]}"
        try expectEqual(Clip.read(files.file("b.geojson", named), near: around).text, named)
    }

    @Test func anOpenRingIsClosed() throws {
        let open = polygon("[15.0,46.9],[15.1,46.9],[15.1,47.0],[15.0,47.0]")
        let clip = try Clip.read(files.file("a.geojson", open), near: around)
        #expect(clip.text.contains("[15.0,47.0],[15.0,46.9]]"))
        expectEqual(clip.polygons.count, 1)
    }

    @Test(arguments: [
        ("[15.04,null]", "[15.04, null]"), ("[15.04]", "[15.04]"), ("[15.04,\"46.9\"]", "[15.04, \"46.9\"]"),
        ("15.04", "15.04"),
    ])
    func aBrokenCoordinateIsNamed(corner: String, shown: String) throws {
        let sound = polygon("[15.0,46.9],[15.1,46.9],[15.1,47.0],[15.0,46.9]")
        let broken = polygon("[15.0,46.9],\(corner),[15.1,47.0],[15.0,46.9]")
        let features = [sound, broken].map { "{\"type\":\"Feature\",\"properties\":{},\"geometry\":\($0)}" }
        let text = "{\"type\":\"FeatureCollection\",\"features\":[\(features.joined(separator: ","))]}"
        let sentence = errorMessage(try files.file("a.geojson", text))
        #expect(sentence.hasPrefix("feature 2 of the file: its polygon has \(shown) instead"), "\(sentence)")
    }

    /// The older GeoJSON of 2008, as QGIS and ogr2ogr still write it.
    @Test func theCRSOfGeoJSONCounts() throws {
        let text =
            "{\"type\":\"FeatureCollection\",\"crs\":{\"type\":\"name\",\"properties\":"
            + "{\"name\":\"urn:ogc:def:crs:EPSG::32633\"}},\"features\":[{\"type\":\"Feature\","
            + "\"properties\":{},\"geometry\":"
            + polygon("[500000,5200000],[510000,5200000],[510000,5210000],[500000,5200000]") + "}]}"
        let area = try unwrap(
            try Clip.read(files.file("a.geojson", text), near: around).area(within: around))
        // The easting 500000 is the central meridian of the zone, 15° E.
        expectTrue(area.west == 15 && area.east > 15.13 && area.east < 15.14)
    }

    @Test func metresWithoutACRSAreRefused() throws {
        let metres = "[501000,5197000],[503000,5197000],[503000,5199000],[501000,5197000]"
        let text = errorMessage(try files.file("a.geojson", polygon(metres)))
        expectTrue(
            text.contains("501000.0,5197000.0 is not a longitude and latitude")
                && text.contains("-a_srs EPSG:n")
        )
    }

    @Test func whatHoldsNoPolygonIsAnError() throws {
        let line = try files.write("a.gpkg", "GPKG", epsg: 4326, [("empty", [])])
        #expect(errorMessage(line).contains("has no polygon"))
        #expect(
            errorMessage(try files.file("a.txt", "hello")).contains(
                "no column has coordinates (hello)"))
        #expect(errorMessage(files.folder).contains("it is a folder"))
    }

    /// Fiji on a raster around the globe: its halves lie at either end of the longitudes.
    @Test func anAreaOnBothSidesOfTheSeamIsShort() throws {
        let halves = ["177,180", "-180,-178"].map { ends in
            let (west, east) = (ends.split(separator: ",")[0], ends.split(separator: ",")[1])
            return "[[[\(west),-20],[\(east),-20],[\(east),-15],[\(west),-15],[\(west),-20]]]"
        }
        let text = "{\"type\":\"MultiPolygon\",\"coordinates\":[\(halves.joined(separator: ","))]}"
        let clip = try Clip.read(files.file("a.geojson", text), near: everywhere)
        expectEqual(clip.area(within: everywhere), Area(west: 177, south: -20, east: -178, north: -15))
    }
}

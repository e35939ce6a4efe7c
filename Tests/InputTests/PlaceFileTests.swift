import CGDAL
import Features
import Foundation
import TestSupport
import Testing

@testable import Vectors

/// Tests reading map features from GeoPackages and Shapefiles.
struct PlaceFileTests {
    private static let square = "POLYGON ((500000 5200000,501000 5200000,501000 5201000,500000 5200000))"

    private func parts(_ path: String) throws -> [String: [UInt8]] {
        let url = URL(filePath: path)
        let stem = url.deletingPathExtension().lastPathComponent + "."
        let folder = url.deletingLastPathComponent()
        let names = try FileManager.default.contentsOfDirectory(atPath: folder.path)
        return try Dictionary(
            uniqueKeysWithValues: names.filter { $0.hasPrefix(stem) }.map {
                (
                    $0.split(separator: ".").last.map(String.init) ?? "",
                    Array(try Data(contentsOf: folder.appending(path: $0)))
                )
            })
    }

    private func read(_ parts: [String: [UInt8]]) throws -> (texts: [[String?]], warnings: [String]) {
        let file = try PlaceFile(parts, maxFeatures: 3)
        return (
            file.layers.map { layer in
                layer.features.map { feature in
                    guard case .shape(let shape) = feature.geometry else { return nil }
                    var text: [UInt8] = []
                    text.write(shape)
                    return String(decoding: text, as: UTF8.self)
                }
            },
            file.warnings
        )
    }

    private func failure(_ parts: [String: [UInt8]]) -> String {
        do { return "no error: \(try read(parts))" } catch { return "\(error)" }
    }

    @Test func shapesComeInDegrees() throws {
        let fixture = try VectorFixture()
        for (name, driver) in [("a.gpkg", "GPKG"), ("b.shp", "ESRI Shapefile")] {
            let path = try fixture.write(name, driver, epsg: 32633, [("b", [Self.square])])
            let (texts, warnings) = try read(try parts(path))
            expectTrue(texts.count == 1 && texts[0].count == 1 && warnings == [])
            expectEqual(texts[0][0]?.contains("[15,46.9"), true, "\(texts)")
        }
    }

    @Test func layersCurvesAndHeights() throws {
        let fixture = try VectorFixture()
        let path = try fixture.write(
            "a.gpkg", "GPKG", epsg: 4326,
            [
                ("a", ["CURVEPOLYGON (CIRCULARSTRING (1 0,2 1,3 0,2 -1,1 0))"]),
                ("b", ["MULTIPOLYGON Z (((1 2 3,2 2 3,2 3 3,1 2 3)))"]),
            ])
        var bytes = try parts(path)
        let (texts, warnings) = try read(bytes)
        expectTrue(texts.count == 2 && texts[0][0]?.contains("Polygon") == true && warnings == [])
        expectEqual(texts[1][0]?.contains("[1,2]"), true)
        // QGIS leaves the header in WAL mode while it has the file open.
        bytes["gpkg"]?[18] = 2
        bytes["gpkg"]?[19] = 2
        let open = try read(bytes)
        expectTrue(
            open.texts == texts && open.warnings.first?.contains("its latest changes are missing") == true)
    }

    @Test func whatIsMissingIsNamed() throws {
        let fixture = try VectorFixture()
        let path = try fixture.write("b.shp", "ESRI Shapefile", epsg: 32633, [("b", [Self.square])])
        var shape = try parts(path)
        try expectEqual(read(shape.filter { ["shp", "prj"].contains($0.key) }).warnings.count, 1)
        shape["prj"] = nil
        #expect(failure(shape).contains("upload the .prj file together with the .shp file"))
        shape["shp"]?.removeLast(80)
        #expect(failure(shape).contains("export it again"))
        let many = try fixture.write(
            "c.gpkg", "GPKG", epsg: 32633, [("c", Array(repeating: Self.square, count: 4))])
        #expect(failure(try parts(many)).contains("it has 4 features, more than 3; export only those"))
        #expect(
            failure(["gpkg": Array("SQLite format 3\0".utf8) + [UInt8](repeating: 7, count: 900)]).contains(
                "it is damaged or incomplete"))
        let raster = fixture.folder + "/d.gpkg"
        let tiles = GDALCreate(GDALGetDriverByName("GPKG"), raster, 8, 8, 1, GDALByte, nil)
        var corner = [15.0, 0.1, 0, 47, 0, -0.1]
        GDALSetGeoTransform(tiles, &corner)
        GDALClose(tiles)
        #expect(failure(try parts(raster)).contains("no layer with points, lines or polygons"))
    }

    /// The header of a .dbf without columns, and its records.
    private func dbf(_ texts: [UInt8], driver: UInt8 = 0) -> [UInt8] {
        var header = [UInt8](repeating: 0, count: 33)
        (header[8], header[29]) = (33, driver)
        return header + texts
    }

    @Test func encodingsAreSeenInTheTexts() {
        let (unicode, western): ([UInt8], [UInt8]) = (
            Array("Grüner See, Ötscher, 5 €".utf8), [0x47, 0xFC, 0x96]
        )
        func name(_ texts: [UInt8], _ cpg: String?, driver: UInt8 = 0) -> String? {
            DbfEncoding(dbf: dbf(texts, driver: driver), cpg: cpg.map { Array($0.utf8) }).name
        }
        for cpg in [nil, "1252\n", "UTF-8", "ISO-8859-1"] {
            expectTrue(name(unicode, cpg) == "UTF-8" && name(western, cpg) == "CP1252")
        }
        expectTrue(name(western, "CP1250") == nil && name(western, nil, driver: 0xC8) == nil)
        expectEqual(name(Array("Graz".utf8), nil), nil)
        #expect(DbfEncoding(dbf: dbf(western), cpg: nil).isGuess)
        #expect(!DbfEncoding(dbf: dbf(western, driver: 0x57), cpg: nil).isGuess)
    }
}

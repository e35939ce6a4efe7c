import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Formats
@testable import Projection
@testable import Writers

/// Tests the sidecar files of outputs: world files, GDAL's `.aux.xml` and QGIS styles.
struct SideCarTests {
    @Test func aWorldFileNamesTheCentreOfTheFirstPixel() {
        let grid = Grid(
            crs: CRS("EPSG:32633"), originX: 499_980, originY: 5_200_020, pixelWidth: 10, pixelHeight: 20,
            columns: 3, rows: 2)
        expectEqual(WorldFile.lines(for: grid), "10\n0\n0\n-20\n499985\n5200010\n")
    }

    private static let numbers: [(Double, String)] = [
        (8.983152841195215e-05, "0.00008983152841195215"), (-1e-7, "-0.0000001"), (0, "0"), (-0.5, "-0.5"),
        (1e22, "10000000000000000000000"), (-1.25e17, "-125000000000000000"), (123.456, "123.456"),
        (1.5e300, "15" + String(repeating: "0", count: 299)),
        (.leastNonzeroMagnitude, "0." + String(repeating: "0", count: 323) + "5"),
    ]

    @Test(arguments: numbers)
    func numbersHaveNoExponent(value: Double, text: String) {
        expectEqual(WorldFile.decimal(value), text)
        expectEqual(Double(text), value)
    }

    @Test func randomNumbersRoundTripExactly() {
        var numbers = TestRandom(state: 11)
        for _ in 0..<5000 {
            let value = Double(bitPattern: numbers.next())
            guard value.isFinite else { continue }
            let text = WorldFile.decimal(value)
            expectTrue(Double(text) == value && !text.contains("e"))
        }
    }

    /// GDAL reads the position and CRS of a PNG from its sidecar files.
    @Test(arguments: ["EPSG:32760", "EPSG:4326"]) func gdalReadsTheSideCars(name: String) throws {
        let folder = try TestFolder()
        try PngWriterTests.write([1, 2, 3, 4, 5, 6], 3, 2, to: folder, name: "a.png")
        let grid = Grid(
            crs: CRS(name), originX: 170.25, originY: -41.5, pixelWidth: 1.0 / 1024, pixelHeight: 1.0 / 512,
            columns: 3, rows: 2)
        let path = folder.path + "/a.png"
        try WorldFile.lines(for: grid).write(
            toFile: folder.path + "/a.pgw", atomically: true, encoding: .utf8)
        var request = MosaicRequest()
        request.indices = ["ndvi"]
        try WorldFile.auxiliaryXML(for: grid.crs, of: OutputLayer.resolve(request)[0]).write(
            toFile: path + ".aux.xml", atomically: true, encoding: .utf8)
        // Tests of other suites read with GDAL's side-car metadata off, as the program does.
        CPLSetThreadLocalConfigOption("GDAL_PAM_ENABLED", "YES")
        CPLSetThreadLocalConfigOption("GDAL_DISABLE_READDIR_ON_OPEN", "NO")
        defer {
            CPLSetThreadLocalConfigOption("GDAL_PAM_ENABLED", nil)
            CPLSetThreadLocalConfigOption("GDAL_DISABLE_READDIR_ON_OPEN", nil)
        }
        let dataset = try Dataset(opening: path)
        var transform = [Double](repeating: 0, count: 6)
        expectEqual(GDALGetGeoTransform(dataset.handle, &transform), CE_None)
        let (width, height): (Double, Double) = (1 / 1024, 1 / 512)
        expectEqual(transform, [170.25, width, 0, -41.5, 0, -height])
        let expected = OSRNewSpatialReference(try GeoKeys.wkt(of: grid.crs))
        defer { OSRRelease(expected) }
        OSRSetAxisMappingStrategy(expected, OAMS_TRADITIONAL_GIS_ORDER)
        expectEqual(OSRIsSame(GDALGetSpatialRef(dataset.handle), expected), 1)
        // The first and the last colour stand for the ends of the range.
        let band = GDALGetRasterBand(dataset.handle, 1)
        let (scale, offset) = (GDALGetRasterScale(band, nil), GDALGetRasterOffset(band, nil))
        expectTrue(abs(scale + offset + 1) < 1e-12 && abs(255 * scale + offset - 1) < 1e-12)
    }

    @Test func theStyleIsXMLWithTheAnchorsAtTheirValues() throws {
        let style = QgisStyle.xml(palette: Colormap.rdylgn.palette, range: ValueRange(low: -1, high: 1))
        let root = try unwrap(CPLParseXMLString(style))
        defer { CPLDestroyXMLNode(root) }
        expectEqual(text(root, "=qgis.pipe.rasterrenderer.type"), "singlebandpseudocolor")
        expectEqual(text(root, "=qgis.pipe.rasterrenderer.classificationMin"), "-1.0")
        let shader = "=qgis.pipe.rasterrenderer.rastershader.colorrampshader"
        expectEqual(text(root, shader + ".colorRampType"), "INTERPOLATED")
        expectEqual(text(root, shader + ".item.value"), "-1.0")
        expectEqual(text(root, shader + ".item.color"), "#a50026")
        #expect(style.contains("<item value=\"0.0\" label=\"0\" color=\"#fefebd\" alpha=\"255\"/>"))
        #expect(style.contains("<item value=\"1.0\" label=\"1\" color=\"#006837\" alpha=\"255\"/>"))
    }

    private func text(_ node: UnsafeMutablePointer<CPLXMLNode>, _ path: String) -> String? {
        CPLGetXMLValue(node, path, nil).map { String(cString: $0) }
    }
}

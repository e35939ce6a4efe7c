import CGDAL
import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Formats
@testable import Projection
@testable import Writers

/// Tests the metadata, georeferencing and statistics of the Cloud Optimized GeoTIFFs that we write.
struct CogImageTests {
    @Test func gdalFindsDescriptionStatisticsAndItemsWithMarkup() throws {
        let image = TestImage(columns: 600, rows: 40, seed: 1) { x, _ in x >= 150 }
        let folder = try TestFolder()
        let formula = "(nir - red) / (nir + red) < 1 & \"x\" > 'y' &amp;\u{1}"
        try image.writeCog(to: folder, name: "a.tif", items: [("FORMULA", formula), ("A\"B", "1")])
        let dataset = try Dataset(opening: folder.path + "/a.tif")
        let band = try dataset.band(1)
        expectEqual(String(cString: GDALGetDescription(band)), "ndvi")
        try expectEqual(dataset.metadata("FORMULA"), String(formula.dropLast()))
        try expectEqual(dataset.metadata("A\"B"), "1")
        try expectEqual(dataset.metadata("STATISTICS_VALID_PERCENT", ofBand: true), "75.0")
        var (low, high, average, deviation) = (0.0, 0.0, 0.0, 0.0)
        expectEqual(GDALGetRasterStatistics(band, 0, 0, &low, &high, &average, &deviation), CE_None)
        let valid = image.pixels.filter { !$0.isNaN }.map(Double.init)
        let mean = valid.reduce(0, +) / Double(valid.count)
        let spread = (valid.reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / Double(valid.count)).squareRoot()
        expectTrue(abs(low - valid.min()!) < 1e-7 && abs(high - valid.max()!) < 1e-7)
        expectTrue(abs(average - mean) < 1e-12 && abs(deviation - spread) < 1e-9)
        var isSet: Int32 = 0
        expectTrue(GDALGetRasterNoDataValue(band, &isSet).isNaN && isSet == 1)
    }

    /// EPSG codes, a geographic CRS, and WKT without a code.
    @Test(arguments: ["EPSG:32633", "EPSG:4326", "EPSG:3857", "EPSG:2193", "custom"])
    func gdalFindsTheCRSAndThePlace(name: String) throws {
        let custom = """
            PROJCS["Own & 'local'",GEOGCS["WGS 84",DATUM["WGS_1984",SPHEROID["WGS 84",6378137,\
            298.257223563]],PRIMEM["Greenwich",0],UNIT["degree",0.0174532925199433]],\
            PROJECTION["Transverse_Mercator"],PARAMETER["latitude_of_origin",1.5],\
            PARAMETER["central_meridian",17.25],PARAMETER["scale_factor",1],\
            PARAMETER["false_easting",0],PARAMETER["false_northing",0],UNIT["metre",1]]
            """
        let crs = CRS(name == "custom" ? custom : name)
        let folder = try TestFolder()
        let grid = Grid(
            crs: crs, originX: -12.345678901234567, originY: 0.1, pixelWidth: 1e-7, pixelHeight: 2e-5,
            columns: 5,
            rows: 7)
        try folder.stream("a.tif") {
            _ = try CogWriter.write(CogImage(grid: grid, bandName: "a"), to: $0, locate: { _, _, _ in nil })
        }
        let dataset = try Dataset(opening: folder.path + "/a.tif")
        var transform = [Double](repeating: 0, count: 6)
        expectEqual(GDALGetGeoTransform(dataset.handle, &transform), CE_None)
        expectEqual(transform, [-12.345678901234567, 1e-7, 0, 0.1, 0, -2e-5])
        try expectEqual(dataset.metadata("AREA_OR_POINT"), "Area")
        let expected = OSRNewSpatialReference(try GeoKeys.wkt(of: crs))
        defer { OSRRelease(expected) }
        OSRSetAxisMappingStrategy(expected, OAMS_TRADITIONAL_GIS_ORDER)
        expectEqual(OSRIsSame(GDALGetSpatialRef(dataset.handle), expected), 1)
    }

    @Test func anUnknownCRSIsNamed() throws {
        for name in ["EPSG:999999", "nonsense", "/etc/passwd", "", "EPSG:-5"] {
            let error = #expect(throws: RasterError.self) { try GeoKeys.tags(for: CRS(name)) }
            expectEqual(error?.description.hasPrefix("unknown CRS \(name): "), true)
        }
    }

    @Test func levelsEndWhenBothSidesFitInABlock() {
        let sizes = CogLayout(columns: 2049, rows: 600).levels.map { [$0.columns, $0.rows, $0.blockCount] }
        expectEqual(sizes, [[2049, 600, 10], [1025, 300, 3], [513, 150, 2], [257, 75, 1]])
        expectEqual(CogLayout(columns: 512, rows: 512).levels.count, 1)
    }

    @Test func statisticsOfBlocksAddUp() {
        var total = PixelStatistics.none
        total += PixelStatistics([.nan, 1, 2, 4], stride: 2, columns: 2, rows: 2)
        total += PixelStatistics([.nan], stride: 1, columns: 1, rows: 1)
        total += PixelStatistics([-3], stride: 1, columns: 1, rows: 1)
        expectTrue(total.count == 4 && total.minimum == -3 && total.maximum == 4 && total.mean == 1)
        #expect(abs(total.standardDeviation - 6.5.squareRoot()) < 1e-15)
    }

    /// Computing the variance as a difference of two sums would lose all its digits here.
    @Test func aSmallSpreadKeepsItsDigits() {
        let flat = [Float](repeating: 0.502_242_15, count: 600)
        expectEqual(PixelStatistics(flat, stride: 30, columns: 30, rows: 20).standardDeviation, 0)
        var total = PixelStatistics.none
        for block in 0..<8 {
            let values = (0..<600).map { Float(10_000 + block + $0 % 2) }
            total += PixelStatistics(values, stride: 30, columns: 30, rows: 20)
        }
        // The variance of 0 to 7 is 5.25, and that of 0 and 1 is 0.25.
        expectEqual(total.standardDeviation, 5.5.squareRoot())
    }
}

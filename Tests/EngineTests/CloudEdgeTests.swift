import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Engine

/// Tests resampling at the edges of clouds: masked samples must not contribute to a resampled pixel.
struct CloudEdgeTests {
    private let classes = TinyBand([4, 9, 4, 4]).with { $0.type = GDALByte }

    /// Scene b lies half a pixel off, its second sample is a cloud of 90 % reflectance.
    @Test func aCloudDoesNotReachThePixelsBesideIt() throws {
        let trial = try TrialJob()
        try trial.scene("a", ["B08": TinyBand([100, 0, 0, 0])])
        try trial.scene(
            "b",
            [
                "B08": TinyBand([1000, 9000, 3000, 5000]).moved(x: 35, y: 0),
                "SCL": classes.moved(x: 35, y: 0),
            ])
        trial.setFormula("nir")
        let outcome = try trial.run()
        // Pixel 5 lies between cloud and 3000: half its weight is valid, and that is enough.
        #expect(equal(Array(try outcome.values()[3...]), [0.1, .nan, 0.3, 0.4, 0.5], tolerance: 1e-6))
        try expectEqual(outcome.reasons()[4], .masked)
        trial.request.mask = .none
        #expect(equal([try trial.run().values()[5]], [0.6], tolerance: 1e-6))
    }

    /// Each 20 m pixel is the mean of four 10 m pixels.
    @Test func downsamplingIgnoresMaskedPixels() throws {
        let trial = try TrialJob()
        let sky = TinyBand([4, 9, 9, 9], [4, 4, 9, 9]).with { $0.type = GDALByte }
        try trial.scene(
            "a", ["B08": TinyBand([1000, 9000, 8000, 8000], [2000, 3000, 8000, 8000]), "SCL": sky])
        trial.setFormula("nir")
        trial.request.resolution = 20
        let outcome = try trial.run()
        #expect(equal(try outcome.values(), [0.2, .nan], tolerance: 1e-6))
        try expectEqual(outcome.reasons(), [.valid, .masked])
    }

    /// Samples that only the mask buffer covers do not contribute to their neighbours either.
    @Test func aBufferedCloudDoesNotReachThePixelsBesideIt() throws {
        let trial = try TrialJob()
        let haze = TinyBand(columns: 40, rows: 40) { x, _ in x < 10 ? 9000 : x < 14 ? 7000 : 2000 }
        let sky = TinyBand(columns: 20, rows: 20) { x, _ in x < 5 ? 9 : 4 }.with {
            ($0.pixel, $0.type) = (20, GDALByte)
        }
        try trial.scene("a", ["B08": haze, "SCL": sky])
        trial.setFormula("nir")
        trial.request.maskBuffer = 45
        for crs in [nil, "EPSG:32632"] {
            trial.request.crs = crs
            let shown = try trial.run().values().filter { !$0.isNaN }
            expectTrue(shown.count > 900 && shown.allSatisfy { abs($0 - 0.2) < 1e-6 })
        }
    }

    /// A 20 m band loses more pixels beside clouds than a 10 m band. Indices that do not read it keep theirs.
    @Test func anIndexIsTheSameWhateverElseTheJobMakes() throws {
        let trial = try TrialJob()
        let sky = TinyBand(columns: 32, rows: 32) { x, y in (x * 7 + y * 13) % 11 < 3 ? 9 : 4 }
        try trial.scene(
            "a",
            [
                "B08": TinyBand(columns: 64, rows: 64) { x, y in Double(1000 + 50 * x + y) },
                "B11": TinyBand(columns: 32, rows: 32) { x, y in Double(500 + x * y) }.with { $0.pixel = 20 },
                "SCL": sky.with { ($0.pixel, $0.type) = (20, GDALByte) },
            ])
        trial.request.resolution = 15
        trial.setFormula("nir")
        let alone = try trial.run(into: "alone")
        trial.request.expressions.append(NamedExpression(name: "wet", formula: "swir16"))
        let both = try trial.run(into: "both")
        try expectEqual(both.bytes("shown.tif"), alone.bytes("shown.tif"))
        #expect(both.summary.products[1].counts[.masked] > both.summary.products[0].counts[.masked])
    }

    /// The index is undefined where both reflectances are 0, and rounding errors must not give it a value.
    @Test func warpedDarknessHasNoIndex() throws {
        let trial = try TrialJob().unmasked
        let dark = TinyBand(columns: 60, rows: 60) { _, _ in 1000 }
        try trial.scene("a", ["B08": dark, "B04": dark])
        trial.request.offset = -1000
        trial.request.crs = "EPSG:32632"
        trial.request.indices = ["ndvi"]
        let counts = try trial.run().product.counts
        expectTrue(counts[.valid] == 0 && counts[.undefined] > 3000)
    }

    /// The bands may extend half a classification pixel beyond the classification.
    @Test(arguments: [nil, "EPSG:32632"])
    func classesReachTheEdgeOfTheBands(crs: String?) throws {
        let trial = try TrialJob()
        let sky = TinyBand(columns: 20, rows: 20) { x, _ in x == 19 ? 9 : 4 }.with {
            ($0.pixel, $0.type) = (20, GDALByte)
        }
        try trial.scene("a", ["B08": TinyBand(columns: 41, rows: 41) { _, _ in 2000 }, "SCL": sky])
        trial.setFormula("nir")
        trial.request.crs = crs
        let counts = try trial.run().product.counts
        expectTrue(crs != nil || counts[.masked] == 3 * 41)
        #expect((3 * 35...3 * 45).contains(counts[.masked]))
        // On the classification's grid, only a quarter of the last pixel is covered: too little for a value.
        trial.request.resolution = 20
        trial.request.crs = nil
        let coarse = try trial.run().product.counts
        #expect((coarse[.masked], coarse[.nodata], coarse[.valid]) == (2 * 21 - 1, 1, 19 * 21))
    }

    /// A stack of bands has one sample type for all.
    @Test func classesMayHaveAnyIntegerType() throws {
        let trial = try TrialJob()
        let wide = TinyBand([4, 9, 300, 4]).with { $0.type = GDT_UInt16 }
        try trial.scene("a", ["B08": TinyBand([1000, 2000, 3000, 4000]), "SCL": wide])
        trial.setFormula("nir")
        try expectEqual(trial.run().reasons(), [.valid, .masked, .masked, .valid])
    }

    /// Pixels that a file's mask band excludes are nodata, whatever their values.
    @Test(arguments: [["TILED=YES", "COMPRESS=DEFLATE"], []])
    func aFilesOwnMaskCounts(options: [String]) throws {
        let trial = try TrialJob().unmasked
        let band = TinyBand([1000, 2000, 3000, 4000]).with { $0.options = options }
        let path = try trial.scene("a", ["B08": band]) + "/B08.tif"
        let file = try unwrap(GDALOpen(path, GA_Update))
        GDALCreateDatasetMaskBand(file, GMF_PER_DATASET)
        var kept: [UInt8] = [255, 0, 255, 0]
        let mask = GDALGetMaskBand(GDALGetRasterBand(file, 1))
        expectEqual(GDALRasterIO(mask, GF_Write, 0, 0, 4, 1, &kept, 4, 1, GDALByte, 0, 0), CE_None)
        GDALClose(file)
        trial.setFormula("nir")
        try expectEqual(trial.run().reasons(), [.valid, .nodata, .valid, .nodata])
    }

    /// Global rasters count their longitudes from 0 to 360, or past 180.
    @Test(arguments: [-3.0, 357])
    func longitudesMayBeOffsetBy360Degrees(west: Double) throws {
        let trial = try TrialJob().unmasked
        let flat = TinyBand(columns: 20, rows: 20) { _, _ in 3000 }.with {
            ($0.crs, $0.left, $0.top, $0.pixel) = ("EPSG:4326", west, 50, 0.001)
        }
        try trial.scene("a", ["B08": flat])
        trial.setFormula("nir")
        trial.request.crs = "EPSG:32630"
        let counts = try trial.run().product.counts
        #expect(counts[.valid] > 300)
    }
}

import CGDAL
import Foundation
import Plans
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Engine
@testable import Files
@testable import Formats
@testable import Projection

/// Tests unusual source files and areas that easily produce wrong pixels.
struct OddSourcesTests {
    /// An interrupted download leaves preallocated zeros at the end of a JP2, and GDAL still decodes it.
    @Test func aJP2ThatEndsInZerosIsNotRead() throws {
        let trial = try TrialJob().unmasked
        let plain = "\(trial.folder)/nir.tif"
        try TinyBand(columns: 700, rows: 64) { x, y in Double(1000 + (x * 7919 + y * 104_729) % 8000) }
            .write(plain)
        let path = "\(trial.folder)/nir.jp2"
        try copy(plain, to: path, driver: "JP2OpenJPEG")
        trial.request.scenes = [path]
        trial.request.bands = ["nir": 1]
        trial.setFormula("nir")
        trial.request.onError = .partial
        try expectEqual(trial.run().product.counts[.valid], 700 * 64)
        var bytes = try Data(contentsOf: URL(filePath: path))
        let last = bytes.endIndex - 2000
        bytes.replaceSubrange(last..., with: Data(count: 2000))
        try bytes.write(to: URL(filePath: path))
        let outcome = try trial.run()
        expectEqual(outcome.product.counts[.readFailed], 700 * 64)
        expectEqual(outcome.summary.failures.first?.contains("the end of the file is empty"), true)
    }

    private func copy(_ path: String, to other: String, driver: String) throws {
        let source = try Dataset(opening: path)
        let copy: GDALDatasetH? = withExtendedLifetime(source) {
            GDALCreateCopy(GDALGetDriverByName(driver), other, source.handle, 0, nil, nil, nil)
        }
        let made = try unwrap(copy)
        GDALClose(made)
    }

    /// GDAL takes an alpha band for a mask in files of two and of four bands only.
    @Test(arguments: 2...5) func anAlphaBandHidesPixels(bands: Int32) throws {
        let trial = try TrialJob().unmasked
        let path = "\(trial.folder)/many.tif"
        GDALRuntime.start()
        let file = try unwrap(
            GDALCreate(GDALGetDriverByName("GTiff"), path, 4, 1, bands, GDT_UInt16, nil))
        var transform = [600_000.0, 10, 0, 5_100_000, 0, -10]
        GDALSetGeoTransform(file, &transform)
        let system = try CoordinateSystem(text: "EPSG:32633")
        withExtendedLifetime(system) { _ = GDALSetSpatialRef(file, system.handle) }
        for number in 1...bands {
            var samples: [UInt16] = number == bands ? [65535, 0, 65535, 0] : [1000, 2000, 3000, 4000]
            let band = GDALGetRasterBand(file, number)
            if number == bands { GDALSetRasterColorInterpretation(band, GCI_AlphaBand) }
            expectEqual(GDALRasterIO(band, GF_Write, 0, 0, 4, 1, &samples, 4, 1, GDT_UInt16, 0, 0), CE_None)
        }
        GDALClose(file)
        trial.request.scenes = [path]
        trial.request.bands = ["nir": 1]
        trial.setFormula("nir")
        try expectEqual(trial.run().reasons(), [.valid, .nodata, .valid, .nodata])
    }

    /// GDAL treats the fourth band of any file as alpha, and rounds fractions to 0 when it reads bytes.
    @Test func aFloatBandThatCountsAsAlphaHidesNothingButZero() throws {
        let trial = try TrialJob().unmasked
        let path = "\(trial.folder)/two.tif"
        GDALRuntime.start()
        let file = try unwrap(GDALCreate(GDALGetDriverByName("GTiff"), path, 4, 1, 2, GDT_Float32, nil))
        var transform = [600_000.0, 10, 0, 5_100_000, 0, -10]
        GDALSetGeoTransform(file, &transform)
        let system = try CoordinateSystem(text: "EPSG:32633")
        withExtendedLifetime(system) { _ = GDALSetSpatialRef(file, system.handle) }
        for (number, values) in [[0.1, 0.2, 0.3, 0.4], [0.6, 0.3, 0.001, 0]].enumerated() {
            let band = GDALGetRasterBand(file, Int32(number + 1))
            if number == 1 { GDALSetRasterColorInterpretation(band, GCI_AlphaBand) }
            var samples = values.map(Float.init)
            expectEqual(GDALRasterIO(band, GF_Write, 0, 0, 4, 1, &samples, 4, 1, GDT_Float32, 0, 0), CE_None)
        }
        GDALClose(file)
        trial.request.scenes = [path]
        trial.request.bands = ["red": 1]
        trial.setFormula("red")
        try expectEqual(trial.run().reasons(), [.valid, .valid, .valid, .nodata])
    }

    /// Sparse blocks are nodata, although GDAL returns zeros for them.
    @Test func blocksThatAFloatFileLeavesOutAreNoData() throws {
        let trial = try TrialJob().unmasked
        let band = TinyBand(columns: 300, rows: 200) { x, _ in x < 128 ? 0 : 0.5 }.with {
            $0.type = GDT_Float32
            $0.options = ["TILED=YES", "BLOCKXSIZE=128", "BLOCKYSIZE=128", "SPARSE_OK=TRUE"]
        }
        try trial.scene("a", ["B08": band])
        trial.setFormula("nir + 1")
        let counts = try trial.run().product.counts
        expectTrue(counts[.nodata] == 128 * 200 && counts[.valid] == 172 * 200)
    }

    /// Web Mercator ends at 180°, so the mosaic would span the globe.
    @Test func aMosaicAcrossTheAntimeridianIsRefusedWhereItsCRSEnds() throws {
        let trial = try TrialJob().unmasked
        let scene = TinyBand(columns: 200, rows: 20) { _, _ in 3000 }.with {
            ($0.crs, $0.left, $0.top, $0.pixel) = ("EPSG:4326", 179.99, 10, 0.0001)
        }
        try trial.scene("a", ["B08": scene])
        trial.setFormula("nir")
        trial.request.crs = "EPSG:3857"
        #expect(thrownMessage { try trial.job() }.contains("crosses the 180° meridian, where EPSG:3857 ends"))
        trial.request.area = Area(west: 179.992, south: 9.999, east: 179.998, north: 9.9995)
        #expect(try trial.run().product.counts[.valid] > 200)
        (trial.request.area, trial.request.crs) = (nil, "EPSG:32601")
        #expect(try trial.job().plan.grid.columns < 250)
    }

    /// RFC 7946, 3.1.9: an area across 180° is cut there in two.
    @Test(arguments: ["EPSG:4326", "EPSG:32660"]) func aClipAcrossTheAntimeridianIsOneArea(crs: String) throws
    {
        let trial = try TrialJob().unmasked
        let corner = try unwrap(
            try CoordinateTransform(from: .wgs84, to: CRS(crs)).transform(x: 179.99, y: 10))
        let isInDegrees = crs == "EPSG:4326"
        try trial.scene(
            "a",
            [
                "B08": TinyBand(columns: 200, rows: 20) { _, _ in 3000 }.with {
                    ($0.crs, $0.left, $0.top) = (crs, corner.x, corner.y)
                    $0.pixel = isInDegrees ? 0.0001 : 11
                }
            ])
        trial.setFormula("nir")
        let halves = [(179.995, 180.0), (-180.0, -179.995)].map { west, east in
            "[[[\(west),9],[\(east),9],[\(east),11],[\(west),11],[\(west),9]]]"
        }
        let path = "\(trial.folder)/clip.geojson"
        try "{\"type\":\"MultiPolygon\",\"coordinates\":[\(halves.joined(separator: ","))]}".write(
            toFile: path, atomically: true, encoding: .utf8)
        trial.request.clip = path
        let outcome = try trial.run()
        let columns = outcome.summary.columns
        let row = try outcome.reasons()[..<columns].enumerated().filter { $0.element == .valid }.map(\.offset)
        // 0.01° at 10° north are 1096 m.
        expectTrue(abs(row.count - 100) <= (isInDegrees ? 1 : 2) && row.last! - row.first! == row.count - 1)
        #expect(columns - row.count <= 3, "the clip crops the mosaic")
    }

    /// A raster around the globe has its seam somewhere, and an area may lie across it.
    @Test(arguments: [(-180.0, 170.0, -170.0), (0, -10, 10)])
    func anAreaAcrossTheSeamOfAGlobalRasterIsWhole(left: Double, west: Double, east: Double) throws {
        let trial = try TrialJob().unmasked
        let globe = TinyBand(columns: 360, rows: 20) { x, _ in Double(1000 + x) }.with {
            ($0.crs, $0.left, $0.top, $0.pixel) = ("EPSG:4326", left, 10, 1)
        }
        try trial.scene("a", ["B08": globe])
        trial.setFormula("nir")
        trial.request.area = Area(west: west, south: -9, east: east, north: 9)
        let outcome = try trial.run()
        #expect((outcome.summary.columns, outcome.summary.rows) == (20, 18))
        let first = west - left
        let row = (0..<20).map { Float(1000 + (Int(first) + $0 + 360) % 360) * 1e-4 }
        #expect(try equal(Array(outcome.values()[..<20]), row))
    }

    /// A ring around the globe must not cross itself.
    @Test func theOutlineOfAGlobalMosaicIsABox() throws {
        let trial = try TrialJob().unmasked
        let globe = TinyBand(columns: 36, rows: 18) { x, _ in Double(1000 + x) }.with {
            ($0.crs, $0.left, $0.top, $0.pixel) = ("EPSG:4326", 0, 90, 10)
        }
        try trial.scene("a", ["B08": globe])
        trial.setFormula("nir")
        let item = try JSONSerialization.jsonObject(with: trial.run().bytes("mosaic.json")) as? [String: Any]
        let outline = (item?["geometry"] as? [String: Any])?["coordinates"] as? [[[Double]]]
        expectEqual(outline, [[[-180, -90], [180, -90], [180, 90], [-180, 90], [-180, -90]]])
    }

    /// Means of many equal samples are that sample.
    @Test func averagesOverLargeCellsAreExact() throws {
        let trial = try TrialJob().unmasked
        try trial.scene("a", ["B08": TinyBand(columns: 1000, rows: 1000) { _, _ in 16_001 }])
        trial.setFormula("nir")
        trial.request.range = ValueRange(low: 0, high: 10)
        trial.request.resolution = 10_000
        try expectEqual(trial.run().values(), [Float(16_001) * 1e-4])
    }

    /// GDAL opens the files of a VRT while it reads, and their masks count then, too.
    @Test func aMaskBesideAFileBehindAVRTCounts() throws {
        let trial = try TrialJob().unmasked
        let path = "\(trial.folder)/nir.tif"
        try TinyBand([1000, 2000, 3000, 4000]).write(path)
        let file = try unwrap(GDALOpen(path, GA_Update))
        GDALRuntime.with("GDAL_TIFF_INTERNAL_MASK", "NO") {
            GDALCreateDatasetMaskBand(file, GMF_PER_DATASET)
            var kept: [UInt8] = [255, 0, 255, 0]
            let mask = GDALGetMaskBand(GDALGetRasterBand(file, 1))
            expectEqual(GDALRasterIO(mask, GF_Write, 0, 0, 4, 1, &kept, 4, 1, GDALByte, 0, 0), CE_None)
            GDALClose(file)
        }
        #expect(FileManager.default.fileExists(atPath: path + ".msk"))
        let vrt = "\(trial.folder)/nir.vrt"
        try copy(path, to: vrt, driver: "VRT")
        trial.request.scenes = [vrt]
        trial.request.bands = ["nir": 1]
        trial.setFormula("nir")
        try expectEqual(trial.run().reasons(), [.valid, .nodata, .valid, .nodata])
    }

    /// Near 180°, the longitude of a point one kilometre east wraps around.
    @Test func theMaskBufferHoldsBesideTheAntimeridian() throws {
        let trial = try TrialJob()
        let corner = try unwrap(
            try CoordinateTransform(from: .wgs84, to: CRS("EPSG:32660")).transform(x: 179.99, y: 10))
        try trial.scene(
            "a",
            [
                "B08": TinyBand(columns: 64, rows: 64) { _, _ in 3000 }.with {
                    ($0.crs, $0.left, $0.top) = ("EPSG:32660", corner.x.rounded(), corner.y.rounded())
                }
            ])
        trial.setFormula("nir")
        trial.request.maskBuffer = 100
        #expect(abs(try trial.job().plan.rules.maskBuffer - 10) < 0.05)
    }

    /// A metre of web mercator is half a metre on the ground at 60° north.
    @Test func theMaskBufferIsMeasuredOnTheGround() throws {
        let trial = try TrialJob()
        let flat = TinyBand(columns: 64, rows: 64) { _, _ in 3000 }.with {
            ($0.crs, $0.left, $0.top, $0.pixel) = ("EPSG:3857", 1_000_000, 8_400_378, 20)
        }
        try trial.scene("a", ["B08": flat])
        trial.setFormula("nir")
        trial.request.maskBuffer = 100
        #expect(abs(try trial.job().plan.rules.maskBuffer - 10) < 0.05)
    }
}

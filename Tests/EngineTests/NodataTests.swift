import CGDAL
import Foundation
import Plans
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Engine
@testable import Files
@testable import Projection

/// Tests which samples count as nodata (Radiometry.md, Nodata and zero).
struct NodataTests {
    /// Writes rows of bands into one file and makes it the only scene.
    private func stack(
        _ trial: TrialJob, _ bands: [(name: String, samples: [Double])], _ type: GDALDataType,
        nodata: Double? = nil, alpha: Int? = nil, fileMask: [UInt8]? = nil
    ) throws {
        GDALRuntime.start()
        let path = "\(trial.folder)/stack.tif"
        let columns = Int32(bands[0].samples.count)
        let file = try unwrap(
            GDALCreate(GDALGetDriverByName("GTiff"), path, columns, 1, Int32(bands.count), type, nil))
        defer { GDALClose(file) }
        var transform = [600_000.0, 10, 0, 5_100_000, 0, -10]
        GDALSetGeoTransform(file, &transform)
        let crs = try CoordinateSystem(text: "EPSG:32633")
        withExtendedLifetime(crs) { _ = GDALSetSpatialRef(file, crs.handle) }
        for (index, content) in bands.enumerated() {
            let band = GDALGetRasterBand(file, Int32(index + 1))
            if let nodata { GDALSetRasterNoDataValue(band, nodata) }
            if index + 1 == alpha { GDALSetRasterColorInterpretation(band, GCI_AlphaBand) }
            GDALSetDescription(band, content.name)
            try write(content.samples, GDT_Float64, to: band)
        }
        if let fileMask {
            expectEqual(GDALCreateDatasetMaskBand(file, GMF_PER_DATASET), CE_None)
            try write(fileMask, GDALByte, to: GDALGetMaskBand(GDALGetRasterBand(file, 1)))
        }
        trial.request.scenes = [path]
    }

    private func write<T: BitwiseCopyable>(
        _ samples: [T], _ type: GDALDataType, to band: GDALRasterBandH?
    ) throws {
        var samples = samples
        let count = Int32(samples.count)
        let done = samples.withUnsafeMutableBytes {
            GDALRasterIO(band, GF_Write, 0, 0, count, 1, $0.baseAddress, count, 1, type, 0, 0)
        }
        guard done == CE_None else { throw RasterError("the test cannot write a band") }
    }

    /// Water in HLS, MODIS and DEA: reflectance around 0, and −9999 where there is none.
    @Test func zeroIsAValueWhereTheFileNamesAnother() throws {
        let trial = try TrialJob().unmasked
        trial.request.indices = ["ndwi"]
        try stack(
            trial, [("green", [300, 300, 300, -9999, 0]), ("nir", [100, 0, -5, 100, 100])], GDT_Int16,
            nodata: -9999)
        let outcome = try trial.run()
        #expect(equal(try outcome.values(), [0.5, 1, 1, .nan, -1]))
        try expectEqual(outcome.reasons(), [.valid, .valid, .valid, .nodata, .valid])
    }

    /// GDAL takes the fourth band of an 8-bit file for alpha, here near infrared.
    @Test func anAerialImageIsFilledWhereAllItsBandsAreZero() throws {
        let trial = try TrialJob().unmasked
        try stack(
            trial,
            [
                ("red", [100, 0, 50, 0, 0]), ("green", [90, 40, 60, 0, 9]), ("blue", [80, 30, 70, 0, 0]),
                ("nir", [200, 60, 0, 0, 0]),
            ], GDALByte)
        let outcome = try trial.run()
        #expect(equal(try outcome.values(), [1 / 3, 1, -1, .nan, .nan]))
        try expectEqual(outcome.reasons(), [.valid, .valid, .valid, .nodata, .undefined])
    }

    /// The aerial image is stored as one file per band here.
    @Test func filesBesideTellDarkPixelsFromFill() throws {
        let trial = try TrialJob().unmasked
        let bands: [String: [Double]] = [
            "red": [100, 0, 50, 0, 0], "green": [90, 40, 60, 0, 9], "blue": [80, 30, 70, 0, 0],
            "nir": [200, 60, 0, 0, 0],
        ]
        try trial.scene("flight", bands.mapValues { TinyBand($0, type: GDALByte) })
        let outcome = try trial.run()
        #expect(equal(try outcome.values(), [1 / 3, 1, -1, .nan, .nan]))
        try expectEqual(outcome.reasons(), [.valid, .valid, .valid, .nodata, .undefined])
    }

    @Test func whereAMaskSaysSoZeroIsAValue() throws {
        let trial = try TrialJob().unmasked
        let bands = [("red", [100.0, 0, 50]), ("nir", [200, 60, 70])]
        try stack(trial, bands + [("", [255, 255, 0])], GDALByte, alpha: 3)
        #expect(equal(try trial.run(into: "alpha").values(), [1 / 3, 1, .nan]))
        try stack(trial, bands, GDALByte, fileMask: [255, 255, 0])
        #expect(equal(try trial.run(into: "mask").values(), [1 / 3, 1, .nan]))
    }

    /// Archives that subtracted the offset of 1000 have dark pixels at 0 in individual bands.
    @Test func aZeroInOneBandOfSentinel2IsCountedApart() throws {
        for (offset, lone) in [(0.0, Reason.undefined), (-1000, .nodata)] {
            let trial = try TrialJob().unmasked
            try trial.scene("a", ["B04": TinyBand([0, 1500, 0]), "B08": TinyBand([2000, 2000, 0])])
            trial.request.offset = offset
            try expectEqual(trial.run().reasons(), [lone, .valid, .nodata])
        }
    }

    @Test func landsatsAndHLSsFlagsMaskAsSCLDoes() throws {
        let landsat = "LC08_L2SP_033032_20231008_20231017_02_T1"
        let hls = "HLS.S30.T33TWM.2023227T095031.v2.0"
        let sensors: [(names: [String], flags: [Double], type: GDALDataType)] = [
            // Clear, cloud, shadow, dilated cloud, cirrus, snow, fill.
            (
                ["_SR_B3", "_SR_B6", "_QA_PIXEL"].map { landsat + $0 },
                [21_824, 22_280, 23_888, 21_826, 54_596, 30_048, 1], GDT_UInt16
            ),
            ([".B03", ".B11", ".Fmask"].map { hls + $0 }, [0, 2, 8, 4, 1, 16, 255], GDALByte),
        ]
        let samples = TinyBand([20_000, 20_000, 20_000, 20_000, 20_000, 20_000, 20_000])
        for (names, flags, type) in sensors {
            let trial = try TrialJob()
            let mask = TinyBand(flags, type: type).with { $0.nodata = flags[6] }
            try trial.scene("a", [names[0]: samples, names[1]: samples, names[2]: mask])
            trial.request.indices = ["ndsi"]
            let hidden: [Reason] = [.valid, .masked, .masked, .masked, .masked, .valid, .masked]
            try expectEqual(trial.run().reasons(), hidden)
            trial.request.mask = .classes([8, 11])
            trial.request.indices = []
            trial.request.expressions = [NamedExpression(name: "x", formula: "green")]
            trial.request.range = ValueRange(low: 0, high: 1)
            let named: [Reason] = [.valid, .valid, .valid, .masked, .valid, .masked, .valid]
            try expectEqual(trial.run(into: "named").reasons(), named)
        }
    }

    /// An item lists more bands than were downloaded.
    @Test func aBandFromTheNetworkIsAnnouncedAndMissedByName() throws {
        let trial = try TrialJob().unmasked
        trial.request.indices = ["ndsi"]
        let server = try MockServer(serving: trial.folder)
        let item = """
            {"type": "Feature", "id": "a", "collection": "sentinel-2-l2a", "properties": {}, "assets": {
             "green": {"href": "B03.tif"}, "swir16": {"href": "\(server.address)/far/B11.tif"}}}
            """
        let path = try trial.scene("a", ["B03": TinyBand([3000, 3000])], item: item)
        let missing = thrownMessage { try trial.job() }
        #expect(missing.contains("no swir16 file"))
        #expect(missing.contains("download \(server.address)/far/B11.tif into the folder"))
        try trial.scene("far", ["B11": TinyBand([1000, 1000])])
        trial.request.scenes = [path]
        let job = try trial.job()
        #expect(
            job.plan.scenes[0].warnings.contains(
                "swir16 is not in the folder; reading it from \(server.address)/far/B11.tif"))
        #expect(equal(try trial.run().values(), [0.5, 0.5]))
    }
}

import TestSupport
import Testing

@testable import Requests

/// Tests when a sample of 0 is a valid value and when it is nodata (Radiometry.md, Nodata and zero).
struct ZeroMeaningTests {
    private func meaning(
        _ sensor: Scene.Sensor, _ sample: SampleType, nodata: Double? = nil, hasMask: Bool = false,
        bands: Int = 4, isOffsetTaken: Bool = false
    ) -> ZeroMeaning? {
        ZeroMeaning(
            sensor: sensor, sample: sample, nodata: nodata, isOffsetTaken: isOffsetTaken,
            hasMask: hasMask, bandCount: bands)
    }

    @Test func sentinel2IgnoresTheFilesNodataForZero() {
        expectEqual(meaning(.sentinel2, .uint16, nodata: 7), nil)
        expectEqual(meaning(.sentinel2, .uint16, hasMask: true), nil)
        expectEqual(meaning(.sentinel2, .uint16, nodata: 65_535, isOffsetTaken: true), .dark)
        expectEqual(meaning(.earthDaily, .uint16, nodata: 7), nil)
        // This case is Sentinel-2 data that a third party harmonised and atmospherically corrected.
        expectEqual(meaning(.sentinel2, .int16, nodata: -9999), .value)
    }

    @Test func zeroIsAValueWhereTheFileNamesAnother() {
        expectEqual(meaning(.plain, .int16, nodata: -28_672), .value)
        expectEqual(meaning(.landsat, .int16, nodata: -9999, hasMask: true), .masked)
        expectEqual(meaning(.landsat, .uint16, nodata: 0), nil)
        expectEqual(meaning(.landsat, .uint16), nil)
        expectEqual(meaning(.plain, .uint16, nodata: -9999), nil, "no sample of 16 bits can be −9999")
        expectEqual(meaning(.plain, .float32, nodata: -9999), nil)
    }

    @Test func eightBitsWithoutNodataAreFilledWithZerosInAllBands() {
        expectEqual(meaning(.plain, .uint8), .fill)
        expectEqual(meaning(.plain, .uint8, hasMask: true), .masked)
        expectEqual(meaning(.plain, .uint8, bands: 1), nil)
        expectEqual(meaning(.plain, .uint8, nodata: 255), .value)
    }

    @Test func aBandListsWhatIsNoData() {
        var band = TinyPlan.band("/a", TinyPlan.grid(1, 1))
        band.nodata.value = 7
        expectEqual(band.missing, [0, 7, 65_535])
        band.nodata.zero = .value
        expectEqual(band.missing, [7])
    }
}

/// Tests the mapping of quality flags to Sentinel-2 scene classes.
struct QualityFlagsTests {

    /// Values as the USGS guide lists them for Landsat 8 and 9.
    @Test func flagsCountAsTheClassesThatMeanTheSame() {
        let landsat = [
            (1, 0), (21_824, 5), (21_826, 8), (21_888, 6), (21_952, 6), (22_280, 9), (23_888, 3),
            (30_048, 11),
            (54_596, 10), (0, 0),
        ]
        expectEqual(QualityFlags.qaPixel.sclClasses(landsat.map(\.0)), landsat.map(\.1))
        let hls = [(255, 0), (0, 5), (2, 9), (4, 8), (8, 3), (16, 11), (32, 6), (192, 5), (194, 9), (1, 10)]
        expectEqual(QualityFlags.fmask.sclClasses(hls.map(\.0)), hls.map(\.1))
        let first = [(1, 0), (66, 5), (68, 6), (72, 3), (80, 11), (96, 9), (834, 10)]
        expectEqual(QualityFlags.pixelQA.sclClasses(first.map(\.0)), first.map(\.1))
    }

    @Test func aClassIsNamedByWhatItWasMadeOf() {
        expectEqual(CloudMask.describe(8, isDecoded: true), "8 near cloud")
        expectEqual(CloudMask.describe(5, isDecoded: true), "5 clear")
        expectEqual(CloudMask.describe(5, isDecoded: false), "5 bare")
        expectEqual(CloudMask.describe(200, isDecoded: false), "200 unknown")
    }
}

extension QualityFlags {
    fileprivate func sclClasses(_ samples: [Int]) -> [Int] {
        let ranks = coding.ranks(in: nil)
        return samples.map { Int(coding.classes[Int(ranks[$0])]) }
    }
}

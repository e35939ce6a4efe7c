import Requests
import TestSupport
import Testing

@testable import Formats
@testable import Products

/// Tests inferring a scene's reflectance scale and fill value from its pixels (Radiometry.md, Inferring the
/// unit).
struct ReflectanceDistributionTests {
    private func numbers(_ red: [Double], _ nir: [Double], isInteger: Bool = true) throws
        -> ReflectanceDistribution
    {
        func band(_ values: [Double]) -> SampledValues {
            SampledValues(
                BandSample(columns: values.count, rows: 1, values: values), nodata: nil, isInteger: isInteger)
        }
        return try unwrap(ReflectanceDistribution(["red": band(red), "nir": band(nir)]))
    }

    private func corrected(
        _ numbers: ReflectanceDistribution, _ scale: Double, _ sensor: Scene.Sensor = .plain
    ) throws
        -> Double?
    {
        let claimed = Radiometry(scale: scale, offset: 0, origin: .assumed)
        return try numbers.correction(of: claimed, sensor, in: "x")?.scale
    }

    /// Dark water scaled by 10,000 has values as small as land reflectance in per cent.
    @Test func aLakeIsNotInPerCent() throws {
        try expectEqual(corrected(numbers([31, 35, 40], [8, 10, 12]), 1e-4), nil)
        try expectEqual(corrected(numbers([0.003, 0.004], [0.001, 0.002], isInteger: false), 1), nil)
        try expectEqual(corrected(numbers([5, 7, 9], [28, 31, 35]), 1e-4), 0.01)
        try expectEqual(corrected(numbers([5.5, 7.2], [28.1, 31.9], isInteger: false), 1), 0.01)
    }

    @Test func valuesThatFitNoScaleAreRefused() throws {
        let sentence = thrownMessage { try corrected(numbers([3e5, 4e5], [8e5, 9e5], isInteger: false), 1) }
        #expect(sentence.hasPrefix("cannot use scene x: its values, about 900000 in the brightest band"))
    }

    @Test func impossibleReflectanceIsTakenAsFill() {
        func fill(_ values: [Double], nodata: Double? = nil, isInteger: Bool = true) -> Double? {
            let sample = BandSample(columns: values.count, rows: 1, values: values)
            return SampledValues(sample, nodata: nodata, isInteger: isInteger).fill
        }
        expectEqual(fill([300, -9999, -9999, 400]), -9999)
        expectEqual(fill([300, -999, 400]), -999)
        expectEqual(fill([300, -20, 400]), nil)
        expectEqual(fill([0.1, -1, 0.2], isInteger: false), -1)
        expectEqual(fill([0.1, -0.01, 1e20], isInteger: false), 1e20)
        // If the declared nodata value occurs in the file, no other fill value is inferred.
        expectEqual(fill([300, -9999, -999], nodata: -999), nil)
        expectEqual(fill([300, -9999], nodata: 0), -9999)
    }
}

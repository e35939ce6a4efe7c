import CKernels
import TestSupport
import Testing

/// Tests that the single-pass normalised difference kernel gives the same bits and nodata reasons as the
/// general path, which makes five passes over float arrays.
struct DirectDifferenceTests {
    private struct Plane: Equatable {
        var bits: [UInt32]
        var reasons: [UInt8]
    }

    private func general(_ bands: [arb_numbers], _ clamp: Int32, _ mask: [UInt8]?, count: Int) -> Plane {
        let planes = bands.map { band in
            var plane = [Float](repeating: 0, count: count)
            arb_to_float(
                band.samples, band.type, &plane, count, band.nodata.isNaN ? 0 : 1, band.nodata, band.alone)
            return plane
        }
        var (values, reasons) = ([Float](repeating: 0, count: count), [UInt8](repeating: 9, count: count))
        arb_normalised_difference(
            planes[0], planes[1], &values, &reasons, count, bands[0].offset, bands[1].offset, bands[0].factor,
            bands[1].factor, clamp)
        if let mask { arb_hide(mask, &reasons, count) }
        for (band, plane) in zip(bands, planes) where band.is_dark == 1 {
            arb_dark(plane, mask, &reasons, count)
        }
        let kept = zip(values, reasons).map { $1 == 0 ? $0 : .nan }
        return Plane(bits: kept.map(\.bitPattern), reasons: reasons)
    }

    @Test(arguments: 0..<200) func anyBands(seed: Int) {
        var numbers = TestRandom(state: UInt64(seed))
        let (columns, rows) = (Int.random(in: 1...70, using: &numbers), 3)
        let count = columns * rows
        let odd: [UInt16] = [0, 1, 7, 999, 1000, 1001, 32_767, 32_768, 65_036, 65_534, 65_535]
        let samples = (0..<2 * count).map { _ in
            Bool.random(using: &numbers)
                ? odd.randomElement(using: &numbers)! : .random(in: 0...9999, using: &numbers)
        }
        let mask = seed % 3 == 0 ? nil : (0..<count).map { _ in UInt8.random(in: 0...1, using: &numbers) }
        let (clamp, isScaled) = (Int32(seed % 2), seed % 5 == 0)
        samples.withUnsafeBufferPointer { samples in
            let bands = (0..<2).map { band in
                let zero = Int.random(in: 0...2, using: &numbers)
                return arb_numbers(
                    samples: samples.baseAddress! + band * count, stride: columns,
                    nodata: [.nan, 0, 7, 7.5, -500, 65_036, 65_535, -9999].randomElement(using: &numbers)!,
                    offset: [0, -1000, -7272.727].randomElement(using: &numbers)!,
                    factor: isScaled ? [1e-4, 2.75e-5][band] : 1,
                    type: Bool.random(using: &numbers) ? ARB_U16 : ARB_W16, alone: zero == 1 ? 1 : 0,
                    is_dark: zero == 2 ? 1 : 0)
            }
            let expected = general(bands, clamp, mask, count: count)
            for kernel in [arb_direct_difference_base, arb_direct_difference_avx2] {
                var values = [Float](repeating: 0, count: count)
                var reasons = [UInt8](repeating: 9, count: count)
                kernel(bands[0], bands[1], clamp, mask, &values, &reasons, columns, columns, rows)
                expectEqual(Plane(bits: values.map(\.bitPattern), reasons: reasons), expected)
            }
        }
    }
}

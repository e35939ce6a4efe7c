import CKernels
import Foundation
import TestSupport
import Testing

/// Tests that the AVX2 and baseline versions of each pixel kernel give identical bits. The input includes
/// NaN, infinities, zeros of both signs and odd lengths.
@Suite(.enabled(if: arb_has_avx2() == 1, "this processor has no AVX2"))
struct PixelKernelPairTests {
    static let lengths = [1, 2, 7, 8, 9, 15, 16, 17, 31, 64, 100, 513]

    @Test(arguments: lengths) func samplesToFloat(count: Int) {
        var numbers = TestRandom(state: UInt64(count))
        let bytes = (0..<count * 8).map { _ in
            UInt8.random(in: 0...3, using: &numbers) == 0 ? 0 : UInt8(truncatingIfNeeded: numbers.next())
        }
        let types = [ARB_U8, ARB_I8, ARB_U16, ARB_I16, ARB_U32, ARB_I32, ARB_F32, ARB_F64]
        for type in types {
            for (has, nodata) in [(Int32(0), 0.0), (1, 7), (1, -9999), (1, .nan), (1, 1e300), (1, 0.5)] {
                for alone in [Int32(0), 1] {
                    let slow = floats(count) { arb_to_float_base(bytes, type, $0, count, has, nodata, alone) }
                    let fast = floats(count) { arb_to_float_avx2(bytes, type, $0, count, has, nodata, alone) }
                    expectEqual(slow, fast, "\(type) \(nodata) \(alone)")
                }
            }
        }
    }

    @Test(arguments: lengths) func normalisedDifference(count: Int) {
        var numbers = TestRandom(state: UInt64(count) + 1)
        let (a, b) = (numbers.randomPixels(count), numbers.randomPixels(count))
        for (offset, factor, clamp) in [(Float(0), Float(1), Int32(1)), (-1000, 1, 0), (-0.5, 2.75e-5, 1)] {
            var (slowReason, fastReason) = (
                [UInt8](repeating: 9, count: count), [UInt8](repeating: 9, count: count)
            )
            let slow = floats(count) {
                arb_normalised_difference_base(a, b, $0, &slowReason, count, offset, 0, factor, 1, clamp)
            }
            let fast = floats(count) {
                arb_normalised_difference_avx2(a, b, $0, &fastReason, count, offset, 0, factor, 1, clamp)
            }
            expectTrue(slow == fast && slowReason == fastReason)
        }
    }

    @Test(arguments: lengths) func accumulation(count: Int) {
        var numbers = TestRandom(state: UInt64(count) + 2)
        let values = (0..<count).map { _ in Float.random(in: -1...1, using: &numbers) }
        let given = (0..<count).map { _ in UInt8.random(in: 0...5, using: &numbers) }
        let had = (0..<count).map { _ in UInt8.random(in: 0...5, using: &numbers) }
        var (sumA, sumB) = ([Double](repeating: 0.25, count: count), [Double](repeating: 0.25, count: count))
        var (countA, countB) = ([Float](repeating: 1, count: count), [Float](repeating: 1, count: count))
        var (reasonA, reasonB) = (had, had)
        let known = zip(values, given).map { $1 == 0 ? $0 : .nan }
        arb_accumulate_base(known, &sumA, &countA, count)
        arb_accumulate_avx2(known, &sumB, &countB, count)
        arb_count_base(known, &countA, count)
        arb_count_avx2(known, &countB, count)
        arb_merge_reasons_base(given, &reasonA, count, 0)
        arb_merge_reasons_avx2(given, &reasonB, count, 0)
        expectTrue(sumA == sumB && countA == countB && reasonA == reasonB)
        for pixel in 0..<count {
            let worst =
                had[pixel] == 5 || given[pixel] == 5
                ? 5
                : min(had[pixel], given[pixel]) == 0
                    ? 0
                    : max(had[pixel], given[pixel])
            expectEqual(reasonA[pixel], worst, "\(had[pixel]) then \(given[pixel])")
            expectEqual(sumA[pixel], 0.25 + (given[pixel] == 0 ? Double(values[pixel]) : 0))
            expectEqual(countA[pixel], (given[pixel] == 0 ? 3 : 1))
        }
    }

    @Test(arguments: lengths) func settling(count: Int) {
        var numbers = TestRandom(state: UInt64(count) + 3)
        let means = (0..<count).map { place in
            let whole = Float(Int.random(in: -100...65_535, using: &numbers))
            return place % 3 == 0 ? whole : place % 3 == 1 ? whole.nextUp.nextUp : whole + 0.25
        }
        for values in [means, numbers.randomPixels(count)] {
            var (slow, fast) = (values, values)
            arb_settle_base(&slow, count)
            arb_settle_avx2(&fast, count)
            expectEqual(slow.map(\.bitPattern), fast.map(\.bitPattern))
        }
    }

    @Test(arguments: lengths, [(1, 1), (2, 3), (5, 2), (18, 4)])
    func medoid(count: Int, size: (layers: Int, depth: Int)) {
        var numbers = TestRandom(state: UInt64(count * 64 + size.layers))
        let (layers, depth) = size
        // Few different samples, so that many sums are equal.
        let samples = (0..<layers * depth * count).map { _ in Float(Int.random(in: 0...6, using: &numbers)) }
        let values = (0..<layers * count).map { place in
            UInt8.random(in: 0...3, using: &numbers) == 0 ? Float.nan : Float(place)
        }
        let scratch = UnsafeMutableRawBufferPointer.allocate(
            byteCount: layers * (depth + 2) * 64, alignment: 64)
        defer { scratch.deallocate() }
        let room = scratch.baseAddress!
        var (chosenA, chosenB) = ([UInt16](repeating: 9, count: count), [UInt16](repeating: 9, count: count))
        values.withUnsafeBufferPointer { values in
            samples.withUnsafeBufferPointer { samples in
                let planes = (0..<layers).map { Optional(values.baseAddress! + $0 * count) }
                let bands = (0..<layers * depth).map { Optional(samples.baseAddress! + $0 * count) }
                let slow = floats(count) {
                    arb_medoid_base(planes, bands, layers, depth, 1, $0, &chosenA, count, room)
                }
                let fast = floats(count) {
                    arb_medoid_avx2(planes, bands, layers, depth, 1, $0, &chosenB, count, room)
                }
                expectTrue(slow == fast && chosenA == chosenB)
                for pixel in 0..<count {
                    let valid = (0..<layers).filter { !values[$0 * count + pixel].isNaN }
                    let sums = valid.map { one in
                        valid.reduce(0) { sum, other in
                            let square = (0..<depth).reduce(0.0) { square, band in
                                let gap =
                                    samples[(one * depth + band) * count + pixel]
                                    - samples[(other * depth + band) * count + pixel]
                                return square + Double(gap * gap)
                            }
                            return sum + Int(square.squareRoot().rounded(.toNearestOrEven))
                        }
                    }
                    let best = sums.min().map { valid[sums.firstIndex(of: $0)!] }
                    expectEqual(chosenA[pixel], UInt16(best.map { $0 + 1 } ?? 0))
                    expectEqual(slow[pixel], (best.map { values[$0 * count + pixel] } ?? .nan).bitPattern)
                }
            }
        }
    }

    @Test(arguments: [(1, 1), (2, 3), (9, 7), (16, 16), (33, 5)]) func bilinear(width: Int, height: Int) {
        var numbers = TestRandom(state: UInt64(width * 64 + height))
        let source = raster(width, height, &numbers)
        let count = 301
        let xs = (0..<count).map { _ in coordinate(width, &numbers) } + [.nan, .infinity, -.infinity, 1e20]
        let ys = (0..<count).map { _ in coordinate(height, &numbers) } + [0, 0, 0, 0]
        let slow = floats(xs.count) {
            arb_bilinear_base(source, width, Int32(width), Int32(height), xs, ys, $0, xs.count)
        }
        let fast = floats(xs.count) {
            arb_bilinear_avx2(source, width, Int32(width), Int32(height), xs, ys, $0, xs.count)
        }
        expectEqual(slow, fast)
        for index in xs.indices {
            let expected = naive(source, width, height, Double(xs[index]), Double(ys[index]))
            expectClose(Float(bitPattern: slow[index]), expected, "(\(xs[index]), \(ys[index]))")
        }
    }

    @Test func eightPixelsAtOnceHaveTheBitsOfEachAlone() {
        var numbers = TestRandom(state: 8)
        let source = raster(90, 70, &numbers)
        let xs = (0..<803).map { Float($0) * 0.1131 - 1 }
        let ys = (0..<803).map { 70 - Float($0) * 0.0877 }
        let alone = xs.indices.flatMap { index in
            floats(1) { arb_bilinear_base(source, 90, 90, 70, [xs[index]], [ys[index]], $0, 1) }
        }
        expectEqual(floats(803) { arb_bilinear_base(source, 90, 90, 70, xs, ys, $0, 803) }, alone)
        expectEqual(floats(803) { arb_bilinear_avx2(source, 90, 90, 70, xs, ys, $0, 803) }, alone)
    }

    @Test func pointsOutsideTheLimitsHaveNoPartInAnExtent() {
        let (xs, ys) = ([.nan, 3, 10, 1, .infinity, 7], [1, 4, 9, -2, 1, 2.5])
        let limits = arb_extent(left: 0, top: 0, right: 10, bottom: 10)
        let found = arb_extent_within(xs, ys, 6, limits)
        expectEqual([found.left, found.top, found.right, found.bottom], [3, 2.5, 7, 4])
        var marks = [UInt8](repeating: 9, count: 6)
        let count = arb_mark_within(xs, ys, 6, limits, &marks)
        expectTrue(count == 3 && marks == [0, 1, 1, 0, 0, 1])
    }

    @Test(arguments: [(1, 1), (2, 3), (9, 7), (17, 16), (33, 5)]) func bilinearRows(width: Int, height: Int) {
        var numbers = TestRandom(state: UInt64(width * 64 + height) + 9)
        let source = raster(width, height, &numbers)
        let count = 77
        let places = (0..<count).map { _ in Int32.random(in: -3...Int32(width) + 2, using: &numbers) }
        let weights = (0..<count).map { _ in Float(Int.random(in: 0...7, using: &numbers)) / 8 }
        var (rowA, rowB) = ([Float](repeating: 0, count: width + 2), [Float](repeating: 0, count: width + 2))
        for y in Int32(-2)...Int32(height) + 1 {
            let down = Float(Int.random(in: 0...7, using: &numbers)) / 8
            let slow = floats(count) {
                arb_bilinear_row_base(
                    source, width, Int32(width), Int32(height), places, weights, y, down, $0, count, &rowA,
                    &rowB)
            }
            let fast = floats(count) {
                arb_bilinear_row_avx2(
                    source, width, Int32(width), Int32(height), places, weights, y, down, $0, count, &rowA,
                    &rowB)
            }
            expectEqual(slow, fast)
            for index in 0..<count {
                let expected = naive(
                    source, width, height, Double(places[index]) + Double(weights[index]),
                    Double(y) + Double(down))
                expectClose(Float(bitPattern: slow[index]), expected, "(\(places[index]), \(y))")
            }
        }
    }

    /// Upsampling by two has a fast path. One more column forces the general path, which gives the same bits.
    @Test(arguments: [(2, -1, 0), (9, -1, -1), (16, 0, 0), (33, 3, 4), (257, -1, 0)])
    func bilinearRowsOfADoubledGrid(width: Int, even: Int32, odd: Int32) {
        var numbers = TestRandom(state: UInt64(width) + 3)
        let source = raster(width, 3, &numbers)
        let pairs = width - Int(max(even, odd, 0))
        let places: [Int32] = (0...pairs).flatMap { [even + Int32($0), odd + Int32($0)] }
        let weights: [Float] = (0...pairs).flatMap { _ in [0.75, 0.25] }
        var (rowA, rowB) = ([Float](repeating: 0, count: width + 2), [Float](repeating: 0, count: width + 2))
        for y in Int32(-1)...3 {
            let (doubled, general) = (2 * pairs, 2 * pairs + 1)
            let slow = floats(general) {
                arb_bilinear_row_base(
                    source, width, Int32(width), 3, places, weights, y, 0.25, $0, general, &rowA, &rowB)
            }
            let fast = floats(doubled) {
                arb_bilinear_row_avx2(
                    source, width, Int32(width), 3, places, weights, y, 0.25, $0, doubled, &rowA, &rowB)
            }
            expectEqual(Array(slow.dropLast()), fast)
        }
    }

    private func floats(_ count: Int, _ fill: (UnsafeMutablePointer<Float>) -> Void) -> [UInt32] {
        var out = [Float](repeating: -7, count: count)
        out.withUnsafeMutableBufferPointer { fill($0.baseAddress!) }
        return out.map(\.bitPattern)
    }

    private func raster(_ width: Int, _ height: Int, _ numbers: inout TestRandom) -> [Float] {
        (0..<width * height).map { _ in
            UInt8.random(in: 0...4, using: &numbers) == 0
                ? .nan : Float.random(in: 0...10_000, using: &numbers)
        }
    }

    /// Returns a coordinate up to two samples outside the raster, in eighths so that weights are exact.
    private func coordinate(_ size: Int, _ numbers: inout TestRandom) -> Float {
        Float(Int.random(in: -16...(size + 2) * 8, using: &numbers)) / 8
    }

    /// Bilinear over the valid of four samples, in double; NaN with less than half of the weight.
    private func naive(_ source: [Float], _ width: Int, _ height: Int, _ x: Double, _ y: Double) -> Double {
        guard x.isFinite, y.isFinite, abs(x) < 1e9 else { return .nan }
        let (left, top) = (Int(x.rounded(.down)), Int(y.rounded(.down)))
        var (sum, weight) = (0.0, 0.0)
        for (dx, dy) in [(0, 0), (1, 0), (0, 1), (1, 1)] {
            let (column, row) = (left + dx, top + dy)
            guard (0..<width).contains(column), (0..<height).contains(row) else { continue }
            let value = Double(source[row * width + column])
            let part = (1 - abs(x - Double(column))) * (1 - abs(y - Double(row)))
            guard !value.isNaN, part > 0 else { continue }
            sum += value * part
            weight += part
        }
        return weight >= 0.5 ? sum / weight : .nan
    }

    private func expectClose(_ found: Float, _ expected: Double, _ what: String) {
        let same = expected.isNaN ? found.isNaN : abs(Double(found) - expected) <= 1e-2
        #expect(same, "\(what): \(found), expected \(expected)")
    }
}

/// Tests the pixel kernels against hand-computed values.
struct PixelKernelTests {
    @Test func zeroHighestAndNodataAreNoNumbers() {
        var out = [Float](repeating: 0, count: 6)
        arb_to_float([UInt16(0), 65_535, 1000, 1, 7, 65_534], ARB_U16, &out, 6, 1, 7, 0)
        expectEqual(TestBits(out), TestBits([.nan, .nan, 1000, 1, .nan, 65_534]))
        arb_to_float([Float(0), 65_535, -9999, .infinity, .nan, 0.5], ARB_F32, &out, 6, 1, -9999, 0)
        expectEqual(TestBits(out), TestBits([0, 65_535, .nan, .nan, .nan, 0.5]))
        arb_to_float([Int16(0), -1, -32_768, 5, 6, 7], ARB_I16, &out, 6, 1, -32_768, 0)
        expectEqual(TestBits(out), TestBits([.nan, -1, .nan, 5, 6, 7]))
    }

    @Test func whereNodataIsAloneZeroAndHighestAreNumbers() {
        var out = [Float](repeating: 0, count: 4)
        arb_to_float([UInt16(0), 65_535, 1000, 7], ARB_U16, &out, 4, 1, 7, 1)
        expectEqual(TestBits(out), TestBits([0, 65_535, 1000, .nan]))
        arb_to_float([Int16(0), -9999, -1, 5], ARB_I16, &out, 4, 1, -9999, 1)
        expectEqual(TestBits(out), TestBits([0, .nan, -1, 5]))
        arb_to_float([UInt8(0), 255, 1, 5], ARB_U8, &out, 4, 0, 0, 1)
        expectEqual(TestBits(out), TestBits([0, 255, 1, 5]))
    }

    @Test func aBandWithoutAValueBesideOneThatHasItIsUndefined() {
        var reasons: [UInt8] = [0, 2, 2, 2, 3]
        arb_dark([1, .nan, 1, 1, 1], [0, 0, 0, 1, 0], &reasons, 5)
        expectEqual(reasons, [0, 2, 4, 2, 3])
    }

    @Test func roundingErrorsOfAMeanSnapToIntegers() {
        var values: [Float] = [1000.00006, 1000.001, 9999.99, 0.5, -5.000001, 0, 3e9, .infinity]
        arb_settle(&values, values.count)
        expectEqual(values, [1000, 1000.001, 9999.99, 0.5, -5, 0, 3e9, .infinity])
    }

    /// Keys' weights at t = 1/2 are −1/16, 9/16, 9/16, −1/16.
    @Test func cubicByHand() {
        let row: [Float] = [100, 200, 400, 1000]
        var out: Float = 0
        arb_cubic(row, 4, 4, 1, [1.5], [0], &out, 1)
        // (−100 + 9 · 200 + 9 · 400 − 1000) / 16 = 268.75
        expectEqual(out, 268.75)
        arb_cubic(row, 4, 4, 1, [2], [0], &out, 1)
        expectEqual(out, 400)
        arb_cubic(row, 4, 4, 1, [-1], [0], &out, 1)
        #expect(out.isNaN, "a whole sample outside has no weight inside")
    }

    @Test func cellsReduceToTheMeanOfTheirValidHalf() {
        let nan = Float.nan
        let source: [Float] = [
            1, 3, nan, nan, 9,
            5, 7, nan, 4, nan,
            8, nan, 2, 2, 6,
        ]
        var out = [Float](repeating: 0, count: 6)
        arb_reduce(source, 5, 5, 3, 0, 0, 2, &out, 3, 3, 2)
        // One of four is too few; cells over the right and lower edge count what lies beyond as missing.
        expectEqual(TestBits(out), TestBits([4, nan, nan, nan, 2, nan]))
        arb_reduce(source, 5, 5, 3, -1, -1, 2, &out, 3, 3, 2)
        expectEqual(TestBits(out), TestBits([nan, nan, nan, 6.5, 4.5, 4]))
    }
}

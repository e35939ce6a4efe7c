import CKernels
import TestSupport
import Testing

@testable import Tables

/// Tests the C kernels of zonal statistics: the fraction of each pixel that a polygon covers, and the packing
/// of weighted values into task results.
struct FieldKernelTests {
    /// Returns the fraction of each of 4 × 3 pixels that the rings cover, row by row.
    private static func coverage(_ rings: [[(Double, Double)]]) -> [[Double]] {
        let (columns, rows) = (4, 3)
        var (x, y, ends) = ([Double](), [Double](), [UInt32]())
        for ring in rings {
            x += ring.map(\.0) + [ring[0].0]
            y += ring.map(\.1) + [ring[0].1]
            ends.append(UInt32(x.count))
        }
        var coverage = [Double](repeating: .nan, count: (columns + 1) * rows)
        _ = arb_field_shares(x, y, ends, ends.count, 0, 0, columns, rows, 1e-6, &coverage)
        return (0..<rows).map { Array(coverage[$0 * (columns + 1)..<$0 * (columns + 1) + columns]) }
    }

    @Test func pixelsAreWeightedByCoverage() {
        expectEqual(
            Self.coverage([[(0.5, 0.25), (2.5, 0.25), (2.5, 2), (0.5, 2)]]),
            [[0.375, 0.75, 0.375, 0], [0.5, 1, 0.5, 0], [0, 0, 0, 0]])
        let triangle = Self.coverage([[(0, 0), (3, 3), (0, 3)]])
        expectEqual(triangle, [[0.5, 0, 0, 0], [1, 0.5, 0, 0], [1, 1, 0.5, 0]])
        let hole = Self.coverage([[(0, 0), (4, 0), (4, 3), (0, 3)], [(1, 1), (1, 2), (1.5, 2), (1.5, 1)]])
        expectEqual(hole, [[1, 1, 1, 1], [1, 0.5, 1, 1], [1, 1, 1, 1]])
    }

    @Test func polygonsMayExtendBeyondTheWindow() {
        let around = [(-10.0, -10.0), (30, -10), (30, 30), (-10, 30)]
        expectEqual(Self.coverage([around]), [[Double]](repeating: [1, 1, 1, 1], count: 3))
        // From (−4, −4) to (8, 8): its edge runs through the corners of pixels.
        expectEqual(
            Self.coverage([[(-4, -4), (8, 8), (-4, 8)]]),
            [
                [0.5, 0, 0, 0], [1, 0.5, 0, 0], [1, 1, 0.5, 0],
            ])
        expectEqual(
            Self.coverage([[(-9, 0), (-1, 0), (-1, 3), (-9, 3)]]),
            [
                [0, 0, 0, 0], [0, 0, 0, 0], [0, 0, 0, 0],
            ])
    }

    @Test func anEdgeBetweenPixelsBringsNoneBeyondIt() {
        // Rounding can put a vertex 2⁻²⁴ of a pixel too far.
        let edge = 2 + 0x1p-24
        expectEqual(
            Self.coverage([[(0, 0), (edge, 0), (edge, 1), (0, 1)]]),
            [
                [1, 1, 0, 0], [0, 0, 0, 0], [0, 0, 0, 0],
            ])
    }

    /// Packs values with their weights and unpacks them.
    private static func repacked(_ pixels: [(Float, Double)]) -> FieldSum? {
        var elements: [UInt64] = []
        let reasons = [UInt8](repeating: 0, count: pixels.count)
        var counts = [Double](repeating: 0, count: 6)
        elements = .init(repeating: 0, count: pixels.count)
        let found = arb_field_gather(
            pixels.map(\.1) + [0], pixels.count, 1, pixels.map(\.0), reasons, pixels.count, &elements, &counts
        )
        var scratch = elements
        arb_field_sort(&elements, &scratch, found)
        var sums = arb_field_sums()
        arb_field_sum(elements, found, &sums)
        var packed = [UInt8](repeating: 0, count: 14 * found)
        let length = arb_field_pack(&elements, found, &packed)
        let record = FieldRecord(
            length: length, weight: sums.weight, mean: sums.mean, deviations: sums.deviations, masked: 0,
            noData: 0, minimum: sums.minimum, maximum: sums.maximum)
        var again = FieldRecord()
        withUnsafeTemporaryAllocation(byteCount: FieldRecord.byteCount, alignment: 4) {
            record.write(to: $0.baseAddress!)
            again = FieldRecord(UnsafeRawBufferPointer($0))
        }
        var sum = FieldSum()
        return again == record && packed[..<length].withUnsafeBytes { sum.add(again, $0) } ? sum : nil
    }

    @Test func quantilesOfEqualWeightsAreTheUsualOnes() throws {
        let few = try unwrap(Self.repacked([(3, 1), (-1, 1), (2, 1), (0, 1), (1, 1)]))
        expectEqual(
            few.quantiles([0.1, 0.25, 0.5, 0.9]).map { ($0 * 1e6).rounded() / 1e6 }, [-0.6, 0, 1, 2.6])
        expectTrue(few.record.mean == 1 && few.record.minimum == -1 && few.record.maximum == 3)
        let one = try unwrap(Self.repacked([(0.3, 0.001)]))
        expectEqual(one.quantiles([0.1, 0.9]), [Double(Float(0.3)), Double(Float(0.3))])
    }

    @Test func manyCloseValuesTakeFewBytesAndKeepTheirQuantiles() throws {
        // The values form two clusters, and the median lies in the gap between them.
        let pixels = (0..<20_000).map { number -> (Float, Double) in
            let noise = Float(number * 7919 % 10_007) / 100_070
            return (number % 2 == 0 ? 0.1 + noise : 0.8 + noise, 1)
        }
        let sum = try unwrap(Self.repacked(pixels))
        #expect(sum.record.length < 5000)
        let sorted = pixels.map { Double($0.0) }.sorted()
        let exact = [0.1, 0.25, 0.5, 0.75, 0.9].map { share -> Double in
            let place = share * Double(sorted.count - 1)
            let below = Int(place)
            return sorted[below] + (place - Double(below)) * (sorted[below + 1] - sorted[below])
        }
        for (estimate, right) in zip(sum.quantiles([0.1, 0.25, 0.5, 0.75, 0.9]), exact) {
            #expect(abs(estimate - right) < 5e-4)
        }
    }

    @Test func damagedValuesAreNoticed() {
        var sum = FieldSum()
        let record = FieldRecord(
            length: 2, weight: 1, mean: 0, deviations: 0, masked: 0, noData: 0, minimum: 0, maximum: 0)
        #expect([UInt8]([3, 200]).withUnsafeBytes { !sum.add(record, $0) })
        #expect([UInt8]([0, 1]).withUnsafeBytes { !sum.add(record, $0) })
    }
}

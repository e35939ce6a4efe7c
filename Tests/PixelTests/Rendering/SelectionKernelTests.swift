import CKernels
import TestSupport
import Testing

/// Tests the median and quartile kernels against sorting, for few dates (sorting network) and many
/// (counting).
struct SelectionKernelTests {
    enum Values: CaseIterable {
        case spread, few, close, extreme

        func next(_ numbers: inout TestRandom) -> Float {
            switch self {
            case .spread: .random(in: -1...1, using: &numbers)
            case .few: Float(Int.random(in: -1...1, using: &numbers))
            case .close: Float(bitPattern: Float(0.5).bitPattern + .random(in: 0...40, using: &numbers))
            case .extreme:
                [
                    0, -0.0, .leastNonzeroMagnitude, -.leastNonzeroMagnitude, 1e30, -1e30, 1,
                    .greatestFiniteMagnitude / 4,
                ]
                .randomElement(using: &numbers)!
            }
        }
    }

    private typealias Kernel = (
        UnsafePointer<UnsafePointer<Float>?>?, Int, UnsafeMutablePointer<Float>?, Int,
        UnsafeMutableRawPointer?
    ) -> Void

    private func bits(_ kernel: Kernel, _ flat: [Float], dates: Int) -> [UInt32] {
        let count = flat.count / dates
        let scratch = UnsafeMutableRawPointer.allocate(
            byteCount: dates * Int(ARB_SELECTION_BYTES), alignment: 64)
        defer { scratch.deallocate() }
        var out = [Float](repeating: -7, count: count)
        flat.withUnsafeBufferPointer { flat in
            kernel((0..<dates).map { flat.baseAddress! + $0 * count }, dates, &out, count, scratch)
        }
        return out.map(\.bitPattern)
    }

    @Test(arguments: Array(1...34) + [73, 256, 700], Values.allCases)
    func resultsMatchSorting(dates: Int, kind: Values) {
        var numbers = TestRandom(state: UInt64(dates))
        for count in [1, 16, 53] {
            // The pixels range from always valid to never valid.
            let flat = (0..<dates * count).map { place in
                Int.random(in: 0..<8, using: &numbers) < place % count % 9 ? .nan : kind.next(&numbers)
            }
            let sorted = (0..<count).map { pixel in
                (0..<dates).map { flat[$0 * count + pixel] }.filter { !$0.isNaN }
                    .sorted { !$1.isTotallyOrdered(belowOrEqualTo: $0) }
            }
            let medians = sorted.map { values -> UInt32 in
                guard let last = values.indices.last else { return Float.nan.bitPattern }
                let (low, high) = (values[last / 2], values[(last + 1) / 2])
                return (last % 2 == 0 ? low : (low + high) * 0.5).bitPattern
            }
            expectEqual(bits(arb_median_base, flat, dates: dates), medians)
            expectEqual(bits(arb_median_avx2, flat, dates: dates), medians)
            let quartiles = sorted.map { ($0.isEmpty ? Float.nan : $0[$0.count / 4]).bitPattern }
            expectEqual(bits(arb_quartile_base, flat, dates: dates), quartiles)
            expectEqual(bits(arb_quartile_avx2, flat, dates: dates), quartiles)
        }
    }
}

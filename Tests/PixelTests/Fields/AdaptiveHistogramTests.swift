import TestSupport
import Testing

@testable import Tables

/// Tests the histogram behind `area_percentile` and `area_otsu`.
struct AdaptiveHistogramTests {
    private func histogram(of parts: [ArraySlice<Float>]) -> AdaptiveHistogram {
        var histogram = AdaptiveHistogram()
        for part in parts { part.withUnsafeBufferPointer { histogram.add($0) } }
        return histogram
    }

    private func bins(_ histogram: AdaptiveHistogram) -> Set<ArraySlice<UInt32>> {
        let words = histogram.words
        return Set(stride(from: 1, to: words.count, by: 3).map { words[$0..<$0 + 3] })
    }

    /// Only a large first part estimates the width of the bins in advance.
    @Test(arguments: [(-0.4, 1.2), (280.0, 20.0), (1e4, 1.0)])
    func theBinsDoNotDependOnHowTheValuesAreDivided(start: Double, range: Double) {
        let values = (0..<60_000).map { Float(start + range * Double($0 * 7919 % 60_013) / 60_013) } + [.nan]
        let whole = bins(histogram(of: [values[...]]))
        var merged = histogram(of: [values[20_000...]])
        let isIntact = merged.add(words: histogram(of: [values[..<20_000]]).words)
        let areEqual = bins(merged) == whole && bins(histogram(of: [values[..<9], values[9...]])) == whole
        expectTrue(isIntact && areEqual)
        expectEqual(whole.compactMap(\.last).reduce(0, +), 60_000)
    }
}

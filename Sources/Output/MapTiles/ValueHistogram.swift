/// A histogram of the pixel values in a part of a mosaic.
public struct ValueHistogram: Codable, Hashable, Sendable {
    /// Where the first bar begins. One value in a thousand is smaller, and counts in the first bar.
    public let low: Double
    /// Where the last bar ends. One value in a thousand is greater, and counts in the last bar.
    public let high: Double
    /// The count of each bar. The list is empty if there are no values.
    public let counts: [Int]
    /// The 2nd and 98th percentiles, which give a good contrast stretch.
    public let usual: [Double]

    /// The number of bars.
    static let bars = 64

    /// - Parameter sample: the pixel values. NaN and infinite values are ignored.
    public init(_ sample: [Float]) {
        let values = sample.filter(\.isFinite).sorted()
        func quantile(_ fraction: Double) -> Double {
            Double(values[Int((Double(values.count - 1) * fraction).rounded())])
        }
        guard !values.isEmpty else {
            low = 0
            high = 0
            counts = []
            usual = []
            return
        }
        let (first, last) = (quantile(0.001), quantile(0.999))
        // Equal values make one bar in the middle.
        let margin = last > first ? 0 : max(abs(first) / 100, 0.01)
        (low, high) = (first - margin, last + margin)
        usual = [quantile(0.02), quantile(0.98)]
        var counts = [Int](repeating: 0, count: Self.bars)
        let scale = Double(Self.bars) / (high - low)
        for value in values {
            // Clamping comes first, because an outlier could overflow `Int`.
            let bar = max(0, min(Double(Self.bars - 1), (Double(value) - low) * scale))
            counts[Int(bar)] += 1
        }
        self.counts = counts
    }
}

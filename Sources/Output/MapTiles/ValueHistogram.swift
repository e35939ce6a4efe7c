/// How often the values of a part of a mosaic occur.
public struct ValueHistogram: Codable, Hashable, Sendable {
    /// Where the first bar begins. One value in a thousand is smaller, and counts in the first bar.
    public let low: Double
    /// Where the last bar ends. One value in a thousand is greater, and counts in the last bar.
    public let high: Double
    /// The height of each bar; none when there is no value.
    public let counts: [Int]
    /// The values below which two and 98 of a hundred lie: they make a picture with contrast.
    public let usual: [Double]

    /// Bars of a histogram.
    static let bars = 64

    /// - Parameter sample: NaN counts for nothing.
    public init(_ sample: [Float]) {
        let values = sample.filter(\.isFinite).sorted()
        func quantile(_ share: Double) -> Double {
            Double(values[Int((Double(values.count - 1) * share).rounded())])
        }
        guard !values.isEmpty else {
            (low, high, counts, usual) = (0, 0, [], [])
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
            // Single values may lie further out than a whole number reaches.
            let bar = max(0, min(Double(Self.bars - 1), (Double(value) - low) * scale))
            counts[Int(bar)] += 1
        }
        self.counts = counts
    }
}

/// Values from `low` to `high`, `low` < `high`.
public struct ValueRange: Codable, Hashable, Sendable {
    public var low: Double
    public var high: Double

    public init(low: Double, high: Double) {
        self.low = low
        self.high = high
    }
}

extension ValueRange {
    /// Stands for an open end, too: JSON has no infinity.
    public static let all = ValueRange(low: -.greatestFiniteMagnitude, high: .greatestFiniteMagnitude)

    /// For people: `0 to 100`, `from 0`.
    public var sentence: String {
        let (first, last) = (low.brief, high.brief)
        return low == Self.all.low
            ? "up to \(last)" : high == Self.all.high ? "from \(first)" : "\(first) to \(last)"
    }
}

extension Double {
    /// For people: a whole number as it is, another with the digits that float32 has.
    public var brief: String {
        self == rounded() && magnitude < 1e15
            ? "\(Int(self))"
            : Float(self).isFinite ? "\(Float(self))".replacing(compiled(/\.0$/), with: "") : "\(self)"
    }
}

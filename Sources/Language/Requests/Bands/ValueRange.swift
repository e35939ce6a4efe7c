import Basics

/// A closed interval of pixel values, such as a colour range or the valid range of a band.
public struct ValueRange: Codable, Hashable, Sendable {
    public var low: Double
    public var high: Double

    public init(low: Double, high: Double) {
        self.low = low
        self.high = high
    }

    /// The unbounded range. Its ends are finite because JSON has no infinity.
    public static let all = ValueRange(low: -.greatestFiniteMagnitude, high: .greatestFiniteMagnitude)

    /// The range as display text: `0 to 100`, `from 0`.
    public var sentence: String {
        let (first, last) = (low.brief, high.brief)
        return low == Self.all.low
            ? "up to \(last)" : high == Self.all.high ? "from \(first)" : "\(first) to \(last)"
    }
}

extension Double {
    /// The number as display text: an integer in full, and any other with float32 precision.
    public var brief: String {
        self == rounded() && magnitude < 1e15
            ? "\(Int(self))"
            : Float(self).isFinite ? "\(Float(self))".replacing(compiled(/\.0$/), with: "") : "\(self)"
    }
}

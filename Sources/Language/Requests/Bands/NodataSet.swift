/// A set of nodata samples: the listed values, and everything outside a valid range.
public struct NodataSet: Codable, Hashable, Sendable {
    public var values: [Double]
    public var valid: ValueRange?

    /// Returns nil if the set would be empty.
    public init?(values: [Double], valid: ValueRange?) {
        guard !values.isEmpty || valid != nil else { return nil }
        self.values = values
        self.valid = valid
    }

    /// Returns whether a sample is nodata.
    public func contains(_ number: Double) -> Bool {
        values.contains(number) || valid.map { number < $0.low || number > $0.high } == true
    }
}

extension [Double] {
    /// Whether the values are a few integers that each occur many times, as class codes do.
    public var lookLikeClasses: Bool {
        !isEmpty && allSatisfy { $0 == $0.rounded() } && Set(self).count <= Swift.min(64, count / 8)
    }
}

/// Stored numbers that mean no data: some values, and all outside a range.
public struct SampleGaps: Codable, Hashable, Sendable {
    public var values: [Double]
    public var valid: ValueRange?

    /// nil where no number is one.
    public init?(values: [Double], valid: ValueRange?) {
        guard !values.isEmpty || valid != nil else { return nil }
        (self.values, self.valid) = (values, valid)
    }

    /// Whether a number is one of them.
    public func contains(_ number: Double) -> Bool {
        values.contains(number) || valid.map { number < $0.low || number > $0.high } == true
    }
}

extension [Double] {
    /// Whether a sample has a few whole numbers, each many times.
    public var lookLikeClasses: Bool {
        !isEmpty && allSatisfy { $0 == $0.rounded() } && Set(self).count <= Swift.min(64, count / 8)
    }
}

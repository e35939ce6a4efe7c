import Basics

/// Says how an output is stored as integers: value = scale · number + offset.
public struct IntegerStorage: Codable, Hashable, Sendable {
    public let sample: SampleType
    public let scale: Double
    public let offset: Double

    package init(sample: SampleType, scale: Double, offset: Double) {
        self.sample = sample
        self.scale = scale
        self.offset = offset
    }

    /// The lowest number of a signed type, or the highest of an unsigned one, so that 0 stays a value.
    public var nodata: Int { sample == .int16 ? -32_768 : numbers.upperBound + 1 }

    /// The numbers that stand for values.
    public var numbers: ClosedRange<Int> {
        sample == .int16 ? -32_767...32_767 : sample == .uint8 ? 0...254 : 0...65_534
    }

    /// The values that can be stored.
    public var values: ValueRange {
        ValueRange(
            low: Double(numbers.lowerBound) * scale + offset,
            high: Double(numbers.upperBound) * scale + offset)
    }
}

/// The value of the option `type`, such as `int16` or `int16:0.01`.
public struct OutputType: Codable, Hashable, Sendable {
    static let words = ["float32", "int16", "uint16", "uint8"]

    public let sample: SampleType
    public let scale: Double?

    /// - Throws: `RequestError` for another type, and for a scale that is not positive.
    init(_ text: String) throws {
        let parts = text.lowercased().split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            .map(\.withoutOuterSpaces)
        guard Self.words.contains(parts[0]), let sample = SampleType(rawValue: parts[0]) else {
            throw RequestError(unknown: parts[0], for: "`type`", among: Self.words)
        }
        self.sample = sample
        scale = parts.dropFirst().first.flatMap { Double($0) }
        guard parts.count == 1 || sample.isInteger && (1e-30...1e30).contains(scale ?? 0) else {
            throw RequestError(
                "invalid value \(RequestError.quoted(text)) for `type`: give an integer type and a positive "
                    + "scale, such as `type=int16:0.01`")
        }
    }

    public init(from decoder: any Decoder) throws { try self.init(String(from: decoder)) }

    public func encode(to encoder: any Encoder) throws {
        try (sample.rawValue + (scale.map { ":\($0)" } ?? "")).encode(to: encoder)
    }
}

import Basics

/// The numeric data type in which a file stores the samples of a band.
public enum SampleType: String, Codable, Sendable {
    case uint8, int8, uint16, int16, uint32, int32, uint64, int64, float32, float64

    /// Bytes of one sample.
    public var bytes: Int {
        switch self {
        case .uint8, .int8: 1
        case .uint16, .int16: 2
        case .uint32, .int32, .float32: 4
        case .uint64, .int64, .float64: 8
        }
    }

    /// Whether samples are integers.
    public var isInteger: Bool { self != .float32 && self != .float64 }

    /// The range of representable values.
    public var range: ValueRange {
        let half = Double(sign: .plus, exponent: 8 * bytes - 1, significand: 1)
        return switch self {
        case .uint8, .uint16, .uint32, .uint64: ValueRange(low: 0, high: 2 * half - 1)
        case .int8, .int16, .int32, .int64: ValueRange(low: -half, high: half - 1)
        case .float32, .float64: .all
        }
    }

    /// Whether a sample can have the value.
    public func canHold(_ value: Double) -> Bool {
        !isInteger || value == value.rounded() && (range.low...range.high).contains(value)
    }

    /// The conventional fill values, for bands that declare no nodata. It is nil for 8-bit types, which use
    /// all their values.
    public var usualFill: NodataSet? {
        // The range excludes 1e20, the fill value of climate models.
        guard isInteger else {
            return NodataSet(values: [-9999], valid: ValueRange(low: -0.999_999e20, high: 0.999_999e20))
        }
        let values = range.low < 0 ? [range.low, -9999, range.high] : [range.high]
        return bytes > 1 ? NodataSet(values: values, valid: nil) : nil
    }

    /// The conventional fill values as display text.
    public var usualFillText: String {
        (usualFill?.values ?? []).map(RequestError.formatted).joined(separator: ", ")
            + (isInteger ? "" : " and beyond ±1e20")
    }
}

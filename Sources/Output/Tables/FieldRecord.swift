/// What the pixels of a field come to in one task: sums, and then its values in order (`arb_field_pack`).
public struct FieldRecord: Hashable, Sendable {
    /// Bytes of the values behind the record.
    public var length = 0
    /// Whether the record is followed by formatted table cells instead of values.
    var isFormatted = false
    /// Pixels with a value, each by its share in the field.
    public var weight = 0.0
    public var mean = 0.0
    /// Sum of the weighted squared deviations from the mean.
    public var deviations = 0.0
    /// Pixels that clouds or other classes hide.
    public var masked = 0.0
    /// Pixels that a scene covers, and that have no value for another reason.
    public var noData = 0.0
    public var minimum: Float = 0
    public var maximum: Float = 0

    /// Bytes of a record itself.
    public static let byteCount = 52
    /// This bit of the stored length holds `isFormatted`.
    private static let formattedBit: UInt32 = 1 << 31

    init(
        length: Int, weight: Double, mean: Double, deviations: Double, masked: Double, noData: Double,
        minimum: Float, maximum: Float
    ) {
        (self.length, self.weight, self.mean, self.deviations) = (length, weight, mean, deviations)
        (self.masked, self.noData, self.minimum, self.maximum) = (masked, noData, minimum, maximum)
    }

    /// A field without a pixel.
    public init() {}

    /// Reads the first `byteCount` bytes.
    public init(_ bytes: UnsafeRawBufferPointer) {
        func double(_ place: Int) -> Double {
            Double(
                bitPattern: UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: place, as: UInt64.self)))
        }
        func word(_ place: Int) -> UInt32 {
            UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: place, as: UInt32.self))
        }
        self.init(
            length: Int(word(0) & ~Self.formattedBit), weight: double(4), mean: double(12),
            deviations: double(20),
            masked: double(28),
            noData: double(36), minimum: Float(bitPattern: word(44)), maximum: Float(bitPattern: word(48)))
        isFormatted = word(0) & Self.formattedBit != 0
    }

    var bytes: [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(Self.byteCount)
        let first = UInt32(length) | (isFormatted ? Self.formattedBit : 0)
        withUnsafeBytes(of: first.littleEndian) { bytes += $0 }
        for value in [weight, mean, deviations, masked, noData] {
            withUnsafeBytes(of: value.bitPattern.littleEndian) { bytes += $0 }
        }
        for value in [minimum, maximum] { withUnsafeBytes(of: value.bitPattern.littleEndian) { bytes += $0 } }
        return bytes
    }

    /// Adds the pixels of another task, as `PixelStatistics` does.
    public static func += (a: inout FieldRecord, b: FieldRecord) {
        a.masked += b.masked
        a.noData += b.noData
        guard b.weight > 0 else { return }
        guard a.weight > 0 else {
            (a.weight, a.mean, a.deviations) = (b.weight, b.mean, b.deviations)
            (a.minimum, a.maximum) = (b.minimum, b.maximum)
            return
        }
        let (sum, difference) = (a.weight + b.weight, b.mean - a.mean)
        a.deviations += b.deviations + difference * difference * (a.weight * b.weight / sum)
        a.mean += difference * (b.weight / sum)
        a.weight = sum
        a.minimum = min(a.minimum, b.minimum)
        a.maximum = max(a.maximum, b.maximum)
    }
}

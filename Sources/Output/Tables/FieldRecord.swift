/// The partial zonal statistics of one field in one task. In the task's result, the record is followed by the
/// field's sorted pixel values (`arb_field_pack`).
public struct FieldRecord: Hashable, Sendable {
    /// The number of bytes that follow the record.
    public var length = 0
    /// Whether the record is followed by formatted CSV text instead of pixel values.
    package var isFormatted = false
    /// The number of valid pixels, each weighted by the fraction that the field covers.
    public var weight = 0.0
    public var mean = 0.0
    /// Sum of the weighted squared deviations from the mean.
    public var deviations = 0.0
    /// The weighted number of pixels masked as clouds or other classes.
    public var masked = 0.0
    /// The weighted number of pixels that a scene covers, but that are nodata without being masked.
    public var noData = 0.0
    public var minimum: Float = 0
    public var maximum: Float = 0

    /// The encoded size of a record, without its values.
    public static let byteCount = 52
    /// This bit of the stored length holds `isFormatted`.
    private static let formattedBit: UInt32 = 1 << 31

    package init(
        length: Int, weight: Double, mean: Double, deviations: Double, masked: Double, noData: Double,
        minimum: Float, maximum: Float
    ) {
        self.length = length
        self.weight = weight
        self.mean = mean
        self.deviations = deviations
        self.masked = masked
        self.noData = noData
        self.minimum = minimum
        self.maximum = maximum
    }

    /// A field without a pixel.
    public init() {}

    /// Reads the first `byteCount` bytes.
    public init(_ bytes: UnsafeRawBufferPointer) {
        func double(_ offset: Int) -> Double {
            Double(
                bitPattern: UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
            )
        }
        func word(_ offset: Int) -> UInt32 {
            UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt32.self))
        }
        self.init(
            length: Int(word(0) & ~Self.formattedBit), weight: double(4), mean: double(12),
            deviations: double(20),
            masked: double(28),
            noData: double(36), minimum: Float(bitPattern: word(44)), maximum: Float(bitPattern: word(48)))
        isFormatted = word(0) & Self.formattedBit != 0
    }

    /// Writes `byteCount` bytes.
    package func write(to bytes: UnsafeMutableRawPointer) {
        func store<Bits: FixedWidthInteger & BitwiseCopyable>(_ bits: Bits, at offset: Int) {
            bytes.storeBytes(of: bits.littleEndian, toByteOffset: offset, as: Bits.self)
        }
        store(UInt32(length) | (isFormatted ? Self.formattedBit : 0), at: 0)
        store(weight.bitPattern, at: 4)
        store(mean.bitPattern, at: 12)
        store(deviations.bitPattern, at: 20)
        store(masked.bitPattern, at: 28)
        store(noData.bitPattern, at: 36)
        store(minimum.bitPattern, at: 44)
        store(maximum.bitPattern, at: 48)
    }

    /// Adds the pixels of another task, as `PixelStatistics` does.
    public static func += (a: inout FieldRecord, b: FieldRecord) {
        a.masked += b.masked
        a.noData += b.noData
        guard b.weight > 0 else { return }
        guard a.weight > 0 else {
            a.weight = b.weight
            a.mean = b.mean
            a.deviations = b.deviations
            (a.minimum, a.maximum) = (b.minimum, b.maximum)
            return
        }
        let sum = a.weight + b.weight
        let difference = b.mean - a.mean
        a.deviations += b.deviations + difference * difference * (a.weight * b.weight / sum)
        a.mean += difference * (b.weight / sum)
        a.weight = sum
        a.minimum = min(a.minimum, b.minimum)
        a.maximum = max(a.maximum, b.maximum)
    }
}

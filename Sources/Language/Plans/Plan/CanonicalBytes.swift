public import Basics

/// Serialises values so that the bytes are equal exactly when the values are. A task's cache key is the hash
/// of these bytes (Jobs.md, Results).
///
/// Every value is written with a fixed width or a length before it, so no two sequences of values share
/// bytes.
public struct CanonicalBytes: Sendable {
    public private(set) var bytes: [UInt8] = []

    /// - Parameter kind: a format name and version, which is written first.
    public init(_ kind: String) { append(kind) }

    /// Appends 64 bits in little-endian order.
    public mutating func append(_ value: Int) { append(bits: UInt64(bitPattern: Int64(value))) }

    /// Appends the bit pattern, treating −0 as 0.
    public mutating func append(_ value: Double) { append(bits: (value == 0 ? 0 : value).bitPattern) }

    /// Appends one byte.
    public mutating func append(_ value: Bool) { bytes.append(value ? 1 : 0) }

    /// Appends the length and the UTF-8 bytes.
    public mutating func append(_ text: String) {
        let utf8 = text.utf8
        append(utf8.count)
        bytes.append(contentsOf: utf8)
    }

    /// Appends a presence flag and the value, if any.
    public mutating func append(_ value: Double?) {
        append(value != nil)
        if let value { append(value) }
    }

    /// Appends a presence flag and the text, if any.
    public mutating func append(_ text: String?) {
        append(text != nil)
        if let text { append(text) }
    }

    /// Appends a presence flag and the value, if any.
    public mutating func append(_ value: Int?) {
        append(value != nil)
        if let value { append(value) }
    }

    /// Appends the CRS, origin, pixel size, columns and rows.
    public mutating func append(_ grid: Grid) {
        append(grid.crs.name)
        for value in [grid.originX, grid.originY, grid.pixelWidth, grid.pixelHeight] { append(value) }
        append(grid.columns)
        append(grid.rows)
    }

    private mutating func append(bits: UInt64) {
        withUnsafeBytes(of: bits.littleEndian) { bytes.append(contentsOf: $0) }
    }
}

import CISAL

/// CRC-32 as gzip, PNG and ZIP use it (RFC 1952, section 8), of bytes that come piece by piece.
public struct CRC32: Sendable {
    /// Of all bytes so far.
    public private(set) var value: UInt32 = 0

    /// Of no bytes yet.
    public init() {}

    /// Takes the next bytes.
    public mutating func add(_ bytes: UnsafeRawBufferPointer) {
        guard let start = bytes.baseAddress else { return }
        value = crc32_gzip_refl(
            value, start.assumingMemoryBound(to: UInt8.self), UInt64(bytes.count))
    }
}

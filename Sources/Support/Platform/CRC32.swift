import CISAL

/// Incrementally computes the CRC-32 checksum of gzip, PNG and ZIP (RFC 1952, section 8).
public struct CRC32: Sendable {
    /// The checksum of all bytes added so far.
    public private(set) var value: UInt32 = 0

    /// Starts an empty checksum.
    public init() {}

    /// Adds bytes to the checksum.
    public mutating func add(_ bytes: UnsafeRawBufferPointer) {
        guard let start = bytes.baseAddress else { return }
        value = crc32_gzip_refl(
            value, start.assumingMemoryBound(to: UInt8.self), UInt64(bytes.count))
    }
}

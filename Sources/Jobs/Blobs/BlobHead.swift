/// The 64-byte header of a stored blob: magic (8), digest (32), length (8, little endian) and counters (16).
/// Releases up to 0.5.0 wrote zeros for the counters.
public struct BlobHead: Hashable, Sendable {
    /// The size of a header in bytes.
    public static let byteCount = 64
    private static let magic = Array("ARBTILE1".utf8)

    public let digest: ContentHash
    public let length: Int
    public let counters: TaskCounters

    init(digest: ContentHash, length: Int, counters: TaskCounters) {
        self.digest = digest
        self.length = length
        self.counters = counters
    }

    /// Parses the start of a blob's file. Returns nil if the header is invalid.
    public init?(_ bytes: [UInt8]) {
        guard bytes.count >= Self.byteCount, bytes.starts(with: Self.magic) else { return nil }
        func number(_ range: Range<Int>) -> Int { bytes[range].reversed().reduce(0) { $0 << 8 | Int($1) } }
        digest = ContentHash(bytes: Array(bytes[8..<40]))
        length = number(40..<48)
        counters = TaskCounters(bits: bytes[48..<64].reversed().reduce(0) { $0 << 8 | UInt128($1) })
        guard (0..<1 << 48).contains(length) else { return nil }
    }

    var bytes: [UInt8] {
        Self.magic + digest.bytes + withUnsafeBytes(of: length.littleEndian, Array.init)
            + withUnsafeBytes(of: counters.bits.littleEndian, Array.init)
    }
}

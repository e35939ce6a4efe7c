/// What was counted while a task was rendered. Counters depend on the state of caches, so they are stored
/// and sent with a blob, but are not part of its digest.
public struct TaskCounters: Codable, Hashable, Sendable {
    /// The compressed bytes that were read from sources.
    public var bytesRead: Int
    /// The samples that were assumed to be nodata.
    public var assumedNodata: Int
    /// Identifies the run that rendered the task. For any other run, the result is a reused one.
    public var runTag: UInt32

    public init(bytesRead: Int = 0, assumedNodata: Int = 0, runTag: UInt32 = 0) {
        (self.bytesRead, self.assumedNodata, self.runTag) = (bytesRead, assumedNodata, runTag)
    }
}

/// The 64 bytes before a stored blob: magic (8), digest (32), length (8), bytes read (6), assumed nodata (6)
/// and run tag (4), little endian. Releases up to 0.5.0 wrote zeros for the last three.
public struct BlobHead: Hashable, Sendable {
    /// The size of a head in bytes.
    public static let byteCount = 64
    private static let magic = Array("ARBTILE1".utf8)

    public let digest: ContentHash
    public let length: Int
    public let counters: TaskCounters

    init(digest: ContentHash, length: Int, counters: TaskCounters) {
        (self.digest, self.length, self.counters) = (digest, length, counters)
    }

    /// Parses the start of a blob's file. Returns nil if the bytes are not a head.
    public init?(_ bytes: [UInt8]) {
        guard bytes.count >= Self.byteCount, bytes.starts(with: Self.magic) else { return nil }
        func number(_ range: Range<Int>) -> Int { bytes[range].reversed().reduce(0) { $0 << 8 | Int($1) } }
        digest = ContentHash(bytes: Array(bytes[8..<40]))
        length = number(40..<48)
        counters = TaskCounters(
            bytesRead: number(48..<54), assumedNodata: number(54..<60), runTag: UInt32(number(60..<64)))
        guard (0..<1 << 48).contains(length) else { return nil }
    }

    var bytes: [UInt8] {
        let numbers = [
            (length, 8), (counters.bytesRead, 6), (counters.assumedNodata, 6), (Int(counters.runTag), 4),
        ]
        return numbers.reduce(into: Self.magic + digest.bytes) { bytes, number in
            for place in 0..<number.1 { bytes.append(UInt8(truncatingIfNeeded: number.0 >> (8 * place))) }
        }
    }
}

import CISAL
import Foundation

/// The CRC-32 of each chunk of a file, with which a part of the file is verified without reading the rest
/// (Replicas.md, Damaged copies).
///
/// On disk each checksum is followed by its complement, both little-endian, so that a damaged checksum is
/// not mistaken for a damaged chunk.
public struct ChunkChecksums: Codable, Hashable, Sendable {
    /// The size of a chunk. A file that is no larger has no checksums, because its digest serves as well.
    public static let chunkBytes = 64 << 10
    private static let entryBytes = 8

    /// The checksums of the chunks, in their order.
    public private(set) var values: [UInt32] = []
    private(set) var byteCount = 0

    /// Starts with an empty file.
    public init() {}

    /// Adds the next bytes of the file.
    public mutating func add(_ bytes: UnsafeRawBufferPointer) {
        var rest = bytes
        while !rest.isEmpty {
            let filled = byteCount % Self.chunkBytes
            let start = filled == 0 ? 0 : values.popLast() ?? 0
            let part = UnsafeRawBufferPointer(rebasing: rest.prefix(Self.chunkBytes - filled))
            values.append(
                crc32_gzip_refl(
                    start, part.baseAddress?.assumingMemoryBound(to: UInt8.self), UInt64(part.count)))
            byteCount += part.count
            rest = UnsafeRawBufferPointer(rebasing: rest.dropFirst(part.count))
        }
    }

    /// Adds the checksums of the next bytes, which begin at the start of a chunk.
    mutating func add(_ next: Self) {
        precondition(byteCount % Self.chunkBytes == 0, "checksums are joined at byte \(byteCount)")
        values += next.values
        byteCount += next.byteCount
    }

    /// The same checksums with all but the last one added up. They can still be continued and compared.
    var folded: Self {
        var folded = self
        folded.values = [values.dropLast().reduce(0, &+)] + values.suffix(1)
        return folded
    }

    /// Returns where the checksums of a file wait while the file is in a temporary folder.
    public static func path(of file: ContentHash, in folder: String) -> String {
        "\(folder)/.checksums-\(file)"
    }

    /// Writes the checksums without syncing them. Returns false if the file needs none, or the write fails.
    @discardableResult
    public func save(to path: String) -> Bool {
        guard values.count > 1, case let file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644),
            file >= 0
        else { return false }
        defer { close(file) }
        let entries = values.map { (UInt64(~$0) << 32 | UInt64($0)).littleEndian }
        return entries.withUnsafeBytes { write(file, $0.baseAddress, $0.count) == $0.count }
    }

    /// Reads the checksums of some chunks. Returns nil if any of them is missing or damaged.
    public static func read(_ chunks: Range<Int>, from path: String) -> [UInt32]? {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var entries = [UInt64](repeating: 0, count: chunks.count)
        let length = chunks.count * entryBytes
        guard pread(file, &entries, length, off_t(chunks.lowerBound * entryBytes)) == length else {
            return nil
        }
        let values = entries.map(UInt64.init(littleEndian:)).compactMap { entry -> UInt32? in
            let value = UInt32(truncatingIfNeeded: entry)
            return ~value == entry >> 32 ? value : nil
        }
        return values.count == chunks.count ? values : nil
    }
}

/// Reads the central directory of a zip file and locates its members (PKWARE's APPNOTE.TXT, 4.3). The caller
/// supplies the bytes, so the archive may be in memory, on a disk or on a server.
public struct ZipReader {
    /// The reason why an archive cannot be read.
    public enum Failure: Error {
        /// The archive has no end record, as after an interrupted download.
        case incomplete
        case damaged
    }

    /// The directory's entry for one file.
    public struct Member: Sendable {
        /// The path within the archive.
        public let name: [UInt8]
        /// The compression method: 0 is stored, and 8 is deflated.
        public let method: Int
        /// The CRC-32 of the uncompressed content.
        public let checksum: Int
        /// The compressed size in bytes.
        public let storedSize: Int
        /// The uncompressed size in bytes.
        public let size: Int
        let headerOffset: Int
    }

    // Each record starts with a signature. The offsets of its fields are those of the specification.
    private static let entrySignature = 0x0201_4b50
    private static let localHeaderSignature = 0x0403_4b50
    private static let endSignature = 0x0605_4b50
    private static let zip64EndSignature = 0x0606_4b50
    private static let zip64LocatorSignature = 0x0706_4b50
    /// This allows for a million members. A damaged end record can claim the whole file as its directory.
    private static let maxDirectoryBytes = 1 << 28
    private let size: Int
    private let read: (Range<Int>) -> [UInt8]

    /// - Parameter read: returns a range within the archive's `size` bytes, or fewer bytes if it fails.
    public init(size: Int, read: @escaping (Range<Int>) -> [UInt8]) {
        self.size = size
        self.read = read
    }

    /// Visits the members in order, and then throws if they disagree with the end record.
    public func forEachMember(_ body: (Member) throws -> Void) throws {
        let (bytes, expectedCount, shift) = try directory()
        var position = 0
        var count = 0
        while position + 46 <= bytes.count, bytes.number(at: position, bytes: 4) == Self.entrySignature {
            let field = { [position] in bytes.number(at: position + $0, bytes: $1) }
            let nameEnd = position + 46 + field(28, 2)
            let next = nameEnd + field(30, 2) + field(32, 2)
            guard next <= bytes.count else { break }
            try body(
                Member(
                    name: Array(bytes[position + 46..<nameEnd]), method: field(10, 2), checksum: field(16, 4),
                    storedSize: field(20, 4), size: field(24, 4),
                    headerOffset: shift &+ bytes.headerOffset(ofEntry: position)))
            position = next
            count += 1
        }
        guard position == bytes.count, count == expectedCount else { throw Failure.damaged }
    }

    /// Throws unless the member's local header has the same name as its directory entry.
    public func checkHeader(of member: Member) throws {
        let header = try bytes(at: member.headerOffset, count: 30 + member.name.count)
        guard header.number(at: 0, bytes: 4) == Self.localHeaderSignature, header[30...] == member.name[...]
        else {
            throw Failure.damaged
        }
    }

    /// Returns the member's content without decompressing it.
    public func storedBytes(of member: Member) throws -> [UInt8] {
        let header = try bytes(at: member.headerOffset, count: 30)
        let length = 30 + header.number(at: 26, bytes: 2) + header.number(at: 28, bytes: 2)
        return try bytes(at: member.headerOffset + length, count: member.storedSize)
    }

    /// Finds the directory through the end record. `shift` counts any bytes that precede the archive.
    private func directory() throws -> (bytes: [UInt8], count: Int, shift: Int) {
        // The record has 22 bytes and a comment of up to 64 KiB.
        let tailStart = max(0, size - 22 - 0xFFFF)
        let tail = try bytes(at: tailStart, count: size - tailStart)
        let candidates = stride(from: tail.count - 22, through: 0, by: -1)
        guard var position = candidates.first(where: { tail.number(at: $0, bytes: 4) == Self.endSignature })
        else {
            throw Failure.incomplete
        }
        func field(_ offset: Int, _ width: Int) -> Int { tail.number(at: position + offset, bytes: width) }
        // Archives that span several files are not supported.
        guard field(4, 4) == 0, field(8, 2) == field(10, 2) else { throw Failure.damaged }
        var count = field(10, 2)
        var length = field(12, 4)
        var statedStart = field(16, 4)
        // A ZIP64 end record (56 bytes) and its locator (20) may come first, even in a small archive.
        if position >= 76, field(-76, 4) == Self.zip64EndSignature,
            field(-20, 4) == Self.zip64LocatorSignature
        {
            position -= 76
            (count, length, statedStart) = (field(32, 8), field(40, 8), field(48, 8))
        }
        guard length <= Self.maxDirectoryBytes else { throw Failure.damaged }
        let start = tailStart + position - length
        return (try bytes(at: start, count: length), count, start &- statedStart)
    }

    private func bytes(at start: Int, count: Int) throws -> [UInt8] {
        guard start >= 0, count <= size - start, case let bytes = read(start..<start + count),
            bytes.count == count
        else { throw Failure.damaged }
        return bytes
    }
}

extension [UInt8] {
    /// Reads an unsigned little-endian integer and drops the bits that do not fit.
    fileprivate func number(at position: Int, bytes: Int) -> Int {
        self[position..<position + bytes].reversed().reduce(0) { $0 << 8 & Int.max | Int($1) }
    }

    /// Reads the offset of a member's local header. Large archives have it in the ZIP64 extra field (id 1).
    fileprivate func headerOffset(ofEntry position: Int) -> Int {
        let short = number(at: position + 42, bytes: 4)
        guard short == 0xFFFF_FFFF else { return short }
        var field = position + 46 + number(at: position + 28, bytes: 2)
        let end = field + number(at: position + 30, bytes: 2)
        while field + 4 <= end {
            let length = number(at: field + 2, bytes: 2)
            guard field + 4 + length <= end else { break }
            if number(at: field, bytes: 2) == 1, length >= 8 {
                // The offset follows those sizes that overflow their short fields.
                let sizes = [20, 24].count { number(at: position + $0, bytes: 4) == 0xFFFF_FFFF }
                return length >= 8 * sizes + 8 ? number(at: field + 4 + 8 * sizes, bytes: 8) : short
            }
            field += 4 + length
        }
        return short
    }
}

import Basics

/// A byte range of a file on a server or another node, usually one block of a band.
public struct ServerRange: Hashable, Sendable {
    /// How the file is read.
    package let access: SourceAccess
    package let bytes: Range<Int>
    /// The lookup, if finding the position takes extra requests. `bytes` then only estimates the size.
    package var lookup: Lookup?

    package init(access: SourceAccess, bytes: Range<Int>, lookup: Lookup? = nil) {
        self.access = access
        self.bytes = bytes
        self.lookup = lookup
    }

    /// Finds a position on the thread that fetches it, so that many are found at once.
    package struct Lookup: Hashable, Sendable {
        package let chunk: [Int]
        /// Returns nil if the file does not have the chunk.
        let find: @Sendable () throws -> Range<Int>?

        package init(chunk: [Int], find: @escaping @Sendable () throws -> Range<Int>?) {
            self.chunk = chunk
            self.find = find
        }

        package static func == (a: Self, b: Self) -> Bool { a.chunk == b.chunk }
        package func hash(into hasher: inout Hasher) { hasher.combine(chunk) }
    }

    /// The maximum size of a merged range. Two large blocks may exceed it.
    static let maxMergedBytes = 1 << 20
    /// Ranges are merged across gaps of up to this size, because writers put a few bytes between blocks.
    static let maxGap = 4096

    /// The file to download, or nil if GDAL streams it.
    var file: RemoteFile? {
        Location(access.path).isCached
            ? RemoteFile(access.path, access) : PeerFileSystem.file(at: access.path)
    }

    /// The length of the range in bytes.
    public var count: Int { bytes.count }

    /// Merges adjacent ranges of the same file, and keeps them in the order of their first use.
    public static func joined(_ parts: [ServerRange]) -> [ServerRange] {
        var joined: [(firstUse: Int, part: ServerRange)] = []
        for file in Dictionary(grouping: parts.enumerated(), by: \.element.access).values {
            let sorted = file.sorted { $0.element.bytes.lowerBound < $1.element.bytes.lowerBound }
            var last = (firstUse: sorted[0].offset, part: sorted[0].element)
            for (firstUse, part) in sorted.dropFirst() {
                let both = last.part.bytes.lowerBound..<max(last.part.bytes.upperBound, part.bytes.upperBound)
                let isShort = both.count <= max(maxMergedBytes, part.count * 5 / 2)
                if part.bytes.lowerBound <= last.part.bytes.upperBound + maxGap, isShort, part.lookup == nil {
                    last = (min(last.firstUse, firstUse), ServerRange(access: part.access, bytes: both))
                } else {
                    joined.append(last)
                    last = (firstUse, part)
                }
            }
            joined.append(last)
        }
        return joined.sorted { $0.firstUse < $1.firstUse }.map(\.part)
    }
}

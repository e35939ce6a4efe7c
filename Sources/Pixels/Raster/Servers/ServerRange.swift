import Mosaic

/// Bytes of a file at a server or on another node: a block of a band, as a rule.
public struct ServerRange: Hashable, Sendable {
    /// How the file is read.
    let access: SourceAccess
    let bytes: Range<Int>

    /// Bytes that are asked for at once, at most; two large blocks may have more.
    static let longest = 1 << 20
    /// Bytes between two blocks that are fetched along: writers put a few there.
    static let gap = 4096

    /// nil where GDAL streams the file.
    var file: RemoteFile? {
        ServerPath.isServed(access.path)
            ? RemoteFile(access.path, access) : PeerFileSystem.file(at: access.path)
    }

    /// How many bytes it has.
    public var count: Int { bytes.count }

    /// Whether GDAL reads a path by asking a server for parts of the file.
    public static func isAtServer(_ path: String) -> Bool {
        path.hasPrefix("/vsi") && fileSystems.contains { path.hasPrefix($0) }
    }

    /// Whether a server or another node is asked for parts of the file.
    static func isRemote(_ path: String) -> Bool { isAtServer(path) || path.hasPrefix(PeerAddress.prefix) }

    private static let fileSystems = [
        "/vsicurl", "/vsis3/", "/vsigs/", "/vsiaz/", "/vsiadls/", "/vsioss/", "/vsiswift/", ServerPath.kept,
    ]

    /// The same bytes with neighbours in a file as one; first comes what has the first of `parts`.
    public static func joined(_ parts: [ServerRange]) -> [ServerRange] {
        var joined: [(place: Int, part: ServerRange)] = []
        for file in Dictionary(grouping: parts.enumerated(), by: \.element.access).values {
            let sorted = file.sorted { $0.element.bytes.lowerBound < $1.element.bytes.lowerBound }
            var last = (place: sorted[0].offset, part: sorted[0].element)
            for (place, part) in sorted.dropFirst() {
                let both = last.part.bytes.lowerBound..<max(last.part.bytes.upperBound, part.bytes.upperBound)
                let isShort = both.count <= max(longest, part.count * 5 / 2)
                if part.bytes.lowerBound <= last.part.bytes.upperBound + gap, isShort {
                    last = (min(last.place, place), ServerRange(access: part.access, bytes: both))
                } else {
                    joined.append(last)
                    last = (place, part)
                }
            }
            joined.append(last)
        }
        return joined.sorted { $0.place < $1.place }.map(\.part)
    }
}

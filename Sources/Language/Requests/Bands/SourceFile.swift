import Basics

/// Identifies an input file by its path or URL, with a size and version to detect changes.
///
/// It contains no credentials or URL signatures, so the cache keys of tasks are stable over time and across
/// nodes.
public struct SourceFile: Codable, Hashable, Sendable {
    /// The size of the blocks in which a file is stored and downloaded.
    public struct Blocks: Codable, Hashable, Sendable {
        /// The width and height of a block in pixels.
        public var columns: Int
        public var rows: Int
        /// The number of overviews, which are assumed to have blocks of the same size.
        public var overviews: Int

        public init(columns: Int, rows: Int, overviews: Int) {
            self.columns = columns
            self.rows = rows
            self.overviews = overviews
        }
    }

    /// A path or a GDAL virtual path (`/vsicurl/…`, `/vsis3/…`, `/vsizip/…`).
    public var address: String
    /// The size in bytes, or nil if the server does not report it.
    public var size: Int?
    /// Combines the modification time (nanoseconds since 1970), the ETag and the state of sidecar files, as
    /// far as they are known.
    public var version: String?
    /// A fingerprint of a remote file's first bytes, independent of its timestamp. It is not part of keys.
    public var beginning: String?
    /// Is true for a GeoTIFF on a disk whose blocks can be read without GDAL. It is not part of keys.
    public var hasRawBlocks: Bool?
    /// The memory that decoding one block takes, if that is unusually much. It is not part of keys.
    public var blockMemory: Int?
    /// Is set for a file on a server, except in the plans of releases up to 0.6.0. It is not part of keys.
    public var blocks: Blocks?
    /// Is true if the file stores its southernmost row first. The grids of its bands are north-up anyway.
    public var isSouthUp: Bool?

    /// - Parameter address: the path or URL, from which any signature is removed.
    public init(address: String, size: Int? = nil, version: String? = nil) {
        self.address = URLSignature.removed(from: address)
        self.size = size
        self.version = version
    }
}

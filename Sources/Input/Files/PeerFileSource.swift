// Scene files of one node are readable by all: a GDAL path /vsipeer/<node>/<path> names a file on another
// node's disk (LinksAndKeys.md). Here is what GDAL needs; how the bytes come is the source's affair.

/// What a node tells about a path on its disk.
public struct PeerFileStatus: Hashable, Sendable {
    /// Bytes; 0 for a folder.
    public let size: Int
    /// Nanoseconds since 1970.
    public let modified: Int
    public let isFolder: Bool
    /// Changes whenever the file does, as far as the owner's file system can tell. Bytes of two versions are
    /// never mixed.
    public let version: UInt64

    public init(size: Int, modified: Int, isFolder: Bool, version: UInt64) {
        (self.size, self.modified, self.isFolder, self.version) = (size, modified, isFolder, version)
    }
}

/// Fetches from other nodes. Called on threads that may block, from several at once.
///
/// Whatever is thrown becomes GDAL's error with the error's description as its text, so it should be a
/// sentence: which node, which file, why, what to do. Of a `RasterError` the reader gets the `ReadFailure`,
/// too.
public protocol PeerFileSource: Sendable {
    /// What is at the path; nil if there is nothing, or nothing that may be read.
    func status(node: String, path: String) throws -> PeerFileStatus?

    /// Fills a buffer with the bytes from `offset`, and returns how many the file had for it.
    ///
    /// - Throws: also when the file is not of that version any more.
    func read(
        node: String, path: String, version: UInt64, offset: Int, into target: UnsafeMutableRawBufferPointer
    ) throws -> Int

    /// The names in a folder, without `.` and `..`.
    func list(node: String, path: String) throws -> [String]
}

// The interface through which GDAL reads files on other nodes of the cluster, at paths of the form
// /vsipeer/<node>/<path> (LinksAndKeys.md). An implementation supplies the network transport.

/// The status of a file or folder on another node's disk.
public struct PeerFileStatus: Hashable, Sendable {
    /// The size in bytes, or 0 for a folder.
    public let size: Int
    /// The modification time in nanoseconds since 1970.
    public let modified: Int
    public let isFolder: Bool
    /// Changes whenever the providing node detects a change of the file. Bytes of two versions are never
    /// mixed.
    public let version: UInt64

    public init(size: Int, modified: Int, isFolder: Bool, version: UInt64) {
        self.size = size
        self.modified = modified
        self.isFolder = isFolder
        self.version = version
    }
}

/// Fetches from other nodes. Called on threads that may block, from several at once.
///
/// A thrown error becomes GDAL's error message, so it should name the node, the file, the cause and the
/// remedy. A `RasterError` also passes its `ReadFailure` to the reader.
public protocol PeerFileSource: Sendable {
    /// Returns the status, or nil if the path does not exist or may not be read.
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

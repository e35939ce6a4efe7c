/// A file as keys, plans, outputs and messages know it: its address, with what tells whether it has changed.
///
/// How a process reaches it, now and with which signature, is no part of it: the same file has the same keys
/// tomorrow, and on every node.
public struct SourceFile: Codable, Hashable, Sendable {
    /// A path or a GDAL virtual path (`/vsicurl/…`, `/vsis3/…`, `/vsizip/…`).
    public var address: String
    /// Bytes; nil when the server does not tell.
    public var size: Int?
    /// Modification time in nanoseconds since 1970, a server's etag, and the state of the files that belong
    /// to it: those of them that are known.
    public var version: String?
    /// Tells whether a web server's file begins as it did, however the server dates it. No part of keys.
    public var beginning: String?
    /// Is true for a GeoTIFF on a disk whose blocks can be read without GDAL. It is not part of keys.
    public var hasRawBlocks: Bool?
    /// The memory that decoding one block takes, if that is unusually much. It is not part of keys.
    public var blockMemory: Int?

    /// - Parameter address: a signature in it is left out.
    public init(address: String, size: Int? = nil, version: String? = nil) {
        self.address = URLSignature.removed(from: address)
        self.size = size
        self.version = version
    }
}

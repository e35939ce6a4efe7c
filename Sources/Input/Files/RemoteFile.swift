package import Basics
import Foundation
import Synchronization

/// Identifies a file on a server or another node, with the credentials for reading it.
package struct RemoteFile: Sendable {
    /// The metadata of the whole file, taken from a response.
    package struct FileMetadata: Sendable {
        var size: Int
        /// The modification time in nanoseconds since 1970; 0 when the server does not tell.
        var modified = 0
        /// The response headers `etag`, `last-modified` and `date`, unchanged.
        var headers: [String: String] = [:]
        var isFolder = false
        /// Whether the server supports range requests.
        package var hasRanges = true

        static let folder = FileMetadata(size: 0, isFolder: true)

        /// Identifies this version of the file, or is nil if the server sends neither a date nor an etag.
        var version: String? {
            modified == 0 && headers["etag"] == nil ? nil : "\(size) \(modified) \(headers["etag"] ?? "")"
        }
    }

    /// A response with a byte range of the file.
    struct RangeResponse: Sendable {
        var metadata: FileMetadata
        var offset = 0
        var data = Data()
        /// The final URL after redirects.
        var location: String?

        var bytes: Range<Int> { offset..<offset + data.count }
    }

    /// Counts the bytes that servers have sent to this process.
    static let bytesReceived = Atomic(0)

    let path: String
    /// The access that was in use when the file was opened. It may belong to an enclosing VRT or archive.
    let access: SourceAccess?
    /// The path without a signature.
    let key: String
    /// The fetcher for a file on another node, or nil for a file on a server.
    private(set) var peer: PeerFetch?

    /// Each version of a peer's file is a download of its own, so that their bytes are never mixed.
    init(_ path: String, from peer: PeerFetch) {
        self.path = path
        access = nil
        self.peer = peer
        key = "\(path) \(peer.status.version) \(peer.status.size)"
    }

    package init(_ path: String, _ access: SourceAccess? = SourceAccess.current) {
        self.path = path
        self.access = access
        // Only a path with a "?" (0x3F) can have a signature.
        key = strchr(path, 0x3F) == nil ? path : URLSignature.removed(from: path)
    }

    /// A hash of the signature and the credentials with which the file is requested, or 0 without any.
    var authorisation: Int {
        let (fields, options) = (access?.fields ?? [:], access?.options ?? [:])
        return key == path && fields.isEmpty && options.isEmpty ? 0 : [fields, options, ["": path]].hashValue
    }

    /// The name of the file in messages and in the disk cache.
    var address: String {
        access.map(\.containingFile).flatMap { $0.path == path ? $0.address : nil }
            ?? Location.removingCache(from: key)
    }

    /// The HTTP URL, or nil if the path has none.
    var url: String? {
        var location = Location(path)
        // GDAL would pass the node's headers on to the target of a redirect.
        if location.fileSystem == .cache, NodeCredentials.current?.names.isEmpty == false,
            let url = location.uncached.urlOption
        {
            location = Location(.web, url)
        }
        guard let url = location.httpURL else { return nil }
        return url.utf8.contains(0x20) ? url.replacingOccurrences(of: " ", with: "%20") : url
    }

    func error(_ reason: String, _ remedy: String?, _ failure: ReadFailure) -> RasterError {
        let defaultRemedy =
            failure.isTransient ? "run the job again when the server answers" : "check the path"
        return RasterError(
            "cannot read \(address.onOneLine): \(reason); \(remedy ?? defaultRemedy), "
                + "or remove the file from the job",
            failure)
    }

    var cancelled: RasterError { error("the request was cancelled", nil, .unreachable) }

    package var lacksRanges: RasterError {
        RasterError(
            "cannot read \(address.onOneLine): its server does not support partial "
                + "downloads; download the file, or use another server", .refused(status: 200))
    }
}

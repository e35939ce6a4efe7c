import Foundation
import Mosaic

/// A file at a server or on another node, with what opens it.
struct RemoteFile: Sendable {
    /// What an answer says of the whole file.
    struct Facts: Sendable {
        var size: Int
        /// Nanoseconds since 1970; 0 when the server does not tell.
        var modified = 0
        /// `etag`, `last-modified` and `date`, as they came.
        var headers: [String: String] = [:]
        var isFolder = false
        /// False when the server gave only the beginning of a whole file, in place of a range.
        var hasRanges = true

        /// Names this state of the file; nil when nothing would tell that it has changed.
        var version: String? {
            modified == 0 && headers["etag"] == nil ? nil : "\(size) \(modified) \(headers["etag"] ?? "")"
        }
    }

    /// Some of its bytes.
    struct Answer: Sendable {
        var facts: Facts
        var offset = 0
        var data = Data()
        /// Where redirects led.
        var location: String?

        var bytes: Range<Int> { offset..<offset + data.count }
    }

    let path: String
    /// The one in use when the file was opened. It may be that of a VRT or an archive.
    let access: SourceAccess?
    /// The path without a signature.
    let key: String
    /// Is set for a file of another node.
    private(set) var peer: PeerFetch?

    /// Each version of a peer's file is a download of its own, so that their bytes are never mixed.
    init(_ path: String, from peer: PeerFetch) {
        (self.path, access, self.peer) = (path, nil, peer)
        key = "\(path) \(peer.status.version) \(peer.status.size)"
    }

    init(_ path: String, _ access: SourceAccess? = SourceAccess.current) {
        (self.path, self.access) = (path, access)
        key = strchr(path, 0x3F) == nil ? path : SourceFile(address: path).address
    }

    /// What messages and the store call it.
    var address: String {
        access.map(\.ofFile).flatMap { $0.path == path ? $0.address : nil } ?? ServerPath.plain(key)
    }

    /// nil for a file that GDAL fetches.
    var url: String? {
        var path = path
        // GDAL would pass the node's headers on to the target of a redirect.
        if path.hasPrefix(ServerPath.kept + "curl?"), NodeCredentials.current?.names.isEmpty == false,
            let plain = CredentialHost.url(inOptions: path.drop { $0 != "?" }.dropFirst())
        {
            path = ServerPath.web + plain
        }
        let url = path.dropFirst(ServerPath.web.count)
        guard path.hasPrefix(ServerPath.web),
            ["http://", "https://"].contains(where: url.prefix(8).lowercased().hasPrefix)
        else { return nil }
        return url.utf8.contains(0x20) ? url.replacingOccurrences(of: " ", with: "%20") : String(url)
    }

    func error(_ reason: String, _ remedy: String?, _ failure: ReadFailure) -> RasterError {
        let usual = failure.passes ? "run the job again when the server answers" : "check the path"
        return RasterError(
            "cannot read \(address.onOneLine): \(reason); \(remedy ?? usual), "
                + "or remove the file from the job",
            failure)
    }

    var lacksRanges: RasterError {
        RasterError(
            "cannot read \(address.onOneLine): its server does not support partial "
                + "downloads; download the file, or use another server", .refused(status: 200))
    }
}

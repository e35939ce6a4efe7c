import Foundation

/// A fast checksum (FNV-1a) for detecting that a file has changed.
package enum Checksum {
    package static func text(_ bytes: some Sequence<UInt8>) -> String {
        var sum: UInt64 = 0xcbf2_9ce4_8422_2325
        // Callers in other modules get no specialised code, and a generic iterator costs 100 ns for each
        // byte.
        for byte in Array(bytes) { sum = (sum ^ UInt64(byte)) &* 0x100_0000_01b3 }
        return String(sum, radix: 16)
    }
}

/// Requests the current metadata and first bytes of a remote file, to check whether it has changed. It uses a
/// new connection, because a host name may lead to several mirrors.
package struct ServerProbe {
    /// The number of leading bytes to compare. Opening a file downloads them anyway.
    package static let length = 16_384

    /// The response headers, with lowercase names.
    package let headers: [String: String]
    /// The size of the whole file, if the server reports it.
    package let size: Int?
    /// The modification time in nanoseconds since 1970.
    package let modified: Int?
    /// The checksum of the leading bytes, or nil if they did not all arrive.
    package let beginning: String?

    /// Returns nil if the request fails, or the path is not an HTTP URL.
    package init?(at path: String) {
        guard var web = WebFetch(RemoteFile(path)) else { return nil }
        web.reusesConnection = false
        guard let answer = try? web.range(0..<Self.length) else { return nil }
        let metadata = answer.metadata
        headers = metadata.headers
        size = metadata.size
        modified = metadata.modified == 0 ? nil : metadata.modified
        beginning =
            answer.data.count < min(Self.length, metadata.size)
            ? nil : Checksum.text(answer.data.prefix(Self.length))
    }

    /// Whether the etag is merely derived from the date, as on common web servers: `654a91b7-1f40` and
    /// `1f40-609a3c8de1b40` hold the time in seconds and microseconds.
    package var hasDateBasedEtag: Bool {
        guard let tag = headers["etag"] else { return true }
        guard let modified else { return false }
        let seconds = modified / 1_000_000_000
        return tag.split { !$0.isHexDigit }.contains { part in
            Int(part, radix: 16).map { $0 == seconds || $0 / 1_000_000 == seconds } ?? false
        }
    }
}

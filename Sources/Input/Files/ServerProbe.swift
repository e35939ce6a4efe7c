import Foundation

/// Tells two states of a file apart (FNV-1a).
enum Checksum {
    static func text(_ bytes: some Sequence<UInt8>) -> String {
        var sum: UInt64 = 0xcbf2_9ce4_8422_2325
        for byte in bytes { sum = (sum ^ UInt64(byte)) &* 0x100_0000_01b3 }
        return String(sum, radix: 16)
    }
}

/// What a web server says of a file now, by a connection of its own: behind one name there may be several
/// machines, and a connection leads to one of them.
struct ServerProbe {
    /// Bytes from the beginning that are compared; they came when the file was opened.
    static let length = 16_384

    /// Names in small letters.
    let headers: [String: String]
    /// Of the whole file; nil when it is not told.
    let size: Int?
    /// Nanoseconds since 1970, as the answer dates the file.
    let modified: Int?
    /// What `Checksum` makes of its beginning; nil when it did not come.
    let beginning: String?

    /// nil when there is no answer, and for other file systems than the web's.
    init?(at path: String) {
        guard var web = WebFetch(RemoteFile(path)) else { return nil }
        web.reusesConnection = false
        guard let answer = try? web.range(0..<Self.length) else { return nil }
        let facts = answer.facts
        (headers, size, modified) = (facts.headers, facts.size, facts.modified == 0 ? nil : facts.modified)
        beginning =
            answer.data.count < min(Self.length, facts.size)
            ? nil : Checksum.text(answer.data.prefix(Self.length))
    }

    /// Whether its etag says no more than its date, as those of usual web servers do: `654a91b7-1f40` and
    /// `1f40-609a3c8de1b40`, the time in seconds or microseconds.
    var hasPlainTag: Bool {
        guard let tag = headers["etag"] else { return true }
        guard let modified else { return false }
        let seconds = modified / 1_000_000_000
        return tag.split { !$0.isHexDigit }.contains { part in
            Int(part, radix: 16).map { $0 == seconds || $0 / 1_000_000 == seconds } ?? false
        }
    }
}

import CGDAL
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
    /// Bytes from the beginning that are compared; GDAL has them since it opened the file.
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
        guard path.hasPrefix("/vsicurl/") else { return nil }
        let options = ["HEADERS=Range: bytes=0-\(Self.length - 1)", "MAX_FILE_SIZE=\(4 * Self.length)"]
        let fetched = GDALRuntime.capturing {
            StringList.with(options) { CPLHTTPFetch(String(path.dropFirst("/vsicurl/".count)), $0) }
        }.value
        defer { CPLHTTPDestroyResult(fetched) }
        guard let answer = fetched?.pointee, answer.nStatus == 0, answer.pszErrBuf == nil else { return nil }
        let named = StringList.dictionary(answer.papszHeaders).map { ($0.key.lowercased(), $0.value.trimmed) }
        headers = Dictionary(named) { min($0, $1) }
        let count = Int(answer.nDataLen)
        let range = headers["content-range"]?.split(separator: "/").last.flatMap { Int($0) }
        size = range ?? headers["content-length"].flatMap { Int($0) }
        modified = headers["last-modified"].flatMap(Self.date)
        let known = min(count, Self.length)
        guard let bytes = answer.pabyData, known == min(Self.length, size ?? .max) else {
            beginning = nil
            return
        }
        beginning = Checksum.text(UnsafeBufferPointer(start: bytes, count: known))
    }

    private static func date(_ field: String) -> Int? {
        let format = DateFormatter()
        format.locale = Locale(identifier: "en_US_POSIX")
        format.timeZone = TimeZone(secondsFromGMT: 0)
        format.dateFormat = "EEE, dd MMM yyyy HH:mm:ss 'GMT'"
        return format.date(from: field).map { Int($0.timeIntervalSince1970) * 1_000_000_000 }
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

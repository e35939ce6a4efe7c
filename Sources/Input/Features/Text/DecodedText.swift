import Basics

/// Detects the encoding of a text file, and converts the text to UTF-8.
struct DecodedText {
    private(set) var text: [UInt8]
    /// A warning if the encoding had to be guessed.
    private(set) var warning: String?

    /// - Throws: `FeatureError` for binary data or an unsupported encoding.
    init(_ bytes: [UInt8]) throws {
        if bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF]) {
            text = try Self.decodeUTF16(bytes)
            return
        }
        // Some programs write UTF-16 without a byte order mark.
        if bytes.count > 3, (bytes[0] == 0) != (bytes[1] == 0), (bytes[2] == 0) != (bytes[3] == 0) {
            text = try Self.decodeUTF16((bytes[0] == 0 ? [0xFE, 0xFF] : [0xFF, 0xFE]) + bytes)
            return
        }
        // A few zero bytes are allowed, because some programs pad text with them.
        let start = bytes.prefix(4096)
        guard start.count(where: { $0 == 0 }) * 50 <= start.count else {
            throw FeatureError("it has an unknown format; use \(FeatureFile.formats)")
        }
        let hasByteOrderMark = bytes.starts(with: [0xEF, 0xBB, 0xBF])
        let declared = hasByteOrderMark ? nil : Self.declaration(bytes)
        if let declared, !Self.readable.contains(declared) {
            throw FeatureError("its text is in \(declared.prefix(40)); save it in UTF-8")
        }
        let isUnicode = declared == nil || declared == "utf-8" || declared == "utf8" || declared == "us-ascii"
        if isUnicode, bytes.withUnsafeBufferPointer(Self.isUTF8) {
            text = hasByteOrderMark ? Array(bytes[3...]) : bytes
            return
        }
        text = Self.decodeWindows1252(bytes)
        if isUnicode {
            warning =
                "The text is not in UTF-8 and was read as Windows-1252. Check letters such as “ä” and “é”."
        }
    }

    private static let readable: Set<String> = [
        "utf-8", "utf8", "us-ascii", "ascii", "iso-8859-1", "latin1", "latin-1", "windows-1252", "cp1252",
    ]

    private static func decodeUTF16(_ bytes: [UInt8]) throws -> [UInt8] {
        guard let text = String(ofFile: bytes) else { throw FeatureError("its text is damaged UTF-16") }
        return Array(text.utf8)
    }

    private static func isUTF8(_ bytes: UnsafeBufferPointer<UInt8>) -> Bool {
        bytes.allSatisfy { $0 < 0x80 } || String(validating: bytes, as: UTF8.self) != nil
    }

    /// The encoding that an XML document says it has, in lower case.
    private static func declaration(_ bytes: [UInt8]) -> String? {
        let start = String(decoding: bytes.prefix(200), as: UTF8.self)
        guard start.hasPrefix("<?xml"), let end = start.firstRange(of: "?>"),
            let keyword = start[..<end.lowerBound].firstRange(of: "encoding")
        else { return nil }
        let value = start[keyword.upperBound..<end.lowerBound].drop { "= \"'".contains($0) }
        return value.prefix { !"\"' ".contains($0) }.lowercased()
    }

    /// Converts Windows-1252, a superset of ISO 8859-1, to UTF-8.
    private static func decodeWindows1252(_ bytes: [UInt8]) -> [UInt8] {
        var text: [UInt8] = []
        text.reserveCapacity(bytes.count + bytes.count / 8)
        for byte in bytes {
            switch byte {
            case 0..<0x80: text.append(byte)
            case 0x80..<0xA0: text.append(contentsOf: String(special[Int(byte) - 0x80]).utf8)
            default: text.append(contentsOf: [0xC0 | byte >> 6, 0x80 | byte & 0x3F])
            }
        }
        return text
    }

    /// The characters from 0x80 to 0x9F, five of which are undefined.
    private static let special = Array("€\u{FFFD}‚ƒ„…†‡ˆ‰Š‹Œ\u{FFFD}Ž\u{FFFD}\u{FFFD}‘’“”•–—˜™š›œ\u{FFFD}žŸ")
}

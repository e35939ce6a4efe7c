import Mosaic

/// A file's text in UTF-8, whatever it was saved in.
struct FileBytes {
    private(set) var text: [UInt8]
    /// A sentence where the encoding was guessed.
    private(set) var warning: String?

    /// - Throws: `FeatureError` for bytes that are no text, or in an encoding that is not read.
    init(_ bytes: [UInt8]) throws {
        if bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF]) {
            text = try Self.wide(bytes)
            return
        }
        // Some programs leave the mark away.
        if bytes.count > 3, (bytes[0] == 0) != (bytes[1] == 0), (bytes[2] == 0) != (bytes[3] == 0) {
            text = try Self.wide((bytes[0] == 0 ? [0xFE, 0xFF] : [0xFF, 0xFE]) + bytes)
            return
        }
        // A few zeros come from programs that fill up texts with them.
        let start = bytes.prefix(4096)
        guard start.count(where: { $0 == 0 }) * 50 <= start.count else {
            throw FeatureError("it has an unknown format; use \(FeatureFile.formats)")
        }
        let isMarked = bytes.starts(with: [0xEF, 0xBB, 0xBF])
        let declared = isMarked ? nil : Self.declaration(bytes)
        if let declared, !Self.readable.contains(declared) {
            throw FeatureError("its text is in \(declared.prefix(40)); save it in UTF-8")
        }
        let isUnicode = declared == nil || declared == "utf-8" || declared == "utf8" || declared == "us-ascii"
        if isUnicode, bytes.withUnsafeBufferPointer(Self.isUTF8) {
            text = isMarked ? Array(bytes[3...]) : bytes
            return
        }
        text = Self.western(bytes)
        if isUnicode {
            warning =
                "The text is not in UTF-8 and was read as Windows-1252. Check letters such as “ä” and “é”."
        }
    }

    private static let readable: Set<String> = [
        "utf-8", "utf8", "us-ascii", "ascii", "iso-8859-1", "latin1", "latin-1", "windows-1252", "cp1252",
    ]

    private static func wide(_ bytes: [UInt8]) throws -> [UInt8] {
        guard let text = String(ofFile: bytes) else { throw FeatureError("its text is damaged UTF-16") }
        return Array(text.utf8)
    }

    private static func isUTF8(_ bytes: UnsafeBufferPointer<UInt8>) -> Bool {
        bytes.allSatisfy { $0 < 0x80 } || String(validating: bytes, as: UTF8.self) != nil
    }

    /// The encoding that an XML document says it has, in small letters.
    private static func declaration(_ bytes: [UInt8]) -> String? {
        let start = String(decoding: bytes.prefix(200), as: UTF8.self)
        guard start.hasPrefix("<?xml"), let end = start.firstRange(of: "?>"),
            let place = start[..<end.lowerBound].firstRange(of: "encoding")
        else { return nil }
        let value = start[place.upperBound..<end.lowerBound].drop { "= \"'".contains($0) }
        return value.prefix { !"\"' ".contains($0) }.lowercased()
    }

    /// Windows-1252, of which ISO 8859-1 is a part.
    private static func western(_ bytes: [UInt8]) -> [UInt8] {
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

    /// The letters from 0x80 to 0x9F; five places are empty.
    private static let special = Array("€\u{FFFD}‚ƒ„…†‡ˆ‰Š‹Œ\u{FFFD}Ž\u{FFFD}\u{FFFD}‘’“”•–—˜™š›œ\u{FFFD}žŸ")
}

/// Detects the character encoding of a Shapefile's .dbf table. The encoding declared in the file or in its
/// .cpg sidecar is often missing, and sometimes wrong.
struct DbfEncoding: Equatable {
    /// The encoding's name in GDAL, or nil if GDAL's own detection is right.
    private(set) var name: String?
    /// Whether the encoding is assumed without any declaration.
    private(set) var isGuess = false

    /// The GDAL open options that select the encoding.
    var options: [String] { name.map { ["ENCODING=\($0)"] } ?? [] }
    var warnings: [String] {
        let sentence =
            "The file does not name its encoding and was read as Windows-1252. "
            + "Check letters such as “ä” and “é”."
        return isGuess ? [sentence] : []
    }

    /// Encodings that programs declare by default, whatever the text contains.
    private static let defaultNames: Set<String> = [
        "", "UTF8", "65001", "CPUTF8", "1252", "CP1252", "ANSI1252", "WINDOWS1252", "ISO88591", "88591",
        "LATIN1", "SYSTEM", "ANSI",
    ]

    init(dbf: [UInt8]?, cpg: [UInt8]?) {
        guard let dbf, dbf.count > 32 else { return }
        let declared = cpg.map { String(decoding: $0, as: UTF8.self).uppercased() } ?? ""
        let key = declared.filter { $0.isLetter || $0.isNumber }
        // Byte 29 is the language driver ID. These values mean unset or Windows-1252.
        let isWestern = [0, 0x03, 0x57, 0x58, 0x59].contains(dbf[29])
        // ArcGIS writes `ANSI 1250`, which GDAL does not know.
        if !Self.defaultNames.contains(key), let page = ["ANSI", "OEM"].first(where: key.hasPrefix),
            let number = Int(key.dropFirst(page.count))
        {
            name = "CP\(number)"
        }
        guard Self.defaultNames.contains(key), !key.isEmpty || isWestern else { return }
        let start = Int(dbf[8]) | Int(dbf[9]) << 8
        let (characters, invalidBytes) = Self.count(dbf.dropFirst(start))
        guard characters + invalidBytes > 0 else { return }
        // Values may be truncated within a character, so a few invalid bytes do not rule out UTF-8.
        name = characters > 10 * invalidBytes ? "UTF-8" : "CP1252"
        isGuess = name == "CP1252" && key.isEmpty && dbf[29] == 0
    }

    /// Counts the multi-byte UTF-8 characters, and the non-ASCII bytes that are invalid UTF-8.
    private static func count(_ bytes: ArraySlice<UInt8>) -> (characters: Int, invalidBytes: Int) {
        var characters = 0
        var invalidBytes = 0
        var missingBytes = 0
        var length = 0
        for byte in bytes {
            let isContinuation = (0x80..<0xC0).contains(byte)
            if missingBytes > 0, isContinuation {
                missingBytes -= 1
                if missingBytes == 0 { characters += 1 }
                continue
            }
            if missingBytes > 0 { invalidBytes += length - missingBytes }
            switch byte {
            case 0xC2..<0xE0: length = 2
            case 0xE0..<0xF0: length = 3
            case 0xF0..<0xF5: length = 4
            default:
                length = 0
                if byte >= 0x80 { invalidBytes += 1 }
            }
            missingBytes = max(0, length - 1)
        }
        return (characters, invalidBytes + (missingBytes > 0 ? 1 : 0))
    }
}

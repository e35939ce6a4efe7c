/// The encoding of a .dbf file's texts. What the file or the .cpg beside it says is often missing, and
/// sometimes wrong.
struct DbfEncoding: Equatable {
    /// As GDAL takes it; nil: what GDAL finds is right.
    private(set) var name: String?
    /// Nothing says that it is this one.
    private(set) var isGuess = false

    /// What GDAL opens the file with.
    var options: [String] { name.map { ["ENCODING=\($0)"] } ?? [] }
    /// A sentence where it is a guess.
    var warnings: [String] {
        let sentence =
            "The file does not name its encoding and was read as Windows-1252. "
            + "Check letters such as “ä” and “é”."
        return isGuess ? [sentence] : []
    }

    /// Names of encodings that programs write without a look at the texts.
    private static let usual: Set<String> = [
        "", "UTF8", "65001", "CPUTF8", "1252", "CP1252", "ANSI1252", "WINDOWS1252", "ISO88591", "88591",
        "LATIN1",
        "SYSTEM", "ANSI",
    ]

    init(dbf: [UInt8]?, cpg: [UInt8]?) {
        guard let dbf, dbf.count > 32 else { return }
        let said = cpg.map { String(decoding: $0, as: UTF8.self).uppercased() } ?? ""
        let key = said.filter { $0.isLetter || $0.isNumber }
        // The language driver: none, or one of Windows-1252.
        let isWestern = [0, 0x03, 0x57, 0x58, 0x59].contains(dbf[29])
        // ArcGIS writes `ANSI 1250`, which GDAL does not know.
        if !Self.usual.contains(key), let page = ["ANSI", "OEM"].first(where: key.hasPrefix),
            let number = Int(key.dropFirst(page.count))
        {
            name = "CP\(number)"
        }
        guard Self.usual.contains(key), !key.isEmpty || isWestern else { return }
        let start = Int(dbf[8]) | Int(dbf[9]) << 8
        let (letters, faults) = Self.count(dbf.dropFirst(start))
        guard letters + faults > 0 else { return }
        // Texts that are cut off within a letter are no proof against UTF-8.
        name = letters > 10 * faults ? "UTF-8" : "CP1252"
        isGuess = name == "CP1252" && key.isEmpty && dbf[29] == 0
    }

    /// Letters of several bytes as UTF-8 has them, and bytes beyond ASCII that are no part of one.
    private static func count(_ bytes: ArraySlice<UInt8>) -> (letters: Int, faults: Int) {
        var (letters, faults, open, length) = (0, 0, 0, 0)
        for byte in bytes {
            let isNext = (0x80..<0xC0).contains(byte)
            if open > 0, isNext {
                open -= 1
                if open == 0 { letters += 1 }
                continue
            }
            if open > 0 { faults += length - open }
            switch byte {
            case 0xC2..<0xE0: length = 2
            case 0xE0..<0xF0: length = 3
            case 0xF0..<0xF5: length = 4
            default:
                length = 0
                if byte >= 0x80 { faults += 1 }
            }
            open = max(0, length - 1)
        }
        return (letters, faults + (open > 0 ? 1 : 0))
    }
}

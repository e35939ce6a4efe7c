/// The rows of a CSV file (RFC 4180, and what spreadsheets make of it).
struct TableRows {
    struct Row {
        var line: Int
        var cells: [String]

        var isEmpty: Bool { cells.allSatisfy(\.isEmpty) }
    }

    private let bytes: [UInt8]
    private let separator: UInt8
    private var at = 0
    private var line = 1

    init(_ bytes: [UInt8], separator: UInt8) { (self.bytes, self.separator) = (bytes, separator) }

    /// The next row; nil at the end.
    ///
    /// - Throws: `FeatureError` when a quotation mark is not closed.
    mutating func next() throws -> Row? {
        guard at < bytes.count else { return nil }
        var row = Row(line: line, cells: [])
        while true {
            row.cells.append(try cell())
            guard at < bytes.count else { return row }
            let mark = bytes[at]
            at += 1
            if mark == separator { continue }
            if mark == 0x0D, at < bytes.count, bytes[at] == 0x0A { at += 1 }
            line += 1
            return row
        }
    }

    private func isEnd(_ byte: UInt8) -> Bool { byte == separator || byte == 0x0A || byte == 0x0D }

    /// Reads up to the next separator or end of a line. Spaces around a value are no part of it; within
    /// quotation marks they are.
    private mutating func cell() throws -> String {
        while at < bytes.count, bytes[at] == 0x20 { at += 1 }
        guard at < bytes.count, bytes[at] == UInt8(ascii: "\"") else { return plain() }
        let first = line
        var text: [UInt8] = []
        at += 1
        while true {
            guard at < bytes.count else {
                throw FeatureError("line \(first): a quotation mark is not closed")
            }
            let byte = bytes[at]
            at += 1
            if byte == 0x0A || byte == 0x0D && (at == bytes.count || bytes[at] != 0x0A) { line += 1 }
            if byte == UInt8(ascii: "\"") {
                guard at < bytes.count, bytes[at] == byte else { break }
                at += 1
            }
            text.append(byte)
        }
        return String(decoding: text, as: UTF8.self) + plain()
    }

    private mutating func plain() -> String {
        let start = at
        while at < bytes.count, !isEnd(bytes[at]) { at += 1 }
        var end = at
        while end > start, bytes[end - 1] == 0x20 { end -= 1 }
        return String(decoding: bytes[start..<end], as: UTF8.self)
    }
}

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
    private var quoting = Quoting.acrossLines
    /// Cells of the header, once that is known.
    var width: Int?
    /// The first line with a quotation mark that began no quotation.
    private(set) var firstStray: Int?

    private enum Quoting { case acrossLines, withinLines, none }

    init(_ bytes: [UInt8], separator: UInt8) { (self.bytes, self.separator) = (bytes, separator) }

    /// The next row; nil at the end.
    ///
    /// - Throws: `FeatureError` when a quotation mark is not closed.
    mutating func next() throws -> Row? {
        let start = self
        let read = Result { try row() }
        let (cells, isByTabs) = ((try? read.get())?.cells, separator == 0x09)
        let spansLines = cells?.contains { $0.utf8.contains { $0 == 0x0A || $0 == 0x0D } } == true
        guard let width, spansLines || isByTabs && cells?.count != width else { return try read.get() }
        // A quotation is none if the lines that it would swallow are rows of their own.
        for quoting in isByTabs ? [Quoting.withinLines, .none] : [.withinLines] {
            var own = start
            own.quoting = quoting
            guard let first = try own.row(), first.cells.count == width else { continue }
            var (rest, areRows) = (own, true)
            while cells != nil, areRows, rest.at < at, let row = try rest.row() {
                areRows = row.isEmpty || row.cells.count == width
            }
            guard areRows, width > 1 else { continue }
            (at, line, firstStray) = (own.at, own.line, firstStray ?? first.line)
            return first
        }
        return try read.get()
    }

    private mutating func row() throws -> Row? {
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
        guard at < bytes.count, bytes[at] == UInt8(ascii: "\""), quoting != .none else { return plain() }
        let (first, start) = (line, at)
        var text: [UInt8] = []
        at += 1
        while true {
            if quoting == .withinLines, at == bytes.count || bytes[at] == 0x0A || bytes[at] == 0x0D {
                at = start
                return plain()
            }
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
        let rest = plain()
        // Tables with tabs seldom quote, and `"Old" barn` is a name.
        let isName = separator == 0x09 && !rest.isEmpty
        return isName
            ? String(decoding: bytes[start..<at], as: UTF8.self)
            : String(decoding: text, as: UTF8.self) + rest
    }

    private mutating func plain() -> String {
        let start = at
        while at < bytes.count, !isEnd(bytes[at]) { at += 1 }
        var end = at
        while end > start, bytes[end - 1] == 0x20 { end -= 1 }
        return String(decoding: bytes[start..<end], as: UTF8.self)
    }
}

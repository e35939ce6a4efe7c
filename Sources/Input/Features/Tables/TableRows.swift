/// Splits a CSV file into rows and cells. It follows RFC 4180, and tolerates the deviations of spreadsheets.
struct TableRows {
    struct Row {
        var line: Int
        var cells: [String]

        var isEmpty: Bool { cells.allSatisfy(\.isEmpty) }
    }

    private let bytes: [UInt8]
    private let separator: UInt8
    private var offset = 0
    private var line = 1
    private var quoting = Quoting.acrossLines
    /// The number of cells in the header, once that is known.
    var width: Int?
    /// The first line with a quotation mark that was read as a literal character.
    private(set) var firstStrayQuoteLine: Int?

    private enum Quoting { case acrossLines, withinLines, none }

    init(_ bytes: [UInt8], separator: UInt8) {
        self.bytes = bytes
        self.separator = separator
    }

    /// The next row; nil at the end.
    ///
    /// - Throws: `FeatureError` when a quotation mark is not closed.
    mutating func next() throws -> Row? {
        let start = self
        let read = Result { try row() }
        let cells = (try? read.get())?.cells
        let isTabSeparated = separator == 0x09
        let spansLines = cells?.contains { $0.utf8.contains { $0 == 0x0A || $0 == 0x0D } } == true
        guard let width, spansLines || isTabSeparated && cells?.count != width else { return try read.get() }
        // A quotation mark is literal if the lines that it would enclose are complete rows.
        for quoting in isTabSeparated ? [Quoting.withinLines, .none] : [.withinLines] {
            var retry = start
            retry.quoting = quoting
            guard let first = try retry.row(), first.cells.count == width else { continue }
            var rest = retry
            var areCompleteRows = true
            while cells != nil, areCompleteRows, rest.offset < offset, let row = try rest.row() {
                areCompleteRows = row.isEmpty || row.cells.count == width
            }
            guard areCompleteRows, width > 1 else { continue }
            offset = retry.offset
            line = retry.line
            firstStrayQuoteLine = firstStrayQuoteLine ?? first.line
            return first
        }
        return try read.get()
    }

    private mutating func row() throws -> Row? {
        guard offset < bytes.count else { return nil }
        var row = Row(line: line, cells: [])
        while true {
            row.cells.append(try cell())
            guard offset < bytes.count else { return row }
            let delimiter = bytes[offset]
            offset += 1
            if delimiter == separator { continue }
            if delimiter == 0x0D, offset < bytes.count, bytes[offset] == 0x0A { offset += 1 }
            line += 1
            return row
        }
    }

    private func isEnd(_ byte: UInt8) -> Bool { byte == separator || byte == 0x0A || byte == 0x0D }

    /// Reads up to the next separator or end of a line. Spaces around a value are no part of it; within
    /// quotation marks they are.
    private mutating func cell() throws -> String {
        while offset < bytes.count, bytes[offset] == 0x20 { offset += 1 }
        guard offset < bytes.count, bytes[offset] == UInt8(ascii: "\""), quoting != .none else {
            return unquotedCell()
        }
        let first = line
        let start = offset
        var text: [UInt8] = []
        offset += 1
        while true {
            if quoting == .withinLines,
                offset == bytes.count || bytes[offset] == 0x0A || bytes[offset] == 0x0D
            {
                offset = start
                return unquotedCell()
            }
            guard offset < bytes.count else {
                throw FeatureError("line \(first): a quotation mark is not closed")
            }
            let byte = bytes[offset]
            offset += 1
            if byte == 0x0A || byte == 0x0D && (offset == bytes.count || bytes[offset] != 0x0A) { line += 1 }
            if byte == UInt8(ascii: "\"") {
                guard offset < bytes.count, bytes[offset] == byte else { break }
                offset += 1
            }
            text.append(byte)
        }
        let rest = unquotedCell()
        // Tab-separated tables seldom use quoting, so the quotation marks in `"Old" barn` are kept.
        let keepsQuotes = separator == 0x09 && !rest.isEmpty
        return keepsQuotes
            ? String(decoding: bytes[start..<offset], as: UTF8.self)
            : String(decoding: text, as: UTF8.self) + rest
    }

    private mutating func unquotedCell() -> String {
        let start = offset
        while offset < bytes.count, !isEnd(bytes[offset]) { offset += 1 }
        var end = offset
        while end > start, bytes[end - 1] == 0x20 { end -= 1 }
        return String(decoding: bytes[start..<end], as: UTF8.self)
    }
}

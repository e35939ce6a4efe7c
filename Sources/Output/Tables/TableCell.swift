import Basics
package import Plans

/// Formats text and numbers as CSV cells (RFC 4180).
package enum TableCell {
    /// Quotes the text where needed, and escapes it so that spreadsheets do not evaluate it as a formula.
    package static func text(_ text: String) -> [UInt8] {
        let text = CellText.escaped(text)
        guard text.utf8.contains(where: { [0x22, 0x2C, 0x0A, 0x0D].contains($0) }) else {
            return Array(text.utf8)
        }
        return Array("\"\(text.replacing("\"", with: "\"\""))\"".utf8)
    }

    /// The first line of a table.
    package static func line(_ titles: [String]) -> [UInt8] {
        titles.map(text).joined(separator: [0x2C]) + [0x0A]
    }

    /// Returns the titles of copied attribute columns, with a suffix such as `_1` where a name is taken.
    package static func titles(of kept: [FieldColumn], beside reserved: [String]) -> [String] {
        var taken = Set(reserved)
        return kept.map { column in
            var title = column.name
            var number = 0
            while !taken.insert(title).inserted {
                title = "\(column.name)_\(number + 1)"
                number += 1
            }
            return title
        }
    }

    /// Formats a field's copied attributes, each after a comma. Numbers are not escaped.
    package static func values(of kept: [FieldColumn], in field: Int) -> [UInt8] {
        kept.flatMap { column in
            let value = column.values[field]
            let isNumber = column.kind != .text && !value.hasPrefix("+") && Double(value)?.isFinite == true
            return [0x2C] + (isNumber ? Array(value.utf8) : text(value))
        }
    }

    /// The most bytes of a comma and a number.
    package static let maxBytes = 24

    /// Appends a comma and a number: seven decimals, and more where a value is small.
    package static func put(_ number: Double, _ text: inout [UInt8]) {
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: maxBytes) { cell in
            text += UnsafeBufferPointer(rebasing: cell[..<write(number, to: cell.baseAddress!)])
        }
    }

    /// Writes the text of `put`, and returns its length.
    static func write(_ number: Double, to cell: UnsafeMutablePointer<UInt8>) -> Int {
        cell[0] = UInt8(ascii: ",")
        guard !number.isNaN else { return 1 }
        cell[1] = UInt8(ascii: number == 1 ? "1" : "0")
        guard number != 0, number != 1 else { return 2 }
        guard abs(number) < 1e11 else {
            let text = Array("\(Float(number))".utf8)
            (cell + 1).update(from: text, count: text.count)
            return 1 + text.count
        }
        var scale = 1e7
        var decimals = 7
        while abs(number) * scale < 1e5, decimals < 15 {
            scale *= 10
            decimals += 1
        }
        var digits = UInt((abs(number) * scale).rounded())
        guard digits != 0 else { return 2 }
        while decimals > 0, digits % 10 == 0 {
            digits /= 10
            decimals -= 1
        }
        var start = maxBytes
        func prepend(_ byte: UInt8) {
            start -= 1
            cell[start] = byte
        }
        // Digits are written from the right, with at least one before the decimal point.
        while digits > 0 || decimals >= 0 {
            prepend(UInt8(ascii: "0") + UInt8(digits % 10))
            digits /= 10
            decimals -= 1
            if decimals == 0 { prepend(UInt8(ascii: ".")) }
        }
        if number < 0 { prepend(UInt8(ascii: "-")) }
        (cell + 1).update(from: cell + start, count: maxBytes - start)
        return 1 + maxBytes - start
    }
}

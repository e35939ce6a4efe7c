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

    /// Appends a comma and a number: seven decimals, and more where a value is small.
    package static func put(_ number: Double, _ text: inout [UInt8]) {
        text.append(UInt8(ascii: ","))
        guard !number.isNaN else { return }
        guard number != 0 else { return text.append(UInt8(ascii: "0")) }
        var scale = 1e7
        var decimals = 7
        while abs(number) * scale < 1e5, decimals < 15 {
            scale *= 10
            decimals += 1
        }
        guard abs(number) < 1e11 else {
            text += "\(Float(number))".utf8
            return
        }
        var digits = Int((abs(number) * scale).rounded())
        guard digits != 0 else { return text.append(UInt8(ascii: "0")) }
        while decimals > 0, digits % 10 == 0 {
            digits /= 10
            decimals -= 1
        }
        if number < 0 { text.append(UInt8(ascii: "-")) }
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 32) { cell in
            var start = cell.count
            // Digits are written from the right, with at least one before the decimal point.
            while digits > 0 || decimals >= 0 {
                start -= 1
                cell[start] = UInt8(ascii: "0") + UInt8(digits % 10)
                digits /= 10
                decimals -= 1
                guard decimals == 0 else { continue }
                start -= 1
                cell[start] = UInt8(ascii: ".")
            }
            text.append(contentsOf: UnsafeBufferPointer(rebasing: cell[start...]))
        }
    }
}

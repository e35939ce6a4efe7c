import Basics
package import Plans
import Requests

/// Formats the zonal statistics of one field as cells of a CSV row.
package struct FieldRow {
    private static let quantiles = [0.1, 0.25, 0.5, 0.75, 0.9]

    private let sum: FieldSum
    private let area: Double
    /// The area of the field that no scene covers, in pixels.
    private let noScene: Double

    /// - Parameter area: the area of the field, in pixels.
    package init(_ sum: FieldSum, area: Double) {
        self.sum = sum
        self.area = area
        let rest = area - sum.record.weight - sum.record.masked - sum.record.noData
        // A smaller remainder is only the rounding error of the coverage fractions.
        noScene = rest > (area < 0.01 ? 4 * FieldOutlines.minCoverage(ofArea: area) : 1e-6 * area) ? rest : 0
    }

    /// Adds the field's pixels to `counts`, which is indexed by `Reason`.
    package func addPixels(to counts: inout [Double]) {
        counts[Int(Reason.valid.rawValue)] += sum.record.weight
        counts[Int(Reason.masked.rawValue)] += sum.record.masked
        counts[Int(Reason.nodata.rawValue)] += sum.record.noData
        counts[Int(Reason.outside.rawValue)] += noScene
    }

    /// Appends the CSV columns `valid` to `no_scene`. Statistics are empty if no pixel is valid.
    package func appendStatistics(to text: inout [UInt8]) {
        if let cells = sum.formattedCells { return text.append(contentsOf: cells) }
        TableCell.put(fraction(sum.record.weight), &text)
        let record = sum.record
        if record.weight > 0 {
            TableCell.put(record.mean, &text)
            TableCell.put((max(0, record.deviations) / record.weight).squareRoot(), &text)
            let start = text.count
            TableCell.put(Double(record.minimum), &text)
            if record.minimum == record.maximum {
                // If all values are equal, as for a point, the maximum and the quantiles repeat the minimum.
                let cell = Array(text[start...])
                for _ in 0...Self.quantiles.count { text += cell }
            } else {
                TableCell.put(Double(record.maximum), &text)
                for value in sum.quantiles(Self.quantiles) { TableCell.put(value, &text) }
            }
        } else {
            // The mean, standard deviation, minimum, maximum and quantiles are empty.
            text += repeatElement(UInt8(ascii: ","), count: 4 + Self.quantiles.count)
        }
        for pixels in [record.masked, record.noData, noScene] { TableCell.put(fraction(pixels), &text) }
    }

    private func fraction(_ pixels: Double) -> Double { area > 0 ? min(1, pixels / area) : 0 }
}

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
        let start = text.count
        // Digits are written in reverse order, with at least one before the decimal point.
        while digits > 0 || decimals >= 0 {
            text.append(UInt8(ascii: "0") + UInt8(digits % 10))
            digits /= 10
            decimals -= 1
            if decimals == 0 { text.append(UInt8(ascii: ".")) }
        }
        text[start...].reverse()
    }
}

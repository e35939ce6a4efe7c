import Basics
package import Plans
package import Requests

/// The statistics that the rows of a table have.
package struct RowFormat {
    package let statistics: [FieldStatistic]
    /// The fractions of its percentiles in ascending order.
    package let quantiles: [Double]

    /// - Parameter chosen: is nil for all statistics.
    package init(_ chosen: [FieldStatistic]?) {
        statistics = FieldStatistic.allCases.filter { chosen?.contains($0) ?? true }
        quantiles = statistics.compactMap(\.quantile)
    }

    /// The standard columns, which precede the optional ones and the attributes of the vector file.
    package var titles: [String] {
        ["field", "from", "to", "scenes", "valid"] + statistics.map(\.rawValue) + [
            "masked", "no_data", "no_scene",
        ]
    }
}

/// Formats the zonal statistics of one field as cells of a CSV row.
package struct FieldRow {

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
    package func appendStatistics(_ format: RowFormat, to text: inout [UInt8]) {
        if let cells = sum.formattedCells { return text.append(contentsOf: cells) }
        TableCell.put(fraction(sum.record.weight), &text)
        let record = sum.record
        if record.weight > 0 {
            for statistic in format.statistics {
                switch statistic {
                case .mean: TableCell.put(record.mean, &text)
                case .std: TableCell.put((max(0, record.deviations) / record.weight).squareRoot(), &text)
                case .min: TableCell.put(Double(record.minimum), &text)
                case .max: TableCell.put(Double(record.maximum), &text)
                case .p10, .p25, .p50, .p75, .p90: break
                }
            }
            if record.minimum == record.maximum || format.quantiles.isEmpty {
                // If all values are equal, as for a point, the quantiles repeat the minimum.
                for _ in format.quantiles { TableCell.put(Double(record.minimum), &text) }
            } else {
                for value in sum.quantiles(format.quantiles) { TableCell.put(value, &text) }
            }
        } else {
            text += repeatElement(UInt8(ascii: ","), count: format.statistics.count)
        }
        TableCell.put(fraction(record.masked), &text)
        TableCell.put(fraction(record.noData), &text)
        TableCell.put(fraction(noScene), &text)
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

package import Mosaic

/// A row of a table.
package struct FieldRow {
    private static let quantiles = [0.1, 0.25, 0.5, 0.75, 0.9]

    private let sum: FieldSum
    private let area: Double
    /// In the field's pixels.
    private let noScene: Double

    /// - Parameter area: the area of the field, in pixels.
    package init(_ sum: FieldSum, area: Double) {
        (self.sum, self.area) = (sum, area)
        let rest = area - sum.record.weight - sum.record.masked - sum.record.noData
        // Below it there are only the rounding errors of the shares.
        noScene = rest > (area < 0.01 ? 4 * FieldOutlines.leastShare(ofArea: area) : 1e-6 * area) ? rest : 0
    }

    /// Adds the field's pixels to `counts`, which is indexed by `Reason`.
    package func addPixels(to counts: inout [Double]) {
        counts[Int(Reason.valid.rawValue)] += sum.record.weight
        counts[Int(Reason.masked.rawValue)] += sum.record.masked
        counts[Int(Reason.nodata.rawValue)] += sum.record.noData
        counts[Int(Reason.outside.rawValue)] += noScene
    }

    /// Appends the cells from `valid` to `no_scene`. The statistics of a field without a value are empty.
    package func appendStatistics(to text: inout [UInt8]) {
        if let cells = sum.formattedCells { return text.append(contentsOf: cells) }
        TableCell.put(share(sum.record.weight), &text)
        let record = sum.record
        if record.weight > 0 {
            TableCell.put(record.mean, &text)
            TableCell.put((max(0, record.deviations) / record.weight).squareRoot(), &text)
            let start = text.count
            TableCell.put(Double(record.minimum), &text)
            if record.minimum == record.maximum {
                // A point has one value in all these columns.
                let cell = Array(text[start...])
                for _ in 0...Self.quantiles.count { text += cell }
            } else {
                TableCell.put(Double(record.maximum), &text)
                for value in sum.quantiles(Self.quantiles) { TableCell.put(value, &text) }
            }
        } else {
            text += ",,,,,,,,,".utf8
        }
        for pixels in [record.masked, record.noData, noScene] { TableCell.put(share(pixels), &text) }
    }

    private func share(_ pixels: Double) -> Double { area > 0 ? min(1, pixels / area) : 0 }
}

/// Text as a cell of a table (RFC 4180).
package enum TableCell {
    /// The text quoted where that is needed, and such that no spreadsheet calculates it.
    package static func text(_ text: String) -> [UInt8] {
        let text = CellText.guarded(text)
        guard text.utf8.contains(where: { [0x22, 0x2C, 0x0A, 0x0D].contains($0) }) else {
            return Array(text.utf8)
        }
        return Array("\"\(text.replacing("\"", with: "\"\""))\"".utf8)
    }

    /// The first line of a table.
    package static func line(_ titles: [String]) -> [UInt8] {
        titles.map(text).joined(separator: [0x2C]) + [0x0A]
    }

    /// What kept columns are called: as in their file, with `_1` where a table has that name itself.
    package static func titles(of kept: [FieldColumn], beside own: [String]) -> [String] {
        var taken = Set(own)
        return kept.map { column in
            var (title, number) = (column.name, 0)
            while !taken.insert(title).inserted {
                (title, number) = ("\(column.name)_\(number + 1)", number + 1)
            }
            return title
        }
    }

    /// The cells of a field in kept columns, each behind a comma. Numbers stay numbers.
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
        var (scale, places) = (1e7, 7)
        while abs(number) * scale < 1e5, places < 15 { (scale, places) = (scale * 10, places + 1) }
        guard abs(number) < 1e11 else {
            text += "\(Float(number))".utf8
            return
        }
        var digits = Int((abs(number) * scale).rounded())
        guard digits != 0 else { return text.append(UInt8(ascii: "0")) }
        while places > 0, digits % 10 == 0 { (digits, places) = (digits / 10, places - 1) }
        if number < 0 { text.append(UInt8(ascii: "-")) }
        let start = text.count
        // From the last digit to the first, with a zero before the point.
        while digits > 0 || places >= 0 {
            text.append(UInt8(ascii: "0") + UInt8(digits % 10))
            (digits, places) = (digits / 10, places - 1)
            if places == 0 { text.append(UInt8(ascii: ".")) }
        }
        text[start...].reverse()
    }
}

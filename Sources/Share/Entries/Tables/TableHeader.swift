import Mosaic

/// A table's column names, and how its cells are separated.
struct TableHeader {
    private(set) var names: [String]
    private(set) var place: PlaceColumns
    /// The rows below.
    private(set) var rows: TableRows
    private(set) var isByCommas: Bool
    /// Columns that say something else than the place.
    private let others: [Int]

    /// Finds the first row that names columns with coordinates, as there may be a title above it.
    ///
    /// - Throws: `EntryError` when there is none.
    init(_ text: [UInt8]) throws {
        let firstLine = text.prefix { $0 != 0x0A && $0 != 0x0D }
        // Excel's own hint: sep=;
        let hasHint = firstLine.count == 5 && firstLine.starts(with: Array("sep=".utf8))
        var (best, bestLine): (Self?, Int) = (nil, .max)
        var widest: [String] = []
        for separator in hasHint ? [firstLine[4]] : Array(",;\t|".utf8) {
            var rows = TableRows(text, separator: separator)
            for _ in 0..<20 {
                // A mark that does not separate here may leave a quotation open.
                guard let row = try? rows.next() else { break }
                if row.cells.count > widest.count { widest = row.cells }
                guard let place = PlaceColumns(row.cells) else { continue }
                if row.line < bestLine || row.line == bestLine && row.cells.count > best?.names.count ?? 0 {
                    best = Self(row.cells, place, rows, isByCommas: separator == UInt8(ascii: ","))
                    bestLine = row.line
                }
                break
            }
        }
        guard let best else {
            let names = widest.prefix(8).map { String($0.tidyLine.prefix(30)) }.joined(separator: ", ")
            throw EntryError(
                "no column has coordinates (\(names)); name two columns latitude and longitude"
            )
        }
        self = best
    }

    private init(_ names: [String], _ place: PlaceColumns, _ rows: TableRows, isByCommas: Bool) {
        (self.names, self.place, self.rows, self.isByCommas) = (names, place, rows, isByCommas)
        others = names.indices.filter { !place.indices.contains($0) && !PlaceColumns.isGeometry(names[$0]) }
    }

    /// The cells of the first rows, as far as they can be read.
    func firstRows(_ count: Int) -> [[String]] {
        var rows = rows
        var found: [[String]] = []
        while found.count < count, let row = try? rows.next() {
            if !row.isEmpty, row.cells.count <= names.count { found.append(row.cells.map(CellText.plain)) }
        }
        return found
    }

    /// What a row says besides its place.
    func fields(_ cells: [String]) -> [EntryCollector.Field] {
        others.compactMap { index in
            guard index < cells.count else { return nil }
            return (names[index].isEmpty ? "column \(index + 1)" : names[index], cells[index])
        }
    }
}

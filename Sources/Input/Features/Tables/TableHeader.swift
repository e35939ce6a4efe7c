import Mosaic

/// A table's column names, and how its cells are separated.
struct TableHeader {
    private(set) var names: [String]
    private(set) var place: PlaceColumns
    /// The rows below.
    private(set) var rows: TableRows
    private(set) var isByCommas: Bool
    /// Columns that say north or south, east or west.
    private(set) var hemispheres: [Int] = []
    /// Sentences about columns that may do so.
    private(set) var warnings: [String] = []
    /// Columns that say something else than the place.
    private var others: [Int] = []

    /// Finds the first row that names columns with coordinates, as there may be a title above it.
    ///
    /// - Throws: `FeatureError` when there is none.
    init(_ text: [UInt8], _ choice: FeatureChoice) throws {
        let firstLine = text.prefix { $0 != 0x0A && $0 != 0x0D }
        // Excel's own hint: sep=;
        let hasHint = firstLine.count == 5 && firstLine.starts(with: Array("sep=".utf8))
        var (best, bestLine): (Self?, Int) = (nil, .max)
        var widest: [String] = []
        // Shapes tell themselves, under any title.
        var untitled: Self?
        for separator in hasHint ? [firstLine[4]] : Array(",;\t|".utf8) {
            var rows = TableRows(text, separator: separator)
            for _ in 0..<20 {
                // A mark that does not separate here may leave a quotation open.
                guard let row = try? rows.next() else { break }
                if row.cells.count > widest.count { widest = row.cells }

                guard
                    let place = choice.place.map({ PlaceColumns($0, in: row.cells) })
                        ?? PlaceColumns(row.cells)
                else {

                    var below = rows
                    if choice.place == nil, let cells = try? below.next()?.cells,
                        cells.count == row.cells.count, cells.count > untitled?.names.count ?? 0,
                        let column = cells.firstIndex(where: { (try? PlaceColumns.shape($0)) != nil }),
                        (try? PlaceColumns.shape(row.cells[column])) == nil
                    {
                        untitled = Self(
                            row.cells, .geometry(column), rows, isByCommas: separator == UInt8(ascii: ","))
                    }
                    continue
                }
                if row.line < bestLine || row.line == bestLine && row.cells.count > best?.names.count ?? 0 {
                    best = Self(row.cells, place, rows, isByCommas: separator == UInt8(ascii: ","))
                    bestLine = row.line
                }
                break
            }
        }
        guard let best = best ?? untitled else {
            let names = widest.prefix(8).map { String($0.tidyLine.prefix(30)) }.joined(separator: ", ")
            guard choice.place == nil else {
                throw FeatureError("it lacks a column of `field_place`; its first columns are \(names)")
            }
            let latitudes = widest.filter {
                ColumnTitle($0).map { ($0.axis, $0.part) == (.latitude, .degrees) } == true
            }
            guard latitudes.count < 2 else {
                throw FeatureError(
                    "several columns have latitudes "
                        + "(\(latitudes.prefix(4).joined(separator: ", ").tidyLine)); "
                        + "name the two that count latitude and longitude")
            }
            throw FeatureError(
                "no column has coordinates (\(names)); name two columns latitude and longitude"
            )
        }
        self = best
        if choice.place == nil, !choice.prefersPoints { preferPolygons(inDegrees: choice.system == nil) }
    }

    /// Coordinates beside a column of polygons are their centres.
    private mutating func preferPolygons(inDegrees: Bool) {
        if case .geometry = place { return }
        for cells in firstRows(20) {
            for column in cells.indices where !place.indices.contains(column) {
                guard case .area(let rings)? = (try? PlaceColumns.shape(cells[column]))?.parts.first,
                    let corner = rings.first?.first
                else { continue }
                // Lists of occurrences have the footprint of a survey beside the place itself.
                guard PlaceColumns.isGeometry(names[column]), !inDegrees || abs(corner.latitude) <= 90 else {
                    return warnings.append(
                        "The points were read, and not the polygons in the column "
                            + "“\(names[column].tidyLine.prefix(40))”.")
                }
                self = Self(names, .geometry(column), rows, isByCommas: isByCommas)
                return
            }
        }
    }

    private init(_ names: [String], _ place: PlaceColumns, _ rows: TableRows, isByCommas: Bool) {
        (self.names, self.place, self.rows, self.isByCommas) = (names, place, rows, isByCommas)
        self.rows.width = names.count
        findHemispheres()
        let taken = place.indices + hemispheres
        others = names.indices.filter { !taken.contains($0) && !PlaceColumns.isGeometry(names[$0]) }
    }

    /// A column of letters alone says nothing: the aspect of a slope has the same. Its title must say so, or
    /// each coordinate has such a column behind it.
    private mutating func findHemispheres() {
        guard case .pair(let latitude, let longitude) = place else { return }
        let rows = firstRows(500)
        func holds(_ column: Int, _ axis: AngleText.Axis?) -> Bool {
            let cells = rows.compactMap { column < $0.count && !$0[column].isEmpty ? $0[column] : nil }
            return !cells.isEmpty
                && cells.allSatisfy { AngleText.side($0).map { axis == nil || $0.axis == axis } ?? false }
        }
        let free = names.indices.filter { !place.indices.contains($0) }
        hemispheres = free.filter { column in
            let key = names[column].columnKey
            if Self.hemisphereTitles.contains(key) || key.hasPrefix("hemisph") { return true }
            return ColumnTitle(names[column]).map { $0.part == .hemisphere || holds(column, $0.axis) }
                ?? false
        }
        let behind = zip([latitude, longitude], [AngleText.Axis.latitude, .longitude]).compactMap {
            angle, axis in
            let next = (angle.fractions.last ?? angle.degrees) + 1
            return free.contains(next) && holds(next, axis) ? next : nil
        }
        let unnamed = behind.filter { !hemispheres.contains($0) }
        if behind.count == 2 {
            hemispheres += unnamed
        } else if let column = unnamed.first, hemispheres.isEmpty {
            warnings.append(
                "The column “\(names[column].tidyLine.prefix(40))” was not read as the hemisphere. If it is "
                    + "that, name it hemisphere.")
        }
    }

    private static let hemisphereTitles: Set<String> = [
        "ns", "sn", "ew", "we", "nors", "eorw", "northsouth", "eastwest", "nsindicator", "ewindicator",
        "hemisferio", "hemisfério", "hémisphère",
    ]

    /// The cells of the first rows, as far as they can be read.
    private func firstRows(_ count: Int) -> [[String]] {
        var rows = rows
        var found: [[String]] = []
        while found.count < count, let row = try? rows.next() {
            if !row.isEmpty, row.cells.count <= names.count { found.append(row.cells.map(CellText.plain)) }
        }
        return found
    }

    /// What a row says besides its place.
    func fields(_ cells: [String]) -> [Feature.Attribute] {
        others.compactMap { index in
            guard index < cells.count else { return nil }
            return (names[index].isEmpty ? "column \(index + 1)" : names[index], cells[index])
        }
    }
}

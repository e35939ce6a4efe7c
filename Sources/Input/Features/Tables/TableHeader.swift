import Basics

/// Finds the header row of a CSV table, and detects its separator and coordinate columns.
struct TableHeader {
    private(set) var names: [String]
    /// The columns that hold the coordinates or the geometry.
    private(set) var coordinateColumns: CoordinateColumns
    /// The data rows below the header.
    private(set) var rows: TableRows
    private(set) var isCommaSeparated: Bool
    /// Columns that say north or south, east or west.
    private(set) var hemispheres: [Int] = []
    /// Warnings about ambiguous columns.
    private(set) var warnings: [String] = []
    /// The columns that are not part of the geometry.
    private var attributeColumns: [Int] = []

    /// Finds the first row that names columns with coordinates, as there may be a title above it.
    ///
    /// - Throws: `FeatureError` when there is none.
    init(_ text: [UInt8], _ choice: FeatureReadOptions) throws {
        let firstLine = text.prefix { $0 != 0x0A && $0 != 0x0D }
        // Excel may declare the separator in the first line, as `sep=;`.
        let hasHint = firstLine.count == 5 && firstLine.starts(with: Array("sep=".utf8))
        var (best, bestLine): (Self?, Int) = (nil, .max)
        var widest: [String] = []
        // A geometry column can be recognised by its content, whatever its title.
        var untitled: Self?
        for separator in hasHint ? [firstLine[4]] : Array(",;\t|".utf8) {
            var rows = TableRows(text, separator: separator)
            for _ in 0..<20 {
                // With the wrong separator, a quotation mark may appear to be unclosed.
                guard let row = try? rows.next() else { break }
                if row.cells.count > widest.count { widest = row.cells }
                guard
                    let coordinateColumns = choice.coordinateColumns.map({
                        CoordinateColumns($0, in: row.cells)
                    })
                        ?? CoordinateColumns(row.cells)
                else {
                    var below = rows
                    if choice.coordinateColumns == nil, let cells = try? below.next()?.cells,
                        cells.count == row.cells.count, cells.count > untitled?.names.count ?? 0,
                        let column = cells.firstIndex(where: { (try? CoordinateColumns.shape($0)) != nil }),
                        (try? CoordinateColumns.shape(row.cells[column])) == nil
                    {
                        untitled = Self(
                            row.cells, .geometry(column), rows,
                            isCommaSeparated: separator == UInt8(ascii: ","))
                    }
                    continue
                }
                if row.line < bestLine || row.line == bestLine && row.cells.count > best?.names.count ?? 0 {
                    best = Self(
                        row.cells, coordinateColumns, rows, isCommaSeparated: separator == UInt8(ascii: ","))
                    bestLine = row.line
                }
                break
            }
        }
        guard let best = best ?? untitled else {
            let names = widest.prefix(8).map { String($0.tidyLine.prefix(30)) }.joined(separator: ", ")
            guard choice.coordinateColumns == nil else {
                throw FeatureError(
                    "a column named in `field_place` is missing; the first columns are \(names)")
            }
            let latitudes = widest.filter {
                ColumnTitle($0).map { ($0.axis, $0.part) == (.latitude, .degrees) } == true
            }
            guard latitudes.count < 2 else {
                throw FeatureError(
                    "several columns have latitudes "
                        + "(\(latitudes.prefix(4).joined(separator: ", ").tidyLine)); rename the two columns "
                        + "that you want to “latitude” and “longitude”"
                )
            }
            throw FeatureError(
                "no column has coordinates (\(names)); name two columns latitude and longitude"
            )
        }
        self = best
        if choice.coordinateColumns == nil, !choice.prefersPoints {
            preferPolygons(inDegrees: choice.crs == nil)
        }
    }

    /// Switches to a column of polygons if there is one, because coordinates beside it are usually centroids.
    private mutating func preferPolygons(inDegrees: Bool) {
        if case .geometry = coordinateColumns { return }
        for cells in firstRows(20) {
            for column in cells.indices where !coordinateColumns.indices.contains(column) {
                guard case .area(let rings)? = (try? CoordinateColumns.shape(cells[column]))?.parts.first,
                    let vertex = rings.first?.first
                else { continue }
                // Species occurrence lists have the footprint of a survey beside the actual position.
                guard CoordinateColumns.isGeometry(names[column]), !inDegrees || abs(vertex.latitude) <= 90
                else {
                    return warnings.append(
                        "The points were read instead of the polygons in the column "
                            + "“\(names[column].tidyLine.prefix(40))”.")
                }
                self = Self(names, .geometry(column), rows, isCommaSeparated: isCommaSeparated)
                return
            }
        }
    }

    private init(
        _ names: [String], _ coordinateColumns: CoordinateColumns, _ rows: TableRows, isCommaSeparated: Bool
    ) {
        self.names = names
        self.coordinateColumns = coordinateColumns
        self.rows = rows
        self.isCommaSeparated = isCommaSeparated
        self.rows.width = names.count
        findHemispheres()
        let geometryColumns = coordinateColumns.indices + hemispheres
        attributeColumns = names.indices.filter {
            !geometryColumns.contains($0) && !CoordinateColumns.isGeometry(names[$0])
        }
    }

    /// Compass letters alone do not make a hemisphere column, because slope aspects use them too. Either the
    /// title must say so, or both coordinates must be followed by such a column.
    private mutating func findHemispheres() {
        guard case .pair(let latitude, let longitude) = coordinateColumns else { return }
        let rows = firstRows(500)
        func hasCompassLetters(_ column: Int, _ axis: AngleText.Axis?) -> Bool {
            let cells = rows.compactMap { column < $0.count && !$0[column].isEmpty ? $0[column] : nil }
            return !cells.isEmpty
                && cells.allSatisfy { AngleText.side($0).map { axis == nil || $0.axis == axis } ?? false }
        }
        let otherColumns = names.indices.filter { !coordinateColumns.indices.contains($0) }
        hemispheres = otherColumns.filter { column in
            let key = names[column].columnKey
            if Self.hemisphereTitles.contains(key) || key.hasPrefix("hemisph") { return true }
            return ColumnTitle(names[column]).map {
                $0.part == .hemisphere || hasCompassLetters(column, $0.axis)
            }
                ?? false
        }
        let followingColumns = zip([latitude, longitude], [AngleText.Axis.latitude, .longitude]).compactMap {
            angle, axis in
            let next = (angle.fractions.last ?? angle.degrees) + 1
            return otherColumns.contains(next) && hasCompassLetters(next, axis) ? next : nil
        }
        let unnamed = followingColumns.filter { !hemispheres.contains($0) }
        if followingColumns.count == 2 {
            hemispheres += unnamed
        } else if let column = unnamed.first, hemispheres.isEmpty {
            warnings.append(
                "The column “\(names[column].tidyLine.prefix(40))” was not read as the hemisphere. If it "
                    + "holds the hemisphere, rename it to “hemisphere”.")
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
            if !row.isEmpty, row.cells.count <= names.count {
                found.append(row.cells.map(CellText.unescaped))
            }
        }
        return found
    }

    /// Returns the attributes of a row, without its coordinates.
    func fields(_ cells: [String]) -> [Feature.Attribute] {
        attributeColumns.compactMap { index in
            guard index < cells.count else { return nil }
            return (names[index].isEmpty ? "column \(index + 1)" : names[index], cells[index])
        }
    }
}

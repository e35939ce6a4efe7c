import Basics

/// Reads features from CSV with coordinates. It accepts commas, semicolons or tabs as separators, decimal
/// points or commas, and a title above the header.
enum TableReader {
    static func read(_ text: [UInt8], limit: Int, choice: FeatureReadOptions) throws -> FeatureFile {
        let header = try TableHeader(text, choice)
        var rows = header.rows
        var layer = FeatureLayer()
        while layer.features.count <= limit, let row = try rows.next() {
            if row.isEmpty || row.cells.count == 1 && row.cells[0].hasPrefix("#") { continue }
            let position = "line \(row.line)"
            let cells = row.cells.map(CellText.unescaped)
            var feature = Feature(at: position, header.fields(cells), lacking: "coordinates") {
                try shape(header, cells)
            }
            if !cells.dropFirst(header.names.count).allSatisfy(\.isEmpty) {
                let remedy =
                    header.isCommaSeparated ? "; with decimal commas, separate columns by semicolons" : ""
                feature.geometry = .broken(
                    "\(position) has \(cells.count) values for \(header.names.count) columns\(remedy)")
            }
            layer.features.append(feature)
        }
        let stray = rows.firstStrayQuoteLine.map {
            "A quotation mark in line \($0) was read as a part of its cell."
        }
        var file = try FeatureFile(
            .table, [layer], warnings: header.warnings + [stray].compactMap(\.self),
            else: "it has a header but no rows")
        file.coordinateColumns = header.coordinateColumns.indices.map { header.names[$0] }
        return file
    }

    private static func shape(_ header: TableHeader, _ cells: [String]) throws -> FeatureShape? {
        func cell(_ index: Int) -> String { index < cells.count ? cells[index] : "" }
        switch header.coordinateColumns {
        case .pair(let latitude, let longitude):
            if cell(latitude.degrees).isEmpty, cell(longitude.degrees).isEmpty { return nil }
            let sides = try header.hemispheres.flatMap { try AngleText.sides(cell($0), in: header.names[$0]) }
            return .point(
                Position(
                    try angle(longitude, .longitude, cell, sides, header.names[longitude.degrees]),
                    try angle(latitude, .latitude, cell, sides, header.names[latitude.degrees])))
        case .together(let column, let isLongitudeFirst):
            let text = cell(column)
            if text.isEmpty { return nil }
            if let first = text.unicodeScalars.first, first.properties.isAlphabetic || first == "{" {
                if let shape = try? CoordinateColumns.shape(text) { return shape }
            }
            guard let angles = try AngleText.read(text, count: 2) else {
                throw unreadable(text, header.names[column], "47.07, 15.44")
            }
            let isSwapped = angles[0].axis == .longitude || angles[1].axis == .latitude
            // A value beyond 90° cannot be a latitude.
            let isLongitude = angles[0].axis == nil && (isLongitudeFirst || abs(angles[0].degrees) > 90)
            return .point(
                isSwapped || isLongitude
                    ? Position(angles[0].degrees, angles[1].degrees)
                    : Position(angles[1].degrees, angles[0].degrees))
        case .geometry(let column):
            let text = cell(column)
            return text.isEmpty ? nil : try CoordinateColumns.shape(text)
        }
    }

    /// - Parameter sides: the values of the row's hemisphere columns.
    private static func angle(
        _ columns: CoordinateColumns.Angle, _ axis: AngleText.Axis, _ cell: (Int) -> String,
        _ sides: [AngleText.Side], _ name: String
    ) throws -> Double {
        let text = ([columns.degrees] + columns.fractions).map(cell).filter { !$0.isEmpty }.joined(
            separator: " ")
        guard let angle = try AngleText.read(text, count: 1)?[0] else {
            throw unreadable(text, name, "47.0707")
        }
        var shown: String { "“\(text.tidyLine.prefix(40))”" }
        guard angle.axis == nil || angle.axis == axis else {
            throw FeatureError("\(shown) is not a \(axis); are the columns swapped?")
        }
        if let side = sides.first(where: { $0.axis == axis }) {
            let isOpposite = side.isNegative ? angle.axis != nil && angle.degrees > 0 : angle.degrees < 0
            guard !isOpposite else {
                throw FeatureError(
                    "the \(axis) \(shown) contradicts the hemisphere column; correct one of them")
            }
            return side.isNegative ? -abs(angle.degrees) : angle.degrees
        }
        guard columns.isNegated, angle.axis == nil else { return angle.degrees }
        guard angle.degrees >= 0 else {
            throw FeatureError(
                "\(shown) is negative in the column “\(name.tidyLine.prefix(40))”, so the hemisphere "
                    + "is ambiguous; remove the sign, or call the column \(axis)"
            )
        }
        return -angle.degrees
    }

    private static func unreadable(_ text: String, _ column: String, _ example: String) -> FeatureError {
        let column = column.tidyLine.prefix(40)
        if text.isEmpty { return FeatureError("\(column) is empty") }
        return FeatureError(
            "\(column) “\(text.tidyLine.prefix(40))” is not a coordinate such as \(example)")
    }
}

import Mosaic

/// Reads CSV with coordinates: commas, semicolons or tabs, decimal points or commas, a title above the
/// header.
enum TableReader {
    static func read(_ text: [UInt8], limit: Int, choice: FeatureChoice) throws -> FeatureFile {
        let header = try TableHeader(text, choice)
        var (rows, layer) = (header.rows, FeatureLayer())
        while layer.features.count <= limit, let row = try rows.next() {
            if row.isEmpty || row.cells.count == 1 && row.cells[0].hasPrefix("#") { continue }
            let (place, cells) = ("line \(row.line)", row.cells.map(CellText.plain))
            var feature = Feature(at: place, header.fields(cells), lacking: "coordinates") {
                try shape(header, cells)
            }
            if !cells.dropFirst(header.names.count).allSatisfy(\.isEmpty) {
                let remedy = header.isByCommas ? "; with decimal commas, separate columns by semicolons" : ""
                feature.geometry = .broken(
                    "\(place) has \(cells.count) values for \(header.names.count) columns\(remedy)")
            }
            layer.features.append(feature)
        }
        let stray = rows.firstStray.map { "A quotation mark in line \($0) was read as a part of its cell." }
        var file = try FeatureFile(
            .table, [layer], warnings: header.warnings + [stray].compactMap(\.self),
            else: "it has a header but no rows")
        file.placeColumns = header.place.indices.map { header.names[$0] }
        return file
    }

    private static func shape(_ header: TableHeader, _ cells: [String]) throws -> FeatureShape? {
        func cell(_ index: Int) -> String { index < cells.count ? cells[index] : "" }
        switch header.place {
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
                if let shape = try? PlaceColumns.shape(text) { return shape }
            }
            guard let both = try AngleText.read(text, count: 2) else {
                throw unreadable(text, header.names[column], "47.07, 15.44")
            }
            let isSwapped = both[0].axis == .longitude || both[1].axis == .latitude
            // What is more than 90° is no latitude.
            let isLongitude = both[0].axis == nil && (isLongitudeFirst || abs(both[0].degrees) > 90)
            return .point(
                isSwapped || isLongitude
                    ? Position(both[0].degrees, both[1].degrees)
                    : Position(both[1].degrees, both[0].degrees))
        case .geometry(let column):
            let text = cell(column)
            return text.isEmpty ? nil : try PlaceColumns.shape(text)
        }
    }

    /// - Parameter sides: what the row's columns of hemispheres say.
    private static func angle(
        _ columns: PlaceColumns.Angle, _ axis: AngleText.Axis, _ cell: (Int) -> String,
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
                    "the \(axis) \(shown) contradicts the column of its hemisphere; correct one")
            }
            return side.isNegative ? -abs(angle.degrees) : angle.degrees
        }
        guard columns.countsBackwards, angle.axis == nil else { return angle.degrees }
        guard angle.degrees >= 0 else {
            throw FeatureError(
                "\(shown) is negative under “\(name.tidyLine.prefix(40))”, which leaves the hemisphere open; "
                    + "remove the sign, or call the column \(axis)")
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

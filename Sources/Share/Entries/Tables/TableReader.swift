import Mosaic

/// Reads CSV with coordinates: commas, semicolons or tabs, decimal points or commas, a title above the
/// header.
enum TableReader {
    static func read(_ text: [UInt8], _ collector: EntryCollector) throws -> ReadEntries {
        var collector = collector
        let header = try TableHeader(text)
        collector.chooseName(among: header.firstRows(NameColumn.maxRows).map(header.fields))
        var rows = header.rows
        while let row = try rows.next() {
            if row.isEmpty || row.cells.count == 1 && row.cells[0].hasPrefix("#") { continue }
            let place = "line \(row.line)"
            let extra = row.cells.dropFirst(header.names.count)
            guard extra.allSatisfy(\.isEmpty) else {
                let remedy = header.isByCommas ? "; with decimal commas, separate columns by semicolons" : ""
                collector.passOver(
                    "\(place) has \(row.cells.count) values for \(header.names.count) columns\(remedy)")
                continue
            }
            let cells = row.cells.map(CellText.plain)
            do {
                guard let shape = try shape(header, cells) else {
                    collector.passOver("\(place) has no coordinates")
                    continue
                }
                try collector.add(shape, header.fields(cells), at: place)
            } catch let reason as Unreadable {
                collector.passOver("\(place): \(reason.text)")
            }
        }
        return try collector.finished("it has a header but no rows")
    }

    /// Why a row has no shape.
    private struct Unreadable: Error {
        var text: String
    }

    private static func shape(_ header: TableHeader, _ cells: [String]) throws -> Entry.Shape? {
        func cell(_ index: Int) -> String { index < cells.count ? cells[index] : "" }
        switch header.place {
        case .pair(let latitude, let longitude):
            let texts = (cell(latitude), cell(longitude))
            if texts.0.isEmpty, texts.1.isEmpty { return nil }
            return .point(
                Entry.Position(
                    try angle(texts.1, .longitude, header.names[longitude]),
                    try angle(texts.0, .latitude, header.names[latitude])))
        case .together(let column, let isLongitudeFirst):
            let text = cell(column)
            if text.isEmpty { return nil }
            if let first = text.unicodeScalars.first, first.properties.isAlphabetic || first == "{" {
                if let shape = try? geometry(text) { return shape }
            }
            guard let both = try angles(text, 2) else {
                throw unreadable(text, header.names[column], "47.07, 15.44")
            }
            let isSwapped = both[0].axis == .longitude || both[1].axis == .latitude
            // What is more than 90° is no latitude.
            let isLongitude = both[0].axis == nil && (isLongitudeFirst || abs(both[0].degrees) > 90)
            return .point(
                isSwapped || isLongitude
                    ? Entry.Position(both[0].degrees, both[1].degrees)
                    : Entry.Position(both[1].degrees, both[0].degrees))
        case .geometry(let column):
            let text = cell(column)
            return text.isEmpty ? nil : try geometry(text)
        }
    }

    private static func geometry(_ text: String) throws -> Entry.Shape {
        do {
            return text.hasPrefix("{")
                ? try Entry.Shape(geoJSON: Json(Array(text.utf8))) : try WellKnownText.read(text)
        } catch { throw Unreadable(text: "\(error)") }
    }

    private static func angle(_ text: String, _ axis: AngleText.Axis, _ column: String) throws -> Double {
        guard let angle = try angles(text, 1)?[0] else { throw unreadable(text, column, "47.0707") }
        guard angle.axis == nil || angle.axis == axis else {
            throw Unreadable(text: "“\(text.tidyLine.prefix(40))” is not a \(axis); are the columns swapped?")
        }
        return angle.degrees
    }

    private static func angles(_ text: String, _ count: Int) throws -> [AngleText]? {
        do { return try AngleText.read(text, count: count) } catch let doubt as AngleText.Doubt {
            throw Unreadable(text: doubt.reason)
        }
    }

    private static func unreadable(_ text: String, _ column: String, _ example: String) -> Unreadable {
        let column = column.tidyLine.prefix(40)
        if text.isEmpty { return Unreadable(text: "\(column) is empty") }
        return Unreadable(
            text: "\(column) “\(text.tidyLine.prefix(40))” is not a coordinate such as \(example)")
    }
}

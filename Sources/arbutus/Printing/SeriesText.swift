import Basics
import Requests
import Scenes

/// Formats the description of a series of scenes for `arbutus inspect`. Each property is followed by its
/// source in parentheses.
struct SeriesText {
    let series: SeriesDescription
    /// Whether a catalogue may have more scenes.
    let isFirstPage: Bool

    /// The table lists at most this many bands.
    private static let maxBands = 40

    var text: String {
        let width = max(60, Terminal.columns)
        var parts = [Wrapping.hanging(facts.text, width: width), bands]
        if !series.properties.isEmpty {
            var table = Table([.left, .left])
            for (name, values) in series.properties.sorted(by: { $0.key < $1.key }) {
                table.add(name, values)
            }
            parts.append("properties that differ between items, for --filter:\n" + table.text)
        }
        let notes = series.warnings + series.bands.compactMap(\.problem).prefix(1)
        if !notes.isEmpty {
            parts.append(notes.prefix(8).map { "note: " + Terminal.userMessage($0) }.joined(separator: "\n"))
        }
        if let command = series.command {
            parts.append("suggested first command:\n" + Terminal.printable(command))
        }
        return parts.joined(separator: "\n\n")
    }

    private var facts: Table {
        var table = Table([.left, .left])
        table.add("scenes", "\(series.scenes)\(isFirstPage ? ", on the catalogue's first page" : "")")
        for product in series.products {
            table.add("read as", "\(product.title) (\(product.evidence.displayText))")
            table.add(
                "mask",
                product.mask.map { "\($0) (\((product.maskEvidence ?? .product).displayText))" } ?? "none")
        }
        if let dates = series.dates { table.add("dates", Self.sentence(dates)) }
        if let first = series.undated.first {
            let more = series.undated.count > 1 ? " and \(series.undated.count - 1) more" : ""
            table.add(
                "no date",
                "\(first)\(more); put a date such as 2024-07-03 into each name, "
                    + "or set the date pattern in a profile (--product)"
            )
        }
        table.add(series.unused)
        for grid in series.grids.prefix(4) {
            table.add(
                "grid",
                "\(grid.columns) × \(grid.rows) pixels of \(grid.pixelWidth.brief) from "
                    + "\(grid.originX.brief), \(grid.originY.brief), \(grid.crs.title)"
            )
        }
        return table
    }

    private static func sentence(_ dates: SeriesDescription.Dates) -> String {
        let (first, last) = (dates.first.prefix(10), dates.last.prefix(10))
        var text = "\(dates.count), \(first)\(first == last ? "" : " to \(last)")"
        if let days = dates.days {
            // 0.04 days are just under an hour.
            let (count, unit) =
                days < 0.04 ? (days * 1440, "minute") : days < 0.95 ? (days * 24, "hour") : (days, "day")
            text += ", usually \(count.rounded().brief) \(unit)\(count.rounded() == 1 ? "" : "s") apart"
        }
        if let until = dates.until { text += ", with a period until \(until.prefix(10))" }
        let origins = dates.origins.map { $0 == .profile ? "product's name" : $0.displayName }
        return text + " (\(origins.joined(separator: ", ")))"
    }

    private var bands: String {
        var table = Table([.left, .left, .left, .left])
        table.add("band", "type", "sample", "meaning")
        for band in series.bands.prefix(Self.maxBands) {
            var lines = Self.meanings(band)
            if band.names.count > 1 {
                lines.append("also " + band.names.dropFirst().prefix(3).joined(separator: ", "))
            }
            if band.scenes < series.scenes { lines.append("in \(band.scenes) of the scenes") }
            lines = Wrapping.lines(lines, width: 60, separator: "; ")
            table.add(
                band.names[0], band.type?.rawValue ?? "",
                band.problem != nil ? "cannot be read" : band.sample?.sentence ?? "only nodata",
                lines.first ?? ""
            )
            for line in lines.dropFirst() { table.add("", "", "", line) }
        }
        let rest = series.bands.dropFirst(Self.maxBands)
        return table.text + (rest.isEmpty ? "" : "\nand \(rest.count) more, which --json lists")
    }

    private static func meanings(_ band: SeriesDescription.Band) -> [String] {
        guard let facts = band.facts else { return [] }
        func line<Value>(_ fact: Fact<Value>?, _ format: (Value) -> String?) -> String? {
            fact.flatMap { fact in format(fact.value).map { "\($0) (\(fact.origin.displayName))" } }
        }
        let fill = facts.assumesFill && band.type?.usualFill != nil ? band.type?.usualFillText : nil
        return [
            line(facts.isReflectance) { $0 ? "reflectance" : nil } ?? line(facts.unit) { "in \($0)" },
            line(facts.isClasses) { $0 ? "classes" : nil },
            line(facts.scale) { $0 == 1 ? nil : "scale \($0.brief)" },
            line(facts.offset) { $0 == 0 ? nil : "offset \($0.brief)" },
            line(facts.nodata) {
                "nodata "
                    + ($0.isEmpty
                        ? band.type?.isInteger == false ? "NaN" : "none"
                        : $0.map(\.brief).joined(separator: ", "))
            },
            fill.map { "nodata \($0) (assumed)" }, line(facts.valid) { "valid \($0.sentence)" },
        ].compactMap(\.self)
    }
}

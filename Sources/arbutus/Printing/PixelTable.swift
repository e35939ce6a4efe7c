import Engine
import Foundation
import Requests

/// Formats the table in a job's summary that shows, per output, the percentages of valid, masked and missing
/// pixels and the mean and range of the values.
enum PixelTable {
    private typealias Column = (title: String, cell: (JobSummary.Output) -> String)

    /// Omits the columns of nodata reasons that do not occur. While the table exceeds `width`, it drops the
    /// pixel count, then merges the rare reasons, then drops the range.
    static func text(_ outputs: [JobSummary.Output], width: Int) -> String {
        func percentage(_ title: String, _ reasons: [Reason]) -> Column {
            (
                title,
                { output in
                    Quantity.percent(reasons.reduce(0) { $0 + output.counts[$1] }, of: output.counts.total)
                }
            )
        }
        let named: [(String, Reason)] = [
            ("nodata", .nodata), ("no scene", .outside), ("undefined", .undefined), ("failed", .readFailed),
        ]
        let rare = named.filter { _, reason in outputs.contains { $0.counts[reason] > 0 } }
        let rareColumns = rare.map { percentage($0, [$1]) }
        let mergedRareColumn = rare.isEmpty ? [] : [percentage("other", rare.map(\.1))]
        let pixels: Column = ("pixels", { Quantity.pixels($0.counts.total) })
        let mean: Column = ("mean", { $0.mean.map(value) ?? "–" })
        let range: Column = (
            "min…max",
            { output in
                output.minimum.flatMap { low in output.maximum.map { "\(value(low))…\(value($0))" } } ?? "–"
            }
        )
        let commonColumns = [percentage("valid", [.valid]), percentage("masked", [.masked])]
        let layouts: [[[Column]]] = [
            [[pixels], commonColumns, rareColumns, [mean, range]],
            [commonColumns, rareColumns, [mean, range]],
            [commonColumns, mergedRareColumn, [mean, range]],
            [commonColumns, mergedRareColumn, [mean]],
        ]
        var text = ""
        for columns in layouts.map({ $0.flatMap(\.self) }) {
            var table = Table([.left] + columns.map { _ in .right })
            table.add(["index"] + columns.map(\.title))
            for output in outputs { table.add([output.name] + columns.map { $0.cell(output) }) }
            text = table.text
            if text.split(separator: "\n").allSatisfy({ $0.count <= width }) { break }
        }
        return text
    }

    private static func value(_ number: Double) -> String { String(format: "%.4g", number) }
}

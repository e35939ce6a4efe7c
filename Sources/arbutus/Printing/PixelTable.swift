import Engine
import Foundation
import Mosaic

/// What became of the pixels of each output, as a table that fits a width.
enum PixelTable {
    private typealias Column = (title: String, cell: (JobSummary.Product) -> String)

    /// Reasons that no pixel has get no column. Where it is still too wide, the number of pixels goes, then
    /// the rare reasons become one, then the range goes.
    static func text(_ products: [JobSummary.Product], width: Int) -> String {
        func share(_ title: String, _ reasons: [Reason]) -> Column {
            (
                title,
                { own in Quantity.percent(reasons.reduce(0) { $0 + own.counts[$1] }, of: own.counts.total) }
            )
        }
        let named: [(String, Reason)] = [
            ("no data", .nodata), ("no scene", .outside), ("undefined", .undefined), ("failed", .readFailed),
        ]
        let rare = named.filter { _, reason in products.contains { $0.counts[reason] > 0 } }
        let (each, joined) = (
            rare.map { share($0, [$1]) }, rare.isEmpty ? [] : [share("other", rare.map(\.1))]
        )
        let pixels: Column = ("pixels", { Quantity.pixels($0.counts.total) })
        let mean: Column = ("mean", { $0.mean.map(value) ?? "–" })
        let span: Column = (
            "min…max",
            { own in own.minimum.flatMap { low in own.maximum.map { "\(value(low))…\(value($0))" } } ?? "–" }
        )
        let usual = [share("valid", [.valid]), share("masked", [.masked])]
        let layouts: [[[Column]]] = [
            [[pixels], usual, each, [mean, span]], [usual, each, [mean, span]],
            [usual, joined, [mean, span]],
            [usual, joined, [mean]],
        ]
        var text = ""
        for columns in layouts.map({ $0.flatMap(\.self) }) {
            var table = Table([.left] + columns.map { _ in .right })
            table.add(["index"] + columns.map(\.title))
            for product in products { table.add([product.name] + columns.map { $0.cell(product) }) }
            text = table.text
            if text.split(separator: "\n").allSatisfy({ $0.count <= width }) { break }
        }
        return text
    }

    private static func value(_ number: Double) -> String { String(format: "%.4g", number) }
}

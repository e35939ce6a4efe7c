import Engine
import Foundation
import Mosaic

/// What a finished job says: a table for people, JSON for programs.
enum SummaryPrinter {
    /// At most so many failures are listed; the rest are counted.
    static let shownFailures = 10

    /// The table that ends a job on a terminal.
    static func text(_ summary: JobSummary, width: Int = max(60, Terminal.columns)) -> String {
        var lines: [String] = []
        if !summary.products.isEmpty { lines.append(PixelTable.text(summary.products, width: width)) }
        var facts = Table([.left, .left])
        if let fields = summary.fields {
            facts.add("fields", "\(fields), measured in \(CRS(summary.crs).title)")
            if let naming = summary.fieldNaming { facts.add("", Terminal.printable(naming)) }
            for note in summary.fieldNotes ?? [] { facts.add("", Terminal.sentence(note)) }
        } else {
            facts.add("size", "\(summary.columns) × \(summary.rows) pixels, \(CRS(summary.crs).title)")
        }
        for (place, line) in (summary.readAs ?? []).flatMap(\.lines).enumerated() {
            facts.add(place == 0 ? "read as" : "", Terminal.printable(line))
        }
        if let count = summary.assumedNodata {
            facts.add("", "\(count) samples were assumed to be no data; --nodata none keeps them")
        }
        facts.add("tasks", tasks(summary))
        facts.add("time", Quantity.duration(summary.seconds))
        facts.add("read", Quantity.bytes(summary.bytesRead))
        facts.add("written", Quantity.bytes(summary.bytesWritten))
        if let limit = summary.bottleneck { facts.add("speed", Terminal.printable(limit.text)) }
        lines.append(Wrapping.hanging(facts.text, width: width))
        if !summary.files.isEmpty {
            lines.append("files in \(Terminal.printable(summary.output)):")
            lines += names(summary.files, width)
        }
        let empty = summary.products.filter(\.files.isEmpty).map(\.name)
        if !empty.isEmpty {
            lines += ["no file written, because no pixel is valid:"] + names(empty, width)
        }
        lines.append(contentsOf: failures(summary))
        return lines.joined(separator: "\n")
    }

    private static func names(_ all: [String], _ width: Int) -> [String] {
        Wrapping.lines(all.map(Terminal.printable), width: width - 2, separator: "  ").map { "  " + $0 }
    }

    private static func tasks(_ summary: JobSummary) -> String {
        var text = "\(summary.tasks)"
        if summary.tasksReused > 0 { text += ", \(summary.tasksReused) reused" }
        if summary.tasksFailed > 0 { text += ", \(summary.tasksFailed) failed" }
        return text
    }

    private static func failures(_ summary: JobSummary) -> [String] {
        guard !summary.failures.isEmpty else { return [] }
        var lines = ["failed; their pixels are marked:"]
        lines += summary.failures.prefix(shownFailures).map { "  " + Terminal.sentence($0) }
        if summary.failures.count > shownFailures {
            lines.append("  and \(summary.failures.count - shownFailures) more; see provenance.json")
        }
        return lines
    }
}

import Basics
import Engine
import Foundation
import Plans

/// Formats the summary of a finished job as text: pixel statistics, timings, files and failures.
enum SummaryPrinter {
    /// At most this many failures are listed, and the rest are counted.
    static let shownFailures = 10

    /// Returns the summary, wrapped to `width` columns.
    static func text(_ summary: JobSummary, width: Int = max(60, Terminal.columns)) -> String {
        var lines: [String] = []
        if !summary.products.isEmpty { lines.append(PixelTable.text(summary.products, width: width)) }
        var table = Table([.left, .left])
        if let fields = summary.fields {
            table.add("fields", "\(fields), measured in \(CRS(summary.crs).title)")
            if let naming = summary.fieldNaming { table.add("", Terminal.printable(naming)) }
            for note in summary.fieldNotes ?? [] { table.add("", Terminal.userMessage(note)) }
        } else {
            table.add("size", "\(summary.columns) × \(summary.rows) pixels, \(CRS(summary.crs).title)")
        }
        for (index, line) in (summary.readAs ?? []).flatMap(\.lines).enumerated() {
            table.add(index == 0 ? "read as" : "", Terminal.printable(line))
        }
        if let count = summary.assumedNodata {
            table.add("", "\(count) pixel values were assumed to be nodata; --nodata none keeps them")
        }
        table.add(summary.unused ?? [])
        table.add("tasks", tasks(summary))
        table.add("time", Quantity.duration(summary.seconds))
        table.add(
            "read",
            Quantity.bytes(summary.bytesRead)
                + (summary.bytesDownloaded.map { ", downloaded \(Quantity.bytes($0))" } ?? ""))
        table.add("written", Quantity.bytes(summary.bytesWritten))
        if let limit = summary.bottleneck { table.add("speed", Terminal.printable(limit.text)) }
        lines.append(Wrapping.hanging(table.text, width: width))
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
        var lines = ["failed tasks (their pixels are marked):"]
        lines += summary.failures.prefix(shownFailures).map { "  " + Terminal.userMessage($0) }
        if summary.failures.count > shownFailures {
            lines.append("  and \(summary.failures.count - shownFailures) more; see provenance.json")
        }
        return lines
    }
}

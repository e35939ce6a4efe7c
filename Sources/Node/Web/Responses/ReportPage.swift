import Foundation
import NodeState

/// Renders a job's history and timeline as a self-contained HTML page, without scripts or external resources.
struct ReportPage {
    private let history: JobHistoryReport
    private let styles: String
    private let now: Date
    /// Describes the job's bottleneck.
    var conclusion: String?

    init(_ history: JobHistoryReport, styles: String, now: Date) {
        self.history = history
        self.styles = styles
        self.now = now
    }

    /// The kinds of bars in the timeline, with their titles in the legend.
    private static let kinds: [(name: String, title: String)] = [
        ("rendered", "Rendered"), ("running", "Running"), ("reused", "Reused"), ("failed", "Failed"),
        ("copy", "Duplicate, not used"), ("unfinished", "Interrupted"),
        ("transfer", "Transfer to the coordinator"),
    ]

    var html: String {
        let title = history.title.isEmpty ? "Untitled job" : history.title
        return """
            <!doctype html>
            <html lang="en">
            <head>
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>\(Self.escaped(title)) · Arbutus</title>
            <style>
            \(styles)</style>
            </head>
            <body>
            <h1>\(Self.escaped(title))</h1>
            <p class="soft">\(subtitle)</p>
            \(conclusion.map { "<p><strong>\(Self.escaped($0)).</strong></p>" } ?? "")
            \(timelineSection)
            <h2>History</h2>
            \(events)
            \(scenes)
            </body>
            </html>

            """
    }

    private var subtitle: String {
        var parts = ["Job \(history.job)", history.state.rawValue]
        if history.run > 1 { parts.append("run \(history.run)") }
        if let begin = history.begin { parts.append("submitted \(Self.timestamp(begin))") }
        if let timeline = history.timeline { parts.append("took \(Self.duration(timeline.seconds))") }
        if history.state == .running { parts.append("as of \(Self.timestamp(now.timeIntervalSince1970))") }
        return Self.escaped(parts.joined(separator: " · "))
    }

    private var events: String {
        guard !history.events.isEmpty else { return "<p>No running node has the history of this job.</p>" }
        let rows = history.events.map { event in
            "<tr\(event.isBad ? " class=\"bad\"" : "")><td>\(Self.timestamp(event.time))</td>"
                + "<td>\(Self.escaped(event.text))</td></tr>"
        }
        return "<table>\n\(rows.joined(separator: "\n"))\n</table>"
    }

    private var scenes: String {
        guard !history.scenes.isEmpty else { return "" }
        let rows = history.scenes.map { scene in
            "<tr><td>\(scene.time.map { String(Self.timestamp($0).prefix(10)) } ?? "–")</td>"
                + "<td>\(Self.escaped(scene.id))</td></tr>"
        }
        let rest = history.sceneCount - history.scenes.count
        let more = rest > 0 ? "\n<p class=\"soft\">And \(rest) more.</p>" : ""
        return "<h2>Scenes</h2>\n<table>\n\(rows.joined(separator: "\n"))\n</table>\(more)"
    }

    // MARK: The timeline

    private var timelineSection: String {
        guard let timeline = history.timeline, !timeline.rows.isEmpty else { return "" }
        let totalSeconds = max(0.1, timeline.seconds)
        let phases = timeline.phases.map { phase in
            Self.rectangle(
                Self.cssClass(phase), phase.begin, phase.end, of: totalSeconds, y: 0, height: 7,
                "\(phase.text): \(Self.duration(phase.end - phase.begin))")
        }
        let rows = timeline.rows.map { Self.row($0, of: totalSeconds) }
        let usedKinds = Self.kinds.filter { kind in
            timeline.rows.contains { $0.bars.contains { $0.kind == kind.name } }
        }
        let legend = usedKinds.map { "<span><i class=\"\($0.name)\"></i>\($0.title)</span>" }.joined()
        let hasOutages = timeline.rows.contains { !$0.outages.isEmpty }
        let outageLegend = hasOutages ? "<span><i class=\"outage\"></i>Node down</span>" : ""
        // A waiting job may enter a phase several times, so the durations are summed per phase.
        let phasesByTitle = Dictionary(grouping: timeline.phases, by: \.text).values.sorted {
            $0[0].begin < $1[0].begin
        }
        let phaseLegend = phasesByTitle.map { parts in
            "<span><i class=\"\(Self.escaped(Self.cssClass(parts[0])))\"></i>\(Self.escaped(parts[0].text)) "
                + "\(Self.duration(parts.reduce(0) { $0 + $1.end - $1.begin }))</span>"
        }
        return """
            <section class="jobtime">
            <h2>Timeline</h2>
            <p>\(Self.escaped(timeline.reason ?? "The job is still running."))</p>
            <div class="rows">
            <span class="who">Phases</span><svg height="9">\(phases.joined())</svg>
            \(rows.joined(separator: "\n"))
            <span></span><svg height="14">\(Self.axis(totalSeconds))</svg>
            </div>
            <p class="key">\(phaseLegend.joined())</p>
            <p class="key">\(legend)\(outageLegend)<span><i class="idle"></i>Idle</span></p>
            </section>
            """
    }

    private static func cssClass(_ phase: JobTimeline.Phase) -> String {
        phase.name.hasPrefix("waiting") ? "phase waits" : "phase \(phase.name)"
    }

    private static func row(_ row: JobTimeline.Row, of totalSeconds: Double) -> String {
        // Each slot of the node has a lane. The more lanes there are, the fewer pixels each gets.
        let height = row.slots <= 4 ? 9 : row.slots <= 16 ? 5 : 2
        let lanesHeight = row.slots * height + 2
        let bars = row.bars.map { bar in
            let tasks = bar.count > 1 ? "\(bar.count) tasks from \(bar.task)" : "Task \(bar.task)"
            let isTransfer = bar.kind == "transfer"
            let kind = kinds.first { $0.name == bar.kind }?.title ?? bar.kind
            return rectangle(
                bar.kind, bar.begin, bar.end, of: totalSeconds,
                y: isTransfer ? lanesHeight : min(bar.lane, row.slots - 1) * height,
                height: isTransfer ? 3 : height - 1, "\(tasks): \(kind), \(duration(bar.end - bar.begin))")
        }
        let outages = row.outages.map { outage in
            rectangle(
                "outage", outage.begin, outage.end, of: totalSeconds, y: 0, height: lanesHeight + 4,
                "Node down: \(duration(outage.end - outage.begin))")
        }
        let busy = min(100, Int((100 * row.busy / (totalSeconds * Double(row.slots))).rounded()))
        return "<span class=\"who\">\(escaped(row.name))<small>\(busy) % with tasks</small></span>"
            + "<svg height=\"\(lanesHeight + 4)\">\(outages.joined())\(bars.joined())</svg>"
    }

    private static func rectangle(
        _ kind: String, _ begin: Double, _ end: Double, of totalSeconds: Double, y: Int, height: Int,
        _ tooltip: String
    ) -> String {
        let x = 100 * begin / totalSeconds
        let width = max(0.2, 100 * (end - begin) / totalSeconds)
        return "<rect class=\"\(escaped(kind))\" x=\"\(percent(x))\" width=\"\(percent(width))\" y=\"\(y)\" "
            + "height=\"\(height)\"><title>\(escaped(tooltip))</title></rect>"
    }

    private static func axis(_ totalSeconds: Double) -> String {
        let steps = [1.0, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400, 43200, 86400]
        let step = steps.first { totalSeconds / $0 <= 6 } ?? totalSeconds / 5
        return stride(from: 0, through: totalSeconds * 0.95, by: step).map {
            "<text x=\"\(percent(100 * $0 / totalSeconds))\" y=\"11\">\($0 == 0 ? "0" : duration($0))</text>"
        }.joined()
    }

    private static func percent(_ number: Double) -> String { String(format: "%.2f%%", number) }

    private static func duration(_ seconds: Double) -> String { JobTimeline.durationText(seconds) }

    /// Formats a time as `2026-12-23 20:15:04 UTC`.
    private static func timestamp(_ seconds: Double) -> String {
        let date = Date(timeIntervalSince1970: seconds.rounded(.down))
        return date.formatted(.iso8601).replacing("T", with: " ").replacing("Z", with: " UTC")
    }

    /// Escapes text for HTML elements and attributes.
    static func escaped(_ text: String) -> String {
        text.reduce(into: "") { result, letter in
            switch letter {
            case "&": result += "&amp;"
            case "<": result += "&lt;"
            case ">": result += "&gt;"
            case "\"": result += "&quot;"
            default: result.append(letter)
            }
        }
    }
}

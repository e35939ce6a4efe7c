import Foundation
import NodeRuntime

/// A job as one page to keep or to send: it asks nobody for anything, and has no script.
struct ReportPage {
    private let story: JobStory
    private let styles: String
    private let now: Date
    /// Says what limited the job.
    var conclusion: String?

    init(_ story: JobStory, styles: String, now: Date) {
        (self.story, self.styles, self.now) = (story, styles, now)
    }

    private static let kinds = [
        ("rendered", "Rendered"), ("running", "Running"), ("reused", "Reused"), ("failed", "Failed"),
        ("copy", "Copy, not needed"), ("unfinished", "Interrupted"),
        ("transfer", "Result on its way to the coordinator"),
    ]

    var html: String {
        let title = story.title.isEmpty ? "Untitled job" : story.title
        return """
            <!doctype html>
            <html lang="en">
            <head>
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>\(Self.text(title)) · Arbutus</title>
            <style>
            \(styles)</style>
            </head>
            <body>
            <h1>\(Self.text(title))</h1>
            <p class="soft">\(about)</p>
            \(conclusion.map { "<p><strong>\(Self.text($0)).</strong></p>" } ?? "")
            \(time)
            <h2>History</h2>
            \(events)
            \(scenes)
            </body>
            </html>

            """
    }

    private var about: String {
        var parts = ["Job \(story.job)", story.state.rawValue]
        if story.run > 1 { parts.append("run \(story.run)") }
        if let begin = story.begin { parts.append("submitted \(Self.moment(begin))") }
        if let timeline = story.timeline { parts.append("took \(Self.duration(timeline.seconds))") }
        if story.state == .running { parts.append("as of \(Self.moment(now.timeIntervalSince1970))") }
        return Self.text(parts.joined(separator: " · "))
    }

    private var events: String {
        guard !story.events.isEmpty else { return "<p>No running node has the history of this job.</p>" }
        let rows = story.events.map { event in
            "<tr\(event.isBad ? " class=\"bad\"" : "")><td>\(Self.moment(event.time))</td>"
                + "<td>\(Self.text(event.text))</td></tr>"
        }
        return "<table>\n\(rows.joined(separator: "\n"))\n</table>"
    }

    private var scenes: String {
        guard !story.scenes.isEmpty else { return "" }
        let rows = story.scenes.map { scene in
            "<tr><td>\(scene.time.map { String(Self.moment($0).prefix(10)) } ?? "–")</td>"
                + "<td>\(Self.text(scene.id))</td></tr>"
        }
        let rest = story.sceneCount - story.scenes.count
        let more = rest > 0 ? "\n<p class=\"soft\">And \(rest) more.</p>" : ""
        return "<h2>Scenes</h2>\n<table>\n\(rows.joined(separator: "\n"))\n</table>\(more)"
    }

    // MARK: The rows

    private var time: String {
        guard let timeline = story.timeline, !timeline.rows.isEmpty else { return "" }
        let whole = max(0.1, timeline.seconds)
        let phases = timeline.phases.map { phase in
            Self.box(
                Self.kind(phase), phase.begin, phase.end, of: whole, y: 0, height: 7,
                "\(phase.text): \(Self.duration(phase.end - phase.begin))")
        }
        let rows = timeline.rows.map { Self.row($0, of: whole) }
        let used = Self.kinds.filter { kind in
            timeline.rows.contains { $0.bars.contains { $0.kind == kind.0 } }
        }
        let key = used.map { "<span><i class=\"\($0.0)\"></i>\($0.1)</span>" }.joined()
        // A job that waits alternates between phases: each has one sum.
        let sums = Dictionary(grouping: timeline.phases, by: \.text).values.sorted {
            $0[0].begin < $1[0].begin
        }
        let steps = sums.map { parts in
            "<span><i class=\"\(Self.text(Self.kind(parts[0])))\"></i>\(Self.text(parts[0].text)) "
                + "\(Self.duration(parts.reduce(0) { $0 + $1.end - $1.begin }))</span>"
        }
        return """
            <section class="jobtime">
            <h2>Where the time went</h2>
            <p>\(Self.text(timeline.reason ?? "The job is still running."))</p>
            <div class="rows">
            <span class="who">Phases</span><svg height="9">\(phases.joined())</svg>
            \(rows.joined(separator: "\n"))
            <span></span><svg height="14">\(Self.axis(whole))</svg>
            </div>
            <p class="key">\(steps.joined())</p>
            <p class="key">\(key)<span><i class="idle"></i>Idle</span></p>
            </section>
            """
    }

    private static func kind(_ phase: JobTimeline.Phase) -> String {
        phase.name.hasPrefix("waiting") ? "phase waits" : "phase \(phase.name)"
    }

    private static func row(_ row: JobTimeline.Row, of whole: Double) -> String {
        let height = row.slots <= 4 ? 9 : row.slots <= 16 ? 5 : 2
        let base = row.slots * height + 2
        let bars = row.bars.map { bar in
            let tasks = bar.count > 1 ? "\(bar.count) tasks from \(bar.task)" : "Task \(bar.task)"
            let isTransfer = bar.kind == "transfer"
            let kind = kinds.first { $0.0 == bar.kind }?.1 ?? bar.kind
            return box(
                bar.kind, bar.begin, bar.end, of: whole,
                y: isTransfer ? base : min(bar.lane, row.slots - 1) * height,
                height: isTransfer ? 3 : height - 1, "\(tasks): \(kind), \(duration(bar.end - bar.begin))")
        }
        let busy = min(100, Int((100 * row.busy / (whole * Double(row.slots))).rounded()))
        return "<span class=\"who\">\(text(row.name))<small>\(busy) % with tasks</small></span>"
            + "<svg height=\"\(base + 4)\">\(bars.joined())</svg>"
    }

    private static func box(
        _ kind: String, _ begin: Double, _ end: Double, of whole: Double, y: Int, height: Int, _ words: String
    ) -> String {
        let (x, width) = (100 * begin / whole, max(0.2, 100 * (end - begin) / whole))
        return "<rect class=\"\(text(kind))\" x=\"\(percent(x))\" width=\"\(percent(width))\" y=\"\(y)\" "
            + "height=\"\(height)\"><title>\(text(words))</title></rect>"
    }

    private static func axis(_ whole: Double) -> String {
        let steps = [1.0, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400, 43200, 86400]
        let step = steps.first { whole / $0 <= 6 } ?? whole / 5
        return stride(from: 0, through: whole * 0.95, by: step).map {
            "<text x=\"\(percent(100 * $0 / whole))\" y=\"11\">\($0 == 0 ? "0" : duration($0))</text>"
        }.joined()
    }

    private static func percent(_ number: Double) -> String { String(format: "%.2f%%", number) }

    private static func duration(_ seconds: Double) -> String { JobTimeline.words(seconds) }

    /// `2026-12-23 20:15:04 UTC`
    private static func moment(_ seconds: Double) -> String {
        let date = Date(timeIntervalSince1970: seconds.rounded(.down))
        return date.formatted(.iso8601).replacing("T", with: " ").replacing("Z", with: " UTC")
    }

    /// Text as HTML, in elements and in attributes.
    static func text(_ text: String) -> String {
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

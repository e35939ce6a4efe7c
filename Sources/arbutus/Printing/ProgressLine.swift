import Engine

/// Formats a running job's progress, speed and remaining time. It does no I/O, so tests need no clock or
/// terminal.
///
/// The speed covers only the last `window` seconds, because tasks differ and early ones predict little.
struct ProgressLine: Equatable {
    /// Seconds over which the speed is taken.
    static let window = 20.0

    private struct Sample: Equatable {
        var time: Double
        var pixels: Int
    }

    private var samples: [Sample] = []
    private(set) var progress = RenderProgress()

    /// Records a progress report. `time` is in seconds and must not decrease.
    mutating func update(_ report: RenderProgress, at time: Double) {
        if report.phase != progress.phase { samples = [] }
        progress = report
        let pixels = max(samples.last?.pixels ?? 0, Self.rendered(report))
        if let last = samples.last, last.pixels == pixels, samples.count > 1 {
            samples[samples.count - 1].time = time
        } else {
            samples.append(Sample(time: time, pixels: pixels))
        }
        while samples.count > 2, samples[1].time <= time - Self.window { samples.removeFirst() }
    }

    /// Counts the pixels rendered in this run. Cached tasks cost nothing, and are subtracted at average size.
    private static func rendered(_ report: RenderProgress) -> Int {
        guard report.tasksTotal > 0 else { return 0 }
        return max(0, report.pixelsDone - report.tasksReused * (report.pixelsTotal / report.tasksTotal))
    }

    /// The speed in pixels per second, or nil until there are two reports far enough apart.
    var speed: Double? {
        guard let first = samples.first, let last = samples.last, last.time - first.time >= 0.2,
            last.pixels > first.pixels
        else { return nil }
        return Double(last.pixels - first.pixels) / (last.time - first.time)
    }

    /// Seconds to the end at the present speed.
    var remaining: Double? {
        guard progress.phase == .rendering, let speed else { return nil }
        return Double(max(0, progress.pixelsTotal - progress.pixelsDone)) / speed
    }

    /// The completed fraction of the current phase, by pixels rendered or bytes written.
    var fraction: Double {
        let (done, total) =
            switch progress.phase {
            case .rendering: (progress.pixelsDone, progress.pixelsTotal)
            case .assembling: (progress.bytesWritten, progress.bytesExpected)
            }
        return total > 0 ? min(1, Double(done) / Double(total)) : 0
    }

    /// A line for a log: `rendering: 12 of 48 tasks, 25 %, 61.2 Mpx/s, 1 min 2 s left`.
    var plain: String {
        "\(progress.phase.rawValue): " + statistics(countSeparator: " of ").joined(separator: ", ")
            + (remaining.map { ", \(Quantity.duration($0)) left" } ?? "")
    }

    /// A line of at most `columns` characters for a terminal, with a bar as wide as there is room for.
    func bar(columns: Int, colour: Bool) -> String {
        var text = statistics(countSeparator: "/").joined(separator: "  ")
        if let remaining { text += "  ETA \(Quantity.duration(remaining))" }
        let head = progress.phase.rawValue + " "
        let barWidth = min(30, columns - head.count - text.count - 4)
        guard barWidth >= 5 else { return String((head + text).prefix(max(0, columns - 1))) }
        let filled = Int((fraction * Double(barWidth)).rounded(.down))
        let full = String(repeating: "█", count: filled)
        let empty = String(repeating: "░", count: barWidth - filled)
        let drawn = colour ? "\u{1B}[32m" + full + "\u{1B}[0m" + empty : full + empty
        return head + drawn + "  " + text
    }

    private func statistics(countSeparator: String) -> [String] {
        guard progress.phase == .rendering else {
            return [Quantity.bytes(progress.bytesWritten), "\(Int(fraction * 100)) %"]
        }
        var parts = ["\(progress.tasksDone)\(countSeparator)\(progress.tasksTotal) tasks"]
        parts.append("\(Int(fraction * 100)) %")
        if progress.tasksReused > 0 { parts.append("\(progress.tasksReused) reused") }
        if progress.tasksFailed > 0 { parts.append("\(progress.tasksFailed) failed") }
        if let speed { parts.append(Quantity.pixels(Int(speed)) + "/s") }
        return parts
    }
}

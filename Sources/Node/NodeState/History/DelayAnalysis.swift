import Foundation

/// Finds what held up the end of a run. Each answer is a stretch of time that the rows show; the longest one
/// counts, if it is a fifth of the run or more.
struct SlowEnd {
    /// A node was not there. Times are seconds since the run's begin.
    struct Absence {
        let name: String
        let begin: Double
        /// It came back; nil: not before the run's end.
        var end: Double?
    }

    private struct Finding {
        let seconds: Double
        let sentence: String
    }

    private let seconds: Double
    private let phases: [JobTimeline.Phase]
    /// The earliest first.
    private let work: [(node: String, bar: JobTimeline.Bar)]
    private let missing: [Absence]

    private static let least = 1.0
    /// So long it takes at most to notice that a node is gone.
    private static let notice = 5.0
    private static let maxNames = 4

    init(
        seconds: Double, phases: [JobTimeline.Phase], rows: [JobTimeline.Row],
        missing: [Absence]
    ) {
        (self.seconds, self.phases, self.missing) = (seconds, phases, missing)
        work = rows.flatMap { row in
            row.bars.filter { !["transfer", "reused"].contains($0.kind) }.map { (node: row.name, bar: $0) }
        }.sorted { $0.bar.begin < $1.bar.begin }
    }

    var sentence: String {
        let findings = [lastTask, lastNode, fewerNodes, pause].compactMap(\.self) + longPhases
        let longest = findings.max { $0.seconds < $1.seconds }
        guard let longest, longest.seconds >= max(Self.least, seconds / 5) else {
            return work.isEmpty
                ? "No task had to be rendered." : "Nothing held up the end: the nodes had tasks to the last."
        }
        return longest.sentence
    }

    /// A task that ran while all others were done.
    private var lastTask: Finding? {
        let byEnd = work.sorted { $0.bar.end < $1.bar.end }
        guard let last = byEnd.last, last.bar.count == 1, byEnd.count > 1 else { return nil }
        let from = max(byEnd[byEnd.count - 2].bar.end, last.bar.begin)
        let alone = last.bar.end - from
        let failed = work.last { $0.bar.task == last.bar.task && $0.bar.kind == "failed" }
        let before = failed.map { "; it had failed on node \($0.node) before" } ?? ""
        return Finding(
            seconds: alone,
            sentence: "The last \(Self.words(alone)) of rendering were spent on task \(last.bar.task) alone, "
                + "on node \(last.node)\(before).")
    }

    /// A node that worked while all others were done.
    private var lastNode: Finding? {
        let ends = Dictionary(grouping: work, by: \.node).mapValues { $0.map(\.bar.end).max() ?? 0 }
            .sorted { ($0.value, $0.key) < ($1.value, $1.key) }
        // A node that was lost is not one that was done.
        let lost = missing.filter(leftWork).map(\.name)
        guard let last = ends.last, ends.dropLast().contains(where: { !lost.contains($0.key) }) else {
            return nil
        }
        let alone = worked(last.key, from: ends[ends.count - 2].value)
        return Finding(
            // Of two that say the same, the one about the task says more.
            seconds: alone - 0.001,
            sentence: "For \(Self.words(alone)) only node \(last.key) had tasks left.")
    }

    /// The others worked on without nodes that were lost while there was work for them.
    private var fewerNodes: Finding? {
        let lost = missing.filter(leftWork)
        guard let first = lost.map(\.begin).min() else { return nil }
        let end = lost.contains { $0.end == nil } ? .infinity : lost.compactMap(\.end).max() ?? .infinity
        // Once one of them was idle, another node more would have been, too.
        let others = Set(work.map(\.node)).subtracting(lost.map(\.name))
        let busy = others.map { worked($0, from: first, to: end) }.min() ?? 0
        return Finding(seconds: busy, sentence: "Fewer nodes were left to work: \(words(lost)).")
    }

    /// `node c was missing for the last 57 s, node b for 12 s`
    private func words(_ lost: [Absence]) -> String {
        let names = lost.map(\.name).reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }
        let parts = names.prefix(Self.maxNames).enumerated().map { place, name in
            let own = lost.filter { $0.name == name }
            let time = own.reduce(0) { $0 + ($1.end ?? seconds) - $1.begin }
            let isOnce = own.count == 1 && own[0].end == nil
            return "node \(name)\(place == 0 ? " was missing" : "") for \(isOnce ? "the last " : "")"
                + Self.words(time)
        }
        let rest = names.count - parts.count
        return (parts + (rest > 0 ? ["and \(rest) more"] : [])).joined(separator: ", ")
    }

    /// Whether a node had a part in the run when it was lost, and others had to begin tasks after that.
    private func leftWork(_ node: Absence) -> Bool {
        let own = work.filter { $0.node == node.name && $0.bar.begin < node.begin }.map(\.bar)
        guard let last = own.map(\.end).max() else { return false }
        // What a lost coordinator ran at the end, nobody saw.
        let longest = own.map { ($0.end - $0.begin) / Double($0.count) }.max() ?? 0
        return node.begin - last < Self.notice + longest
            && work.contains { $0.node != node.name && $0.bar.begin >= node.begin }
    }

    /// How long a node had work in a stretch of time.
    private func worked(_ name: String, from begin: Double, to end: Double = .infinity) -> Double {
        var (time, reached) = (0.0, begin)
        for (node, bar) in work where node == name {
            time += max(0, min(bar.end, end) - max(bar.begin, reached))
            reached = max(reached, bar.end)
        }
        return time
    }

    /// A time in which tasks were left and none ran.
    private var pause: Finding? {
        var (end, longest) = (Double.infinity, (from: 0.0, to: 0.0))
        for (_, bar) in work {
            if bar.begin - end > longest.to - longest.from { longest = (end, bar.begin) }
            end = end == .infinity ? bar.end : max(end, bar.end)
        }
        let idle = longest.to - longest.from
        guard idle > 0 else { return nil }
        let cause = missing.last { $0.begin > longest.from - Self.notice && $0.begin < longest.to }
        let after = cause.map { ", after node \($0.name) went down" } ?? ""
        return Finding(seconds: idle, sentence: "For \(Self.words(idle)) no task ran\(after).")
    }

    private var longPhases: [Finding] {
        let waits = Dictionary(grouping: phases.filter { $0.name != "running" }, by: \.text)
        return waits.sorted { $0.key < $1.key }.map { text, parts in
            let took = parts.reduce(0.0) { $0 + $1.end - $1.begin }
            let lost = missing.filter { node in
                parts.contains {
                    $0.name.hasPrefix("waiting") && node.begin < $0.end && $0.begin < node.end ?? .infinity
                }
            }
            let cause = lost.isEmpty ? "" : "; \(words(lost))"
            return Finding(
                seconds: took,
                sentence: "\(text) took \(Self.words(took)) of \(Self.words(seconds))\(cause).")
        }
    }

    private static func words(_ seconds: Double) -> String { JobTimeline.words(seconds) }
}

extension JobTimeline {
    /// A duration: `3.2 s`, `2 min 5 s`, `3 h 12 min`.
    public static func words(_ seconds: Double) -> String {
        if seconds < 9.95 { return String(format: "%.1f s", max(0, seconds)) }
        let whole = Int(seconds.rounded())
        if whole < 60 { return "\(whole) s" }
        if whole < 3600 { return whole % 60 == 0 ? "\(whole / 60) min" : "\(whole / 60) min \(whole % 60) s" }
        return "\(whole / 3600) h \(whole % 3600 / 60) min"
    }
}

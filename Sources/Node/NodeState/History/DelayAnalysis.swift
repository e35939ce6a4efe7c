import Foundation

/// Finds the main cause of delay in a job's timeline, such as a straggling task or a lost node. The longest
/// delay is reported if it takes at least a fifth of the run.
struct DelayAnalysis {
    /// An interval in which a node was down, in seconds since the run started.
    struct Absence {
        let name: String
        let begin: Double
        /// The time of the node's return, or nil if it did not return during the run.
        var end: Double?
    }

    private struct Finding {
        let seconds: Double
        let sentence: String
    }

    private let seconds: Double
    private let phases: [JobTimeline.Phase]
    /// The work intervals in the order of their start.
    private let work: [(node: String, bar: JobTimeline.Bar)]
    private let missing: [Absence]

    private static let minDelay = 1.0
    /// The maximum number of seconds that it takes to detect a lost node.
    private static let detectionSeconds = 5.0
    private static let maxNames = 4

    init(
        seconds: Double, phases: [JobTimeline.Phase], rows: [JobTimeline.Row],
        missing: [Absence]
    ) {
        self.seconds = seconds
        self.phases = phases
        self.missing = missing
        work = rows.flatMap { row in
            row.bars.filter { !["transfer", "reused"].contains($0.kind) }.map { (node: row.name, bar: $0) }
        }.sorted { $0.bar.begin < $1.bar.begin }
    }

    var sentence: String {
        let findings = [lastTask, lastNode, fewerNodes, pause].compactMap(\.self) + longPhases
        let longest = findings.max { $0.seconds < $1.seconds }
        guard let longest, longest.seconds >= max(Self.minDelay, seconds / 5) else {
            return work.isEmpty
                ? "No task had to be computed."
                : "Nothing delayed the end of the job: the nodes had tasks until it finished."
        }
        return longest.sentence
    }

    /// The delay caused by one task that was still running after all others had finished.
    private var lastTask: Finding? {
        let byEnd = work.sorted { $0.bar.end < $1.bar.end }
        guard let last = byEnd.last, last.bar.count == 1, byEnd.count > 1 else { return nil }
        let from = max(byEnd[byEnd.count - 2].bar.end, last.bar.begin)
        let alone = last.bar.end - from
        let failed = work.last { $0.bar.task == last.bar.task && $0.bar.kind == "failed" }
        let before = failed.map { "; it had failed on node \($0.node) before" } ?? ""
        return Finding(
            seconds: alone,
            sentence:
                "The last \(Self.durationText(alone)) of rendering were spent on task \(last.bar.task) "
                + "alone, on node \(last.node)\(before).")
    }

    /// The delay caused by one node that was still working after all others had finished.
    private var lastNode: Finding? {
        let ends = Dictionary(grouping: work, by: \.node).mapValues { $0.map(\.bar.end).max() ?? 0 }
            .sorted { ($0.value, $0.key) < ($1.value, $1.key) }
        // A lost node must not count as having finished early.
        let lost = missing.filter(leftWorkBehind).map(\.name)
        guard let last = ends.last, ends.dropLast().contains(where: { !lost.contains($0.key) }) else {
            return nil
        }
        let alone = workingSeconds(last.key, from: ends[ends.count - 2].value)
        return Finding(
            // In a tie, the more specific finding about the task wins.
            seconds: alone - 0.001,
            sentence: "For \(Self.durationText(alone)) only node \(last.key) had tasks left.")
    }

    /// The delay caused by nodes that were lost while there was still work for them.
    private var fewerNodes: Finding? {
        let lost = missing.filter(leftWorkBehind)
        guard let first = lost.map(\.begin).min() else { return nil }
        let end = lost.contains { $0.end == nil } ? .infinity : lost.compactMap(\.end).max() ?? .infinity
        // Once a remaining node was idle, an additional node would not have helped.
        let others = Set(work.map(\.node)).subtracting(lost.map(\.name))
        let busy = others.map { workingSeconds($0, from: first, to: end) }.min() ?? 0
        return Finding(seconds: busy, sentence: "Fewer nodes were available: \(absenceText(lost)).")
    }

    /// Returns a text such as `node c was missing for the last 57 s, node b for 12 s`.
    private func absenceText(_ lost: [Absence]) -> String {
        let names = lost.map(\.name).reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }
        let parts = names.prefix(Self.maxNames).enumerated().map { index, name in
            let intervals = lost.filter { $0.name == name }
            let time = intervals.reduce(0) { $0 + ($1.end ?? seconds) - $1.begin }
            let isOnce = intervals.count == 1 && intervals[0].end == nil
            return "node \(name)\(index == 0 ? " was missing" : "") for \(isOnce ? "the last " : "")"
                + Self.durationText(time)
        }
        let rest = names.count - parts.count
        return (parts + (rest > 0 ? ["and \(rest) more"] : [])).joined(separator: ", ")
    }

    /// Whether a node had a part in the run when it was lost, and others had to begin tasks after that.
    private func leftWorkBehind(_ node: Absence) -> Bool {
        let intervals = work.filter { $0.node == node.name && $0.bar.begin < node.begin }.map(\.bar)
        guard let last = intervals.map(\.end).max() else { return false }
        // The last tasks of a lost coordinator were not recorded.
        let longest = intervals.map { ($0.end - $0.begin) / Double($0.count) }.max() ?? 0
        return node.begin - last < Self.detectionSeconds + longest
            && work.contains { $0.node != node.name && $0.bar.begin >= node.begin }
    }

    /// Returns the seconds for which a node was working between `begin` and `end`.
    private func workingSeconds(_ name: String, from begin: Double, to end: Double = .infinity) -> Double {
        var time = 0.0
        var reached = begin
        for (node, bar) in work where node == name {
            time += max(0, min(bar.end, end) - max(bar.begin, reached))
            reached = max(reached, bar.end)
        }
        return time
    }

    /// The delay caused by an interval in which tasks remained but none was running.
    private var pause: Finding? {
        var end = Double.infinity
        var longest = (from: 0.0, to: 0.0)
        for (_, bar) in work {
            if bar.begin - end > longest.to - longest.from { longest = (end, bar.begin) }
            end = end == .infinity ? bar.end : max(end, bar.end)
        }
        let idle = longest.to - longest.from
        guard idle > 0 else { return nil }
        let cause = missing.last { $0.begin > longest.from - Self.detectionSeconds && $0.begin < longest.to }
        let after = cause.map { ", after node \($0.name) went down" } ?? ""
        return Finding(seconds: idle, sentence: "For \(Self.durationText(idle)) no task ran\(after).")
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
            let cause = lost.isEmpty ? "" : "; \(absenceText(lost))"
            return Finding(
                seconds: took,
                sentence: "\(text) took \(Self.durationText(took)) of \(Self.durationText(seconds))\(cause).")
        }
    }

    private static func durationText(_ seconds: Double) -> String { JobTimeline.durationText(seconds) }
}

extension JobTimeline {
    /// A duration: `3.2 s`, `2 min 5 s`, `3 h 12 min`.
    public static func durationText(_ seconds: Double) -> String {
        if seconds < 9.95 { return String(format: "%.1f s", max(0, seconds)) }
        let whole = Int(seconds.rounded())
        if whole < 60 { return "\(whole) s" }
        if whole < 3600 { return whole % 60 == 0 ? "\(whole / 60) min" : "\(whole / 60) min \(whole % 60) s" }
        return "\(whole / 3600) h \(whole % 3600 / 60) min"
    }
}

/// The data for a Gantt chart of one run of a job: its phases, and a row of tasks for each node.
public struct JobTimeline: Codable, Equatable, Sendable {
    /// An interval of work on one task slot of a node, in seconds since the run started.
    public struct Bar: Codable, Equatable, Sendable {
        /// `rendered`, `reused`, `failed`, `copy`, `unfinished`, `transfer` or `running`.
        public let kind: String
        /// The zero-based slot of the node.
        public let lane: Int
        public let begin: Double
        public let end: Double
        /// The first of the `count` tasks that the bar covers.
        public let task: Int
        public let count: Int
    }

    /// An interval in which a node was down or had left the cluster, in seconds since the run started.
    public struct Outage: Codable, Equatable, Sendable {
        public let begin: Double
        public let end: Double
    }

    /// The work of one node.
    public struct Row: Codable, Equatable, Sendable {
        public let node: String
        public let name: String
        public let slots: Int
        /// The seconds spent running tasks, summed over all slots.
        public let busy: Double
        public let bars: [Bar]
        public let outages: [Outage]
    }

    /// A phase of the job, such as planning or assembling.
    public struct Phase: Codable, Equatable, Sendable {
        public let name: String
        public let text: String
        public let begin: Double
        public let end: Double
    }

    /// Seconds since 1970.
    public let begin: Double
    public let seconds: Double
    public let phases: [Phase]
    public let rows: [Row]
    /// A sentence on what delayed the run, if anything. It is nil until the run ends.
    public let reason: String?

    /// The maximum number of bars per slot, since a screen cannot show more.
    private static let maxBars = 400

    /// Returns nil if the history does not record the run.
    package init?(_ history: JobHistory, run: UInt32, isLive: Bool, names: [String: String], now: Double) {
        let steps = history.chapters.flatMap(\.steps).filter { $0.run == run }.sorted { $0.time < $1.time }
        let requestTime = history.requests.last { $0.run == run && $0.wish != .cancel }?.time
        guard let first = steps.first?.time else { return nil }
        let begin = min(requestTime ?? first, first)
        let ended = steps.last { $0.kind == .end }?.time
        let end = max(begin, isLive ? now : ended ?? steps.last?.time ?? now)
        let duration = Self.rounded(end - begin)
        self.begin = begin
        seconds = duration
        let phaseChanges = steps.filter { $0.kind == .phase }
        phases = phaseChanges.enumerated().compactMap { index, step in
            let name = step.text ?? ""
            let next = index + 1 < phaseChanges.count ? phaseChanges[index + 1].time : end
            guard name != "ended", next > step.time, step.time < end else { return nil }
            return Phase(
                name: name, text: HistoryFormatter.phase(name), begin: Self.rounded(step.time - begin),
                end: Self.rounded(min(next, end) - begin))
        }
        var all: [String: (slots: Int, work: [Bar])] = [:]
        for chapter in history.chapters {
            for (number, participant) in chapter.participants.enumerated() {
                let work = chapter.work.filter { $0.participant == number }.compactMap { work -> Bar? in
                    let from = chapter.begin + Double(work.begin) / 1000 - begin
                    let to = chapter.begin + Double(work.end) / 1000 - begin
                    guard to >= 0, from <= end - begin + 1 else { return nil }
                    return Bar(
                        kind: "\(work.kind)", lane: work.lane, begin: Self.rounded(max(0, from)),
                        end: Self.rounded(min(to, end - begin)), task: work.task, count: work.count)
                }
                let known = all[participant.node] ?? (1, [])
                all[participant.node] = (max(known.slots, participant.slots), known.work + work)
            }
        }
        let memberSteps = steps.filter { $0.kind == .member }
        // A coordinator that dies early takes the record of its work with it.
        let participants = Set(all.keys)
        for node in memberSteps.filter({ $0.text == "dead" }).compactMap(\.node) where all[node] == nil {
            all[node] = (1, [])
        }
        rows = all.map { node, part in
            let missing = Self.absences(memberSteps.filter { $0.node == node }, names, since: begin)
            let busy = part.work.filter { !["transfer", "reused"].contains($0.kind) }
            return Row(
                node: node, name: names[node] ?? String(node.prefix(6)), slots: part.slots,
                busy: Self.rounded(busy.reduce(0) { $0 + $1.end - $1.begin }),
                bars: Self.joined(part.work, within: duration),
                outages: missing.compactMap { Self.outage($0, within: duration) })
        }.sorted { ($0.name, $0.node) < ($1.name, $1.node) }
        let delays = DelayAnalysis(
            seconds: duration, phases: phases, rows: rows.filter { participants.contains($0.node) },
            missing: Self.absences(steps, names, since: begin))
        reason = isLive ? nil : delays.sentence
    }

    /// Returns the intervals in which nodes were down, merging the reports of several coordinators.
    private static func absences(
        _ steps: [HistoryStep], _ names: [String: String], since begin: Double
    ) -> [DelayAnalysis.Absence] {
        var all: [DelayAnalysis.Absence] = []
        for step in steps where step.kind == .member {
            let node = step.node ?? ""
            let name = names[node] ?? String(node.prefix(6))
            let open = all.lastIndex { $0.name == name && $0.end == nil }
            if !HistoryStep.isLoss(step.text) {
                if let open { all[open].end = step.time - begin }
            } else if open == nil {
                all.append(DelayAnalysis.Absence(name: name, begin: step.time - begin))
            }
        }
        return all
    }

    /// Returns the part of an absence that falls within the run, if any.
    private static func outage(_ absence: DelayAnalysis.Absence, within seconds: Double) -> Outage? {
        let end = min(absence.end ?? seconds, seconds)
        return absence.begin < end ? Outage(begin: rounded(absence.begin), end: rounded(end)) : nil
    }

    /// Merges bars that are too small to tell apart on a screen.
    private static func joined(_ bars: [Bar], within seconds: Double) -> [Bar] {
        let gap = seconds / Double(maxBars)
        var lanes: [String: [Bar]] = [:]
        for bar in bars.sorted(by: { ($0.begin, $0.task) < ($1.begin, $1.task) }) {
            let name = "\(bar.kind) \(bar.lane)"
            let isSmall = bar.end - bar.begin < gap
            if let last = lanes[name]?.last, isSmall, last.end - last.begin < gap, bar.begin - last.end < gap
            {
                lanes[name]?.removeLast()
                lanes[name]?.append(
                    Bar(
                        kind: bar.kind, lane: bar.lane, begin: last.begin, end: max(last.end, bar.end),
                        task: last.task, count: last.count + bar.count))
            } else {
                lanes[name, default: []].append(bar)
            }
        }
        return lanes.sorted { $0.key < $1.key }.flatMap(\.value)
    }

    private static func rounded(_ seconds: Double) -> Double { (seconds * 1000).rounded() / 1000 }
}

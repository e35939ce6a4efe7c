import Cluster

/// A job's history prepared for display: its events as sentences, and the timeline of its last run.
public struct JobHistoryReport: Codable, Equatable, Sendable {
    /// One line of the job's event log.
    public struct Event: Codable, Equatable, Sendable {
        /// Seconds since 1970.
        public let time: Double
        /// `request`, or the name of a `HistoryStep.Kind`.
        public let kind: String
        public let text: String
        /// Whether it hinders the job.
        public let isBad: Bool
        public var task: Int?
    }

    /// A scene that the job read.
    public struct SceneName: Codable, Equatable, Sendable {
        public let id: String
        /// When it was acquired: seconds since 1970.
        public let time: Double?
    }

    public let job: String
    public let title: String
    public let state: JobState
    /// The number of the last run, which `timeline` describes.
    public let run: UInt32
    /// The time of the first recorded event, in seconds since 1970.
    public let begin: Double?
    /// The end of the last run, or nil if it is still running or its end was not recorded.
    public let end: Double?
    /// The events in chronological order.
    public let events: [Event]
    /// The job's first scenes. `sceneCount` has the total.
    public let scenes: [SceneName]
    public let sceneCount: Int
    /// The timeline of the last run, or nil if it was not recorded.
    public let timeline: JobTimeline?

    /// - Parameter now: seconds since 1970.
    public init(_ history: JobHistory, of job: JobView, now: Double) {
        self.init(history, id: job.id, title: job.title, state: job.state, run: job.run, now: now)
    }

    init(
        _ history: JobHistory, id: JobID, title: String, state: JobState, run: UInt32, now: Double
    ) {
        job = "\(id)"
        self.title = title
        self.state = state
        self.run = run
        let history = history.withoutStaleSteps
        let formatter = HistoryFormatter(history)
        events = formatter.events
        begin = events.first?.time
        let last = history.chapters.last { $0.sceneCount > 0 }
        scenes = (last?.scenes ?? []).map { SceneName(id: $0.id, time: $0.time) }
        sceneCount = last?.sceneCount ?? 0
        timeline = JobTimeline(history, run: run, isLive: state == .running, names: formatter.names, now: now)
        end = state == .running ? nil : timeline.map { $0.begin + $0.seconds }
    }
}

/// Turns the events of a history into sentences.
struct HistoryFormatter {
    /// The names of the nodes, by id.
    let names: [String: String]
    private(set) var events: [JobHistoryReport.Event] = []

    init(_ history: JobHistory) {
        var names: [String: String] = [:]
        for chapter in history.chapters { names.merge(chapter.names) { $1 } }
        for request in history.requests { names[request.node] = request.name ?? names[request.node] }
        self.names = names
        for request in history.requests {
            let client = request.client.map { " by \($0)" } ?? ""
            let text = "The job was \(request.wish.pastParticiple) on node \(name(request.node))\(client)"
            events.append(
                JobHistoryReport.Event(time: request.time, kind: "request", text: text, isBad: false))
        }
        for (number, chapter) in history.chapters.enumerated() {
            for step in Self.collapsingRepeats(chapter.steps.map(\.upgraded)) {
                guard let (text, isBad) = sentence(step, of: chapter, isFirst: number == 0) else { continue }
                events.append(
                    JobHistoryReport.Event(
                        time: step.time, kind: step.kind.rawValue, text: named(text), isBad: isBad,
                        task: step.task))
            }
        }
        let order = events.enumerated().sorted { ($0.element.time, $0.offset) < ($1.element.time, $1.offset) }
        events = order.map(\.element)
    }

    func name(_ node: String?) -> String { node.map { names[$0] ?? String($0.prefix(6)) } ?? "unknown" }

    /// Replaces the node ids in a text with names.
    private func named(_ text: String) -> String {
        names.reduce(text) { $0.replacing($1.key, with: $1.value) }
    }

    /// Collapses steps that occur more than twice into one, with a count and a time span. Reasons with the
    /// same code count as equal.
    private static func collapsingRepeats(_ steps: [HistoryStep]) -> [HistoryStep] {
        func groupKey(_ step: HistoryStep) -> [String?] {
            let reason = step.reasonCode == .other ? step.text : step.code
            return [step.kind.rawValue, "\(step.run)", step.node, step.other, reason]
        }
        let keys = steps.map(groupKey)
        let groups = Dictionary(grouping: steps.indices) { keys[$0] }
        return steps.indices.compactMap { index in
            guard let same = groups[keys[index]], same.count > 2 else { return steps[index] }
            guard index == same[0] else { return nil }
            var step = steps[index]
            step.count = same.reduce(0) { $0 + steps[$1].count }
            step.until = steps[same[same.count - 1]].last
            return step
        }
    }

    private func sentence(
        _ step: HistoryStep, of chapter: HistoryChapter, isFirst: Bool
    ) -> (text: String, isBad: Bool)? {
        let node = name(step.node)
        let task = step.task ?? 0
        let count = step.count
        let reason = step.text.map { ": \($0)" } ?? ""
        let span =
            step.last - step.time < 1 ? "" : " within \(JobTimeline.durationText(step.last - step.time))"
        let repetitions = count > 1 ? ", \(count) times\(span)" : ""
        switch step.kind {
        case .begin:
            return isFirst
                ? ("Node \(name(chapter.node)) coordinates the job", false)
                : ("Node \(name(chapter.node)) took over as coordinator", true)
        case .run: return ("Run \(step.run) began", false)
        case .phase:
            let phase = step.text ?? ""
            return ["accepted", "ended"].contains(phase) ? nil : (Self.phase(phase) + repetitions, false)
        case .wait:
            guard step.reasonCode.isWait, let text = step.text else {
                return step.reasonCode.isProgress ? nil : ("Waiting\(repetitions)\(reason)", true)
            }
            return (text.prefix(1).uppercased() + text.dropFirst() + repetitions, true)
        case .end:
            let state = step.code.flatMap(JobState.init)
            return ("The job is \(step.text ?? "")", state == .failed || state == .partial)
        case .attempt:
            return count == 1
                ? ("Task \(task) failed on node \(node)\(reason)", true)
                : ("\(count) attempts failed on node \(node)\(span), first at task \(task)\(reason)", true)
        case .input:
            return count == 1
                ? ("Task \(task) waits for its input\(reason)", true)
                : (
                    "Tasks had to wait for their input\(repetitions), starting with task \(task)\(reason)",
                    true
                )
        case .failed:
            let others = count > 1 ? " and \(count - 1) more" : ""
            return ("Task \(task)\(others) failed permanently\(reason)", true)
        case .steal:
            let tasks = count == 1 ? "1 task" : "\(count) tasks"
            return ("Node \(node) took \(tasks) from node \(name(step.other))\(span)", false)
        case .member:
            switch step.text {
            case "dead": return ("Node \(node) is down\(repetitions)", true)
            case "left": return ("Node \(node) left the cluster\(repetitions)", true)
            default: return ("Node \(node) is back\(repetitions)", false)
            }
        case .other: return nil
        }
    }

    /// Returns the display name of a phase.
    static func phase(_ name: String) -> String {
        let known = [
            "accepted": "Accepted", "planning": "Planning", "running": "Rendering",
            "assembling": "Assembling the mosaic", "waitingForRoom": "Waiting for disk space",
            "waitingForInput": "Waiting for a scene",
            "waitingForEngine": "Waiting for a node with a matching version",
            "waitingForPlan": "Waiting for a node that has the job's plan",
        ]
        if let text = known[name] { return text }
        let text = name.reduce(into: "") { $0 += $1.isUppercase ? " " + $1.lowercased() : String($1) }
        return text.prefix(1).uppercased() + text.dropFirst()
    }
}

extension HistoryStep {
    fileprivate var reasonCode: JobReason.Code { code.flatMap(JobReason.Code.init) ?? .other }
}

extension JobHistory.Request.RequestedAction {
    /// The action as a past participle.
    fileprivate var pastParticiple: String {
        switch self {
        case .start: "submitted"
        case .cancel: "cancelled"
        case .resume: "resumed"
        }
    }
}

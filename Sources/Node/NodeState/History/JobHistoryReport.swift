import Cluster

/// A job's history as people read it: sentences, and where the time of its last run went.
public struct JobStory: Codable, Equatable, Sendable {
    /// Something that happened.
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
    /// The last one, of which `timeline` tells.
    public let run: UInt32
    /// The first event of the job, in seconds since 1970; nil when nobody remembers any.
    public let begin: Double?
    /// The end of the last run; nil while it goes on, or when nobody saw it.
    public let end: Double?
    /// The earliest first.
    public let events: [Event]
    /// The first ones, and how many there are.
    public let scenes: [SceneName]
    public let sceneCount: Int
    /// Nil when nobody remembers the run.
    public let timeline: JobTimeline?

    /// - Parameter now: seconds since 1970.
    public init(_ history: JobHistory, of job: JobView, now: Double) {
        self.init(history, id: job.id, title: job.title, state: job.state, run: job.run, now: now)
    }

    init(
        _ history: JobHistory, id: JobID, title: String, state: JobState, run: UInt32, now: Double
    ) {
        (job, self.title, self.state, self.run) = ("\(id)", title, state, run)
        let words = HistoryWords(history)
        events = words.events
        begin = events.first?.time
        let last = history.chapters.last { $0.sceneCount > 0 }
        scenes = (last?.scenes ?? []).map { SceneName(id: $0.id, time: $0.time) }
        sceneCount = last?.sceneCount ?? 0
        timeline = JobTimeline(history, run: run, isLive: state == .running, names: words.names, now: now)
        end = state == .running ? nil : timeline.map { $0.begin + $0.seconds }
    }
}

/// The sentences of a history.
struct HistoryWords {
    /// What people call nodes.
    let names: [String: String]
    private(set) var events: [JobStory.Event] = []

    init(_ history: JobHistory) {
        var names: [String: String] = [:]
        for chapter in history.chapters { names.merge(chapter.names) { $1 } }
        for request in history.requests { names[request.node] = request.name ?? names[request.node] }
        self.names = names
        for request in history.requests {
            let client = request.client.map { " by \($0)" } ?? ""
            let text = "The job was \(request.wish.done) on node \(name(request.node))\(client)"
            events.append(JobStory.Event(time: request.time, kind: "request", text: text, isBad: false))
        }
        for (number, chapter) in history.chapters.enumerated() {
            for step in Self.folded(chapter.steps.map(\.upgraded)) {
                guard let (text, isBad) = words(step, of: chapter, isFirst: number == 0) else { continue }
                events.append(
                    JobStory.Event(
                        time: step.time, kind: step.kind.rawValue, text: named(text), isBad: isBad,
                        task: step.task))
            }
        }
        let order = events.enumerated().sorted { ($0.element.time, $0.offset) < ($1.element.time, $1.offset) }
        events = order.map(\.element)
    }

    func name(_ node: String?) -> String { node.map { names[$0] ?? String($0.prefix(6)) } ?? "unknown" }

    /// With the names of nodes in the place of their ids.
    private func named(_ text: String) -> String {
        names.reduce(text) { $0.replacing($1.key, with: $1.value) }
    }

    /// What happened more than twice is told once, with its count and its span. Reasons of one code are the
    /// same.
    private static func folded(_ steps: [HistoryStep]) -> [HistoryStep] {
        func gist(_ step: HistoryStep) -> [String?] {
            let reason = step.reasonCode == .other ? step.text : step.code
            return [step.kind.rawValue, "\(step.run)", step.node, step.other, reason]
        }
        let gists = steps.map(gist)
        let groups = Dictionary(grouping: steps.indices) { gists[$0] }
        return steps.indices.compactMap { place in
            guard let same = groups[gists[place]], same.count > 2 else { return steps[place] }
            guard place == same[0] else { return nil }
            var step = steps[place]
            step.count = same.reduce(0) { $0 + steps[$1].count }
            step.until = steps[same[same.count - 1]].last
            return step
        }
    }

    private func words(
        _ step: HistoryStep, of chapter: HistoryChapter, isFirst: Bool
    ) -> (String, Bool)? {
        let node = name(step.node)
        let (task, count) = (step.task ?? 0, step.count)
        let reason = step.text.map { ": \($0)" } ?? ""
        let span = step.last - step.time < 1 ? "" : " within \(JobTimeline.words(step.last - step.time))"
        let often = count > 1 ? ", \(count) times\(span)" : ""
        switch step.kind {
        case .begin:
            return isFirst
                ? ("Node \(name(chapter.node)) coordinates the job", false)
                : ("Node \(name(chapter.node)) took over as coordinator", true)
        case .run: return ("Run \(step.run) began", false)
        case .phase:
            let phase = step.text ?? ""
            return ["accepted", "ended"].contains(phase) ? nil : (Self.phase(phase) + often, false)
        case .wait:
            guard step.reasonCode.isWait, let text = step.text else {
                return step.reasonCode.isProgress ? nil : ("Waiting\(often)\(reason)", true)
            }
            return (text.prefix(1).uppercased() + text.dropFirst() + often, true)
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
                : ("Tasks had to wait for their input\(often), first task \(task)\(reason)", true)
        case .failed:
            let others = count > 1 ? " and \(count - 1) more" : ""
            return ("Task \(task)\(others) failed for good\(reason)", true)
        case .steal:
            let tasks = count == 1 ? "1 task" : "\(count) tasks"
            return ("Node \(node) took \(tasks) from node \(name(step.other))\(span)", false)
        case .member:
            switch step.text {
            case "dead": return ("Node \(node) is down\(often)", true)
            case "left": return ("Node \(node) left the cluster\(often)", true)
            default: return ("Node \(node) is back\(often)", false)
            }
        case .other: return nil
        }
    }

    /// A phase's name for people.
    static func phase(_ name: String) -> String {
        let known = [
            "accepted": "Accepted", "planning": "Planning", "running": "Rendering",
            "assembling": "Assembling the mosaic", "waitingForRoom": "Waiting for disk space",
            "waitingForInput": "Waiting for a scene", "waitingForEngine": "Waiting for a node of its version",
            "waitingForPlan": "Waiting for a node that has the plan",
        ]
        if let words = known[name] { return words }
        let words = name.reduce(into: "") { $0 += $1.isUppercase ? " " + $1.lowercased() : String($1) }
        return words.prefix(1).uppercased() + words.dropFirst()
    }
}

extension HistoryStep {
    fileprivate var reasonCode: JobReason.Code { code.flatMap(JobReason.Code.init) ?? .other }
}

extension JobHistory.Request.Wish {
    /// What was done.
    fileprivate var done: String {
        switch self {
        case .start: "submitted"
        case .cancel: "cancelled"
        case .resume: "resumed"
        }
    }
}

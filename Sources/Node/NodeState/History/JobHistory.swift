import Cluster

/// The stored history of a job: the users' requests and the events that its coordinators saw. Each
/// coordinator writes a separate chapter, so replicas can be merged in any order.
public struct JobHistory: Codable, Equatable, Sendable {
    /// A user's accepted request to start, cancel or resume the job.
    public struct Request: Codable, Hashable, Sendable {
        /// The requested action.
        public enum RequestedAction: String, Codable, Sendable { case start, cancel, resume }

        /// What the user asked for. The property's name is a key of the stored JSON.
        public let wish: RequestedAction
        /// Seconds since 1970.
        public let time: Double
        /// The id and the name of the node that received the request.
        public let node: String
        public let name: String?
        /// The client's address and program.
        public let client: String?
        /// The run that was asked for or cancelled.
        public let run: UInt32

        package init(
            wish: RequestedAction, time: Double, node: String, name: String?, client: String?, run: UInt32
        ) {
            self.wish = wish
            self.time = time
            self.node = node
            self.name = name
            self.client = client
            self.run = run
        }
    }

    public private(set) var requests: [Request] = []
    /// One chapter for each term of a coordinator, in the order of the terms.
    public private(set) var chapters: [HistoryChapter] = []

    static let maxRequests = 200
    static let maxChapters = 40
    /// The approximate size limit as JSON, since a control frame carries at most a megabyte.
    static let maxBytes = 650_000

    /// Merges another history of the same job into this one.
    package mutating func merge(_ other: JobHistory) {
        let all = Set(requests).union(other.requests).sorted {
            ($0.time, $0.node, $0.wish.rawValue) < ($1.time, $1.node, $1.wish.rawValue)
        }
        // The first request is always kept, because it says who submitted the job.
        requests = Array(all.prefix(1) + all.dropFirst().suffix(Self.maxRequests - 1))
        for chapter in other.chapters { add(chapter) }
        enforceLimits()
    }

    package mutating func merge(_ chapter: HistoryChapter) { merge(JobHistory(chapters: [chapter])) }

    /// Returns whether the history records the end of a run.
    package func recordsEnd(of run: UInt32) -> Bool {
        chapters.contains { $0.steps.contains { $0.kind == .end && $0.run == run } }
    }

    /// The history without the steps that a replaced coordinator recorded after a successor had ended the
    /// run. A restarted coordinator records such steps until it learns of the takeover.
    var withoutStaleSteps: JobHistory {
        var history = self
        for successor in chapters {
            for end in successor.steps where end.kind == .end {
                for index in chapters.indices where chapters[index].term < successor.term {
                    history.chapters[index].steps.removeAll { $0.run == end.run && $0.time > end.time }
                }
            }
        }
        return history
    }

    private mutating func add(_ chapter: HistoryChapter) {
        if let index = chapters.firstIndex(where: { $0.id == chapter.id }) {
            if chapters[index].revision < chapter.revision { chapters[index] = chapter }
        } else {
            chapters.append(chapter)
            chapters.sort { ($0.term, $0.node) < ($1.term, $1.node) }
        }
    }

    /// Enforces the size limits by keeping the first and the latest chapters, and thinning out long ones.
    private mutating func enforceLimits() {
        if chapters.count > Self.maxChapters {
            chapters = Array(chapters.prefix(1) + chapters.suffix(Self.maxChapters - 1))
        }
        while chapters.reduce(0, { $0 + $1.bytes }) > Self.maxBytes,
            let longest = chapters.indices.max(by: { chapters[$0].bytes < chapters[$1].bytes })
        {
            let before = chapters[longest].bytes
            chapters[longest].halve()
            guard chapters[longest].bytes > before * 9 / 10 else { continue }
            // The chapter cannot shrink any further.
            if chapters.count == 1 { break }
            chapters.remove(at: longest)
        }
    }

    package init(requests: [Request] = [], chapters: [HistoryChapter] = []) {
        self.requests = requests
        self.chapters = chapters
    }
}

/// The part of a job's history that one coordinator recorded during its term.
public struct HistoryChapter: Codable, Equatable, Sendable {
    /// A node that had a part in the job.
    public struct Participant: Codable, Equatable, Sendable {
        public let node: String
        /// The number of tasks that the node runs at a time.
        public var slots: Int
    }

    /// A scene of the job.
    public struct SceneName: Codable, Equatable, Sendable {
        public let id: String
        /// When it was acquired: seconds since 1970.
        public let time: Double?

        package init(id: String, time: Double?) {
            self.id = id
            self.time = time
        }
    }

    /// The counter of the coordinator's term.
    public let term: UInt64
    public let node: String
    /// Seconds since 1970, by the coordinator's clock.
    public let begin: Double
    /// The version of the chapter. A higher revision replaces a lower one entirely.
    public package(set) var revision: UInt64 = 0
    public internal(set) var steps: [HistoryStep] = []
    /// The nodes that worked on the job. `HistoryWork.participant` is an index into this list.
    public internal(set) var participants: [Participant] = []
    /// The known names of the nodes that the chapter mentions, by id.
    public internal(set) var names: [String: String] = [:]
    public internal(set) var work: [HistoryWork] = []
    /// The job's first scenes. `sceneCount` has the total.
    public internal(set) var scenes: [SceneName] = []
    public internal(set) var sceneCount = 0
    /// The number of tasks in the plan.
    public internal(set) var tasks = 0

    private enum CodingKeys: String, CodingKey {
        case term, node, begin, revision, steps, names, work, scenes, sceneCount, tasks
        case participants = "places"
    }

    static let maxScenes = 300
    private static let maxSteps = 400
    private static let maxWork = 12_000

    var id: String { "\(term) \(node)" }

    /// The approximate size as JSON.
    package var bytes: Int {
        200 + steps.reduce(0) { $0 + 150 + ($1.text?.utf8.count ?? 0) } + work.count * 32 + scenes.count * 90
            + (participants.count + names.count) * 80
    }

    init(term: UInt64, node: String, begin: Double) {
        self.term = term
        self.node = node
        self.begin = begin
    }

    /// Adds a step. A repetition within a minute only increases the count of the earlier step.
    mutating func add(_ step: HistoryStep) {
        let same = steps.indices.suffix(20).last { steps[$0].isContinued(by: step) }
        if let same, step.time - steps[same].last < 60 {
            steps[same].count += step.count
            steps[same].until = step.time
        } else {
            steps.append(step)
        }
        if steps.count > Self.maxSteps { thinSteps() }
    }

    mutating func add(_ work: HistoryWork) {
        self.work.append(work)
        if self.work.count > Self.maxWork { coarsenWork() }
    }

    /// Roughly halves the size of the chapter by dropping detail.
    mutating func halve() {
        coarsenWork()
        if steps.count >= 8 { thinSteps() }
        scenes = Array(scenes.prefix(scenes.count / 2))
    }

    /// Drops steps from the middle of the chapter, except milestones.
    private mutating func thinSteps() {
        let part = steps.count / 4
        let middle = steps[part..<(steps.count - part)].filter(\.isMilestone).prefix(part)
        steps = Array(steps.prefix(part) + middle + steps.suffix(part))
    }

    /// Merges pairs of consecutive work intervals on each slot.
    private mutating func coarsenWork() {
        let lanes = Dictionary(grouping: work) { [$0.participant, $0.lane, $0.kind.rawValue] }
        let joined = lanes.values.flatMap { lane -> [HistoryWork] in
            let inOrder = lane.sorted { ($0.begin, $0.task) < ($1.begin, $1.task) }
            return stride(from: 0, to: lane.count, by: 2).map { first in
                first + 1 < lane.count ? inOrder[first].joined(with: inOrder[first + 1]) : inOrder[first]
            }
        }
        work = joined.sorted {
            ($0.begin, $0.participant, $0.lane, $0.task) < ($1.begin, $1.participant, $1.lane, $1.task)
        }
    }
}

/// Something that happened to a job.
public struct HistoryStep: Codable, Equatable, Sendable {
    /// The type of event. Kinds of a later version are read as `other`.
    public enum Kind: String, Codable, Sendable {
        /// A coordinator started the job or took it over.
        case begin
        /// A run after the first one began.
        case run
        /// The phase changed; its name is the text.
        case phase
        /// The phase waits for what the text says.
        case wait
        /// The run ended. The text is the final state, followed by the reason.
        case end
        /// A node failed at a task.
        case attempt
        /// A task waits for its input.
        case input
        /// A task was given up.
        case failed
        /// `node` took tasks from `other`.
        case steal
        /// `node` is in the state that the text names.
        case member
        case other

        public init(from decoder: any Decoder) throws {
            self = Kind(rawValue: try decoder.singleValueContainer().decode(String.self)) ?? .other
        }
    }

    /// Seconds since 1970.
    public let time: Double
    public let kind: Kind
    public let run: UInt32
    public var node: String?
    public var other: String?
    public var task: Int?
    public var text: String?
    /// The `JobReason` code, or the final state for an end. Releases up to 0.3.0 wrote none.
    public var code: String?
    /// The number of repetitions or of tasks.
    public var count = 1
    /// The time of the last repetition, or nil if there was none or it is unknown.
    public var until: Double?

    var last: Double { until ?? time }

    func with(_ reason: JobReason) -> HistoryStep {
        var step = self
        step.text = reason.text
        step.code = reason.code.rawValue
        return step
    }

    /// Whether the step is a milestone, which is dropped last.
    var isMilestone: Bool { [.begin, .run, .end, .failed].contains(kind) }

    /// Whether a member in this state is gone.
    package static func isLoss(_ state: String?) -> Bool { ["dead", "left"].contains(state) }

    func isContinued(by step: HistoryStep) -> Bool {
        kind == step.kind && [.attempt, .input, .steal].contains(kind) && run == step.run && node == step.node
            && other == step.other && text == step.text
    }
}

/// An interval of a node's work on a job, encoded as seven integers.
public struct HistoryWork: Codable, Equatable, Sendable {
    /// The outcome of the work.
    public enum Kind: Int, Sendable {
        case rendered
        /// The result was cached.
        case reused
        case failed
        /// Another node was faster with the same task.
        case copy
        /// The task was stopped, or lost with its node.
        case unfinished
        /// The result was being transferred to the coordinator, which does not count as work.
        case transfer
        /// The task is still running.
        case running
    }

    public let kind: Kind
    /// The index of the node in the chapter's `participants`.
    public let participant: Int
    /// The zero-based slot of the node.
    public let lane: Int
    /// The first task of the interval.
    public let task: Int
    /// The number of tasks that ran in sequence.
    public let count: Int
    /// Milliseconds since the chapter's begin.
    public let begin: Int
    public let end: Int

    init(_ kind: Kind, participant: Int, lane: Int = 0, task: Int, count: Int = 1, begin: Int, end: Int) {
        self.kind = kind
        self.participant = participant
        self.lane = lane
        self.task = task
        self.count = count
        self.begin = begin
        self.end = max(begin, end)
    }

    func joined(with next: HistoryWork) -> HistoryWork {
        HistoryWork(
            kind, participant: participant, lane: lane, task: task, count: count + next.count, begin: begin,
            end: max(end, next.end))
    }

    public init(from decoder: any Decoder) throws {
        var numbers = try decoder.unkeyedContainer()
        let kind = try numbers.decode(Int.self)
        // An unknown kind from a later release counts as work without a result.
        self.kind = Kind(rawValue: kind) ?? .unfinished
        participant = try numbers.decode(Int.self)
        lane = try numbers.decode(Int.self)
        task = try numbers.decode(Int.self)
        count = try numbers.decode(Int.self)
        begin = try numbers.decode(Int.self)
        end = try numbers.decode(Int.self)
    }

    public func encode(to encoder: any Encoder) throws {
        var numbers = encoder.unkeyedContainer()
        for number in [kind.rawValue, participant, lane, task, count, begin, end] {
            try numbers.encode(number)
        }
    }
}

import Cluster

/// What is remembered of a job: who asked for what, and what each of its coordinators saw. Each writes a
/// chapter of its own, so that what nodes know can be united in any order (Jobs.md, History).
public struct JobHistory: Codable, Equatable, Sendable {
    /// Somebody asked for something, and it was done.
    public struct Request: Codable, Hashable, Sendable {
        /// What was asked for.
        public enum Wish: String, Codable, Sendable { case start, cancel, resume }

        public let wish: Wish
        /// Seconds since 1970.
        public let time: Double
        /// The node that took the request, and what its operator calls it.
        public let node: String
        public let name: String?
        /// Who asked: an address, and with what.
        public let client: String?
        /// The run that was asked for or cancelled.
        public let run: UInt32
    }

    public private(set) var requests: [Request] = []
    public private(set) var chapters: [HistoryChapter] = []

    static let maxRequests = 200
    static let maxChapters = 40
    /// Bytes as JSON, roughly: a control frame carries a megabyte.
    static let maxBytes = 650_000

    /// Takes over what another node, or the writer of a chapter, knows.
    mutating func unite(_ other: JobHistory) {
        let all = Set(requests).union(other.requests).sorted {
            ($0.time, $0.node, $0.wish.rawValue) < ($1.time, $1.node, $1.wish.rawValue)
        }
        // The first one says who began the job.
        requests = Array(all.prefix(1) + all.dropFirst().suffix(Self.maxRequests - 1))
        for chapter in other.chapters { add(chapter) }
        bound()
    }

    mutating func unite(_ chapter: HistoryChapter) { unite(JobHistory(chapters: [chapter])) }

    /// Whether somebody saw the end of the run.
    func tellsEnd(of run: UInt32) -> Bool {
        chapters.contains { $0.steps.contains { $0.kind == .end && $0.run == run } }
    }

    private mutating func add(_ chapter: HistoryChapter) {
        if let place = chapters.firstIndex(where: { $0.id == chapter.id }) {
            if chapters[place].revision < chapter.revision { chapters[place] = chapter }
        } else {
            chapters.append(chapter)
            chapters.sort { ($0.term, $0.node) < ($1.term, $1.node) }
        }
    }

    /// Keeps the first and the latest chapters, and of long ones less detail.
    private mutating func bound() {
        if chapters.count > Self.maxChapters {
            chapters = Array(chapters.prefix(1) + chapters.suffix(Self.maxChapters - 1))
        }
        while chapters.reduce(0, { $0 + $1.bytes }) > Self.maxBytes,
            let longest = chapters.indices.max(by: { chapters[$0].bytes < chapters[$1].bytes })
        {
            let before = chapters[longest].bytes
            chapters[longest].halve()
            guard chapters[longest].bytes > before * 9 / 10 else { continue }
            // There is nothing left that it could do without.
            if chapters.count == 1 { break }
            chapters.remove(at: longest)
        }
    }

    init(requests: [Request] = [], chapters: [HistoryChapter] = []) {
        (self.requests, self.chapters) = (requests, chapters)
    }
}

/// What one coordinator saw of a job.
public struct HistoryChapter: Codable, Equatable, Sendable {
    /// A node that had a part in the job.
    public struct Place: Codable, Equatable, Sendable {
        public let node: String
        /// Tasks that it runs at a time.
        public var slots: Int
    }

    /// A scene of the job.
    public struct SceneName: Codable, Equatable, Sendable {
        public let id: String
        /// When it was acquired: seconds since 1970.
        public let time: Double?
    }

    /// The counter of the coordinator's term.
    public let term: UInt64
    public let node: String
    /// Seconds since 1970, by the coordinator's clock.
    public let begin: Double
    /// Counts changes: of two versions of a chapter the later one is whole.
    public internal(set) var revision: UInt64 = 0
    public internal(set) var steps: [HistoryStep] = []
    public internal(set) var places: [Place] = []
    /// What operators call the nodes that the chapter tells of, as far as it is known.
    public internal(set) var names: [String: String] = [:]
    public internal(set) var work: [HistoryWork] = []
    /// The first ones, and how many there are.
    public internal(set) var scenes: [SceneName] = []
    public internal(set) var sceneCount = 0
    /// Tasks of the plan.
    public internal(set) var tasks = 0

    static let maxScenes = 300
    private static let maxSteps = 400
    private static let maxWork = 12_000

    var id: String { "\(term) \(node)" }

    /// As JSON, roughly.
    var bytes: Int {
        200 + steps.reduce(0) { $0 + 150 + ($1.text?.utf8.count ?? 0) } + work.count * 32 + scenes.count * 90
            + (places.count + names.count) * 80
    }

    init(term: UInt64, node: String, begin: Double) {
        (self.term, self.node, self.begin) = (term, node, begin)
    }

    /// Adds a step. The same thing said again a minute later at most counts on.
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

    /// Less of everything.
    mutating func halve() {
        coarsenWork()
        if steps.count >= 8 { thinSteps() }
        scenes = Array(scenes.prefix(scenes.count / 2))
    }

    /// Takes steps out of the middle, where nothing turns.
    private mutating func thinSteps() {
        let part = steps.count / 4
        let middle = steps[part..<(steps.count - part)].filter(\.isTurn).prefix(part)
        steps = Array(steps.prefix(part) + middle + steps.suffix(part))
    }

    /// Makes one of two neighbours on the same slot.
    private mutating func coarsenWork() {
        let lanes = Dictionary(grouping: work) { [$0.place, $0.lane, $0.kind.rawValue] }
        let joined = lanes.values.flatMap { lane -> [HistoryWork] in
            let inOrder = lane.sorted { ($0.begin, $0.task) < ($1.begin, $1.task) }
            return stride(from: 0, to: lane.count, by: 2).map { place in
                place + 1 < lane.count ? inOrder[place].joined(with: inOrder[place + 1]) : inOrder[place]
            }
        }
        work = joined.sorted {
            ($0.begin, $0.place, $0.lane, $0.task) < ($1.begin, $1.place, $1.lane, $1.task)
        }
    }
}

/// Something that happened to a job.
public struct HistoryStep: Codable, Equatable, Sendable {
    /// What it was. Kinds of a later version are read as `other`.
    public enum Kind: String, Codable, Sendable {
        /// A coordinator began; after the first one: it took over.
        case begin
        /// A run after the first one began.
        case run
        /// The phase changed; its name is the text.
        case phase
        /// The phase waits for what the text says.
        case wait
        /// The run ended; the text is the state, with the reason behind it.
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
    /// That of the text's `JobReason`; of an end, the state. Nil in what releases up to 0.3.0 wrote.
    public var code: String?
    /// How often, or how many tasks.
    public var count = 1
    /// When it happened for the last time; nil: once, or nobody remembers.
    public var until: Double?

    var last: Double { until ?? time }

    /// The step with why it happened.
    func with(_ reason: JobReason) -> HistoryStep {
        var step = self
        (step.text, step.code) = (reason.text, reason.code.rawValue)
        return step
    }

    /// What has to be kept longest.
    var isTurn: Bool { [.begin, .run, .end, .failed].contains(kind) }

    /// Whether a member in this state is gone.
    static func tellsLoss(_ state: String?) -> Bool { ["dead", "left"].contains(state) }

    func isContinued(by step: HistoryStep) -> Bool {
        kind == step.kind && [.attempt, .input, .steal].contains(kind) && run == step.run && node == step.node
            && other == step.other && text == step.text
    }
}

/// What a node did for a job in a stretch of time, as seven whole numbers.
public struct HistoryWork: Codable, Equatable, Sendable {
    /// What came of it.
    public enum Kind: Int, Sendable {
        case rendered
        /// The result lay in a store.
        case reused
        case failed
        /// Another node was faster with the same task.
        case copy
        /// Stopped, or lost with its node.
        case unfinished
        /// Not work of the node: its result went to the coordinator.
        case transfer
        /// It goes on.
        case running
    }

    public let kind: Kind
    /// In the chapter's places.
    public let place: Int
    /// Which of the node's slots, from 0.
    public let lane: Int
    /// The first one.
    public let task: Int
    /// How many tasks, one after the other.
    public let count: Int
    /// Milliseconds since the chapter's begin.
    public let begin: Int
    public let end: Int

    init(_ kind: Kind, place: Int, lane: Int = 0, task: Int, count: Int = 1, begin: Int, end: Int) {
        (self.kind, self.place, self.lane, self.task) = (kind, place, lane, task)
        (self.count, self.begin, self.end) = (count, begin, max(begin, end))
    }

    func joined(with next: HistoryWork) -> HistoryWork {
        HistoryWork(
            kind, place: place, lane: lane, task: task, count: count + next.count, begin: begin,
            end: max(end, next.end))
    }

    public init(from decoder: any Decoder) throws {
        var numbers = try decoder.unkeyedContainer()
        let kind = try numbers.decode(Int.self)
        // A later version's kind of work is work that gave nothing, as far as this one knows.
        self.kind = Kind(rawValue: kind) ?? .unfinished
        place = try numbers.decode(Int.self)
        lane = try numbers.decode(Int.self)
        task = try numbers.decode(Int.self)
        count = try numbers.decode(Int.self)
        begin = try numbers.decode(Int.self)
        end = try numbers.decode(Int.self)
    }

    public func encode(to encoder: any Encoder) throws {
        var numbers = encoder.unkeyedContainer()
        for number in [kind.rawValue, place, lane, task, count, begin, end] { try numbers.encode(number) }
    }
}

/// The code and the values of a sentence that says why a job or a task stands as it does (Jobs.md, Reasons).
public struct CauseReport: Codable, Equatable, Sendable {
    public var code: String
    /// So many of `total` are done, or have failed.
    public var count: Int?
    public var total: Int?
    /// Those that are waited for, or are at fault.
    public var nodes: [String]?
    /// The one that cannot be read.
    public var file: String?

    package init(
        code: String, count: Int? = nil, total: Int? = nil, nodes: [String]? = nil, file: String? = nil
    ) {
        self.code = code
        self.count = count
        self.total = total
        self.nodes = nodes
        self.file = file
    }
}

/// How a job stands: what each event `state` says.
public struct JobStanding: Codable, Equatable, Sendable {
    public var job: String?
    public var state: String
    public var phase: String
    /// Why; empty when all is well.
    public var note: String
    public var cause: CauseReport?
    public var run: Int
    public var coordinator: String
    /// Events are missing between what the client has and what comes next.
    public var reload: Bool?
    /// Tasks of the plan, and those that are done; nil unless the coordinator tells of its progress.
    public var count: Int?
    public var done: Int?
    /// How long the rest will take, from and to.
    public var secondsLeft: [Double]?

    package init(
        job: String? = nil, state: String, phase: String, note: String, cause: CauseReport? = nil, run: Int,
        coordinator: String, reload: Bool? = nil, count: Int? = nil, done: Int? = nil,
        secondsLeft: [Double]? = nil
    ) {
        self.job = job
        self.state = state
        self.phase = phase
        self.note = note
        self.cause = cause
        self.run = run
        self.coordinator = coordinator
        self.reload = reload
        self.count = count
        self.done = done
        self.secondsLeft = secondsLeft
    }
}

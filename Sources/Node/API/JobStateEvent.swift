/// The machine-readable reason why a job or task is waiting or has failed: a code with its values.
public struct CauseReport: Codable, Equatable, Sendable {
    public var code: String
    /// How many of `total` are done, or have failed.
    public var count: Int?
    public var total: Int?
    /// The nodes that are awaited, or are at fault.
    public var nodes: [String]?
    /// The file that cannot be read.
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

/// The payload of a `state` event in a job's event stream.
public struct JobStateEvent: Codable, Equatable, Sendable {
    public var job: String?
    public var state: String
    public var phase: String
    /// The reason for the state; empty when all is well.
    public var note: String
    public var cause: CauseReport?
    public var run: Int
    public var coordinator: String
    /// Whether the client has missed events and must reload the job.
    public var reload: Bool?
    /// The numbers of planned and finished tasks; nil unless the coordinator reports progress.
    public var count: Int?
    public var done: Int?
    /// The lower and upper estimate of the remaining time.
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

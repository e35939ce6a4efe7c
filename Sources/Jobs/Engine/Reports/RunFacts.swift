import Blobs

/// What the summary and `provenance.json` report about a run, beyond the results of its tasks.
public struct RunFacts: Codable, Sendable {
    /// The node that rendered a task, and the time that it took there.
    public struct TaskTiming: Codable, Hashable, Sendable {
        public let node: String
        public let seconds: Double

        public init(node: String, seconds: Double) {
            self.node = node
            self.seconds = seconds
        }
    }

    /// Identifies this run. Task results with another tag count as reused (`TaskCounters.runTag`).
    public var tag: UInt32
    /// The node and duration of each task, where known. It is nil if this process rendered all tasks.
    public var makers: [Int: TaskTiming]?
    public var started = ContinuousClock.now
    public var rendered = ContinuousClock.now
    /// The summaries of the sheets, if the job's own outputs are only their overview.
    public var sheets: [JobSummary] = []
    /// The time that planning took, before `started`.
    public var planningSeconds = 0.0
    /// The number of tasks that could run at once on all nodes, or the thread count of a local run.
    public var slots = 1
    /// The names of the nodes that store scenes, by their ids.
    public var nodeNames: [String: String] = [:]
    /// Whether other processes of the same run have stored the results, under tags of their own.
    var isShared = false
    var blocksDecoded: Int?

    public init(tag: UInt32 = 0, makers: [Int: TaskTiming]? = nil) {
        self.tag = tag
        self.makers = makers
    }

    /// Returns whether the times of a task belong to this run.
    func hasRendered(_ counters: TaskCounters) -> Bool { isShared || counters.runTag == tag }
}

import Blobs

/// What the summary and `provenance.json` report about a run, beyond the results of its tasks.
public struct RunFacts: Codable, Sendable {
    /// The node that rendered a task, and the time that it took there.
    public struct Maker: Codable, Hashable, Sendable {
        public let node: String
        public let seconds: Double

        public init(node: String, seconds: Double) { (self.node, self.seconds) = (node, seconds) }
    }

    /// Results with another tag count as reused (`TaskCounters.runTag`).
    public var tag: UInt32
    /// The makers that are known, by task number. Is nil if this process rendered all tasks.
    public var makers: [Int: Maker]?
    public var started = ContinuousClock.now
    public var rendered = ContinuousClock.now
    /// The summaries of the sheets, if the job's own outputs are only their overview.
    public var sheets: [JobSummary] = []
    /// The time that planning took, before `started`.
    public var planningSeconds = 0.0
    /// The slots of all nodes that could render tasks, or the threads of `run`.
    public var slots = 1
    /// The names of the nodes that store scenes, by their ids.
    public var nodeNames: [String: String] = [:]
    /// Whether other processes of the same run have stored the results, under tags of their own.
    var isShared = false
    var blocksDecoded: Int?

    public init(tag: UInt32 = 0, makers: [Int: Maker]? = nil) { (self.tag, self.makers) = (tag, makers) }

    /// Returns whether the times of a task belong to this run.
    func hasRendered(_ counters: TaskCounters) -> Bool { isShared || counters.runTag == tag }
}

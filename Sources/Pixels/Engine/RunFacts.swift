/// What the summary and `provenance.json` report about a run, beyond the results of its tasks.
public struct RunFacts: Sendable {
    /// The node that rendered a task, and the time that it took there.
    public struct Maker: Hashable, Sendable {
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
    var blocksDecoded: Int?

    public init(tag: UInt32 = 0, makers: [Int: Maker]? = nil) { (self.tag, self.makers) = (tag, makers) }
}

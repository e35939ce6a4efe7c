/// A period in which one node coordinates a job, as in Raft. It is written to disk before use. All fields are
/// compared, since with the counter alone two simultaneous takeovers would both win (Jobs.md, Terms).
public struct Term: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// One more than the highest that the coordinator knew when it took over.
    public let counter: UInt64
    /// The coordinator.
    public let node: NodeID
    /// The id of the coordinator's process (`StartID`), so a restart begins another term.
    public let start: UInt64

    public init(counter: UInt64, node: NodeID, start: UInt64) {
        self.counter = counter
        self.node = node
        self.start = start
    }

    /// Higher counters are rejected as invalid, so that the next term cannot overflow.
    static let counterLimit: UInt64 = 1 << 48

    /// Whether the counter is within its limit (Invariants.md, S11).
    public var isPlausible: Bool { counter <= Self.counterLimit }

    /// Returns the next term, for the given node and process.
    public func next(for node: NodeID, start: UInt64) -> Term {
        Term(counter: counter &+ 1, node: node, start: start)
    }

    /// Compares by counter, then node, then process.
    public static func < (a: Term, b: Term) -> Bool {
        (a.counter, a.node.short, a.start) < (b.counter, b.node.short, b.start)
    }

    /// `counter/node/start`.
    public var description: String { "\(counter)/\(node)/\(String(start, radix: 16))" }
}

/// The outcome of a run (Jobs.md). In a merge, complete > partial (by tasks done) > cancelled > running.
public enum RunOutcome: Hashable, Sendable {
    /// Work continues.
    case running
    /// A user stopped it.
    case cancelled
    /// The run ended with only `done` tasks. Without `outputs`, the job failed.
    case partial(done: Int, outputs: Digest?)
    /// Every task is in the outputs.
    case complete(outputs: Digest)

    /// The sort key of an outcome: its kind, then for partial outcomes the number of finished tasks.
    var rank: (kind: Int, done: Int) {
        switch self {
        case .running: (0, 0)
        case .cancelled: (1, 0)
        case .partial(let done, _): (2, done)
        case .complete: (3, 0)
        }
    }

    /// The digest of the outputs, if there are any.
    public var outputs: Digest? {
        switch self {
        case .running, .cancelled: nil
        case .partial(_, let outputs): outputs
        case .complete(let outputs): outputs
        }
    }
}

/// The state of a job: its run and that run's outcome. This order alone decides it (Invariants.md, S7).
public struct RunState: Hashable, Comparable, Sendable {
    /// The run, which is compared first.
    public let run: RunID
    /// The run's outcome, which is compared second.
    public let outcome: RunOutcome
    /// The term that set the outcome, which is compared third.
    public let author: Term

    /// Creates the state that the coordinator of the term `author` gave to `run`.
    public init(run: RunID, outcome: RunOutcome, author: Term) {
        self.run = run
        self.outcome = outcome
        self.author = author
    }

    /// Compares by run, kind of outcome, finished tasks and author. The outputs' digest breaks ties, so that
    /// the order is total.
    public static func < (a: RunState, b: RunState) -> Bool {
        let (x, y) = (a.outcome.rank, b.outcome.rank)
        if (a.run.number, x.kind, x.done) != (b.run.number, y.kind, y.done) {
            return (a.run.number, x.kind, x.done) < (b.run.number, y.kind, y.done)
        }
        if a.author != b.author { return a.author < b.author }
        guard let right = b.outcome.outputs else { return false }
        guard let left = a.outcome.outputs else { return true }
        return left < right
    }
}

// Files alone are no mosaic: to show it, point at it or resume it takes the job's request and plan. So
// whoever holds what a run left holds these too, and gets what it lacks from any node that has it (Jobs.md,
// Outputs).

/// What an ended run leaves.
public struct RunFiles: Hashable, Sendable {
    /// The job's request.
    public let request: Digest
    /// Its plan, if it came to one.
    public let plan: Digest?
    /// Its outputs, if it came to some.
    public let outputs: Digest?

    /// The request, and the plan if there is one.
    public var contents: [Digest] { [request, plan].compactMap(\.self) }

    /// What nodes call them when they ask each other to keep them.
    public var name: Digest { outputs ?? request }
}

extension JobHeader {
    /// What the present run left; nil while it goes on, and for a deleted job.
    public var files: RunFiles? {
        isLive || isDeleted
            ? nil : RunFiles(request: request, plan: reign.plan, outputs: state.manifest.outputs)
    }
}

/// Decides for which ended jobs this node gathers request and plan next.
struct ContentCopies: Sendable {
    /// A start looks at every job that the node holds: so many at a time.
    static let atOnce = 4
    /// What nobody has is asked for later each time, and again soon when nodes come or go.
    static let firstPause = Span.seconds(1)
    static let longestPause = Span.seconds(600)

    /// The last one goes first: a copy that another node waits for passes the backlog of a start.
    private var stack: [JobID] = []
    private var waiting: Set<JobID> = []
    private var underWay: Set<JobID> = []
    private var resting: [JobID: (until: Instant, pause: Span)] = [:]

    /// When a job has rested enough.
    private(set) var nextDeadline: Instant?

    /// The job's contents are to be gathered as soon as there is a turn.
    mutating func want(_ id: JobID) {
        if !underWay.contains(id), waiting.insert(id).inserted { stack.append(id) }
    }

    /// The job whose turn it is; `ended` has to follow.
    mutating func next(now: Instant) -> JobID? {
        if let due = nextDeadline, due <= now {
            for id in resting.filter({ $0.value.until <= now }).keys.sorted() {
                resting[id]?.until = .never
                want(id)
            }
            nextDeadline = resting.values.map(\.until).filter { $0 != .never }.min()
        }
        guard underWay.count < Self.atOnce, let id = stack.popLast() else { return nil }
        waiting.remove(id)
        underWay.insert(id)
        return id
    }

    /// An attempt ended.
    ///
    /// - Parameter isDone: nothing is missing, or nothing is wanted any more.
    mutating func ended(_ id: JobID, isDone: Bool, now: Instant) {
        guard !isDone else { return forget(id) }
        underWay.remove(id)
        let pause = resting[id].map { min($0.pause * 2, Self.longestPause) } ?? Self.firstPause
        resting[id] = (now + pause, pause)
        nextDeadline = min(nextDeadline ?? .never, now + pause)
    }

    /// No answer about this job is awaited, and no further attempt is made.
    mutating func forget(_ id: JobID) {
        underWay.remove(id)
        resting[id] = nil
    }

    /// A node that has what is missing may have come.
    mutating func viewChanged(now: Instant) {
        guard !resting.isEmpty else { return }
        let soon = now + Self.firstPause
        resting = resting.mapValues { (min($0.until, soon), Self.firstPause) }
        nextDeadline = min(nextDeadline ?? soon, soon)
    }
}

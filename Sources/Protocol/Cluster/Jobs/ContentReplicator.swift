// Viewing, querying or resuming a mosaic needs the job's request and plan (its "contents") as well as its
// output files. Each replica node therefore fetches them from any node that has them (Replicas.md, Outputs).

/// The digests of the files that an ended run of a job leaves behind.
public struct RunFiles: Hashable, Sendable {
    public let request: Digest
    /// The plan, if planning succeeded.
    public let plan: Digest?
    /// The outputs, if the run produced any.
    public let outputs: Digest?

    /// The request, and the plan if there is one.
    public var contents: [Digest] { [request, plan].compactMap(\.self) }

    /// The digest that identifies these files in replication messages.
    public var name: Digest { outputs ?? request }
}

extension JobHeader {
    /// The files of the current run, or nil if it is still running or the job is deleted.
    public var files: RunFiles? {
        isLive || isDeleted
            ? nil : RunFiles(request: request, plan: termState.plan, outputs: state.outcome.outputs)
    }
}

/// Schedules the fetching of the requests and plans of ended jobs, with retries.
struct ContentReplicator: Sendable {
    /// Limits concurrent fetches, since a restart checks every job that the node stores.
    static let atOnce = 4
    /// Failed fetches back off up to this pause, and begin anew when membership changes.
    static let longestPause = Span.seconds(600)

    /// The newest job goes first, so a replica that another node waits for passes the backlog of a restart.
    private var stack: [JobID] = []
    private var waiting: Set<JobID> = []
    private var underWay: Set<JobID> = []
    private var retries: [JobID: Backoff] = [:]

    /// The time of the next retry.
    private(set) var nextDeadline: Instant?

    /// Queues a job for fetching.
    mutating func want(_ id: JobID) {
        if !underWay.contains(id), waiting.insert(id).inserted { stack.append(id) }
    }

    /// Returns the next job to fetch. The caller must report the outcome with `ended`.
    mutating func next(now: Instant) -> JobID? {
        if let due = nextDeadline, due <= now {
            for id in retries.filter({ $0.value.due <= now }).keys.sorted() {
                retries[id]?.due = .never
                want(id)
            }
            nextDeadline = retries.values.map(\.due).filter { $0 != .never }.min()
        }
        guard underWay.count < Self.atOnce, let id = stack.popLast() else { return nil }
        waiting.remove(id)
        underWay.insert(id)
        return id
    }

    /// Records the end of an attempt to fetch.
    ///
    /// - Parameter isDone: whether nothing is missing, or the files are no longer needed.
    mutating func ended(_ id: JobID, isDone: Bool, now: Instant) {
        guard !isDone else { return forget(id) }
        underWay.remove(id)
        retries[id, default: Backoff(longest: Self.longestPause)].postpone(from: now)
        nextDeadline = min(nextDeadline ?? .never, retries[id]?.due ?? .never)
    }

    /// Stops tracking a job: no answer is awaited, and no further attempt is made.
    mutating func forget(_ id: JobID) {
        underWay.remove(id)
        retries[id] = nil
    }

    /// Retries soon, because a node with the missing contents may have joined.
    mutating func viewChanged(now: Instant) {
        guard !retries.isEmpty else { return }
        let soon = now + Backoff.shortest
        retries = retries.mapValues { Backoff(at: min($0.due, soon), longest: Self.longestPause) }
        nextDeadline = min(nextDeadline ?? soon, soon)
    }
}

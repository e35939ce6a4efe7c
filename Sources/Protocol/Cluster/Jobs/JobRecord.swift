/// A node's local state for one job: the plan, the known results, the stored blobs, and how much of this the
/// current coordinator has acknowledged (Jobs.md, The record).
struct JobRecord: Sendable {
    /// The version of a header that is stored with its request and plan.
    struct Stored: Equatable, Sendable {
        let term: Term
        let revision: UInt32
    }

    /// Records whether the request and the plan of an ended run are on this node.
    struct Contents: Sendable {
        let files: RunFiles
        let missing: [Digest]
    }

    /// The newest header that is on disk, if this node keeps the record.
    var stored: Stored?
    /// The newest header that is being written.
    var storing: Stored?
    /// Other nodes to ask for the request and plan if the first one lacks them.
    var sources: [NodeID] = []
    /// The plan's content.
    @Indirect var plan: JobPlan?
    /// The results that this node knows as a replica node or former coordinator.
    var done: DoneLog?
    /// Blobs on this node's disk.
    var holdings: StoredBlobs?
    /// The plan whose blobs are protected from eviction.
    var pinned: Digest?
    /// The outputs on this node's disk, of all runs.
    private(set) var outputs: [Digest] = []
    /// The best run whose outputs are among them.
    @Indirect private(set) var published: PublishedRun?
    /// Whether the runtime is deleting a surplus replica. No new one is stored meanwhile.
    var isTrimming = false
    /// The node that the coordinator chose for the replica of a partition.
    var preferredReplica: NodeID?
    var contents: Contents?
    /// Whether the node must try to fetch the request and plan before it lists itself as a replica node.
    var awaitsContents = false
    /// The term of the coordinator to which this node reports its results and blobs.
    private(set) var reportedTo: Term?
    var knowsSeen = false
    var holdingsSeen = false
    private var reportAgain: Backoff?

    /// Schedules a full report to a new coordinator. Returns false if the term is unchanged.
    @discardableResult
    mutating func coordinatorChanged(_ term: Term, now: Instant) -> Bool {
        guard reportedTo != term else { return false }
        reportedTo = term
        knowsSeen = false
        holdingsSeen = false
        reportAgain = Backoff(at: now)
        return true
    }

    /// Schedules a new report of the stored blobs.
    mutating func changed(now: Instant) {
        holdingsSeen = false
        reportAgain = Backoff(at: now)
    }

    /// Adopts the plan of the job's current run. Results and blobs of another plan no longer count.
    mutating func adopt(_ plan: JobPlan) {
        self.plan = plan
        if done?.plan != plan.digest { done = nil }
        if holdings?.plan != plan.digest { holdings = nil }
    }

    /// Merges results from another node.
    mutating func unite(_ results: [TaskResult], of plan: JobPlan) -> (
        new: [TaskResult], conflicts: [TaskResult]
    ) {
        if done?.plan != plan.digest { done = DoneLog(plan: plan.digest, count: plan.count) }
        return done?.unite(results) ?? ([], [])
    }

    mutating func addOutputs(_ digest: Digest) { if !outputs.contains(digest) { outputs.append(digest) } }

    mutating func removeOutputs(_ digest: Digest) {
        outputs.removeAll { $0 == digest }
        if published?.outputs == digest { published = nil }
    }

    /// Remembers a run if it replaces the one remembered so far. If its outputs are not here and it is
    /// complete, the earlier run is forgotten, because its sheets and partitions are deleted.
    mutating func remember(_ run: PublishedRun) {
        guard published?.isReplaced(by: run) ?? true else { return }
        if outputs.contains(run.outputs) {
            published = run
        } else if run.isComplete {
            published = nil
        }
    }

    /// Records a blob on the local disk.
    mutating func hold(_ result: TaskResult, plan: Digest) {
        if holdings?.plan != plan { holdings = StoredBlobs(plan: plan) }
        holdings?.add(result)
    }

    /// Returns the reports that are due. They are repeated until the coordinator confirms them.
    mutating func report(_ header: JobHeader, start: UInt64, now: Instant) -> [JobMessage.Report] {
        guard reportAgain?.fireIfDue(now) == true else { return [] }
        guard header.isLive, let plan = header.termState.plan else {
            reportAgain = nil
            return []
        }
        var reports: [JobMessage.Report] = []
        if !knowsSeen, let done, done.plan == plan, !done.done.isEmpty {
            reports.append(.knows(plan: plan, done.done, checksum: done.checksum(of: done.done)))
        }
        let held = holdings.flatMap { $0.plan == plan ? $0 : nil }
        if !holdingsSeen, held != nil || header.term.counter > 1 {
            reports.append(
                .holdings(plan: plan, held?.held ?? TaskSet(), start: start, sequence: held?.sequence ?? 0))
        }
        if reports.isEmpty { reportAgain = nil }
        return reports
    }

    /// The time at which `report` must next be called.
    var nextDeadline: Instant? { reportAgain?.due }
}

// All that the job machines ask of the node around them. Each names the event with which the node answers.

/// What a node has to do for its jobs, in order.
public enum JobAction: Equatable, Sendable {
    /// Send over a link, best effort.
    case send(JobMessage, to: NodeID)
    /// Send a message of the header exchange.
    case exchange(JobTableMessage, to: NodeID)
    /// Put into gossip.
    case rumour(JobRumour)
    /// Make the header durable. With `contentFrom` (we are to keep the record) the request and the plan too,
    /// fetched from there by digest if they are missing. Then `persisted` with this header and the plan, or
    /// `persistFailed`. Without it (we coordinate) the header is enough, and the plan is told if it is at
    /// hand. `finishedFor` says how long ago the job ended.
    case persist(JobHeader, contentFrom: NodeID?, finishedFor: Span = .zero)
    /// Append to the done log on disk. No answer.
    case persistResults(JobID, plan: Digest, [TaskResult])
    /// Plan the job's request for this engine; then `planned` or `planFailed`, and `planWaits` before it is
    /// tried again. If the request's content is not here, it is asked of the others for a quarter of an hour
    /// first.
    case plan(JobID, RunID, fingerprint: Digest, isolated: Bool = false)
    /// Get a plan's content from one of these or anyone, trying until the job ends; then `planKnown`.
    case fetchPlan(JobID, Digest, from: [NodeID])
    /// Run a task; then `finished` or `failed`, and `progressed` meanwhile.
    case start(JobID, TaskID, plan: Digest, isolated: Bool)
    /// Stop a task if it still runs. No answer; a result that comes anyway is welcome.
    case stop(JobID, TaskID)
    /// Copy a blob from one of these nodes and check its digest; then `pulled`.
    case pull(JobID, plan: Digest, TaskResult, from: [NodeID])
    /// Drop a blob that does not match its digest.
    case discard(JobID, plan: Digest, TaskID)
    /// Write the job's outputs. Then `assembled` or `assemblyFailed`.
    case assemble(JobID, RunID, Assembly)
    /// Write the files of a partition. Then `partitionAssembled` or `partitionFailed`, always.
    case assemblePartition(SheetOrigin, PartitionOrder)
    /// Copy a run's outputs and manifest from this node; then `outputsStored`. It may be said again while the
    /// copy is under way, which changes nothing, and after it failed.
    case copyOutputs(JobID, Digest, from: NodeID)
    /// Keep the request and the plan of an ended run, fetched from the first of these nodes that has them;
    /// where its outputs are here, with them, so that they outlive the journal. Then `contentsKept`, always.
    case keepContents(JobHeader, from: [NodeID])
    /// Make the request of a sheet from the plan of its whole, which that node or another has; then
    /// `sheetPrepared`. No answer when it fails: another node is asked.
    case prepareSheet(JobID, SheetOrigin, plan: Digest, from: NodeID)
    /// The drain is over: shut down with the farewell `left`. Unless it was forced, it `isWhole`.
    case drained(isWhole: Bool)
    /// Keep (or no longer keep) the blobs of this plan whatever the store's bound says.
    case pin(JobID, plan: Digest, Bool)
    /// The job of this request is on so many disks; said for each number at most once by one coordinator.
    case acknowledged(JobID, request: Digest, copies: Int)
    /// What was handed in here under this id is not taken.
    case refused(JobID, request: Digest, JobRefusal)
    /// The answer to a user's request that was made here.
    case answered(JobID, number: UInt64, UserAnswer)
    /// A header is new or changed.
    case changed(JobHeader)
    /// The job is deleted: keep this header in place of all that is stored for it, and delete its outputs and
    /// the blobs that no other job needs. No answer; what comes later of its work goes the same way.
    case erase(JobHeader)
    /// One task, two digests under one fingerprint: the job fails, loudly.
    case conflict(JobID, TaskID, Digest, Digest)
    /// A peer broke the rules: close its session.
    case drop(NodeID, reason: String)
}

/// What a coordinator's outputs are made of.
public struct Assembly: Equatable, Sendable {
    public let plan: Digest
    /// The tasks that were given up, and why.
    public var failures: [TaskID: JobReason] = [:]
    /// The makers of the other tasks, as far as they are known.
    public var makers: [TaskID: Maker] = [:]
    /// The finished partitions in their order. Without any, all blobs are on this node.
    public var partitions: [JobHeader] = []
    /// The sheets that have files, if the job's own outputs are their overview.
    public var sheets: [JobHeader] = []
    /// Whether a child process has to write the files.
    public var isIsolated = false

    public init(plan: Digest) { self.plan = plan }

    /// The tasks that the outputs lack.
    public var missing: TaskSet { TaskSet(failures.keys) }
}

/// Why a job is not taken.
public enum JobRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    /// Its id stands for another request.
    case idTaken(JobID)
    /// Its id stands for a job that was deleted.
    case deleted(JobID)
    /// Nobody has said yet whether it is on enough disks: the job may exist.
    case unconfirmed(JobID)
    /// Anything else, in a sentence.
    case other(String)

    /// For the client.
    public var description: String {
        switch self {
        case .idTaken(let id): "job \(id) exists with another request; submit this one with a new id"
        case .deleted(let id): "job \(id) was deleted; submit the request with a new id"
        case .unconfirmed(let id):
            "job \(id) has not been confirmed yet, because nodes are busy; submit it again with its id"
        case .other(let reason): reason
        }
    }
}

/// How an attempt to copy a blob ended.
public enum PullOutcome: Hashable, Sendable {
    /// It is here and matches.
    case held
    /// It came and did not match its digest.
    case mismatch
    /// It could not be had there.
    case unreachable
}

/// An action that the job state machines ask their node to perform, in order. The comment of each case names
/// the `JobEvent` that reports its outcome.
public enum JobAction: Equatable, Sendable {
    /// Send over a link, best effort.
    case send(JobMessage, to: NodeID)
    /// Send a message that synchronises job tables.
    case exchange(JobTableMessage, to: NodeID)
    /// Gossip that a job's header changed.
    case rumour(JobRumour)
    /// Write the header to disk; then `persisted` with the header and plan, or `persistFailed`. With
    /// `contentFrom`, as on a replica node, also store the request and plan, fetching them from that node if
    /// needed. Without it, report the plan only if it is at hand. `finishedFor` is the time since the job
    /// ended.
    indirect case persist(JobHeader, contentFrom: NodeID?, finishedFor: Span = .zero)
    /// Append to the result log on disk. No event follows.
    case persistResults(JobID, plan: Digest, [TaskResult])
    /// Plan the job's request for this engine; then `planned`, `planFailed` or `planNeeds`, and `planWaits`
    /// before it is tried again. If the request's content is not here, it is asked of the others for a
    /// quarter of an hour first. With `met`, it answers `planNeeds` with the headers of the needed jobs.
    case plan(JobID, RunID, fingerprint: Digest, isolated: Bool = false, met: [JobHeader]? = nil)
    /// Store the request and plan of a needed stage under this id; then `childPrepared`. It is repeated.
    case prepareStage(JobID, ChildOrigin)
    /// Fetch a plan, preferably from these nodes, retrying until the job ends; then `planKnown`.
    case fetchPlan(JobID, Digest, from: [NodeID])
    /// Run a task; then `finished` or `failed`, and `progressed` meanwhile.
    case start(JobID, TaskID, plan: Digest, isolated: Bool)
    /// Stop a task if it still runs. No event follows, but a result that arrives anyway is accepted.
    case stop(JobID, TaskID)
    /// Copy a blob from one of these nodes and check its digest; then `pulled`.
    case pull(JobID, plan: Digest, TaskResult, from: [NodeID])
    /// Drop a blob that does not match its digest.
    case discard(JobID, plan: Digest, TaskID)
    /// Write the job's outputs. Then `assembled` or `assemblyFailed`.
    case assemble(JobID, RunID, Assembly)
    /// Write the files of a partition. Then `partitionAssembled` or `partitionFailed`, always.
    case assemblePartition(ChildOrigin, PartitionOrder)
    /// Replicate a run's outputs and manifest from the first of these nodes that can send them; then
    /// `outputsStored` or `outputsNotStored`. A repeat is ignored during the transfer, and resumes a broken
    /// one.
    case replicateOutputs(JobID, Digest, from: [NodeID], asker: NodeID)
    /// Check the local replica as thoroughly as the question needs; then `outputsChecked` if it is intact.
    case checkOutputs(JobID, ReplicaQuestion)
    /// Delete a surplus replica, except the files that other outputs share. Then `outputsRemoved`, always.
    case removeOutputs(JobID, Digest)
    /// Store the request and plan of an ended run, fetched from the first of these nodes that has them. They
    /// go beside the outputs, if any, to outlive the journal. Then `contentsKept`, always.
    indirect case keepContents(JobHeader, from: [NodeID])
    /// Derive a sheet's request from the parent job's plan, which that node or another has; then
    /// `childPrepared`. A failure is not reported, since another node is then asked.
    case prepareSheet(JobID, ChildOrigin, plan: Digest, from: NodeID)
    /// The drain is over: shut down with `Farewell.left`. `isWhole` is false if the drain was forced before
    /// everything was handed over.
    case drained(isWhole: Bool)
    /// Protect the blobs of this plan from eviction regardless of the store's size limit, or stop doing so.
    case pin(JobID, plan: Digest, Bool)
    /// The job's record is on this many disks. A coordinator reports each number at most once.
    case acknowledged(JobID, request: Digest, copies: Int)
    /// A job that was submitted here is refused.
    case refused(JobID, request: Digest, JobRefusal)
    /// The answer to a user's request that was made here.
    case answered(JobID, number: UInt64, UserAnswer)
    /// Tasks of a job that this node coordinates have made progress. No event follows.
    case progress(TaskReport)
    /// A header is new or changed.
    indirect case changed(JobHeader)
    /// The job is deleted: replace all that is stored for it by this header, and delete its outputs and the
    /// blobs that no other job needs. No event follows. Files of the job that arrive later are deleted too.
    indirect case erase(JobHeader)
    /// A task gave two digests under one engine fingerprint, so the job fails.
    case conflict(JobID, TaskID, Digest, Digest)
    /// A peer broke the rules: close its session.
    case drop(NodeID, reason: String)
}

/// The inputs from which a coordinator assembles a job's outputs.
public struct Assembly: Equatable, Sendable {
    public let plan: Digest
    /// The tasks that were given up, and why.
    public var failures: [TaskID: JobReason] = [:]
    /// The nodes that computed the other tasks, as far as they are known.
    public var executions: [TaskID: TaskExecution] = [:]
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

/// The reason why a submitted job is refused.
public enum JobRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    /// The id belongs to a job with another request.
    case idTaken(JobID)
    /// The id belongs to a deleted job.
    case deleted(JobID)
    /// It is not yet confirmed that the job is on enough disks, so it may or may not exist.
    case unconfirmed(JobID)
    /// Any other reason, with its error message.
    case other(String)

    /// The error message for the client.
    public var description: String {
        switch self {
        case .idTaken(let id):
            "job \(id) already exists with different options; submit your request with a new id"
        case .deleted(let id): "job \(id) was deleted; submit the request with a new id"
        case .unconfirmed(let id):
            "job \(id) has not been confirmed yet, because nodes are busy; submit it again with the same id"
        case .other(let reason): reason
        }
    }
}

/// How an attempt to copy a blob ended.
public enum PullOutcome: Hashable, Sendable {
    /// The blob arrived and matches its digest.
    case held
    /// The blob does not match its digest.
    case mismatch
    /// The blob could not be fetched.
    case unreachable
}

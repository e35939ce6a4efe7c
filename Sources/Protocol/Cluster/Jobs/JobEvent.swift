// The runtime reports users' requests and the outcomes of `JobAction`s to a node as `JobEvent`s.

extension JobPlan: Equatable {
    /// Compares plans by their content digests.
    public static func == (a: JobPlan, b: JobPlan) -> Bool { a.digest == b.digest }
}

/// One event about jobs. Each case feeds the method of the same name of `NodeJobs`.
public indirect enum JobEvent: Equatable, Sendable {
    case submit(JobID, title: String, request: Digest, owner: String = "", inputs: [JobID] = [])
    case request(UserRequest, JobID, RunID, number: UInt64)
    case delete(JobID, forced: Bool, number: UInt64)
    /// Sets the retention period, after which ended jobs are deleted in the whole cluster.
    case keepEnded(Span)
    case drain(DrainOrder)
    case restore(
        JobHeader, plan: JobPlan?, done: [TaskResult], blobs: [TaskResult], hasOutputs: Bool,
        finishedFor: Span)
    /// Says at startup how often each task has crashed an earlier process of this node.
    case restoreCrashes(JobID, plan: Digest, [TaskID: Int])
    case persisted(JobHeader, plan: JobPlan?)
    case persistFailed(JobHeader, reason: String)
    case planned(JobID, RunID, JobPlan)
    /// Planning or assembly reports its progress, or what it waits for.
    case planWaits(JobID, RunID, reason: JobReason)
    case planFailed(JobID, RunID, reason: String)
    case planNeeds(JobID, RunID, [PlanNeed])
    /// Planning needs a node with this much `EngineState.memory`.
    case planNeedsMemory(JobID, RunID, bytes: Int, reason: String)
    /// The child process that planned or assembled the job has died.
    case childDied(JobID, RunID, reason: String)
    case planKnown(JobID, JobPlan, blobs: [TaskResult])
    case progressed(JobID, TaskID, to: UInt32)
    /// A task waits for a read or for memory. An empty reason says that it continues.
    case taskWaits(JobID, TaskID, JobReason)
    case finished(JobID, plan: Digest, TaskResult)
    case failed(JobID, plan: Digest, TaskID, FailureKind)
    case foundNoRoom(JobID, TaskID)
    case pulled(JobID, plan: Digest, TaskResult, from: NodeID, PullOutcome)
    case lostBlob(JobID, plan: Digest, TaskID)
    case assembled(JobID, RunID, outputs: Digest, bytes: Int = 0)
    case partitionAssembled(ChildOrigin, outputs: Digest)
    case partitionFailed(ChildOrigin, PartitionFailure)
    case assemblyFailed(JobID, RunID, reason: String)
    case outputsStored(JobID, outputs: Digest)
    case outputsNotStored(JobID, outputs: Digest, asker: NodeID)
    case outputsFound(JobID, [Digest], PublishedRun?)
    case outputsChecked(JobID, ReplicaQuestion)
    case outputsRemoved(JobID)
    case outputsLost(JobID, outputs: Digest)
    /// The cache folder was deleted, with all blobs.
    case cacheLost
    case dated(JobID, JobDates)
    case contentsKept(JobID, RunFiles, missing: [Digest])
    case childPrepared(JobID, ChildOrigin, title: String, request: Digest)
    case saturated(Bool)
    /// Reports the recently measured speed of transfers to this node.
    case linkMeasured(LinkMeasure)
    /// The answer to `Effect.rateLink`. There is no measure if the download has failed.
    case linkRated(NodeID, LinkMeasure?)
    /// Reports the size of a result that this node has computed.
    case resultSized(JobID, plan: Digest, TaskID, bytes: Int)
    /// Slots, memory or disk space changed; the record is signed anew.
    case engineChanged(EngineState)
    /// A user's preview has taken this much of the node's CPU time, which counts towards the user's fair
    /// share.
    case previewed(owner: String, Span)

    /// The job whose work the event reports on; nil for user requests, restored state and node-wide events.
    var workedOn: JobID? {
        switch self {
        case .submit, .request, .delete, .keepEnded, .drain, .restore, .saturated, .linkMeasured,
            .linkRated, .engineChanged, .cacheLost, .previewed:
            nil
        // The partition of a deleted job still needs a header, because its files are deleted through it.
        case .partitionAssembled, .partitionFailed: nil
        case .restoreCrashes(let id, _, _), .planned(let id, _, _), .planWaits(let id, _, _),
            .planFailed(let id, _, _),
            .planKnown(let id, _, _), .progressed(let id, _, _), .finished(let id, _, _),
            .failed(let id, _, _, _), .foundNoRoom(let id, _), .pulled(let id, _, _, _, _),
            .lostBlob(let id, _, _), .assembled(let id, _, _, _), .assemblyFailed(let id, _, _),
            .outputsStored(let id, _), .contentsKept(let id, _, _), .childPrepared(let id, _, _, _),
            .outputsLost(let id, _), .dated(let id, _), .taskWaits(let id, _, _),
            .planNeedsMemory(let id, _, _, _), .childDied(let id, _, _), .outputsNotStored(let id, _, _),
            .outputsFound(let id, _, _), .outputsChecked(let id, _), .outputsRemoved(let id),
            .resultSized(let id, _, _, _), .planNeeds(let id, _, _):
            id
        case .persisted(let header, _), .persistFailed(let header, _): header.id
        }
    }
}

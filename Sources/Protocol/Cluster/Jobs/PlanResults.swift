/// Tracks a plan's results at the coordinator: their digests, the locations of their blobs, and the fetching
/// of blobs for assembly. Blobs have no replicas, so a lost one is computed again. A new run with the same
/// plan keeps the results (Jobs.md, Results).
struct PlanResults: Sendable {
    /// A blob that has not arrived within this time is requested again.
    static let pullTime = Span.seconds(30)
    /// This many concurrent fetches fill a link, and take little memory.
    static let pullLimit = 16

    let plan: JobPlan
    /// The digest of each finished task.
    private(set) var done: DoneLog
    /// The nodes that store each blob.
    private(set) var blobLocations: BlobLocations
    /// The node that computed each result, as far as it was reported.
    private(set) var executions: [TaskID: TaskExecution] = [:]
    /// The nodes that have sent a full list of their blobs.
    private var reported: Set<NodeID> = []
    /// Blobs that are on their way here.
    private(set) var pulling: [TaskID: Instant] = [:]
    /// Results that are held elsewhere, not here, and not on their way.
    private var tasksToPull = TaskSet()
    /// Whether blobs stay where they were made, because the job is assembled in partitions. Blobs on guests
    /// and draining nodes are copied nevertheless.
    var staysInPlace = false

    /// Starts with the results in `log`, if it belongs to `plan`.
    init(of plan: JobPlan, known log: DoneLog?) {
        self.plan = plan
        done =
            log.flatMap { $0.plan == plan.digest ? $0 : nil }
            ?? DoneLog(plan: plan.digest, count: plan.count)
        blobLocations = BlobLocations(count: plan.count)
    }

    /// Known results without a blob anywhere.
    var lost: TaskSet { done.done.subtracting(blobLocations.held) }

    /// Tasks whose blobs some node has.
    var available: TaskSet { blobLocations.held.intersection(done.done) }

    /// Tasks whose blobs this node has.
    func here(_ me: NodeID) -> TaskSet { blobLocations.held(by: me).intersection(done.done) }

    /// Returns whether all of `nodes` have listed their blobs, and the digests of all listed blobs are known.
    func hasHeard(_ nodes: [NodeID]) -> Bool {
        nodes.allSatisfy(reported.contains) && blobLocations.held.subtracting(done.done).isEmpty
    }

    // MARK: Digests

    /// Adds a result from a worker or from a log.
    mutating func add(_ result: TaskResult) -> DoneLog.Outcome { done.add(result) }

    /// Merges results from another log.
    mutating func unite(_ results: [TaskResult]) -> (new: [TaskResult], conflicts: [TaskResult]) {
        done.unite(results)
    }

    /// Records which node computed a task. The first report wins.
    mutating func made(_ task: TaskID, by node: NodeID, took: Span) {
        if executions[task] == nil { executions[task] = TaskExecution(node: node, took: took) }
    }

    /// Returns the origin of a finished task's result, as far as it is known.
    func inherited(_ task: TaskID) -> InheritedResult {
        let node = executions[task]?.node ?? blobLocations.nodesWithBlob(of: task).first
        return InheritedResult(task: task, node: node, took: executions[task]?.took)
    }

    /// Requests the digests that we lack, or all if the checksums differ. An empty request is an
    /// acknowledgement.
    func question(about known: TaskSet, checksum: UInt64?) -> JobMessage.Body {
        let missing = known.subtracting(done.done)
        let differs = missing.isEmpty && checksum.map { $0 != done.checksum(of: known) } ?? false
        return .order(.wantResults(plan: done.plan, differs ? known : missing))
    }

    /// Returns the request for the results that a record replica has logged, or nil if all are known here.
    func question(toReplicaWith logged: TaskSet, checksum: UInt64) -> JobMessage.Body? {
        let sum = logged == done.done ? checksum : nil
        let isSame = sum == nil || sum == done.checksum(of: logged)
        return logged.subtracting(done.done).isEmpty && isSame ? nil : question(about: logged, checksum: sum)
    }

    // MARK: Blob locations

    /// Records a blob on `node`. `sequence` is nil if the node reported the result without a sequence number.
    mutating func hold(_ task: TaskID, at node: NodeID, start: UInt64, sequence: UInt64?) {
        let last = blobLocations.sequence(of: node, start: start) ?? 0
        blobLocations.add(task, at: node, start: start, sequence: sequence ?? last)
    }

    /// Records the full list of the blobs on `node`.
    mutating func report(of node: NodeID, start: UInt64, sequence: UInt64, held: TaskSet) {
        reported.insert(node)
        blobLocations.replace(node, start: start, sequence: sequence, held: held)
    }

    /// Forgets a blob that `node` has lost, or that did not match its digest.
    mutating func drop(_ task: TaskID, at node: NodeID) { blobLocations.drop(task, at: node) }

    /// Forgets the blobs of nodes that have died or restarted.
    mutating func forgetDeadNodes(_ view: PeerView) { blobLocations.forgetDeadNodes(view) }

    /// The answer to a heartbeat. It asks for a full report when a change of the node's blobs was missed.
    func reply(to beat: Heartbeat, of node: NodeID, over: TaskSet, elsewhere: TaskSet) -> HeartbeatReply {
        let known = blobLocations.sequence(of: node, start: beat.start)
        return HeartbeatReply(
            sequence: beat.sequence, over: over, elsewhere: elsewhere,
            wantsHoldings: known != beat.holdSequence && (known != nil || beat.holdSequence > 0))
    }

    // MARK: Copies of blobs

    /// Copies the blobs that are needed here.
    mutating func copy(_ record: ReplicatedRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        pulling = pulling.filter { now - $0.value < Self.pullTime }
        tasksToPull = available.subtracting(blobLocations.held(by: record.me))
            .subtracting(TaskSet(pulling.keys))
        for peer in view.peers where staysInPlace && !peer.isTransient {
            tasksToPull.subtract(blobLocations.held(by: peer.id))
        }
        return pullNext(record, now: now)
    }

    /// Fetches a task's blob to this node, unless it is here or may stay where it is.
    mutating func copy(_ task: TaskID, _ record: ReplicatedRecord, _ view: PeerView, now: Instant)
        -> [JobAction]
    {
        let isPlaced = blobLocations.nodesWithBlob(of: task).contains {
            $0 == record.me || staysInPlace && view[$0]?.isTransient == false
        }
        guard !isPlaced, pulling[task] == nil else { return [] }
        tasksToPull.insert(task)
        return pullNext(record, now: now)
    }

    /// An attempt to copy a blob to us ended.
    mutating func pulled(_ task: TaskID) { pulling[task] = nil }

    /// Stops waiting for the blobs that are being fetched.
    mutating func forgetPulls() { pulling = [:] }

    /// Fetches the missing blobs, a few at a time.
    mutating func pullNext(_ record: ReplicatedRecord, now: Instant) -> [JobAction] {
        var actions: [JobAction] = []
        let limit = record.fault.isInjected.pullsUnbounded ? .max : Self.pullLimit
        while pulling.count < limit, let task = tasksToPull.first {
            tasksToPull.remove(task)
            let from = blobLocations.nodesWithBlob(of: task)
            guard let digest = done[task], !from.isEmpty else { continue }
            pulling[task] = now
            let result = TaskResult(task: task, digest: digest)
            actions.append(.pull(record.header.id, plan: done.plan, result, from: from))
        }
        return actions
    }
}

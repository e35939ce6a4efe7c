// The results of a plan at the coordinator. A digest is a fact; where its blob is, is soft. The coordinator
// copies the blobs that it will assemble itself. Blobs have no replicas: a lost one is computed again
// (Jobs.md, Results). A new run that keeps the plan keeps the results, too.

/// What is known of one plan's results, who holds the blobs, and which of them are on their way.
struct PlanResults: Sendable {
    static let pullTime = Span.seconds(30)
    static let pullLimit = 16

    let plan: JobPlan
    /// Task → digest.
    private(set) var done: DoneLog
    /// Who holds what.
    private(set) var holders: Holders
    /// Who made the results, as far as this coordinator was told.
    private(set) var makers: [TaskID: Maker] = [:]
    /// Nodes that told all that they hold.
    private var reported: Set<NodeID> = []
    /// Blobs that are on their way here.
    private(set) var pulling: [TaskID: Instant] = [:]
    /// Results that are held elsewhere, not here, and not on their way.
    private var absent = TaskSet()
    /// Whether blobs stay where they were made, because the job is assembled in partitions. Blobs on guests
    /// and draining nodes are copied nevertheless.
    var staysInPlace = false

    /// The results of `plan`, of which `log` is known if it is of this plan: facts stay facts.
    init(of plan: JobPlan, known log: DoneLog?) {
        self.plan = plan
        done =
            log.flatMap { $0.plan == plan.digest ? $0 : nil }
            ?? DoneLog(plan: plan.digest, count: plan.count)
        holders = Holders(count: plan.count)
    }

    /// Known results without a blob anywhere.
    var lost: TaskSet { done.done.subtracting(holders.held) }

    /// Tasks whose blobs some node has.
    var available: TaskSet { holders.held.intersection(done.done) }

    /// Tasks whose blobs this node has.
    func here(_ me: NodeID) -> TaskSet { holders.held(by: me).intersection(done.done) }

    /// Whether all of `nodes` told what they hold, and which results these are.
    func hasHeard(_ nodes: [NodeID]) -> Bool {
        nodes.allSatisfy(reported.contains) && holders.held.subtracting(done.done).isEmpty
    }

    // MARK: Facts

    /// One result, from a worker or from a log.
    mutating func add(_ result: TaskResult) -> DoneLog.Outcome { done.add(result) }

    /// Facts from another log.
    mutating func unite(_ results: [TaskResult]) -> (new: [TaskResult], conflicts: [TaskResult]) {
        done.unite(results)
    }

    /// The first that says to have made a result has made it.
    mutating func made(_ task: TaskID, by node: NodeID, took: Span) {
        if makers[task] == nil { makers[task] = Maker(node: node, took: took) }
    }

    /// A node knows digests: those that we lack are asked for, and all of them when one seems to differ. An
    /// empty question is the receipt.
    func question(about known: TaskSet, checksum: UInt64?) -> JobMessage.Body {
        let missing = known.subtracting(done.done)
        let differs = missing.isEmpty && checksum.map { $0 != done.checksum(of: known) } ?? false
        return .order(.wantResults(plan: done.plan, differs ? known : missing))
    }

    /// What to ask a keeper that logged these results; nil when we know them all.
    func question(toKeeperOf logged: TaskSet, checksum: UInt64) -> JobMessage.Body? {
        let sum = logged == done.done ? checksum : nil
        let isSame = sum == nil || sum == done.checksum(of: logged)
        return logged.subtracting(done.done).isEmpty && isSame ? nil : question(about: logged, checksum: sum)
    }

    // MARK: Holders

    /// One more blob at `node`. `sequence` numbers the change of its blobs; nil: it named the result only.
    mutating func hold(_ task: TaskID, at node: NodeID, start: UInt64, sequence: UInt64?) {
        let last = holders.sequence(of: node, start: start) ?? 0
        holders.add(task, at: node, start: start, sequence: sequence ?? last)
    }

    /// All that `node` holds.
    mutating func report(of node: NodeID, start: UInt64, sequence: UInt64, held: TaskSet) {
        reported.insert(node)
        holders.replace(node, start: start, sequence: sequence, held: held)
    }

    /// A blob is gone there, or did not match its digest.
    mutating func drop(_ task: TaskID, at node: NodeID) { holders.drop(task, at: node) }

    /// Nodes that are gone hold nothing that we know of.
    mutating func forgetTheGone(_ view: PeerView) { holders.forgetTheGone(view) }

    /// The answer to a heartbeat. It asks for a full report when a change of the node's blobs was missed.
    func reply(to beat: Heartbeat, of node: NodeID, over: TaskSet, elsewhere: TaskSet) -> HeartbeatReply {
        let known = holders.sequence(of: node, start: beat.start)
        return HeartbeatReply(
            sequence: beat.sequence, over: over, elsewhere: elsewhere,
            wantsHoldings: known != beat.holdSequence && (known != nil || beat.holdSequence > 0))
    }

    // MARK: Copies of blobs

    /// Copies the blobs that are needed here.
    mutating func copy(_ record: KeptRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        pulling = pulling.filter { now - $0.value < Self.pullTime }
        absent = available.subtracting(holders.held(by: record.me))
            .subtracting(TaskSet(pulling.keys))
        for peer in view.peers where staysInPlace && !peer.isTransient {
            absent.subtract(holders.held(by: peer.id))
        }
        return pullNext(record, now: now)
    }

    /// Copies one result where it is needed.
    mutating func copy(_ task: TaskID, _ record: KeptRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        let isPlaced = holders.holders(of: task).contains {
            $0 == record.me || staysInPlace && view[$0]?.isTransient == false
        }
        guard !isPlaced, pulling[task] == nil else { return [] }
        absent.insert(task)
        return pullNext(record, now: now)
    }

    /// An attempt to copy a blob to us ended.
    mutating func pulled(_ task: TaskID) { pulling[task] = nil }

    /// Nobody waits for the blobs that are on their way.
    mutating func forgetCopies() { pulling = [:] }

    /// Copies what is absent here, a few blobs at a time.
    mutating func pullNext(_ record: KeptRecord, now: Instant) -> [JobAction] {
        var actions: [JobAction] = []
        let most = record.fault.is.pullsUnbounded ? .max : Self.pullLimit
        while pulling.count < most, let task = absent.first {
            absent.remove(task)
            let from = holders.holders(of: task)
            guard let digest = done[task], !from.isEmpty else { continue }
            pulling[task] = now
            let result = TaskResult(task: task, digest: digest)
            actions.append(.pull(record.header.id, plan: done.plan, result, from: from))
        }
        return actions
    }

    /// Our own stall is no delay of a copy.
    mutating func stalled(_ length: Span) { pulling = pulling.mapValues { $0 + length } }
}

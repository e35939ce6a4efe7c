// These read-only queries expose the job state machines to the simulator's checks and the user interface.

/// The current size of a collection and its limit (Invariants.md, S11).
public struct JobBound: Equatable, Sendable {
    /// What is counted.
    public let what: String
    public let count: Int
    public let limit: Int
}

extension Coordinator {
    /// The coordinator's copy of the header, which equals the one in the job table.
    public var header: JobHeader { record.header }

    /// The job's id.
    public var job: JobID { header.id }

    /// Whether the term is on disk, so that the coordinator may send messages.
    public var isStored: Bool { record.recordReplicas.isStoredHere }

    /// The known number of disks with the job's record. It is 0 until a new job is acknowledged.
    var diskCount: Int {
        header.term.counter == 1
            ? record.recordReplicas.acknowledgedReplicas : max(1, record.recordReplicas.acknowledgedReplicas)
    }

    /// Describes an internal inconsistency, if any. Debug builds and the simulator check it.
    public var flaw: String? {
        guard case .working(let work) = phase else { return record.recordReplicas.flaw }
        return record.recordReplicas.flaw ?? work.scheduler.claims.flaw ?? work.scheduler.failures.flaw
    }

    /// Whether the coordinator is waiting for workers' reports after a takeover, for at most three seconds.
    public var isGathering: Bool {
        if case .working(let work) = phase, case .gathering = work.mode { true } else { false }
    }

    /// Whether the coordinator is assigning tasks.
    public var isGranting: Bool {
        if case .working(let work) = phase { work.mode == .granting } else { false }
    }

    /// When the job's sheets or partitions are next looked up in the job table; nil if it has none.
    var nextReview: Instant? { if case .working(let work) = phase { work.nextReview } else { nil } }

    /// The tasks whose results nobody needs any more, because their partitions are finished.
    public var assembledTasks: TaskSet {
        if case .working(let work) = phase { work.assembledTasks } else { TaskSet() }
    }

    /// The outputs that are assembled here and not yet published.
    var madeOutputs: Publication.MadeOutputs? {
        guard case .working(let work) = phase, case .made(let made) = work.publication.state else {
            return nil
        }
        return made
    }

    /// Describes these outputs to the reconciler. Record replicas are asked first, since they have the plan.
    /// A sheet goes to the next node by id instead, which spreads the replicas of a mosaic as evenly as its
    /// sheets.
    func unpublishedReplicas(_ view: PeerView) -> ReplicaSet? {
        guard let made = madeOutputs else { return nil }
        let others = view.others.map(\.id)
        let first =
            header.origin?.kind == .sheet ? others.filter { $0 > view.me } : header.termState.recordReplicas
        return ReplicaSet(
            job: job, name: made.outputs, kind: .unpublished(bytes: made.bytes),
            nodes: made.nodes(with: view.me),
            preferred: first + others)
    }

    /// Whether nothing is left to do, so that this coordinator can be discarded. The header is kept.
    public var isOver: Bool { if case .ended = phase { record.storeAgain == nil } else { false } }

    /// The results of the plan, once the plan is on this node.
    var results: PlanResults? {
        switch phase {
        case .working(let work): work.results
        case .storing(let inherited), .accepted(let inherited), .planning(let inherited, _, _),
            .ended(let inherited, _):
            inherited.results
        }
    }

    /// The plan, once the job has one.
    public var plan: JobPlan? { results?.plan }

    /// The digest of each finished task, once there is a plan.
    public var done: DoneLog? { results?.done }

    /// The locations of the result blobs, once there is a plan.
    public var blobLocations: BlobLocations? { results?.blobLocations }

    private var scheduler: Scheduler? { if case .working(let work) = phase { work.scheduler } else { nil } }

    /// The nodes' claims on tasks, from the first heartbeat or grant on.
    public var claims: Claims? { scheduler.flatMap { $0.hasBegun ? $0.claims : nil } }

    /// The rescue and speculative copies of tasks.
    public var taskCopies: TaskCopies { scheduler?.taskCopies ?? TaskCopies() }

    /// The failed attempts at tasks.
    public var failures: Failures {
        switch phase {
        case .working(let work): work.scheduler.failures
        case .ended(_, let failures): failures
        case .storing, .accepted, .planning: Failures()
        }
    }

    /// The unfinished, unclaimed tasks, which go to the next node that asks (Invariants.md, S4).
    public var free: TaskSet { claims?.free ?? TaskSet() }

    /// Free tasks that `thief` would get if it asked now (L7).
    public func grantable(to thief: NodeID, _ ask: AskForWork, _ view: PeerView, now: Instant) -> TaskSet {
        guard isGranting, let scheduler else { return TaskSet() }
        return scheduler.grantable(to: thief, ask, record, view, now: now)
    }

    /// A one-line summary for logs and reports.
    public var description: String {
        let tasks = results.map { "\($0.done.done.count) of \($0.plan.count) tasks known" } ?? "no plan"
        switch phase {
        case .storing: return "storing, \(tasks)"
        case .accepted: return "accepted, \(tasks)"
        case .planning: return "planning, \(tasks)"
        case .ended: return "ended, \(tasks)"
        case .working(let work):
            let holders = work.results.blobLocations
            let claims = work.scheduler.claims
            let failures = work.scheduler.failures
            return "\(work.mode), \(tasks), held \(holders.held), here \(holders.held(by: record.me)), "
                + "open \(claims.open), free \(claims.free), waiting \(failures.waiting), "
                + "poison \(failures.poison), \(work.publication.state)"
        }
    }

    /// Returns the sizes of the coordinator's collections and their limits.
    public func bounds(_ view: PeerView) -> [JobBound] {
        [
            JobBound(
                what: "blobs under way", count: results?.pulling.count ?? 0, limit: PlanResults.pullLimit),
            JobBound(
                what: "keepers", count: header.termState.recordReplicas.count, limit: RecordReplicas.wanted),
            JobBound(what: "bytes of header", count: header.encodedSize, limit: JobHeader.sizeLimit),
            JobBound(what: "nodes with claims", count: claims?.nodes.count ?? 0, limit: view.peers.count),
            JobBound(
                what: "tasks with failures", count: failures.count, limit: max(plan?.count ?? 0, 1)),
        ]
    }
}

extension NodeJobs {
    /// Returns the request for work that this node would send now.
    public func question(about job: JobID, now: Instant) -> AskForWork {
        AskForWork(
            request: .max, start: start, idleSlots: worker.idleSlots, memory: view.localPeer.memory,
            secondsPerCost: worker.secondsPerCost(of: job),
            holdsInputs: records[job]?.plan.map { !$0.inputs.isEmpty && $0.isLocal(to: me) } ?? false,
            bytesPerSecond: measured.map { $0.link.aged(now - $0.at).bytesPerSecond } ?? 0)
    }

    /// What this node would give `thief` in answer to `ask` (Stealing.md, What a victim gives).
    public func wouldGive(
        _ ask: AskForWork, of job: JobID, to thief: NodeID, over link: LinkMeasure, now: Instant
    ) -> TaskSet {
        guard canRun(job, on: thief) else { return TaskSet() }
        var worker = worker
        return worker.asked(
            ask, of: job, by: thief, over: link, assemblesHere: gathersResults(of: job), now: now
        ).given
    }

    /// The sizes of this node's job collections and their limits.
    public var bounds: [JobBound] {
        var bounds = [
            JobBound(what: "live jobs", count: jobTable.live, limit: JobTable.liveLimit),
            JobBound(what: "jobs watched", count: takeoverMonitors.count, limit: jobTable.live),
            JobBound(
                what: "records", count: records.keys.count { jobTable[$0] == nil && coordinators[$0] == nil },
                limit: 0),
            JobBound(what: "users' requests", count: requests.count, limit: Self.requestLimit),
            JobBound(what: "answers kept", count: answers.count, limit: Self.answerLimit),
            JobBound(what: "questions for work", count: thief.openCount, limit: Thief.openLimit),
            JobBound(
                what: "shares without a job", count: worker.claimedWork.keys.count { jobTable[$0] == nil },
                limit: 0),
        ]
        for id in coordinators.keys.sorted() { bounds += coordinators[id]?.bounds(view) ?? [] }
        return bounds
    }
}

extension Node {
    /// The sizes and limits of all job collections, including the message queues.
    public var jobBounds: [JobBound] {
        let waiting = jobLayer.waiting.values.map(\.count).max() ?? 0
        return (jobLayer.jobs?.bounds ?? []) + [
            JobBound(what: "frames that wait for one link", count: waiting, limit: JobLayer.maxWaiting),
            JobBound(
                what: "nodes for which frames wait", count: jobLayer.waiting.count,
                limit: membership.table.count),
            JobBound(what: "rumours", count: jobLayer.rumours.count, limit: JobGossip.maxRumours),
        ]
    }
}

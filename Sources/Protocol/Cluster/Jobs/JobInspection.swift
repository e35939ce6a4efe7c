// What the simulator's checks and a user interface may ask of the job machines. Nothing here changes
// anything.

/// A count and the bound that it keeps (Invariants.md, S11).
public struct JobBound: Equatable, Sendable {
    /// What is counted.
    public let what: String
    public let count: Int
    public let limit: Int
}

extension Coordinator {
    /// The header as this coordinator has it; the book has the same.
    public var header: JobHeader { record.header }

    /// Which job.
    public var job: JobID { header.id }

    /// Its term is on its disk: it may speak.
    public var isStored: Bool { record.keepers.isStoredHere }

    /// Disks that hold the record, as far as is known here; 0: the client of a new job still waits for it.
    var diskCount: Int {
        header.term.counter == 1 ? record.keepers.copies : max(1, record.keepers.copies)
    }

    /// Where what it knows contradicts itself; nil: nowhere. Debug builds and the simulator look.
    public var flaw: String? {
        guard case .working(let work) = phase else { return record.keepers.flaw }
        return record.keepers.flaw ?? work.scheduler.claims.flaw ?? work.scheduler.failures.flaw
    }

    /// It took over and waits for reports, at most three seconds.
    public var isGathering: Bool {
        if case .working(let work) = phase, case .gathering = work.stage { true } else { false }
    }

    /// It grants tasks: the take-over, if there was one, is over.
    public var isGranting: Bool {
        if case .working(let work) = phase { work.stage == .granting } else { false }
    }

    /// When the job's sheets or partitions are next looked up in the book; nil if it has none.
    var nextReview: Instant? { if case .working(let work) = phase { work.nextReview } else { nil } }

    /// The tasks whose results nobody needs any more, because their partitions are finished.
    public var assembledTasks: TaskSet {
        if case .working(let work) = phase { work.partitions?.assembledTasks ?? TaskSet() } else { TaskSet() }
    }

    /// True when nothing is left to do: the machine may go, the header stays.
    public var isOver: Bool { if case .ended = phase { record.storeAgain == nil } else { false } }

    /// The results of the plan, once its content is here.
    var results: PlanResults? {
        switch phase {
        case .working(let work): work.results
        case .storing(let inherited), .accepted(let inherited), .planning(let inherited, _),
            .ended(let inherited, _):
            inherited.results
        }
    }

    var plan: JobPlan? { results?.plan }

    /// Task → digest, once there is a plan.
    public var done: DoneLog? { results?.done }

    /// Who holds what, once there is a plan.
    public var holders: Holders? { results?.holders }

    /// Who hands out the tasks, while there is work.
    private var scheduler: Scheduler? { if case .working(let work) = phase { work.scheduler } else { nil } }

    /// Who owns what, from the first heartbeat or grant on.
    public var claims: Claims? { scheduler.flatMap { $0.hasBegun ? $0.claims : nil } }

    /// Copies on purpose.
    public var copies: Copies { scheduler?.copies ?? Copies() }

    /// What did not work out.
    public var failures: Failures {
        switch phase {
        case .working(let work): work.scheduler.failures
        case .ended(_, let failures): failures
        case .storing, .accepted, .planning: Failures()
        }
    }

    /// Undone tasks that nobody claims and that are granted to the next who asks (S4).
    public var free: TaskSet { claims?.free ?? TaskSet() }

    /// Free tasks that `thief` would get if it asked now (L7).
    public func grantable(to thief: NodeID, _ ask: AskForWork, _ view: PeerView, now: Instant) -> TaskSet {
        guard isGranting, let scheduler else { return TaskSet() }
        return scheduler.grantable(to: thief, ask, record, view, now: now)
    }

    /// Where it stands, in a line for logs and reports.
    public var description: String {
        let tasks = results.map { "\($0.done.done.count) of \($0.plan.count) tasks known" } ?? "no plan"
        switch phase {
        case .storing: return "storing, \(tasks)"
        case .accepted: return "accepted, \(tasks)"
        case .planning: return "planning, \(tasks)"
        case .ended: return "ended, \(tasks)"
        case .working(let work):
            let (holders, claims) = (work.results.holders, work.scheduler.claims)
            let failures = work.scheduler.failures
            return "\(work.stage), \(tasks), held \(holders.held), here \(holders.held(by: record.me)), "
                + "open \(claims.open), free \(claims.free), waiting \(failures.waiting), "
                + "poison \(failures.poison), \(work.publication.state)"
        }
    }

    /// What it holds against its bounds.
    public func bounds(_ view: PeerView) -> [JobBound] {
        [
            JobBound(
                what: "blobs under way", count: results?.pulling.count ?? 0, limit: PlanResults.pullLimit),
            JobBound(what: "keepers", count: header.reign.keepers.count, limit: Keepers.wanted),
            JobBound(what: "bytes of header", count: header.encodedSize, limit: JobHeader.sizeLimit),
            JobBound(what: "nodes with claims", count: claims?.nodes.count ?? 0, limit: view.peers.count),
            JobBound(
                what: "tasks with failures", count: failures.count, limit: max(plan?.count ?? 0, 1)),
        ]
    }
}

extension NodeJobs {
    /// The question that this node would ask about a job now.
    public func question(about job: JobID, now: Instant) -> AskForWork {
        AskForWork(
            request: .max, start: start, idleSlots: worker.idleSlots, memory: view.own.memory,
            secondsPerCost: worker.secondsPerCost(of: job),
            holdsInputs: records[job]?.plan.map { !$0.inputs.isEmpty && $0.isLocal(to: me) } ?? false,
            bytesPerSecond: measured.map { $0.link.aged(now - $0.at).bytesPerSecond } ?? 0)
    }

    /// What this node would give `thief` in answer to `ask` (Stealing.md, What a victim gives).
    public func wouldGive(
        _ ask: AskForWork, of job: JobID, to thief: NodeID, over link: LinkMeasure, now: Instant
    ) -> TaskSet {
        var worker = worker
        return worker.asked(
            ask, of: job, by: thief, over: link, assemblesHere: gathersResults(of: job), now: now
        ).given
    }

    /// What this node holds against its bounds.
    public var bounds: [JobBound] {
        var bounds = [
            JobBound(what: "live jobs", count: book.live, limit: JobTable.liveLimit),
            JobBound(what: "jobs watched", count: watches.count, limit: book.live),
            JobBound(
                what: "records", count: records.keys.count { book[$0] == nil && coordinators[$0] == nil },
                limit: 0),
            JobBound(what: "users' requests", count: requests.count, limit: Self.requestLimit),
            JobBound(what: "answers kept", count: answers.count, limit: Self.answerLimit),
            JobBound(what: "questions for work", count: thief.openCount, limit: Thief.openLimit),
            JobBound(
                what: "shares without a job", count: worker.shares.keys.count { book[$0] == nil }, limit: 0),
        ]
        for id in coordinators.keys.sorted() { bounds += coordinators[id]?.bounds(view) ?? [] }
        return bounds
    }
}

extension Node {
    /// What this node holds for jobs against its bounds.
    public var jobBounds: [JobBound] {
        let waiting = port.waiting.values.map(\.count).max() ?? 0
        return (port.jobs?.bounds ?? []) + [
            JobBound(what: "frames that wait for one link", count: waiting, limit: JobsPort.maxWaiting),
            JobBound(
                what: "nodes for which frames wait", count: port.waiting.count,
                limit: membership.table.count),
            JobBound(what: "rumours", count: port.rumours.count, limit: JobGossip.most),
        ]
    }
}

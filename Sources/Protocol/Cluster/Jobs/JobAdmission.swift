// Admission control limits how many jobs a node coordinates at once, because the messages of hundreds of jobs
// would slow all of them down. A node starts a few jobs per user, in order of arrival, and the others wait
// (Jobs.md, Overload).

extension NodeJobs {
    /// The limit of active jobs per user, as long as their tasks fill the cluster's slots.
    static let maxJobsPerUser = 8
    /// The limit of active jobs in total. A user's first job is exempt.
    static let maxJobs = 64

    /// Starts waiting jobs as far as the limits allow.
    mutating func admitWaitingJobs(_ now: Instant) -> [JobAction] {
        let waiting = coordinators.filter { $0.value.waitsForTurn }
        guard !waiting.isEmpty else { return [] }
        var jobs = 0
        var tasks = 0
        var owners = [String: Int]()
        for coordinator in coordinators.values where coordinator.isAtWork {
            jobs += 1
            tasks += coordinator.openTasks
            owners[coordinator.header.owner, default: 0] += 1
        }
        let slots = view.peers.reduce(0) { $0 + (view.isAlive($1.id) ? $1.slots : 0) }
        var actions: [JobAction] = []
        var jobsPerOwner = owners
        // Jobs are admitted by how many jobs of the same owner precede them, and then in order of arrival.
        let queue = waiting.sorted { ($0.value.since, $0.key) < ($1.value.since, $1.key) }.map { id, waiter in
            let owner = waiter.header.owner
            defer { jobsPerOwner[owner, default: 0] += 1 }
            return (id: id, jobsAhead: jobsPerOwner[owner] ?? 0)
        }
        for (id, jobsAhead) in queue.sorted(by: { $0.jobsAhead < $1.jobsAhead }) {
            guard
                jobsAhead == 0
                    || jobs < Self.maxJobs && (jobsAhead < Self.maxJobsPerUser || tasks < 2 * slots)
            else {
                break
            }
            jobs += 1
            tasks += 1
            coordinators[id]?.hasTurn = true
            actions += coordinate(id, now) { $0.advance($1, now: now) }
        }
        return actions
    }
}

extension Coordinator {
    /// Whether the job is stored safely and waits only for admission.
    var waitsForTurn: Bool {
        guard case .accepted = phase, !hasTurn else { return false }
        return header.termState.plan == nil && record.recordReplicas.acknowledgedReplicas > 0
    }

    /// Whether the job is being planned or computed, and is not blocked.
    var isAtWork: Bool {
        switch header.termState.phase {
        case .waitingForRoom, .waitingForInput, .waitingForEngine, .waitingForPlan, .ended: return false
        case .accepted, .planning, .running, .assembling: break
        }
        switch phase {
        case .storing, .ended: return false
        case .accepted: return hasTurn
        case .planning: return !awaitsNeeds && !header.termState.reason.blocksWork
        case .working(let work): return work.mode != .children
        }
    }

    /// The number of unfinished tasks, or 1 while the plan is unknown.
    var openTasks: Int { claims?.open.count ?? 1 }
}

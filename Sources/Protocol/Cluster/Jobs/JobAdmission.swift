// Each job at work has its nodes talk: claims, thefts, copies, a header that changes. Hundreds at a time
// would slow all of them down, so a node begins a few of each owner, in the order in which they came. The
// others wait in the book (Jobs.md, Overload).

extension NodeJobs {
    /// Jobs of one owner that a node has at work at a time, as long as they are enough for all slots.
    static let fewJobs = 8
    /// The same when their tasks are too few for that.
    static let maxJobs = 64

    /// Lets the next jobs begin.
    mutating func giveTurns(_ now: Instant) -> [JobAction] {
        let waiting = coordinators.filter { $0.value.waitsForTurn }
        guard !waiting.isEmpty else { return [] }
        var (jobs, tasks, owners) = (0, 0, [String: Int]())
        for coordinator in coordinators.values where coordinator.isAtWork {
            jobs += 1
            tasks += coordinator.openTasks
            owners[coordinator.header.owner, default: 0] += 1
        }
        let slots = view.peers.reduce(0) { $0 + (view.isAlive($1.id) ? $1.slots : 0) }
        var actions: [JobAction] = []
        var counted = owners
        let line = waiting.sorted { ($0.value.since, $0.key) < ($1.value.since, $1.key) }.map { id, waiter in
            let owner = waiter.header.owner
            defer { counted[owner, default: 0] += 1 }
            return (id: id, ahead: counted[owner] ?? 0)
        }
        for (id, ahead) in line.sorted(by: { $0.ahead < $1.ahead }) {
            guard ahead == 0 || jobs < Self.maxJobs && (ahead < Self.fewJobs || tasks < 2 * slots) else {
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
    /// Its record is safe, and nothing but other jobs keeps it from being planned.
    var waitsForTurn: Bool {
        guard case .accepted = phase, !hasTurn else { return false }
        return header.reign.plan == nil && record.keepers.copies > 0
    }

    /// It plans, or has its tasks done. A job that waits for something else does not count.
    var isAtWork: Bool {
        switch header.reign.phase {
        case .waitingForRoom, .waitingForInput, .waitingForEngine, .waitingForPlan, .ended: return false
        case .accepted, .planning, .running, .assembling: break
        }
        switch phase {
        case .storing, .ended: return false
        case .accepted: return hasTurn
        case .planning: return !header.reign.reason.hinders
        case .working(let work): return work.stage != .sheets
        }
    }

    /// Tasks that have to be done; one while the plan is not known.
    var openTasks: Int { claims?.open.count ?? 1 }
}

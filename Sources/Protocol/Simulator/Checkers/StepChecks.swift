import Cluster

// Checks the effect of one job message by comparing the node before and after it (Invariants.md). The node
// must ignore orders of older terms (S8), late grants (S4) and old heartbeats (S12), and keep results (S6).

/// A snapshot of a node's state before it handles a job message.
struct StepSnapshot {
    let message: JobMessage
    let sender: NodeID
    /// The highest term that the node knew.
    let term: Term
    let claimedTasks: TaskSet
    /// The tasks whose blobs the node stored.
    let storedTasks: TaskSet
    /// The tasks that the sender had claimed, if the node is the coordinator.
    let senderClaims: TaskSet
    let isRepeatedHeartbeat: Bool
}

extension Checks {
    /// Takes a snapshot before an input, or returns nil if the input needs no comparison.
    func snapshot(_ input: Input, _ machine: Machine, _ world: World) -> StepSnapshot? {
        guard options.checks, !options.jobs.isEmpty else { return nil }
        if case .job(let event) = input { recordEvent(event, machine, world.time) }
        guard machine.node.membership.isRunning,
            case .frame(.job(let message), let sender, _) = input, message.body.isCompared,
            // A node ignores messages from banned peers, and from unknown ones, which will send them again.
            machine.node.membership.table[sender] != nil,
            !machine.node.membership.keys.table.isDenied(sender),
            let jobs = machine.node.jobs, let header = jobs.jobTable[message.job]
        else { return nil }
        var isRepeatedHeartbeat = false
        if case .report(.heartbeat(_, let beat)) = message.body {
            // A heartbeat is ignored unless it comes from the sender's known process.
            isRepeatedHeartbeat =
                jobs.view.isSameStart(sender, beat.start)
                && recordAndDetectRepeat(
                    beat, jobs.coordinators[message.job], from: sender, machine, world.time)
            if !isRepeatedHeartbeat {
                let tasks = beat.recentTransfers.reduce(beat.claimedTasks) { $0.union($1.tasks) }
                recordClaim(tasks, of: message.job, at: machine, world.time)
            }
        }
        return StepSnapshot(
            message: message, sender: sender, term: header.term,
            claimedTasks: jobs.worker.claimedTasks(of: message.job),
            storedTasks: jobs.held(of: message.job),
            senderClaims: jobs.coordinators[message.job]?.claims?.claimedTasks(by: sender) ?? TaskSet(),
            isRepeatedHeartbeat: isRepeatedHeartbeat)
    }

    /// Compares the node after an input with the snapshot from before.
    func compare(_ before: StepSnapshot, _ machine: Machine, _ world: World) {
        guard machine.isRunning, let jobs = machine.node.jobs else { return }
        let message = before.message
        let job = before.message.job
        let isCoordinator = jobs.coordinators[job] != nil
        let claimedTasks = jobs.worker.claimedTasks(of: job)
        let hasOlderTerm = message.term < before.term
        func fail(_ invariant: String, _ what: String) {
            self.fail(invariant, "node \(machine.identity.id), job \(job): \(what)", world.time)
        }
        switch message.body {
        case .order(.grant(let grant)):
            let taken = claimedTasks.subtracting(before.claimedTasks).intersection(grant.tasks)
            guard !taken.isEmpty, !isCoordinator else { return }
            if hasOlderTerm { fail("S8", "took \(taken) under \(message.term), below \(before.term)") }
            if let request = grant.request, let asked = observed.workRequestTimes[machine.index]?[request] {
                let late = Span(nanoseconds: world.time - asked)
                // A grant is valid for 2 s after its request, and clocks differ by at most 2 %.
                if late > .milliseconds(2050) {
                    fail("S4", "took a grant \(late.seconds) s after its request")
                }
            }
        case .order(.reply(let reply)):
            let dropped = before.claimedTasks.subtracting(claimedTasks).intersection(
                reply.over.union(reply.elsewhere))
            if hasOlderTerm, !dropped.isEmpty {
                fail("S8", "dropped \(dropped) under \(message.term), below \(before.term)")
            }
        case .order(.damaged(let plan, let task)):
            if hasOlderTerm, before.storedTasks.contains(task), !jobs.held(of: job).contains(task) {
                fail("S8", "discarded \(task) under \(message.term), below \(before.term)")
            }
            if !hasOlderTerm, let digest = machine.work.blobs[plan]?[task]?.digest,
                machine.work.corrupt.contains(digest)
            {
                machine.work.knownCorrupt[digest, default: []].insert(machine.identity.id)
            }
        case .report(.heartbeat):
            let claimsAfter = jobs.coordinators[job]?.claims?.claimedTasks(by: before.sender) ?? TaskSet()
            if before.isRepeatedHeartbeat, claimsAfter != before.senderClaims, !claimsAfter.isEmpty {
                fail("S12", "an old heartbeat of \(before.sender) changed its claims to \(claimsAfter)")
            }
        case .peer(.results(let plan, let results)):
            guard let done = jobs.done(of: job), done.plan == plan, jobs.jobTable[job]?.isLive == true,
                jobs.coordinators[job]?.isStored ?? true
            else { return }
            let isValid = results.allSatisfy { (0..<done.count).contains($0.task.index) }
            guard isValid, results.count <= JobMessage.resultLimit else { return }
            for result in results where done[result.task] == nil {
                let role = jobs.coordinators[job].map { "leads under \($0.header.term)" } ?? "keeps"
                return fail("S6", "\(role), was told the digest of \(result.task) and does not know it")
            }
        case .report, .order, .peer: break  // `isCompared`
        }
    }

    /// Records a heartbeat. Returns whether the coordinator already had it or a later one in this term and
    /// run.
    private func recordAndDetectRepeat(
        _ beat: Heartbeat, _ coordinator: Coordinator?, from sender: NodeID, _ machine: Machine,
        _ time: Int64
    ) -> Bool {
        guard let coordinator, coordinator.claims != nil else { return false }
        let pair = JobObserver.JobAndNode(job: coordinator.job, node: sender)
        let new = JobObserver.Beat(
            term: coordinator.header.term, run: coordinator.header.state.run, start: beat.start,
            sequence: beat.sequence, receivedAt: time)
        if let known = observed.beats[machine.index]?[pair], known.covers(new) { return true }
        observed.beats[machine.index, default: [:]][pair] = new
        return false
    }

    /// Records a claim that a coordinator received or granted.
    func recordClaim(_ tasks: TaskSet, of job: JobID, at machine: Machine, _ time: Int64) {
        guard !tasks.isEmpty else { return }
        observed.observedClaims[machine.index, default: []].append(
            JobObserver.ObservedClaim(time: time, job: job, tasks: tasks))
    }

    /// S8: a coordinator persists its term before it sends a message under that term.
    func checkSent(_ message: JobMessage, by machine: Machine, _ world: World) {
        switch message.body {
        case .order(.grant(let grant)): recordClaim(grant.tasks, of: message.job, at: machine, world.time)
        case .peer(.ask(let ask, _)):
            observed.workRequestTimes[machine.index, default: [:]][ask.request] = world.time
        case .report, .order, .peer: break
        }
        guard message.term.node == machine.identity.id, message.term.start == machine.start.bits else {
            return
        }
        let stored = machine.work.headers[message.job]?.term
        if stored.map({ $0 < message.term }) ?? true {
            fail(
                "S8",
                "node \(machine.identity.id) speaks for \(message.job) under \(message.term), "
                    + "its disk has \(stored.map(\.description) ?? "none")", world.time)
        }
    }
}

extension JobMessage.Body {
    /// Whether `Checks.compare` checks the effect of this message.
    var isCompared: Bool {
        switch self {
        case .order(.grant), .order(.reply), .order(.damaged), .report(.heartbeat), .peer(.results): true
        case .report, .order, .peer: false
        }
    }
}

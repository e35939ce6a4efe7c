import Cluster

// Checks that no task is forgotten (S4), no result is lost (S5) and speculative execution is bounded (S13);
// see Invariants.md. The checks run each virtual second at each job's leader: the coordinator with the
// highest persisted term.

extension Checks {
    /// The nanoseconds for which a claim on a task lasts: three seconds, plus one heartbeat interval.
    private static let claimSpan: Int64 = 4_000_000_000
    private static let recomputeSpan: Int64 = 5_000_000_000

    /// Returns the nanoseconds by which claims last longer in a cluster of more than 16 nodes.
    private static func claimSlack(in world: World) -> Int64 {
        min(4_000_000_000, 100_000_000 * Int64(max(0, world.machines.count - 16)))
    }

    /// Finds and checks the leader of each job. Nodes that are locked out of the cluster are ignored: they
    /// may take a job over, but no other node hears them.
    func sweepLeaders(_ world: World) {
        let members = admittedMachines(world).filter { $0.node.jobs?.coordinators.isEmpty == false }
        for id in jobIDs {
            guard let (machine, coordinator) = leader(of: id, among: members) else {
                observed.leaders[id] = nil
                observed.blobMissingSince[id] = nil
                continue
            }
            updateLeader(machine, coordinator, world)
            if let flaw = coordinator.flaw {
                return fail("S4", "node \(machine.identity.id), job \(id): \(flaw)", world.time)
            }
            guard world.time >= machine.stalledUntil else { continue }
            if let leader = observed.leaders[id] {
                checkClaims(leader, coordinator, machine, world)
                checkResultsAreStored(leader, coordinator, machine, world)
                checkSpeculativeCopies(coordinator, machine, world)
            }
        }
        let retention = 2 * Checks.claimSpan + Checks.claimSlack(in: world)
        for machine in observed.observedClaims.keys {
            observed.observedClaims[machine]?.removeAll { world.time - $0.time > retention }
        }
    }

    /// Returns the running coordinator with the highest persisted term of a job.
    func leader(of id: JobID, among machines: [Machine]) -> (Machine, Coordinator)? {
        var best: (Machine, Coordinator)?
        for machine in machines {
            guard let coordinator = machine.node.jobs?.coordinators[id], coordinator.isStored else {
                continue
            }
            if best.map({ $0.1.header.term < coordinator.header.term }) ?? true {
                best = (machine, coordinator)
            }
        }
        return best
    }

    private func updateLeader(_ machine: Machine, _ coordinator: Coordinator, _ world: World) {
        let time = world.time
        let nodes = world.machines.map(\.identity.id)
        let header = coordinator.header
        var leader = JobObserver.Leader(
            machine: machine.index, generation: machine.generation, term: header.term, run: header.state.run)
        if let known = observed.leaders[header.id], known.isSame(as: leader) {
            leader = known
        } else {
            observed.blobMissingSince[header.id] = nil
        }
        // A coordinator cannot stop speculative copies of earlier terms, on nodes whose heartbeats are lost,
        // or while its replies are lost. Heartbeats count as the simulator saw them arrive.
        let areRepliesDropped = world.messageFaults[.reply] == .dropped
        endSpeculation(time) { key, term, index in
            guard key.job == header.id, term == header.term, !areRepliesDropped else {
                return key.job == header.id
            }
            let pair = JobObserver.JobAndNode(job: header.id, node: nodes[index])
            let lastHeartbeat = observed.beats[machine.index]?[pair]?.receivedAt ?? 0
            return index != machine.index && time - lastHeartbeat > Checks.claimSpan
        }
        let (gathering, running) = (leader.gathering ?? time, leader.running ?? time)
        leader.gathering = coordinator.isGathering ? gathering : nil
        leader.running = coordinator.isGranting ? running : nil
        observed.leaders[header.id] = leader
        recordClaim(
            machine.node.jobs?.worker.claimedTasks(of: header.id) ?? TaskSet(), of: header.id, at: machine,
            time)
    }

    /// S4: every unfinished task is claimed, or returns to the coordinator within a claim's lifetime and a
    /// heartbeat of the last claim. A new coordinator stops waiting for reports within `claimSpan`.
    private func checkClaims(
        _ leader: JobObserver.Leader, _ coordinator: Coordinator, _ machine: Machine, _ world: World
    ) {
        func who() -> String { "node \(machine.identity.id), job \(coordinator.job)" }
        let limit = Checks.claimSpan + JobObserver.samplingInterval
        if let since = leader.gathering, world.time - max(since, machine.stalledUntil) > limit {
            return fail("S4", "\(who()): still waits for reports", world.time)
        }
        guard let since = leader.running, let claims = coordinator.claims, let done = coordinator.done else {
            return
        }
        guard world.time - max(since, machine.stalledUntil) > limit else { return }
        let tracked = done.done.union(claims.open).union(coordinator.failures.poison)
            .union(coordinator.failures.waiting).union(coordinator.assembledTasks)
        if let untracked = TaskSet(0, done.count).subtracting(tracked).first {
            return fail("S4", "\(who()): \(untracked) is neither done nor to be done", world.time)
        }
        let granted = claims.open.subtracting(claims.free)
        guard !granted.isEmpty else { return }
        let recentlyClaimed = (observed.observedClaims[machine.index] ?? []).filter {
            $0.job == coordinator.job && world.time - $0.time <= limit + Checks.claimSlack(in: world)
        }.reduce(TaskSet()) { $0.union($1.tasks) }
        if let lost = granted.subtracting(recentlyClaimed).first {
            fail("S4", "\(who()): \(lost) is claimed by nobody and not the coordinator's", world.time)
        }
    }

    /// S5: a finished task's blob is on a live node, or is recomputed within 5 s of the coordinator learning
    /// otherwise. A node is live until the coordinator considers it dead. The coordinator learns of
    /// corruption when it reads the blob, or from a node that did.
    private func checkResultsAreStored(
        _ leader: JobObserver.Leader, _ coordinator: Coordinator, _ machine: Machine, _ world: World
    ) {
        let id = coordinator.job
        guard leader.running != nil, let claims = coordinator.claims, let done = coordinator.done else {
            observed.blobMissingSince[id] = nil
            return
        }
        let table = machine.node.membership.table
        let live = world.machines.filter { other in
            other.isRunning || table[other.identity.id]?.status.isPresent == true
        }
        let finishedTasks = done.done.subtracting(claims.open).subtracting(coordinator.failures.poison)
            .subtracting(coordinator.failures.waiting).subtracting(coordinator.assembledTasks)
        var missingSince: [TaskID: Int64] = [:]
        func holds(_ disk: WorkDisk, _ task: TaskID) -> Bool {
            guard let digest = disk.blobs[done.plan]?[task]?.digest else { return false }
            return digest == done[task] && disk.knownCorrupt[digest]?.contains(machine.identity.id) != true
        }
        for task in finishedTasks.tasks where !holds(machine.work, task) {
            guard !live.contains(where: { holds($0.work, task) }) else { continue }
            let since = observed.blobMissingSince[id]?[task] ?? world.time
            missingSince[task] = since
            if world.time - max(since, machine.stalledUntil) > Checks.recomputeSpan
                + JobObserver.samplingInterval
            {
                fail(
                    "S5",
                    "node \(machine.identity.id), job \(id): \(task) is done, no live node holds its "
                        + "blob, and it is not recomputed", world.time)
            }
        }
        observed.blobMissingSince[id] = missingSince.isEmpty ? nil : missingSince
    }

    // MARK: S13

    /// S13: at most two speculative copies of a task among the nodes that the coordinator believes alive.
    private func checkSpeculativeCopies(_ coordinator: Coordinator, _ machine: Machine, _ world: World) {
        guard let view = machine.node.jobs?.view, let open = coordinator.claims?.open else { return }
        for task in coordinator.taskCopies.raced.intersection(open).tasks {
            let copyNodes = coordinator.taskCopies.speculatingNodes(of: task).filter(view.isAlive)
            if copyNodes.count > TaskCopies.maxPerTask {
                fail(
                    "S13",
                    "node \(machine.identity.id), job \(coordinator.job): \(copyNodes.count) speculative "
                        + "copies of \(task)", world.time)
            }
        }
    }

    /// Records the start of a task, and checks that a speculative copy is within the CPU budget.
    func recordTaskStart(_ id: JobID, _ task: TaskID, _ machine: Machine, _ world: World) {
        let time = world.time
        observed.slotsChanged[machine.index] = time
        recordClaim(TaskSet([task]), of: id, at: machine, time)
        var usage = observed.cpuUsage[id] ?? JobObserver.CPUUsage()
        let copy = speculation(of: id, task, on: machine, world)
        // Only the first copy granted is exempt from the budget. It need not be the first to start.
        let isFirst = copy.map { $0.isFree && usage.firsts.insert($0.granter).inserted } ?? false
        if let copy, !isFirst {
            usage.copies += 1
            // A coordinator does not know what its predecessors spent on speculation.
            let (spent, all) = cpuTime(of: id, by: copy.granter, world)
            if spent > all * TaskCopies.budgetFraction {
                fail(
                    "S13",
                    "job \(id): a copy of \(task) begins when speculation took "
                        + "\(spent.seconds) s of \(all.seconds) s", time)
            }
        }
        observed.cpuUsage[id] = usage
        observed.runs[machine.index, default: [:]][JobObserver.RunKey(job: id, task: task)] = JobObserver.Run(
            since: time, speculative: copy?.granter, isFirst: isFirst)
    }

    /// Returns the term that granted the task to `machine` as a speculative copy, and whether the copy is
    /// exempt from the budget.
    ///
    /// A replaced coordinator is ignored, because it may still list copies on a process that has died.
    private func speculation(of id: JobID, _ task: TaskID, on machine: Machine, _ world: World)
        -> (granter: Term, isFree: Bool)?
    {
        let node = machine.identity.id
        let term = machine.node.jobs?.jobTable[id]?.term
        for other in world.machines where other.isRunning {
            guard let coordinator = other.node.jobs?.coordinators[id], coordinator.header.term == term,
                coordinator.taskCopies.speculatingNodes(of: task).contains(node)
            else { continue }
            return (coordinator.header.term, coordinator.taskCopies.isFree(task, at: node))
        }
        return nil
    }

    /// Returns the CPU time of speculative copies, in `term` or in all terms, and of all tasks. The first
    /// copy of each term does not count as speculative.
    private func cpuTime(of id: JobID, by term: Term? = nil, _ world: World) -> (speculative: Span, all: Span)
    {
        let usage = observed.cpuUsage[id] ?? JobObserver.CPUUsage()
        var all = usage.all
        var spent = usage.speculative.reduce(0) { sum, entry in
            term == nil || term == entry.key ? sum + entry.value : sum
        }
        for runs in observed.runs.values {
            for (key, run) in runs where key.job == id {
                all += run.spent(at: world.time)
                guard let granter = run.speculative, !run.isFirst, term == nil || term == granter else {
                    continue
                }
                spent += run.spent(at: world.time)
            }
        }
        return (Span(nanoseconds: spent), Span(nanoseconds: all))
    }

    /// Records the job events that checks need: ended tasks, persisted headers and user requests.
    func recordEvent(_ event: JobEvent, _ machine: Machine, _ time: Int64) {
        switch event {
        case .persisted(let header, _): recordStoredHeader(header, on: machine)
        case .request(.cancel, let id, let run, _):
            observed.cancels.insert(JobObserver.Cancel(job: id, run: run))
        case .delete(let id, _, _): observed.deletions.insert(id)
        case .finished(let id, _, let result): recordTaskEnd(id, result.task, machine, time, isDone: true)
        case .failed(let id, _, let task, _): recordTaskEnd(id, task, machine, time)
        case .foundNoRoom(let id, let task): recordTaskEnd(id, task, machine, time)
        case .submit, .request(.resume, _, _, _), .keepEnded, .drain, .contentsKept, .childPrepared, .restore,
            .restoreCrashes, .persistFailed, .planned,
            .planWaits, .taskWaits, .planNeeds, .planNeedsMemory, .childDied,
            .planFailed, .planKnown, .progressed, .pulled, .lostBlob, .assembled, .assemblyFailed,
            .partitionAssembled, .partitionFailed,
            .outputsStored, .outputsNotStored, .outputsFound, .outputsChecked, .outputsRemoved, .outputsLost,
            .cacheLost, .dated, .saturated, .linkMeasured, .linkRated, .resultSized, .engineChanged,
            .previewed:
            break
        }
    }

    /// Records that a task finished, failed or was stopped. It counts as claimed by its node until now, even
    /// if no sample saw it.
    func recordTaskEnd(_ id: JobID, _ task: TaskID, _ machine: Machine, _ time: Int64, isDone: Bool = false) {
        let key = JobObserver.RunKey(job: id, task: task)
        guard let run = observed.runs[machine.index]?.removeValue(forKey: key) else { return }
        recordClaim(TaskSet([task]), of: id, at: machine, time)
        observed.slotsChanged[machine.index] = time
        charge(run, id, time)
        if !isDone { promoteLastCopy(of: key, after: run, time) }
    }

    /// Stops counting copies as speculative once nobody can stop them: their coordinator died (seed
    /// 700002135), or was replaced by one that sees two ordinary claims.
    private func endSpeculation(_ time: Int64, _ isOrphan: (JobObserver.RunKey, Term, _ machine: Int) -> Bool)
    {
        for (index, runs) in observed.runs {
            for (key, run) in runs where run.speculative.map({ isOrphan(key, $0, index) }) ?? false {
                charge(run, key.job, time)
                observed.runs[index]?[key] = JobObserver.Run(since: time, speculative: nil, isFirst: false)
            }
        }
    }

    /// Stops counting a copy as speculative when its original failed, was stopped or died with its process.
    private func promoteLastCopy(of key: JobObserver.RunKey, after run: JobObserver.Run, _ time: Int64) {
        let remaining = observed.runs.filter { $0.value[key] != nil }
        guard run.speculative == nil, remaining.count == 1, let (index, runs) = remaining.first,
            let copy = runs[key]
        else { return }
        charge(copy, key.job, time)
        observed.runs[index]?[key] = JobObserver.Run(since: time, speculative: nil, isFirst: false)
    }

    /// Ends all task runs of a process that has ended.
    func endTaskRuns(_ machine: Machine, _ time: Int64) {
        endSpeculation(time) { _, term, _ in term.start == machine.start.bits }
        for (key, run) in (observed.runs.removeValue(forKey: machine.index) ?? [:]) {
            charge(run, key.job, time)
            promoteLastCopy(of: key, after: run, time)
        }
    }

    /// Excludes a machine's stall from the CPU time of its tasks.
    func recordStall(_ machine: Machine, for span: Int64) {
        for key in (observed.runs[machine.index] ?? [:]).keys {
            observed.runs[machine.index]?[key]?.stalled += span
        }
    }

    private func charge(_ run: JobObserver.Run, _ id: JobID, _ time: Int64) {
        observed.cpuUsage[id, default: JobObserver.CPUUsage()].all += run.spent(at: time)
        guard let granter = run.speculative, !run.isFirst else { return }
        observed.cpuUsage[id]?.speculative[granter, default: 0] += run.spent(at: time)
    }

    /// Checks S13 at the end of a job. Each copy but the first may exceed the budget by a heartbeat and its
    /// reply.
    func checkSpeculation(_ id: JobID, _ world: World) {
        guard let usage = observed.cpuUsage[id] else { return }
        let (spent, all) = cpuTime(of: id, world)
        if spent > all * TaskCopies.budgetFraction + Span.seconds(2) * usage.copies {
            fail("S13", "job \(id): speculation took \(spent.seconds) s of \(all.seconds) s", world.time)
        }
    }
}

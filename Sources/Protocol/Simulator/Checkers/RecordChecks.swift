import Cluster

// Checks that a job's results and state never regress, that its outputs are correct, and that its record
// survives node failures (S6, S7, S9 and S10 in Invariants.md).

extension Checks {
    // MARK: Job actions

    /// Checks an action of a node's job logic before the simulator performs it.
    func checkAction(_ action: JobAction, by machine: Machine, _ world: World) {
        guard options.checks else { return }
        if machine.isGuest { checkGuest(action, machine, world) }
        switch action {
        case .start(let id, let task, _, _): recordTaskStart(id, task, machine, world)
        case .stop(let id, let task): recordTaskEnd(id, task, machine, world.time)
        case .acknowledged(let id, _, let copies): checkAcknowledged(id, copies, machine, world)
        case .pull(let id, _, _, _): checkBounds(of: id, machine, world)
        case .assemble(let id, _, let assembly): checkMissingTasks(assembly.missing, of: id, machine, world)
        case .drained(let isWhole): if isWhole { checkLeaving(machine, world) }
        case .removeOutputs(let id, let outputs): checkTrim(outputs, of: id, machine, world)
        case .send, .exchange, .rumour, .persist, .persistResults, .plan, .fetchPlan, .discard,
            .replicateOutputs, .checkOutputs, .keepContents, .prepareSheet, .prepareStage, .assemblePartition,
            .pin,
            .refused, .answered, .progress, .changed, .erase, .conflict, .drop:
            break
        }
    }

    /// S16: a guest (a temporary node) does not plan, assemble partitions or store replicas while it knows a
    /// live regular node. S10 counts no replicas on guests, so losing all guests at once loses no data.
    private func checkGuest(_ action: JobAction, _ machine: Machine, _ world: World) {
        var needsRegularNode = false
        if case .plan(_, _, _, _, met: nil) = action { needsRegularNode = true }
        if case .assemblePartition = action { needsRegularNode = true }
        if case .replicateOutputs = action { needsRegularNode = true }
        let rows = machine.node.membership.table.rows
        guard needsRegularNode, let host = rows.first(where: { $0.status == .alive && !$0.record.isGuest })
        else {
            return
        }
        fail("S16", "guest \(machine.identity.id) takes a role beside node \(host.id)", world.time)
    }

    /// S6: a task always gives the same digest under the same engine fingerprint.
    func checkDigests(_ results: [TaskResult], of plan: Digest, _ world: World) {
        guard let tasks = world.plans[plan]?.tasks else { return }
        for result in results where tasks.indices.contains(result.task.index) {
            let key = tasks[result.task.index].key
            if let known = digestsByTaskKey[key], known != result.digest {
                fail("S6", "task \(result.task) has the digests \(known) and \(result.digest)", world.time)
            }
            digestsByTaskKey[key] = result.digest
        }
    }

    // MARK: Headers

    /// S7: a job's state never regresses within a process, and only a user cancels a run or deletes a job.
    func headerChanged(_ header: JobHeader, by machine: Machine, _ world: World) {
        func who() -> String { "node \(machine.identity.id), job \(header.id)" }
        let old = jobStates[machine.index]?[header.id]
        if let old, header.state < old {
            fail("S7", "\(who()): falls from \(old) to \(header.state)", world.time)
        }
        jobStates[machine.index, default: [:]][header.id] = header.state
        if options.checks { checkLogs(of: [header.id], machine, world) }
        guard old != header.state else { return }
        if case .complete = header.state.outcome, completedAt[header.id] == nil {
            completedAt[header.id] = world.time
            if options.checks, header.outputsRun == header.state.run {
                checkReplicas(of: header, by: machine, world)
            }
        }
        guard options.checks else { return }
        if let origin = header.origin {
            // The protocol cancels and deletes sheets itself. L9 detects it if a needed sheet is removed.
            if !observed.children.contains(header.id) { observed.children.append(header.id) }
            if header.isComplete, case .sheet(let key) = origin.key { observed.completeSheets.insert(key) }
        } else if header.isDeleted {
            if !observed.deletions.contains(header.id) {
                fail("S7", "\(who()): it is deleted, which no user asked", world.time)
            }
        } else if header.state.outcome == .cancelled,
            !observed.cancels.contains(JobObserver.Cancel(job: header.id, run: header.state.run))
        {
            fail("S7", "\(who()): \(header.state.run) is cancelled, which no user asked", world.time)
        }
        if let outputs = header.state.outcome.outputs { checkOutputs(outputs, header, machine, world) }
        if !header.isLive { checkSpeculation(header.id, world) }
    }

    /// S9: published outputs are what a cluster of one node makes of the same plan.
    private func checkOutputs(_ outputs: Digest, _ header: JobHeader, _ machine: Machine, _ world: World) {
        func who() -> String { "node \(machine.identity.id), job \(header.id)" }
        guard let recorded = observed.outputs[outputs], let count = world.plans[recorded.plan]?.count else {
            return fail("S9", "\(who()): publishes outputs that nobody made", world.time)
        }
        if recorded.expected != outputs {
            fail("S9", "\(who()): the outputs differ from those of a one-node run", world.time)
        }
        let done =
            switch header.state.outcome {
            case .partial(let done, _): done
            case .running, .cancelled, .complete: count
            }
        if done != count - recorded.missing.count {
            fail(
                "S9", "\(who()): says \(done) of \(count) tasks, \(recorded.missing) are missing", world.time)
        }
    }

    /// S9: the outputs omit only tasks that failed permanently.
    private func checkMissingTasks(_ missing: TaskSet, of id: JobID, _ machine: Machine, _ world: World) {
        guard let poison = machine.node.jobs?.coordinators[id]?.failures.poison,
            let omitted = missing.subtracting(poison).first
        else { return }
        fail(
            "S9", "node \(machine.identity.id), job \(id): outputs without \(omitted), which nobody gave up",
            world.time)
    }

    /// Records the outputs of a job, which are made of these blobs or of those in its partitions.
    func recordOutputs(_ plan: JobPlan, _ assembly: Assembly, blobs localBlobs: [TaskID: Digest], bytes: Int)
        -> Digest
    {
        let partitions = assembly.partitions.compactMap(\.state.outcome.outputs)
        var blobs = partitions.isEmpty ? localBlobs : [:]
        for partition in partitions { blobs.merge(observed.outputs[partition]?.blobs ?? [:]) { $1 } }
        for (planned, partition) in zip(plan.partitions, partitions) {
            for task in planned.tasks.tasks where observed.outputs[partition]?.blobs[task] == nil {
                blobs[task] = nil
            }
        }
        let kind = partitions.reduce(0) { SeededGenerator.scramble($0 ^ $1.words.1) }
        let outputs = Workload.outputs(of: plan, assembly.missing, kind: kind) { blobs[$0] }
        observed.outputs[outputs] = JobObserver.Outputs(
            plan: plan.digest, missing: assembly.missing,
            expected: Workload.outputs(of: plan, assembly.missing, kind: kind) {
                Workload.result(plan.digest, $0).digest
            },
            bytes: bytes, children: partitions + assembly.sheets.compactMap(\.state.outcome.outputs))
        return outputs
    }

    /// Records the files of a partition. Their gaps are judged with the outputs of the job.
    func recordOutputs(_ order: PartitionOrder, of plan: JobPlan, blobs: [TaskID: Digest]) -> Digest {
        let partition = plan.partitions[order.number - 1]
        let kind = UInt64(order.number)
        let others = plan.all.subtracting(partition.tasks).union(order.missing)
        let outputs = Workload.outputs(of: plan, others, kind: kind) { blobs[$0] }
        observed.outputs[outputs] = JobObserver.Outputs(
            plan: plan.digest, missing: TaskSet(),
            expected: Workload.outputs(of: plan, others, kind: kind) {
                Workload.result(plan.digest, $0).digest
            },
            bytes: partition.bytes, blobs: blobs)
        return outputs
    }

    // MARK: S10

    /// Records that a node has persisted the header of a job.
    func recordStoredHeader(_ header: JobHeader, on machine: Machine) {
        observed.headerNodes[header.id, default: []].insert(machine.identity.id)
        guard !bannedNodes.contains(machine.identity.id), machine.work.hasCompleteRecord(header.id) else {
            return
        }
        observed.lostJobs.remove(header.id)
    }

    private func checkAcknowledged(_ id: JobID, _ copies: Int, _ machine: Machine, _ world: World) {
        // A node that restarts with a new key, or as a clone, keeps its disk but is another node
        // (Members.md). Nobody can know that until the former node's failure is detected, so nodes are
        // counted. Two replicas must still be on two disks.
        let present = world.machines.filter { $0.work.headers[id] != nil }
        let nodes = (observed.headerNodes[id] ?? []).union(present.map(\.identity.id)).count
        // A node other than the coordinator answers a repeated request from the header, and cannot know
        // whether one of the listed disks was rolled back since.
        let coordinates = machine.node.jobs?.coordinators[id] != nil
        if nodes < copies || (coordinates && present.count < min(2, copies)) {
            fail(
                "S10",
                "node \(machine.identity.id) says that job \(id) is on \(copies) disks, it is on "
                    + "\(present.count)", world.time)
        }
    }

    /// Records banned nodes, whose disks no longer count.
    func recordBans(_ nodes: [NodeID], _ world: World) {
        for id in nodes where !bannedNodes.contains(id) {
            bannedNodes.insert(id)
            for machine in world.machines where machine.identity.id == id { diskWentDown(machine, world) }
        }
    }

    /// Marks jobs as lost if their only live record was on a machine that stopped or was banned.
    func diskWentDown(_ machine: Machine, _ world: World) {
        guard !machine.work.headers.isEmpty else { return }
        let others = admittedMachines(world).filter { $0 !== machine }
        for (id, header) in machine.work.headers where machine.work.holds(header) {
            let isElsewhere = others.contains { $0.work.holds(header) }
            if !isElsewhere { observed.lostJobs.insert(id) }
        }
    }

    /// Marks the jobs on the disk of a starting process as no longer lost.
    func diskCameUp(_ machine: Machine) {
        guard !bannedNodes.contains(machine.identity.id) else { return }
        observed.lostJobs.subtract(machine.work.headers.keys.filter(machine.work.hasCompleteRecord))
    }

    /// S10: a job that was acknowledged with two copies is on two live disks again 5 s after a kill, if there
    /// are two nodes, nothing else is wrong and the loss is at most 5 %. When all of its last two or more
    /// disks went down before that, its record is gone until one of them comes back.
    func checkRecords(_ world: World) {
        for id in jobIDs {
            guard let leader = observed.leaders[id], (acknowledgedReplicas[id] ?? 0) >= 2,
                isConnected(world, loss: 0.05), world.time - observed.lastDisturbance > 1_000_000_000
            else {
                observed.recordUnreplicatedSince[id] = nil
                continue
            }
            let machine = world.machines[leader.machine]
            guard let jobs = machine.node.jobs, let header = jobs.coordinators[id]?.header, header.isLive
            else {
                observed.recordUnreplicatedSince[id] = nil
                continue
            }
            // A worker that took over may have the plan alone: that is not the record.
            let disks = world.machines.count { $0.isRunning && $0.work.holds(header) }
            let spareNodes = jobs.view.others.count { peer in
                peer.canCoordinateAndStore
                    && (header.termState.fingerprint.map { $0 == peer.fingerprint } ?? true)
                    && runningAt[identities[peer.id]?.number ?? 0] != nil
            }
            let isGone = disks == 0 && observed.lostJobs.contains(id)
            guard disks < 2, spareNodes > 0, !isGone else {
                observed.recordUnreplicatedSince[id] = nil
                continue
            }
            let since = observed.recordUnreplicatedSince[id] ?? world.time
            observed.recordUnreplicatedSince[id] = since
            if world.time - since > 5_000_000_000 {
                fail("S10", "job \(id) has been on \(disks) live disk for over 5 s", world.time)
            }
        }
    }

    // MARK: S6

    /// S6: what a process knows of results only grows, as long as it runs and the job lives under one plan.
    func checkLogs(of ids: [JobID], _ machine: Machine, _ world: World) {
        guard let jobs = machine.node.jobs else { return }
        for id in ids { checkLog(of: id, in: jobs, machine, world) }
    }

    private func checkLog(of id: JobID, in jobs: NodeJobs, _ machine: Machine, _ world: World) {
        let before = observed.logs[machine.index]?[id]
        let after = jobs.done(of: id)
        observed.logs[machine.index, default: [:]][id] = after
        guard let before, let header = jobs.jobTable[id], header.isLive, header.termState.plan == before.plan
        else {
            return
        }
        func who() -> String { "node \(machine.identity.id), job \(id)" }
        guard let after, after.plan == before.plan else {
            if !before.done.isEmpty { fail("S6", "\(who()): forgot all that is done", world.time) }
            return
        }
        if let lost = before.done.subtracting(after.done).first {
            fail("S6", "\(who()): forgot the digest of \(lost)", world.time)
        } else if after.checksum(of: before.done) != before.checksum(of: before.done) {
            fail("S6", "\(who()): a task has another digest than before", world.time)
        }
    }
}

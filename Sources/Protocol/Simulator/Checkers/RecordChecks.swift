import Cluster

// S6, S7, S9 and S10: what is known of a job only grows, and outlives those who know it.

extension Checks {
    // MARK: What a shell is asked to do

    /// Called before a shell carries out what a job machine wants.
    func acted(_ action: JobAction, by machine: Machine, _ world: World) {
        guard options.checks else { return }
        if machine.isGuest { checkGuest(action, machine, world) }
        switch action {
        case .start(let id, let task, _, _): began(id, task, machine, world)
        case .stop(let id, let task): ended(id, task, machine, world.time)
        case .acknowledged(let id, _, let copies): checkAcknowledged(id, copies, machine, world)
        case .pull(let id, _, _, _): checkBounds(of: id, machine, world)
        case .assemble(let id, _, let assembly): checkHoles(assembly.missing, of: id, machine, world)
        case .drained(let isWhole): if isWhole { checkLeaving(machine, world) }
        case .send, .exchange, .rumour, .persist, .persistResults, .plan, .fetchPlan, .discard, .copyOutputs,
            .keepContents, .prepareSheet, .assemblePartition, .pin,
            .refused, .answered, .changed, .erase, .conflict, .drop:
            break
        }
    }

    /// S16: a guest that knows of a node that is none plans nothing and copies no mosaic to itself. With S10,
    /// which counts no guest's copy, the loss of all guests at once loses nothing.
    private func checkGuest(_ action: JobAction, _ machine: Machine, _ world: World) {
        var isRole = false
        if case .plan = action { isRole = true }
        if case .assemblePartition = action { isRole = true }
        if case .copyOutputs = action { isRole = true }
        let rows = machine.node.membership.table.rows
        guard isRole, let host = rows.first(where: { $0.standing == .alive && !$0.record.isGuest }) else {
            return
        }
        fail("S16", "guest \(machine.identity.id) takes a role beside node \(host.id)", world.time)
    }

    /// S6: under one fingerprint a task has one digest.
    func facts(_ results: [TaskResult], of plan: Digest, _ world: World) {
        guard let tasks = world.plans[plan]?.tasks else { return }
        for result in results where tasks.indices.contains(result.task.index) {
            let key = tasks[result.task.index].key
            if let known = facts[key], known != result.digest {
                fail("S6", "task \(result.task) has the digests \(known) and \(result.digest)", world.time)
            }
            facts[key] = result.digest
        }
    }

    // MARK: Headers

    /// S7: in one process's view a job's state only rises, and only a user's word cancels a run or deletes a
    /// job.
    func headerChanged(_ header: JobHeader, by machine: Machine, _ world: World) {
        func who() -> String { "node \(machine.identity.id), job \(header.id)" }
        let old = jobStates[machine.index]?[header.id]
        if let old, header.state < old {
            fail("S7", "\(who()): falls from \(old) to \(header.state)", world.time)
        }
        jobStates[machine.index, default: [:]][header.id] = header.state
        if options.checks { checkLog(of: header.id, machine, world) }
        guard old != header.state else { return }
        if case .complete = header.state.manifest, completedAt[header.id] == nil {
            completedAt[header.id] = world.time
            if options.checks { checkReplicas(of: header, by: machine, world) }
        }
        guard options.checks else { return }
        if let sheet = header.sheet {
            // The protocol cancels and deletes sheets itself; L9 tells when it takes one too many.
            if !watch.sheets.contains(header.id) { watch.sheets.append(header.id) }
            if header.isComplete, let key = sheet.key { watch.completeSheets.insert(key) }
        } else if header.isDeleted {
            if !watch.deletions.contains(header.id) {
                fail("S7", "\(who()): it is deleted, which no user asked", world.time)
            }
        } else if header.state.manifest == .cancelled,
            !watch.cancels.contains(JobObserver.Cancel(job: header.id, run: header.state.run))
        {
            fail("S7", "\(who()): \(header.state.run) is cancelled, which no user asked", world.time)
        }
        if let outputs = header.state.manifest.outputs { checkOutputs(outputs, header, machine, world) }
        if !header.isLive { checkSpeculation(header.id, world) }
    }

    /// S9: published outputs are what a cluster of one node makes of the same plan.
    private func checkOutputs(_ outputs: Digest, _ header: JobHeader, _ machine: Machine, _ world: World) {
        func who() -> String { "node \(machine.identity.id), job \(header.id)" }
        guard let made = watch.outputs[outputs], let count = world.plans[made.plan]?.count else {
            return fail("S9", "\(who()): publishes outputs that nobody made", world.time)
        }
        if made.expected != outputs {
            fail("S9", "\(who()): the outputs differ from those of a one-node run", world.time)
        }
        let done =
            switch header.state.manifest {
            case .partial(let done, _): done
            case .running, .cancelled, .complete: count
            }
        if done != count - made.missing.count {
            fail("S9", "\(who()): says \(done) of \(count) tasks, \(made.missing) are missing", world.time)
        }
    }

    /// S9: what is left out was given up.
    private func checkHoles(_ missing: TaskSet, of id: JobID, _ machine: Machine, _ world: World) {
        guard let poison = machine.node.jobs?.coordinators[id]?.failures.poison,
            let left = missing.subtracting(poison).first
        else { return }
        fail(
            "S9", "node \(machine.identity.id), job \(id): outputs without \(left), which nobody gave up",
            world.time)
    }

    /// Records the outputs of a job, which are made of these blobs or of those in its partitions.
    func assembled(_ plan: JobPlan, _ assembly: Assembly, blobs own: [TaskID: Digest], bytes: Int) -> Digest {
        let partitions = assembly.partitions.compactMap(\.state.manifest.outputs)
        var blobs = partitions.isEmpty ? own : [:]
        for partition in partitions { blobs.merge(watch.outputs[partition]?.blobs ?? [:]) { $1 } }
        for (planned, partition) in zip(plan.partitions, partitions) {
            for task in planned.tasks.tasks where watch.outputs[partition]?.blobs[task] == nil {
                blobs[task] = nil
            }
        }
        let kind = partitions.reduce(0) { SeededGenerator.scramble($0 ^ $1.words.1) }
        let outputs = Workload.outputs(of: plan, assembly.missing, kind: kind) { blobs[$0] }
        watch.outputs[outputs] = JobObserver.Outputs(
            plan: plan.digest, missing: assembly.missing,
            expected: Workload.outputs(of: plan, assembly.missing, kind: kind) {
                Workload.result(plan.digest, $0).digest
            },
            bytes: bytes, children: partitions + assembly.sheets.compactMap(\.state.manifest.outputs))
        return outputs
    }

    /// Records the files of a partition. Their gaps are judged with the outputs of the job.
    func assembled(_ order: PartitionOrder, of plan: JobPlan, blobs: [TaskID: Digest]) -> Digest {
        let (partition, kind) = (plan.partitions[order.number - 1], UInt64(order.number))
        let others = plan.all.subtracting(partition.tasks).union(order.missing)
        let outputs = Workload.outputs(of: plan, others, kind: kind) { blobs[$0] }
        watch.outputs[outputs] = JobObserver.Outputs(
            plan: plan.digest, missing: TaskSet(),
            expected: Workload.outputs(of: plan, others, kind: kind) {
                Workload.result(plan.digest, $0).digest
            },
            bytes: partition.bytes, blobs: blobs)
        return outputs
    }

    // MARK: S10

    /// A node's disk took the header of a job.
    func stored(_ header: JobHeader, on machine: Machine) {
        watch.stored[header.id, default: []].insert(machine.identity.id)
        guard !denied.contains(machine.identity.id), machine.work.isWhole(header.id) else { return }
        watch.lost.remove(header.id)
    }

    private func checkAcknowledged(_ id: JobID, _ copies: Int, _ machine: Machine, _ world: World) {
        // A node that starts again with a new key, or as a clone, keeps its disk, and is another node
        // (Members.md). Until its silence shows, nobody can tell that the former one is gone with the same
        // disk: so nodes are counted. Two copies are on two disks all the same.
        let present = world.machines.filter { $0.work.headers[id] != nil }
        let nodes = (watch.stored[id] ?? []).union(present.map(\.identity.id)).count
        // Who does not coordinate the job answers a repeated request with what the header names; that one of
        // those disks was rolled back since, only its node could tell.
        let coordinates = machine.node.jobs?.coordinators[id] != nil
        if nodes < copies || (coordinates && present.count < min(2, copies)) {
            fail(
                "S10",
                "node \(machine.identity.id) says that job \(id) is on \(copies) disks, it is on "
                    + "\(present.count)", world.time)
        }
    }

    /// Nodes are denied: their disks are nobody's any more.
    func denied(_ nodes: [NodeID], _ world: World) {
        for id in nodes where !denied.contains(id) {
            denied.insert(id)
            for machine in world.machines where machine.identity.id == id { diskWentDown(machine, world) }
        }
    }

    /// A process ended, or was shut out, and its disk with it: the only live one for some jobs.
    func diskWentDown(_ machine: Machine, _ world: World) {
        guard !machine.work.headers.isEmpty else { return }
        let others = counted(world).filter { $0 !== machine }
        for (id, header) in machine.work.headers where machine.work.holds(header) {
            let isElsewhere = others.contains { $0.work.holds(header) }
            if !isElsewhere { watch.lost.insert(id) }
        }
    }

    /// A process starts with what its disk holds.
    func diskCameUp(_ machine: Machine) {
        guard !denied.contains(machine.identity.id) else { return }
        watch.lost.subtract(machine.work.headers.keys.filter(machine.work.isWhole))
    }

    /// S10: a job that was acknowledged with two copies is on two live disks again 5 s after a kill, if there
    /// are two nodes, nothing else is wrong and the loss is at most 5 %. When all of its last two or more
    /// disks went down before that, its record is gone until one of them comes back.
    func checkRecords(_ world: World) {
        for id in jobIDs {
            guard let leader = watch.leaders[id], (acknowledged[id] ?? 0) >= 2,
                isConnected(world, loss: 0.05), world.time - watch.disturbed > 1_000_000_000
            else {
                watch.thin[id] = nil
                continue
            }
            let machine = world.machines[leader.machine]
            guard let jobs = machine.node.jobs, let header = jobs.coordinators[id]?.header, header.isLive
            else {
                watch.thin[id] = nil
                continue
            }
            // A worker that took over may have the plan alone: that is not the record.
            let disks = world.machines.count { $0.isRunning && $0.work.holds(header) }
            let helpers = jobs.view.others.count { peer in
                peer.takesRoles && (header.reign.fingerprint.map { $0 == peer.fingerprint } ?? true)
                    && runningAt[secrets[peer.id]?.number ?? 0] != nil
            }
            let isGone = disks == 0 && watch.lost.contains(id)
            guard disks < 2, helpers > 0, !isGone else {
                watch.thin[id] = nil
                continue
            }
            let since = watch.thin[id] ?? world.time
            watch.thin[id] = since
            if world.time - since > 5_000_000_000 {
                fail("S10", "job \(id) has been on \(disks) live disk for over 5 s", world.time)
            }
        }
    }

    // MARK: S6

    /// S6: what a process knows of results only grows, as long as it runs and the job lives under one plan.
    func checkLog(of id: JobID, _ machine: Machine, _ world: World) {
        guard let jobs = machine.node.jobs else { return }
        let before = watch.logs[machine.index]?[id]
        let now = jobs.done(of: id)
        watch.logs[machine.index, default: [:]][id] = now
        guard let before, let header = jobs.book[id], header.isLive, header.reign.plan == before.plan else {
            return
        }
        func who() -> String { "node \(machine.identity.id), job \(id)" }
        guard let now, now.plan == before.plan else {
            if !before.done.isEmpty { fail("S6", "\(who()): forgot all that is done", world.time) }
            return
        }
        if let lost = before.done.subtracting(now.done).first {
            fail("S6", "\(who()): forgot the digest of \(lost)", world.time)
        } else if now.checksum(of: before.done) != before.checksum(of: before.done) {
            fail("S6", "\(who()): a task has another digest than before", world.time)
        }
    }
}

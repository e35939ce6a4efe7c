import Cluster

/// Injects the faults that affect simulated jobs, including the requests of users and operators.
extension World {
    func injectJobFault(_ fault: Fault) {
        switch fault {
        case .hostileJobs(let index, let seed): beHostileAboutJobs(to: machines[index], seed: seed)
        case .flood(let index, let seed): flood(machines[index], seed: seed)
        case .suspend(let index, let span): suspend(machines[index], span)
        case .clock(let index, let ahead): machines[index].clockJump = ahead.nanoseconds
        case .slow(let index, let factor): machines[index].secondsPerCost *= factor
        case .engine(let index, let engine):
            kill(machines[index])
            machines[index].engine = engine
            startProcess(machines[index])
        case .release(let index, let release): network.ports[index].release = release
        case .messageFault(let kind, let messageFault): messageFaults[kind] = messageFault
        case .taskFault(let job, let task, let taskFault):
            taskFaults[TaskName(job: job, task: task)] = taskFault
        case .killRole(let job, let role, let isCrash, let back):
            guard let machine = self.machineInRole(role, of: Workload.id(job)) else { return }
            end(machine, isCrash: isCrash, back: back)
        case .crashReplicaNodes(let job, let pick, let gap, let back):
            let replicaNodes = nodesWithResult(Workload.id(job), pick: pick)
            guard let first = replicaNodes.first else { return }
            end(first, isCrash: true, back: back)
            guard replicaNodes.count > 1 else { return }
            afterwards(gap) { $0.end($0.machines[replicaNodes[1].index], isCrash: true, back: back) }
        case .hideResult(let job, let pick, let back):
            hideResult(of: Workload.id(job), pick: pick, back: back)
        case .ask(let job, let index, let kind): ask(kind, of: Workload.id(job), at: machines[index])
        case .askDuringAssembly(let job, let index, let kind, let after):
            deferredRequests[Workload.id(job), default: []].append(
                DeferredRequest(machine: index, kind: kind, after: after))
        case .submitAgain(let job, let index):
            // Requests are generated even for a run without jobs, where there is nothing to resubmit.
            guard checks.options.jobs.indices.contains(job), machines[index].node.membership.isRunning else {
                return
            }
            submit(job, at: machines[index])
        case .delete(let job, let index): delete(Workload.id(job), at: machines[index])
        case .drain(let index, let isReplaced):
            drain(machines[index], .begin(forced: false), isReplaced: isReplaced)
        case .undrain(let index): drain(machines[index], .cancel)
        case .replace(let index):
            if !checks.observed.drained.contains(machines[index].identity.id) {
                checks.observed.lastDiskLoss = time
            }
            replace(machines[index])
        case .remove(let index, let by): remove(machines[index], at: machines[by])
        case .days(let days): pass(days: days)
        case .damage(let job, let index): damage(Workload.id(job), on: machines[index])
        case .hiddenDamage(let job, let pick): damageSilently(Workload.id(job), pick: pick)
        default: preconditionFailure("\(fault) is not about work")
        }
    }

    /// Schedules an action that runs even if processes end before then.
    func afterwards(_ span: Span, _ action: @escaping (World) -> Void) {
        queue.push(.work, at: time + span.nanoseconds, 0, workEvents.put(action))
    }

    // MARK: Machines

    /// The process dies, or with `isCrash` the host, and comes back in a while.
    func end(_ machine: Machine, isCrash: Bool, back: Span) {
        if isCrash { crash(machine) } else { kill(machine) }
        let index = machine.index
        afterwards(back) { world in
            world.machines[index].hostIsUp = true
            world.startProcess(world.machines[index])
        }
    }

    private func suspend(_ machine: Machine, _ span: Span) {
        guard machine.isRunning else { return }
        network.ports[machine.index].isAsleep = true
        stall(machine, span)
        let index = machine.index
        afterwards(span) { $0.network.ports[index].isAsleep = false }
    }

    /// Fills or frees the disk and notifies the node, as the runtime does (Replicas.md, Full disks).
    func setFull(_ machine: Machine, _ isFull: Bool) {
        guard machine.disk.isFull != isFull else { return }
        machine.disk.isFull = isFull
        guard machine.isRunning, !checks.options.jobs.isEmpty else { return }
        deliver(machine, .job(.engineChanged(engine(of: machine.index))))
    }

    func engine(of index: Int) -> EngineState {
        guard machines.indices.contains(index) else {
            return EngineState(fingerprint: Workload.engine(1), slots: checks.options.slots)
        }
        let machine = machines[index]
        var engine = EngineState(
            fingerprint: Workload.engine(machine.engine), slots: checks.options.slots,
            memory: machine.memory, hasRoom: !machine.disk.isFull && machine.noticedDiskFaults.isEmpty)
        var disks = DiskStates(folderID: machine.folderID)
        for folder in DiskFolder.allCases {
            disks[folder] = machine.noticedDiskFaults[folder]?.state ?? (machine.disk.isFull ? .full : .ok)
        }
        engine.disks = disks
        engine.protocolNumber = machine.protocolNumber
        engine.isGuest = machine.isGuest
        engine.python = checks.options.pythons[index]
        engine.freeBytes = machine.freeBytes
        if testsConnections { engine.reachability = Reachability() }
        return engine
    }

    // MARK: Jobs

    /// Returns the machine with this role in the job, under the highest term that a running node knows.
    func machineInRole(_ role: JobRole, of id: JobID) -> Machine? {
        let headers = machines.filter(\.isRunning).compactMap { $0.node.jobs?.jobTable[id] }
        guard let header = headers.max(by: { $0.term < $1.term }), header.isLive else { return nil }
        let replicas = header.termState.recordReplicas
        let node: NodeID? =
            switch role {
            case .coordinator: header.term.node
            case .firstKeeper: replicas.first
            case .secondKeeper: replicas.dropFirst().first
            }
        return machines.first { $0.isRunning && $0.identity.id == node }
    }

    private func hideResult(of id: JobID, pick: UInt64, back: Span) {
        guard let table = machines.first(where: \.isRunning)?.node.jobs?.jobTable, let job = table[id],
            job.files?.outputs != nil
        else { return }
        let parts = ([job] + table.children(of: id)).compactMap(\.files?.outputs)
        let outputs = parts[pick % 2 == 0 ? 0 : Int(pick / 2 % UInt64(parts.count))]
        for machine in machines where machine.isRunning {
            if machine.work.hasOutputs(outputs) { end(machine, isCrash: false, back: back) }
            setDiskFault(.missing, in: .cache, of: machine)
        }
    }

    /// Up to two machines that hold one result of the job, chosen by `pick`.
    private func nodesWithResult(_ id: JobID, pick: UInt64) -> [Machine] {
        guard let coordinator = machineInRole(.coordinator, of: id),
            let done = coordinator.node.jobs?.done(of: id),
            !done.done.isEmpty
        else { return [] }
        let tasks = done.done.tasks
        let task = tasks[Int(pick % UInt64(tasks.count))]
        return Array(
            machines.filter { $0.isRunning && $0.work.blobs[done.plan]?[task] != nil }.prefix(2))
    }

    // MARK: Users

    /// Sends a user's request to cancel or resume the run that the node knows.
    func ask(_ kind: UserRequest, of id: JobID, at machine: Machine) {
        guard machine.isRunning, machine.node.membership.isRunning,
            let header = machine.node.jobs?.jobTable[id]
        else { return }
        let number = requests.asked(at: machine, time)
        deliver(machine, .job(.request(kind, id, header.state.run, number: number)))
    }

    /// A user deletes a job that a node knows.
    private func delete(_ id: JobID, at machine: Machine) {
        guard machine.isRunning, machine.node.membership.isRunning, machine.node.jobs?.jobTable[id] != nil
        else {
            return
        }
        let number = requests.asked(at: machine, time)
        deliver(machine, .job(.delete(id, forced: true, number: number)))
    }

    /// Sends the user requests that were held back until the job's assembly.
    func sendDeferredRequests(_ id: JobID) {
        for request in deferredRequests.removeValue(forKey: id) ?? [] {
            afterwards(request.after) { $0.ask(request.kind, of: id, at: $0.machines[request.machine]) }
        }
    }
}

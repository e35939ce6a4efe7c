import Cluster

// Simulates the I/O that the node runtime performs for jobs: submitting, persisting, planning and fetching.

extension World {
    /// Schedules an action that runs only if the machine's current process is still alive by then.
    func scheduleWork(_ machine: Machine, after span: Span, _ action: @escaping (World, Machine) -> Void) {
        let index = machine.index
        let generation = machine.generation
        let slot = workEvents.put { world in
            let machine = world.machines[index]
            if machine.isRunning, machine.generation == generation { action(world, machine) }
        }
        queue.push(.work, at: time + span.nanoseconds, machine.index, slot)
    }

    func submitLater(_ job: Workload, number: Int) {
        queue.push(.work, at: job.at.nanoseconds, 0, workEvents.put { $0.submit(job, number: number) })
    }

    private func submit(_ job: Workload, number: Int) {
        for step in machines.indices {
            let machine = machines[(job.machine + step) % machines.count]
            guard machine.isRunning, machine.node.membership.isRunning else { continue }
            return submit(number, at: machine)
        }
        queue.push(.work, at: time + 1_000_000_000, 0, workEvents.put { $0.submit(job, number: number) })
    }

    /// Submits a job and its request to this machine.
    func submit(_ number: Int, at machine: Machine) {
        let request = Workload.request(number)
        machine.work.requests.insert(request)
        let job = checks.options.jobs.dropFirst(number).first
        deliver(
            machine,
            .job(
                .submit(
                    Workload.id(number), title: "job \(number)", request: request, owner: job?.owner ?? "",
                    inputs: job?.inputs.map(Workload.id) ?? [])))
    }

    /// Restores the jobs on the disk into a node that has just started.
    func restoreJobs(_ machine: Machine) {
        machine.work.countDeaths()
        machine.executor.unknownOutputs = Set(machine.work.outputsByJob.keys).subtracting(
            machine.work.headers.keys)
        for id in machine.work.headers.keys.sorted() {
            guard let header = machine.work.headers[id] else { continue }
            let plan = header.termState.plan.flatMap { machine.work.plans.contains($0) ? plans[$0] : nil }
            let done = plan.flatMap { machine.work.done[$0.digest] } ?? []
            let blobs = plan.flatMap { machine.work.blobs[$0.digest] } ?? [:]
            let storedBlobs = blobs.values.sorted { $0.task < $1.task }
            let hasOutputs = header.state.outcome.outputs.map(machine.work.hasOutputs) ?? false
            if hasOutputs, let outputs = header.state.outcome.outputs { machine.work.keep(outputs, of: id) }
            let age = machine.work.ends[id].map { Span(nanoseconds: max(0, wallClock - $0)) } ?? .zero
            deliver(
                machine,
                .job(
                    .restore(
                        header, plan: plan, done: done, blobs: storedBlobs, hasOutputs: hasOutputs,
                        finishedFor: header.isLive ? .zero : age)))
            if let outputs = machine.work.outputsByJob[id] {
                let published = machine.work.publishedRuns[id].flatMap(PublishedRun.init)
                deliver(machine, .job(.outputsFound(id, outputs.sorted(), published)))
            }
            if let plan, let deaths = machine.work.deaths[plan.digest] {
                deliver(machine, .job(.restoreCrashes(id, plan: plan.digest, deaths)))
            }
        }
    }

    /// Performs an action that the node's job logic asked for.
    func perform(_ action: JobAction, of machine: Machine) {
        checks.checkAction(action, by: machine, self)
        switch action {
        case .persist(let header, let source, let age):
            machine.work.ends[header.id] = header.isLive ? nil : wallClock - age.nanoseconds
            persist(header, from: source, machine)
        case .persistResults(let id, let plan, let results):
            if machine.canWrite(.journal) { machine.work.done[plan, default: []] += results }
            checks.checkDigests(results, of: plan, self)
            chargeCoordinator(machine, forTasks: results.count, of: id)
        case .plan(let id, let run, let engine, let isolated, let met):
            plan(id, run, engine, isolated: isolated, met: met, machine)
        case .prepareStage(let id, let origin): prepare(stage: origin, as: id, machine)
        case .fetchPlan(let id, let digest, _): fetch(digest, id, machine)
        case .start(let id, let task, let plan, let isolated):
            start(task, id, plan, isolated: isolated, machine)
        case .pull(let id, let plan, let result, let from): pull(result, id, plan, from, machine)
        case .discard(_, let plan, let task): discard(task, plan, machine)
        case .assemble(let id, let run, let assembly): assemble(id, run, assembly, machine)
        case .assemblePartition(let origin, let order): assemble(order, as: origin, machine)
        case .replicateOutputs(let id, let outputs, let sources, let asker):
            copyOutputs(outputs, id, from: sources, for: asker, machine)
        case .checkOutputs(let id, let question): checkOutputs(id, question, machine)
        case .removeOutputs(let id, let outputs): removeOutputs(outputs, of: id, machine)
        case .keepContents(let header, let nodes): keepContents(header, from: nodes, machine)
        case .prepareSheet(let id, let sheet, let plan, let node):
            prepare(sheet, as: id, plan: plan, from: node, machine)
        case .drained: drained(machine)
        case .acknowledged(let id, _, let copies):
            checks.acknowledgedReplicas[id] = max(checks.acknowledgedReplicas[id] ?? 0, copies)
        case .changed(let header): checks.headerChanged(header, by: machine, self)
        case .conflict(let id, let task, let a, let b):
            checks.fail("S6", "job \(id): task \(task) has the digests \(a) and \(b)", time)
        case .erase(let header): erase(header, machine)
        case .answered(_, let number, _): requests.answered(number)
        case .stop(let id, let task): stop(task, id, machine)
        case .send, .exchange, .rumour, .pin, .refused, .progress, .drop: break
        }
    }

    /// Plans a job, after trying every 0.5 s for up to 15 minutes to fetch its request from any node.
    private func plan(
        _ id: JobID, _ run: RunID, _ engine: Digest, isolated: Bool, met: [JobHeader]? = nil,
        _ machine: Machine,
        retriesLeft: Int = 1800
    ) {
        guard let request = machine.node.jobs?.jobTable[id]?.request else { return }
        let number = Workload.number(of: request)
        scheduleWork(machine, after: .milliseconds(50)) { world, machine in
            guard world.find(on: machine, { $0.requests.contains(request) }) != nil else {
                if retriesLeft == 0 {
                    let reason = "no live node has the request; hand it in again"
                    return world.deliver(machine, .job(.planFailed(id, run, reason: reason)))
                }
                return world.scheduleWork(machine, after: .milliseconds(500)) {
                    $0.plan(id, run, engine, isolated: isolated, $1, retriesLeft: retriesLeft - 1)
                }
            }
            guard world.checks.options.jobs.indices.contains(number) else { return }
            // The plan cannot be stored, so planning is repeated unless another node has taken the job over.
            guard machine.diskFaults[.journal] == nil else {
                return world.scheduleWork(machine, after: .seconds(2)) { world, machine in
                    if machine.node.jobs?.coordinators[id] != nil {
                        world.plan(id, run, engine, isolated: isolated, machine)
                    }
                }
            }
            let job = world.checks.options.jobs[number]
            guard job.memory <= machine.memory else {
                return world.deliver(
                    machine, .job(.planNeedsMemory(id, run, bytes: job.memory, reason: "its model is large")))
            }
            if world.dies(
                in: .planning, ofJob: number, isolated: isolated, machine,
                .childDied(id, run, reason: "planning crashed"))
            {
                return
            }
            if let event = world.needs(of: id, run, job, engine, met: met, machine) {
                return world.deliver(machine, .job(event))
            }
            let providers = job.inputsAt.map { [world.machines[$0 % world.machines.count].identity.id] } ?? []
            let plan = job.plan(of: request, engine: engine, inputHolders: providers)
            (world.plans[plan.digest], world.jobsByPlan[plan.digest]) = (plan, id)
            machine.work.requests.insert(request)
            machine.work.plans.insert(plan.digest)
            world.spend(world.planningSeconds(of: job), on: machine) {
                $0.deliver(machine, .job(.planned(id, run, plan)))
            }
        }
    }

    /// Returns this machine or a reachable one whose disk satisfies `has`.
    func find(on machine: Machine, _ has: (WorkDisk) -> Bool) -> Machine? {
        if has(machine.work) { return machine }
        return machines.first { has($0.work) && reaches($0, from: machine) }
    }

    /// Returns whether bulk data can be had from a machine. It also begins to open the link for that data,
    /// from which the nodes learn whether they can dial each other.
    func reaches(_ other: Machine, from machine: Machine) -> Bool {
        guard other.isRunning, time >= other.stalledUntil else { return false }
        guard testsConnections, other !== machine else {
            return network.carriesTCP(machine.index, other.index)
        }
        if server(other.identity.id, of: machine) == nil {
            openBulkLink(to: other.identity.id, from: machine) { _, _ in }
        }
        return canOpenBulkLink(to: other, from: machine)
    }

    func discard(_ task: TaskID, _ plan: Digest, _ machine: Machine) {
        guard let result = machine.work.blobs[plan]?.removeValue(forKey: task) else { return }
        machine.work.corrupt.remove(result.digest)
        machine.work.knownCorrupt[result.digest] = nil
    }

    private func persist(_ header: JobHeader, from source: NodeID?, _ machine: Machine) {
        if let source {
            let host = reachableMachine(source, from: machine)
            let lacksRequest = !machine.work.requests.contains(header.request)
            let lacking = header.termState.plan.flatMap { machine.work.plans.contains($0) ? nil : $0 }
            let hasRequest = host?.work.requests.contains(header.request) ?? false
            let hasPlan = lacking.map { host?.work.plans.contains($0) ?? false } ?? true
            guard !lacksRequest || hasRequest, hasPlan else {
                return scheduleWork(machine, after: .milliseconds(200)) { world, machine in
                    world.deliver(machine, .job(.persistFailed(header, reason: "its content cannot be had")))
                }
            }
            machine.work.requests.insert(header.request)
            if let lacking { machine.work.plans.insert(lacking) }
        }
        scheduleWork(machine, after: VirtualDisk.writeSpan) { world, machine in
            world.write(to: .journal, on: machine) { world, succeeded in
                guard succeeded else {
                    return world.deliver(
                        machine, .job(.persistFailed(header, reason: "cannot write the journal")))
                }
                let old = machine.work.headers[header.id]
                machine.work.headers[header.id] = old?.merged(with: header) ?? header
                world.checks.recordStoredHeader(header, on: machine)
                let plan = header.termState.plan.flatMap {
                    machine.work.plans.contains($0) ? world.plans[$0] : nil
                }
                world.deliver(machine, .job(.persisted(header, plan: plan)))
            }
        }
    }

    /// The machine that runs a node, if bulk data can be had from it.
    func reachableMachine(_ id: NodeID, from machine: Machine) -> Machine? {
        let hosts = machines.filter { $0.identity.id == id && reaches($0, from: machine) }
        guard hosts.count > 1 else { return hosts.first }
        // Of a node and its clone, the connection goes to the one whose address the caller knows.
        let address = machine.node.membership.table.rows.first { $0.id == id }?.record.claim.address
        return hosts.first { $0.index == address.flatMap(Machine.index(of:)) } ?? hosts.first
    }

    private func fetch(_ digest: Digest, _ id: JobID, _ machine: Machine) {
        scheduleWork(machine, after: .milliseconds(50)) { world, machine in
            guard let plan = world.plans[digest] else { return }
            guard world.find(on: machine, { $0.plans.contains(digest) }) != nil else {
                return world.scheduleWork(machine, after: .milliseconds(500)) { $0.fetch(digest, id, $1) }
            }
            machine.work.plans.insert(digest)
            let blobs = machine.work.blobs[digest] ?? [:]
            let storedBlobs = blobs.values.sorted { $0.task < $1.task }
            world.deliver(machine, .job(.planKnown(id, plan, blobs: storedBlobs)))
        }
    }

    private func pull(
        _ result: TaskResult, _ id: JobID, _ plan: Digest, _ from: [NodeID], _ machine: Machine
    ) {
        let source = from.lazy.compactMap { self.reachableMachine($0, from: machine) }.first {
            $0.canRead(.cache) && $0.work.blobs[plan]?[result.task] != nil
        }
        let bytes = virtualTask(VirtualExecutor.Key(plan: plan, task: result.task)).resultBytes
        guard let source, let first = from.first else {
            return giveUp(on: from, machine) { world, machine in
                guard let first = from.first else { return }
                world.deliver(machine, .job(.pulled(id, plan: plan, result, from: first, .unreachable)))
            }
        }
        let index = machine.index
        let generation = machine.generation
        let peer = source.identity.id
        transfer(bytes, from: source, to: machine, uses: [\.store]) { world, succeeded in
            let machine = world.machines[index]
            guard machine.isRunning, machine.generation == generation else { return }
            guard succeeded, source.work.blobs[plan]?[result.task] != nil else {
                let gone = JobEvent.pulled(
                    id, plan: plan, result, from: succeeded ? peer : first, .unreachable)
                return world.deliver(machine, .job(gone))
            }
            if source.work.corrupt.contains(result.digest) {
                source.work.knownCorrupt[result.digest, default: []].insert(machine.identity.id)
                return world.deliver(machine, .job(.pulled(id, plan: plan, result, from: peer, .mismatch)))
            }
            if !machine.canWrite(.cache) {
                return world.deliver(machine, .job(.pulled(id, plan: plan, result, from: peer, .unreachable)))
            }
            machine.work.blobs[plan, default: [:]][result.task] = result
            world.deliver(machine, .job(.pulled(id, plan: plan, result, from: peer, .held)))
        }
    }

}

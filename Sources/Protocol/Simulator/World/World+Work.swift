import Cluster

// Simulates running tasks: each fetches its inputs, waits for a core, computes, and yields a blob. A node
// with more tasks than cores reads the inputs of one while it computes another, as the real engine does.

extension World {
    /// Returns the simulated costs of a planned task.
    func virtualTask(_ key: VirtualExecutor.Key) -> VirtualTask {
        checks.options.jobs[Workload.number(of: key.plan)].tasks[position(of: key)]
    }

    /// Returns a task's index in its workload, counted across all sheets.
    private func position(of key: VirtualExecutor.Key) -> Int {
        let job = checks.options.jobs[Workload.number(of: key.plan)]
        return job.positions(sheet: Workload.sheet(of: key.plan)).lowerBound + key.task.index
    }

    func start(_ task: TaskID, _ id: JobID, _ plan: Digest, isolated: Bool, _ machine: Machine) {
        let key = VirtualExecutor.Key(plan: plan, task: task)
        checks.taskRuns += 1
        if plans[plan]?.tasks[task.index].memory ?? 0 > machine.memory {
            checks.fail("S11", "node \(machine.identity.id) starts task \(task) without its memory", time)
        }
        if let python = plans[plan]?.python, python != checks.options.pythons[machine.index] {
            checks.fail("S11", "node \(machine.identity.id) starts task \(task) without its Python", time)
        }
        machine.executor.starts += 1
        let startNumber = machine.executor.starts
        machine.executor.executions[key] = VirtualExecutor.Execution(
            number: startNumber, job: id, isolated: isolated)
        machine.work.runningTasks.insert(key)
        meter.started(key, id, of: plans[plan]?.count ?? 0, on: machine, among: machines, time)
        scheduleProgress(key, startNumber, machine, 1)
        guard let provider = inputProvider(plan), provider !== machine else {
            return inputsArrived(key, startNumber, machine)
        }
        let index = machine.index
        let generation = machine.generation
        transfer(virtualTask(key).inputBytes, from: provider, to: machine) { world, succeeded in
            let machine = world.machines[index]
            guard machine.isRunning, machine.generation == generation,
                machine.executor.executions[key]?.number == startNumber
            else { return }
            if succeeded { return world.inputsArrived(key, startNumber, machine) }
            world.drop(key, machine)
            world.deliver(
                machine, .job(.failed(id, plan: plan, task, .input(reason: "the scenes cannot be read"))))
        }
    }

    /// Returns the machine that stores a job's scenes, or nil if every machine has them.
    private func inputProvider(_ plan: Digest) -> Machine? {
        checks.options.jobs[Workload.number(of: plan)].inputsAt.map { machines[$0 % machines.count] }
    }

    private func inputsArrived(_ key: VirtualExecutor.Key, _ startNumber: Int, _ machine: Machine) {
        let name = TaskName(job: Workload.number(of: key.plan), task: position(of: key))
        if case .blocks(let until) = taskFaults[name], time < until.nanoseconds {
            return block(
                key, startNumber, machine, for: Span(nanoseconds: until.nanoseconds - time) + .seconds(3))
        }
        machine.executor.executions[key]?.state = .waiting
        machine.executor.waiting.append(key)
        compute(machine)
    }

    /// Simulates a hung read, which the runtime notices after two seconds.
    private func block(_ key: VirtualExecutor.Key, _ startNumber: Int, _ machine: Machine, for span: Span) {
        machine.executor.executions[key]?.isHanging = true
        for (delay, reason) in [
            (.seconds(2), JobReason("waiting for a disk", code: .waitingForRead)), (span, JobReason.none),
        ] {
            scheduleWork(machine, after: delay) { world, machine in
                guard let execution = machine.executor.executions[key], execution.number == startNumber else {
                    return
                }
                if reason.isEmpty {
                    machine.executor.executions[key]?.isHanging = false
                    world.scheduleProgress(key, startNumber, machine, 1)
                    world.inputsArrived(key, startNumber, machine)
                }
                world.checks.observed.slotsChanged[machine.index] = world.time
                world.deliver(machine, .job(.taskWaits(execution.job, key.task, reason)))
            }
        }
    }

    /// Gives free cores to tasks that wait for one.
    func compute(_ machine: Machine) {
        while machine.executor.computing < machine.executor.cores, !machine.executor.pendingSteps.isEmpty {
            let step = machine.executor.pendingSteps.removeFirst()
            machine.executor.computing += 1
            scheduleWork(machine, after: .seconds(step.seconds * machine.secondsPerCost)) { world, machine in
                machine.executor.computing -= 1
                step.done()
                world.compute(machine)
            }
        }
        while machine.executor.computing < machine.executor.cores, !machine.executor.waiting.isEmpty {
            let key = machine.executor.waiting.removeFirst()
            guard let execution = machine.executor.executions[key] else { continue }
            machine.executor.computing += 1
            busy += 1
            machine.executor.executions[key]?.state = .computing(since: time)
            let span = Span.seconds(max(0.001, virtualTask(key).seconds * machine.secondsPerCost))
            let end = taskEnd(key, isolated: execution.isolated, on: machine)
            if end == .never {
                machine.executor.executions[key]?.isHanging = true
                continue
            }
            scheduleWork(machine, after: span) { world, machine in
                guard machine.executor.executions[key]?.number == execution.number else { return }
                world.computed(key, execution.job, end, machine)
            }
        }
    }

    /// Reports progress each second, as a real worker does when bytes arrive or rows are done.
    private func scheduleProgress(
        _ key: VirtualExecutor.Key, _ startNumber: Int, _ machine: Machine, _ count: UInt32
    ) {
        scheduleWork(machine, after: .seconds(1)) { world, machine in
            guard let execution = machine.executor.executions[key], execution.number == startNumber,
                !execution.isHanging
            else { return }
            world.deliver(machine, .job(.progressed(execution.job, key.task, to: count)))
            world.scheduleProgress(key, startNumber, machine, count + 1)
        }
    }

    private func computed(_ key: VirtualExecutor.Key, _ id: JobID, _ end: TaskEnd, _ machine: Machine) {
        if end == .death { return self.end(machine, isCrash: false, back: .seconds(2)) }
        guard machine.diskFaults[.cache] != .hung else {
            let number = machine.executor.executions[key]?.number
            machine.executor.executions[key]?.isHanging = true
            return write(to: .cache, on: machine) { world, _ in
                if machine.executor.executions[key]?.number == number {
                    world.computed(key, id, end, machine)
                }
            }
        }
        let hasRoom = machine.canWrite(.cache)
        drop(key, machine, isDone: hasRoom && end.givesBlob)
        if case .failure(let kind) = end {
            return deliver(machine, .job(.failed(id, plan: key.plan, key.task, kind)))
        }
        guard hasRoom else { return deliver(machine, .job(.foundNoRoom(id, key.task))) }
        var result = Workload.result(key.plan, key.task)
        if changedSources.contains(id) { result = TaskResult(task: key.task, digest: Digest(0, 0, 1, 1)) }
        machine.work.blobs[key.plan, default: [:]][key.task] = result
        machine.work.corrupt.remove(result.digest)
        machine.work.knownCorrupt[result.digest] = nil
        if end == .corruptBlob { machine.work.corrupt.insert(result.digest) }
        if testsConnections {
            deliver(
                machine, .job(.resultSized(id, plan: key.plan, key.task, bytes: virtualTask(key).resultBytes))
            )
        }
        deliver(machine, .job(.finished(id, plan: key.plan, result)))
    }

    /// Stops a task that the node has cancelled.
    func stop(_ task: TaskID, _ id: JobID, _ machine: Machine) {
        let stopped = machine.executor.executions.filter { $0.key.task == task && $0.value.job == id }.keys
        for key in stopped.sorted(by: { $0.plan < $1.plan }) { drop(key, machine) }
    }

    /// Removes a running task and gives its core to the next one.
    private func drop(_ key: VirtualExecutor.Key, _ machine: Machine, isDone: Bool = false) {
        guard let execution = machine.executor.executions.removeValue(forKey: key) else { return }
        machine.executor.waiting.removeAll { $0 == key }
        machine.work.runningTasks.remove(key)
        if case .computing(let since) = execution.state {
            machine.executor.computing -= 1
            busy -= 1
            meter.computed(key, for: time - since, on: machine, isDone: isDone, time)
        }
        compute(machine)
    }
}

extension World {
    /// Decides the outcome of a task that starts now, and uses up one occurrence of its fault.
    func taskEnd(_ key: VirtualExecutor.Key, isolated: Bool, on machine: Machine) -> TaskEnd {
        let name = TaskName(job: Workload.number(of: key.plan), task: position(of: key))
        switch taskFaults[name] {
        case .hangs(let times) where times > 0:
            taskFaults[name] = .hangs(times - 1)
            return .never
        case .isPoison: return .failure(.error(reason: "no band has data"))
        case .failsOn(machine.index): return .failure(.error(reason: "cannot read a block"))
        case .lacksInput(let until) where time < until.nanoseconds:
            return .failure(.input(reason: "503 from the archive"))
        case .crashes(let times) where times > 0:
            taskFaults[name] = .crashes(times - 1)
            return isolated ? .failure(.error(reason: "its process died")) : .death
        case .corruptsBlob(let times) where times > 0:
            taskFaults[name] = .corruptsBlob(times - 1)
            return .corruptBlob
        case .hangs, .failsOn, .lacksInput, .crashes, .corruptsBlob, .blocks, .killsPlanning, .killsAssembly,
            nil:
            return .blob
        }
    }
}

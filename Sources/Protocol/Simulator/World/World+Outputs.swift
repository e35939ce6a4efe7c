import Cluster

// Simulates assembling task results into output files, and replicating those files to other nodes.

extension World {
    func assemble(_ id: JobID, _ run: RunID, _ assembly: Assembly, _ machine: Machine) {
        guard let plan = plans[assembly.plan] else { preconditionFailure("no plan \(assembly.plan)") }
        let wanted = assembly.partitions.isEmpty ? plan.all.subtracting(assembly.missing) : TaskSet()
        let blobs = machine.work.blobs[plan.digest] ?? [:]
        for task in wanted.tasks where blobs[task] == nil && !machine.executor.hasLostCache {
            return checks.fail("S5", "node \(machine.identity.id) assembles \(id) without \(task)", time)
        }
        sendDeferredRequests(id)
        if dies(
            in: .assembling, ofJob: Workload.number(of: plan.digest), isolated: assembly.isIsolated, machine,
            .childDied(id, run, reason: "assembly crashed"))
        {
            return
        }
        let corruptTasks = wanted.tasks.filter {
            blobs[$0].map { machine.work.corrupt.contains($0.digest) } ?? true
        }
        let children = (assembly.partitions + assembly.sheets.filter(\.isComplete)).compactMap(
            \.state.outcome.outputs)
        let canRead = children.allSatisfy { outputs in
            machines.contains { $0.canServe(outputs) && ($0 === machine || reaches($0, from: machine)) }
        }
        guard corruptTasks.isEmpty, !machine.disk.isFull, canRead, machine.canRead(.cache) else {
            return scheduleWork(machine, after: .milliseconds(100)) { world, machine in
                for task in corruptTasks {
                    world.discard(task, plan.digest, machine)
                    world.deliver(machine, .job(.lostBlob(id, plan: plan.digest, task)))
                }
                world.deliver(machine, .job(.assemblyFailed(id, run, reason: "cannot read or write a file")))
            }
        }
        let bytes = plan.resultBytes(wanted)
        let outputs = checks.recordOutputs(plan, assembly, blobs: blobs.mapValues(\.digest), bytes: bytes)
        write([(machine, bytes)], on: machine) { world, _ in
            guard machine.diskFaults[.mosaics] == nil else {
                return world.deliver(machine, .job(.assemblyFailed(id, run, reason: "cannot write a file")))
            }
            machine.keep(outputs, of: id)
            world.deliver(machine, .job(.assembled(id, run, outputs: outputs, bytes: bytes)))
        }
    }

    func assemble(_ order: PartitionOrder, as origin: ChildOrigin, _ machine: Machine) {
        guard let plan = plans[order.plan] else { preconditionFailure("no plan \(order.plan)") }
        var death = PartitionFailure(reason: "assembly crashed")
        death.isFatal = true
        if dies(
            in: .assembling, ofJob: Workload.number(of: plan.digest), isolated: order.isIsolated, machine,
            .partitionFailed(origin, death))
        {
            return
        }
        let partition = plan.partitions[order.number - 1]
        var failure = PartitionFailure(reason: "cannot read a result, or write a file")
        var blobs = [TaskID: Digest]()
        var counts = [Int: Int]()
        for task in partition.tasks.subtracting(order.missing).tasks {
            let providers = order.sources.filter { $0.value.contains(task) }.keys.sorted().map {
                $0 == machine.identity.id ? machine : reachableMachine($0, from: machine)
            }.map { $0?.canRead(.cache) == true ? $0 : nil }
            let source = ([machine] + providers.compactMap(\.self)).first { host in
                host.work.blobs[order.plan]?[task].map { !host.work.corrupt.contains($0.digest) } ?? false
            }
            if let source {
                blobs[task] = source.work.blobs[order.plan]?[task]?.digest
                counts[source.index, default: 0] += 1
            } else if providers.contains(where: { $0 == nil }) {
                failure.unreachable.insert(task)
            } else {
                failure.lost.insert(task)
            }
        }
        let canRead =
            failure.lost.isEmpty && failure.unreachable.isEmpty
            && find(on: machine) { $0.has(order.plan) } != nil
        let parts = counts.sorted(by: <).map { (machines[$0], partition.bytes / partition.tasks.count * $1) }
        write(canRead ? parts : [], on: machine) { world, succeeded in
            guard canRead, succeeded, machine.canWrite(.mosaics) else {
                return world.deliver(machine, .job(.partitionFailed(origin, failure)))
            }
            let outputs = world.checks.recordOutputs(order, of: plan, blobs: blobs)
            machine.work.plans.insert(order.plan)
            machine.keep(outputs, of: origin.partitionID(outputs: outputs))
            world.deliver(machine, .job(.partitionAssembled(origin, outputs: outputs)))
        }
    }

    func copyOutputs(
        _ outputs: Digest, _ id: JobID, from sources: [NodeID], for asker: NodeID, _ machine: Machine
    ) {
        guard machine.executor.copying.insert(outputs).inserted else { return }
        func end(_ world: World, _ succeeded: Bool) {
            machine.executor.copying.remove(outputs)
            if succeeded { machine.keep(outputs, of: id) }
            world.deliver(
                machine,
                .job(
                    succeeded
                        ? .outputsStored(id, outputs: outputs)
                        : .outputsNotStored(id, outputs: outputs, asker: asker)))
        }
        guard
            let host = sources.lazy.compactMap({ self.reachableMachine($0, from: machine) }).first(where: {
                $0.canServe(outputs)
            })
        else { return giveUp(on: sources, machine) { world, _ in end(world, false) } }
        let generation = machine.generation
        transfer(checks.observed.outputs[outputs]?.bytes ?? 0, from: host, to: machine, uses: [\.store]) {
            world, succeeded in
            guard machine.isRunning, machine.generation == generation else { return }
            guard host.work.damagedOutputs[outputs] == nil else {
                // The source refuses to send a damaged chunk, and checks its replica.
                if host.isRunning {
                    world.scheduleWork(host, after: .zero) { _ = $0.verify(outputs, on: $1) }
                }
                return end(world, false)
            }
            succeeded ? world.write(to: .mosaics, on: machine, end) : end(world, false)
        }
    }

    /// Streams results from their machines into files, after the assemblies that came before.
    private func write(
        _ parts: [(source: Machine, bytes: Int)], on machine: Machine, _ done: @escaping (World, Bool) -> Void
    ) {
        let generation = machine.generation
        var left = parts.count + 1
        var allSucceeded = true
        func arrived(_ world: World, _ succeeded: Bool) {
            left = left - 1
            allSucceeded = allSucceeded && succeeded
            guard left == 0, machine.isRunning, machine.generation == generation else { return }
            world.write(to: .mosaics, on: machine) { world, _ in
                _ = machine.executor.assemblies.removeFirst()
                machine.executor.assemblies.first?()
                done(world, allSucceeded)
            }
        }
        // Disk speed is modelled only if network bandwidth is.
        let bytes = bulk.capacity == nil ? 0 : parts.reduce(0) { $0 + $1.bytes }
        let span = Span.milliseconds(200) + .seconds(Double(bytes) / VirtualDisk.bytesPerSecond)
        machine.executor.assemblies.append { [unowned world = self] in
            world.scheduleWork(machine, after: span) { world, _ in arrived(world, true) }
            for part in parts {
                world.transfer(
                    part.bytes, from: part.source, to: machine, uses: [\.assemble, \.store], arrived)
            }
        }
        if machine.executor.assemblies.count == 1 { machine.executor.assemblies[0]() }
    }
}

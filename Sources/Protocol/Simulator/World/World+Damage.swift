import Cluster

// Simulates damaged replicas, and how their nodes find and repair them (Replicas.md, Damaged copies). There
// is no background check, so damage stays hidden until the protocol has the replica read.

extension World {
    /// Destroys a running node's replica of a job's outputs, unless it is the last one.
    func damage(_ id: JobID, on machine: Machine) {
        guard machine.isRunning, let outputs = machine.node.jobs?.jobTable[id]?.files?.outputs,
            machine.work.outputsByJob[id]?.contains(outputs) == true,
            machines.contains(where: { $0 !== machine && $0.isRunning && $0.work.hasOutputs(outputs) })
        else { return }
        lose(outputs, of: id, on: machine)
    }

    /// Damages a replica of a job or of one of its parts, unless it is the last intact one.
    func damageSilently(_ id: JobID, pick: UInt64) {
        guard let table = machines.first(where: \.isRunning)?.node.jobs?.jobTable, let job = table[id],
            case let parts = ([job] + table.children(of: id)).compactMap(\.files?.outputs), !parts.isEmpty
        else { return }
        let outputs = parts[Int(pick / 64 % UInt64(parts.count))]
        let intact = machines.filter { $0.isRunning && $0.hasIntact(outputs) }
        if intact.count > 1 { intact[Int(pick % 64) % intact.count].work.damagedOutputs[outputs] = time }
    }

    /// Checks a replica for another node. Release 0.7.0 does not read it for a drain.
    func checkOutputs(_ id: JobID, _ question: ReplicaQuestion, _ machine: Machine) {
        scheduleWork(machine, after: VirtualDisk.writeSpan) { world, machine in
            var isRead = true
            if case .drain = question.purpose, machine.protocolNumber < 8 { isRead = false }
            guard machine.canServe(question.name), !isRead || world.verify(question.name, on: machine) else {
                return
            }
            world.deliver(machine, .job(.outputsChecked(id, question)))
        }
    }

    /// Reads a replica, and repairs it from another if need be. Returns whether it is intact afterwards.
    func verify(_ outputs: Digest, on machine: Machine) -> Bool {
        guard machine.work.damagedOutputs[outputs] != nil else { return true }
        guard machine.diskFaults[.mosaics] == nil else { return false }
        let hasSource = machines.contains {
            $0.canServe(outputs) && $0.hasIntact(outputs) && reaches($0, from: machine)
        }
        machine.work.damagedOutputs[outputs] = nil
        if hasSource, machine.canWrite(.mosaics) { return true }
        for id in machine.work.outputsByJob.filter({ $1.contains(outputs) }).keys.sorted() {
            lose(outputs, of: id, on: machine)
        }
        return false
    }

    private func lose(_ outputs: Digest, of id: JobID, on machine: Machine) {
        checks.observed.lastDiskLoss = time
        checks.observed.lastDisturbance = time
        machine.work.remove(outputs, of: id)
        if machine.isRunning { deliver(machine, .job(.outputsLost(id, outputs: outputs))) }
    }
}

extension Machine {
    /// Returns whether the outputs are on the disk, and undamaged.
    func hasIntact(_ outputs: Digest) -> Bool {
        work.hasOutputs(outputs) && work.damagedOutputs[outputs] == nil
    }
}

import Cluster

// Checks what users rely on once a job has finished: the answer to "can I lose a node now?" is true, a result
// stays finished, and it has exactly two replicas (S18, S19, L12 and L13 in Invariants.md). The checks look
// at the disks, and take from the job tables only which files users would get.

extension Checks {
    /// The nanoseconds without a fault after which all nodes must know the truth: a suspicion of 20 s, and a
    /// comparison of job tables.
    private static let answerSettlingTime: Int64 = 35_000_000_000

    /// Checks S18 on one node and L12 on all, once the cluster has settled.
    func checkSettledResults(_ world: World) {
        guard sweeps % 4 == 0, world.time - observed.lastDisturbance > Self.answerSettlingTime,
            isConnected(world, loss: 0.05), world.messageFaults.isEmpty, divergence(world) == nil,
            case let running = admittedMachines(world), !running.isEmpty, tablesAgree(running)
        else { return }
        if let hidden = hiddenResult(running) { return fail("L12", hidden, world.time) }
        let asked = running[sweeps / 4 % running.count]
        guard asked.node.failureRisk.canLoseNode, let table = asked.node.jobs?.jobTable,
            let needed = soleReplica(table, running) ?? soleWorker(table, running, world)
        else { return }
        fail("S18", "node \(asked.identity.id) says that any node may fail, but \(needed)", world.time)
    }

    private func tablesAgree(_ running: [Machine]) -> Bool {
        let rumours = running.map { machine in
            let table = machine.node.jobs?.jobTable
            return jobIDs.map { table?[$0]?.rumour }
        }
        return rumours.allSatisfy { $0 == rumours[0] }
    }

    /// Describes a finished file that is on one sound disk. Parts with equal keys can replace each other.
    private func soleReplica(_ table: JobTable, _ running: [Machine]) -> String? {
        for header in table.all where header.origin == nil {
            guard let outputs = header.files?.outputs else { continue }
            let used = observed.outputs[outputs]?.children ?? []
            let children = table.children(of: header.id)
            let parts = children.filter { $0.files?.outputs.map(used.contains) == true }.map { part in
                children.filter { $0.origin?.key == part.origin?.key }.compactMap(\.files?.outputs)
            }
            for variants in [[outputs]] + parts {
                let holders = running.filter {
                    $0.diskFaults[.mosaics] == nil && variants.contains(where: $0.work.hasOutputs)
                }
                if holders.count == 1, knows(holders[0], variants, in: [header] + children) {
                    return "only \(holders[0].identity.id) has files of job \(header.id)"
                }
            }
        }
        return nil
    }

    /// A disk may hold files without the header of their job, which its node then knows nothing of.
    private func knows(_ machine: Machine, _ outputs: [Digest], in headers: [JobHeader]) -> Bool {
        headers.contains { header in outputs.contains { machine.node.jobs?.stores($0, of: header.id) == true }
        }
    }

    /// Describes a running job that depends on one node.
    private func soleWorker(_ table: JobTable, _ running: [Machine], _ world: World) -> String? {
        for header in table.all where header.isLive && header.origin == nil {
            guard let plan = header.termState.plan.flatMap({ world.plans[$0] }) else {
                return "job \(header.id) has no plan yet"
            }
            let able = running.count { machine in
                DiskFolder.allCases.allSatisfy(machine.canWrite) && machine.memory >= plan.largestMemory
                    && Workload.engine(machine.engine) == plan.fingerprint
                    && (plan.python == nil || plan.python == options.pythons[machine.index])
            }
            if able < 2 { return "only \(able) node can run job \(header.id)" }
            if let provider = plan.inputProviders.first {
                return "only \(provider) has scenes of job \(header.id)"
            }
        }
        return nil
    }

    /// L12: describes a job that is not complete, although all files of a complete run are on sound disks.
    func hiddenResult(_ running: [Machine]) -> String? {
        let sound = running.filter { $0.diskFaults.isEmpty && !$0.disk.isFull }
        for machine in sound {
            for (id, stored) in machine.work.publishedRuns.sorted(by: { $0.key < $1.key }) {
                guard stored.isComplete, let outputs = stored.files?.outputs, let jobs = machine.node.jobs,
                    machine.work.outputsByJob[id]?.contains(outputs) == true, let header = jobs.jobTable[id],
                    !header.isComplete, !header.isDeleted, jobs.coordinators[id]?.isStored != false
                else { continue }
                let children = jobs.jobTable.children(of: id)
                let isWhole = observed.outputs[outputs]?.children.allSatisfy { part in
                    sound.contains { knows($0, [part], in: children) }
                }
                if isWhole == true || !header.isLive && header.files?.outputs == nil {
                    return "node \(machine.identity.id) has job \(id), which is \(header.state.outcome)"
                }
            }
        }
        return nil
    }

    /// L13: describes a result that does not have exactly two replicas, or one on a lone node.
    func wrongReplicaCount(_ running: [Machine]) -> String? {
        let staying = running.filter { !$0.node.isDraining }
        let regular = staying.contains { !$0.isGuest } ? staying.filter { !$0.isGuest } : []
        guard let jobs = regular.first?.node.jobs else { return nil }
        for header in jobs.jobTable.all {
            guard let outputs = header.files?.outputs, !jobs.jobTable.isSuperseded(header, in: jobs.view)
            else {
                continue
            }
            let holders = regular.filter {
                $0.work.outputsByJob[header.id]?.contains(outputs) == true
                    && !$0.executor.unknownOutputs.contains(header.id)
            }
            if !holders.isEmpty, holders.count != min(2, regular.count) {
                let nodes = holders.map(\.identity.id)
                return "job \(header.id) has replicas on \(nodes), and lists \(header.outputReplicas)"
            }
        }
        return nil
    }

    /// S19: when a node deletes a surplus replica, two other disks have the files. The check is skipped after
    /// a recent disk loss, which may have destroyed a confirmed replica.
    func checkTrim(_ outputs: Digest, of id: JobID, _ machine: Machine, _ world: World) {
        guard disturbedIdentities.isEmpty,
            observed.lastDiskLoss.map({ world.time - $0 > 10_000_000_000 }) ?? true
        else { return }
        let asked = world.time - 10_000_000_000
        checkIntactCopy(of: outputs, leaving: machine, among: world.machines, askedAt: asked, world)
        let others = world.machines.count {
            $0 !== machine && ($0.work.hasOutputs(outputs) || $0.work.isDeleted(id))
        }
        if others < 2 {
            fail(
                "S19", "node \(machine.identity.id) deletes job \(id), which \(others) other disk has",
                world.time)
        }
    }
}

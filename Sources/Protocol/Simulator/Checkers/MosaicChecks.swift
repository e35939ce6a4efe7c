import Cluster

// Checks that finished mosaics stay complete, deleted jobs are erased, and drained nodes leave without data
// loss (S15, S20 and L9 to L11 in Invariants.md).

extension Checks {
    /// The IDs of submitted jobs and of the child jobs that render their sheets.
    var jobIDs: [JobID] { options.jobs.indices.map(Workload.id) + observed.children }

    /// S15: a leaving node does not have the last replica of any file. The check is skipped after a rollback
    /// or a recent disk loss, which may have destroyed a confirmed replica.
    func checkLeaving(_ machine: Machine, _ world: World) {
        guard disturbedIdentities.isEmpty, let jobs = machine.node.jobs else { return }
        let others = world.machines.filter { $0 !== machine && !observed.drained.contains($0.identity.id) }
        observed.drained.insert(machine.identity.id)
        guard observed.lastDiskLoss.map({ world.time - $0 > 60_000_000_000 }) ?? true else { return }
        for header in jobs.jobTable.all {
            guard let files = header.files, let outputs = files.outputs, machine.work.hasOutputs(outputs),
                !observed.deletions.contains(header.origin?.parent ?? header.id),
                !others.contains(where: { $0.work.isDeleted(header.id) })
            else { continue }
            let began = observed.drainBegan[machine.index] ?? 0
            checkIntactCopy(of: outputs, leaving: machine, among: others, askedAt: began, world)
            let storedContents = files.contents.filter(machine.work.has)
            if !others.contains(where: {
                $0.work.hasOutputs(outputs) && storedContents.allSatisfy($0.work.has)
            }) {
                fail("S15", "node \(machine.identity.id) leaves with the mosaic of \(header.id)", world.time)
            }
        }
    }

    /// S20: a node gives up an intact replica only if another is intact, or was when it began to ask.
    func checkIntactCopy(
        of outputs: Digest, leaving machine: Machine, among others: [Machine], askedAt: Int64, _ world: World
    ) {
        let holders = others.filter { $0 !== machine && $0.work.hasOutputs(outputs) }
        guard machine.hasIntact(outputs), !holders.isEmpty,
            holders.allSatisfy({ $0.work.damagedOutputs[outputs] ?? .max < askedAt })
        else { return }
        fail("S20", "node \(machine.identity.id) gives up the last intact replica of \(outputs)", world.time)
    }

    /// Returns the unmet invariant if a finished job lacks files, a deleted job has some, or a drain is
    /// stuck.
    func unmetFileInvariant(_ world: World) -> (invariant: String, what: String)? {
        let running = admittedMachines(world)
        for machine in running {
            guard let jobs = machine.node.jobs else { continue }
            for header in jobs.jobTable.all {
                if let what = leftovers(of: header, on: machine, jobs.jobTable) {
                    return ("L10", "node \(machine.identity.id) keeps \(what) of deleted job \(header.id)")
                }
                if let what = missingPart(of: header, on: machine, running, world) {
                    return ("L9", "node \(machine.identity.id), job \(header.id): \(what)")
                }
            }
        }
        guard let drainingMachine = running.first(where: \.node.isDraining),
            running.contains(where: { !$0.node.isDraining && !$0.isGuest })
        else { return nil }
        let duties = drainingMachine.node.jobs?.duties
        return ("L11", "node \(drainingMachine.identity.id) does not leave: \(duties.map { "\($0)" } ?? "")")
    }

    private func leftovers(of header: JobHeader, on machine: Machine, _ jobTable: JobTable) -> String? {
        guard header.isDeleted else { return nil }
        if !jobTable.children(of: header.id).isEmpty { return "children" }
        return machine.work.outputsByJob[header.id] == nil ? nil : "outputs"
    }

    /// Returns what a replica node lacks of a job. Files that no running machine has cannot be repaired.
    private func missingPart(of header: JobHeader, on machine: Machine, _ running: [Machine], _ world: World)
        -> String?
    {
        guard let files = header.files, header.outputReplicas.contains(machine.identity.id) else {
            return nil
        }
        let lacking = files.contents.first { content in
            !machine.work.has(content) && running.contains { $0.work.has(content) }
        }
        if let lacking { return "it lacks content \(lacking)" }
        guard header.isComplete, header.origin == nil, let plan = files.plan.flatMap({ world.plans[$0] }),
            let jobTable = machine.node.jobs?.jobTable, header.state.author == header.term
        else { return nil }
        let sheets = jobTable.children(.sheet, of: header.id)
        for sheet in plan.sheets
        where !sheets.contains(where: { $0.isComplete && $0.origin?.key == .sheet(sheet.key) }) {
            // The sheet's header may be on disks that are or were down.
            let isKnown = sheets.contains { $0.origin?.key == .sheet(sheet.key) }
            if isKnown && !observed.completeSheets.contains(sheet.key)
                || observed.lostJobs.isEmpty && !isKnown
            {
                return "it is complete without sheet \(sheet.number)"
            }
        }
        return nil
    }
}

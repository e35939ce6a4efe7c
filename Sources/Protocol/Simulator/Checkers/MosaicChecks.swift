import Cluster

// S15, L9, L10 and L11: what is finished stays whole, and what is deleted goes.

extension Checks {
    /// The jobs of users, and those that make their sheets.
    var jobIDs: [JobID] { options.jobs.indices.map(Workload.id) + watch.sheets }

    /// S15: a node that leaves was not the last with anything. Disks that were lost or rolled back a moment
    /// ago may have taken a promise with them.
    func checkLeaving(_ machine: Machine, _ world: World) {
        guard disturbedIdentities.isEmpty, let jobs = machine.node.jobs else { return }
        let others = world.machines.filter { $0 !== machine && !watch.drained.contains($0.identity.id) }
        watch.drained.insert(machine.identity.id)
        guard watch.diskLost.map({ world.time - $0 > 60_000_000_000 }) ?? true else { return }
        for header in jobs.book.all {
            guard let files = header.files, let outputs = files.outputs, machine.work.hasOutputs(outputs),
                !watch.deletions.contains(header.sheet?.whole ?? header.id),
                !others.contains(where: { $0.work.isDeleted(header.id) })
            else { continue }
            let own = files.contents.filter(machine.work.has)
            if !others.contains(where: { $0.work.hasOutputs(outputs) && own.allSatisfy($0.work.has) }) {
                fail("S15", "node \(machine.identity.id) leaves with the mosaic of \(header.id)", world.time)
            }
        }
    }

    /// What still keeps finished jobs from being whole, deleted ones from being gone, or a node from leaving.
    func unsettledFiles(_ world: World) -> (invariant: String, what: String)? {
        let running = counted(world)
        for machine in running {
            guard let jobs = machine.node.jobs else { continue }
            for header in jobs.book.all {
                if let what = remains(of: header, on: machine, jobs.book) {
                    return ("L10", "node \(machine.identity.id) keeps \(what) of deleted job \(header.id)")
                }
                if let what = lack(of: header, on: machine, running, world) {
                    return ("L9", "node \(machine.identity.id), job \(header.id): \(what)")
                }
            }
        }
        guard let leaver = running.first(where: \.node.isDraining),
            running.contains(where: { !$0.node.isDraining && !$0.isGuest })
        else { return nil }
        let duties = leaver.node.jobs?.duties(now: leaver.local(world.time))
        return ("L11", "node \(leaver.identity.id) does not leave: \(duties.map { "\($0)" } ?? "")")
    }

    private func remains(of header: JobHeader, on machine: Machine, _ book: JobTable) -> String? {
        guard header.isDeleted else { return nil }
        if !book.sheets(of: header.id).isEmpty { return "sheets" }
        return machine.work.outputsByJob[header.id] == nil ? nil : "outputs"
    }

    /// Why a holder could not serve a job whole. What no running machine has, nobody can mend.
    private func lack(of header: JobHeader, on machine: Machine, _ running: [Machine], _ world: World)
        -> String?
    {
        guard let files = header.files, header.outputHolders.contains(machine.identity.id) else { return nil }
        let lacking = files.contents.first { content in
            !machine.work.has(content) && running.contains { $0.work.has(content) }
        }
        if let lacking { return "it lacks content \(lacking)" }
        guard header.isComplete, header.sheet == nil, let plan = files.plan.flatMap({ world.plans[$0] }),
            let book = machine.node.jobs?.book, header.state.author == header.term
        else { return nil }
        let sheets = book.sheets(of: header.id)
        for sheet in plan.sheets
        where !sheets.contains(where: { $0.isComplete && $0.sheet?.key == sheet.key }) {
            // Its header may be on disks that are down, or were.
            let isKnown = sheets.contains { $0.sheet?.key == sheet.key }
            if isKnown && !watch.completeSheets.contains(sheet.key) || watch.lost.isEmpty && !isKnown {
                return "it is complete without sheet \(sheet.number)"
            }
        }
        return nil
    }
}

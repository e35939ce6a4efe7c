import Cluster

// What a shell does so that nothing finished is lost: it keeps contents, prepares sheets, and leaves.

extension World {
    /// Gets request and plan from those of the nodes that can be reached.
    func keepContents(_ header: JobHeader, from nodes: [NodeID], _ machine: Machine) {
        work(machine, after: .milliseconds(5)) { world, machine in
            guard let files = header.files else { return }
            let lacking = files.contents.filter { !machine.work.has($0) }
            let mayWrite = !lacking.isEmpty && !machine.disk.isFull && !machine.work.isDeleted(header.id)
            let hosts = mayWrite ? nodes.compactMap { world.holder($0, from: machine) } : []
            for content in lacking where hosts.contains(where: { $0.work.has(content) }) {
                if content == files.request {
                    machine.work.requests.insert(content)
                } else {
                    machine.work.plans.insert(content)
                }
            }
            let missing = lacking.filter { !machine.work.has($0) }
            world.deliver(machine, .job(.contentsKept(header.id, files, missing: missing)))
        }
    }

    /// Makes the request of a sheet, if the plan of its whole can be had.
    func prepare(_ sheet: SheetOrigin, as id: JobID, plan: Digest, from node: NodeID, _ machine: Machine) {
        work(machine, after: .milliseconds(20)) { world, machine in
            let hasPlan = world.find(on: machine) { $0.has(plan) } != nil
            guard hasPlan, !machine.disk.isFull, !machine.work.isDeleted(sheet.whole) else { return }
            let request = Workload.request(Workload.number(of: plan), sheet: sheet.number, as: id)
            machine.work.requests.insert(request)
            world.deliver(machine, .job(.sheetPrepared(id, sheet, title: "sheet", request: request)))
        }
    }

    /// A deleted job leaves its header alone; on a full disk that has to wait.
    func erase(_ header: JobHeader, _ machine: Machine) {
        work(machine, after: machine.disk.isFull ? .seconds(5) : VirtualDisk.writeSpan) { world, machine in
            guard !machine.disk.isFull else { return world.erase(header, machine) }
            if !machine.work.isDeleted(header.id) { machine.work.ends[header.id] = world.calendar }
            machine.work.headers[header.id] = header
            machine.work.requests.remove(header.request)
            machine.work.outputsByJob[header.id] = nil
            for plan in machine.work.plans where world.planOwners[plan] == header.id {
                machine.work.plans.remove(plan)
                (machine.work.blobs[plan], machine.work.done[plan]) = (nil, nil)
            }
        }
    }

    /// A running holder finds its copy of a job's outputs damaged beyond repair. The last whole one is
    /// spared.
    func damage(_ id: JobID, on machine: Machine) {
        guard machine.isRunning, let outputs = machine.node.jobs?.book[id]?.files?.outputs,
            machine.work.outputsByJob[id]?.contains(outputs) == true,
            machines.contains(where: { $0 !== machine && $0.isRunning && $0.work.hasOutputs(outputs) })
        else { return }
        checks.watch.diskLost = time
        machine.work.outputsByJob[id]?.remove(outputs)
        deliver(machine, .job(.outputsLost(id, outputs: outputs)))
    }

    // MARK: Time

    /// The time on the wall, in nanoseconds.
    var calendar: Int64 { time + skipped }

    /// All processes end, so many days pass, and they start again. Machines that are down stay so.
    func pass(days: Int) {
        let running = machines.filter(\.isRunning)
        for machine in running { kill(machine) }
        skipped = min(
            skipped + Span.seconds(Double(days) * 86_400).nanoseconds, Span.seconds(1e9).nanoseconds)
        for machine in running { startProcess(machine) }
    }

    // MARK: Operators

    /// An operator drains a node, or calls that off.
    func drain(_ machine: Machine, _ order: DrainOrder, isReplaced: Bool = false) {
        guard machine.isRunning, machine.node.membership.isRunning, !checks.options.jobs.isEmpty else {
            return
        }
        machine.isReplaced = isReplaced
        deliver(machine, .job(.drain(order)))
    }

    /// The node has handed everything on. Its shell takes a moment to end.
    func drained(_ machine: Machine) {
        work(machine, after: .milliseconds(50)) { world, machine in
            world.strike(.farewell(machine.index, .left))
            guard machine.isReplaced else { return }
            let identity = machine.identity
            world.afterwards(.seconds(3)) { world in
                if world.machines[machine.index].identity == identity {
                    world.strike(.replace(machine.index))
                }
            }
        }
    }

    /// The machine is gone with its disk, and an empty one takes its address.
    func replace(_ machine: Machine) {
        crash(machine)
        checks.abandoned(machine.identity)
        checks.finished.remove(machine.index)
        machine.identity = makeIdentity()
        (machine.disk, machine.work, machine.workImage) = (
            VirtualDisk(keys: machine.disk.keys), WorkDisk(), nil
        )
        (machine.hostIsUp, machine.isReplaced) = (true, false)
        startProcess(machine)
    }

    /// An operator removes a dead member at another node.
    func remove(_ dead: Machine, at machine: Machine) {
        guard machine.isRunning, machine.node.membership.table[dead.identity.id]?.standing == .dead else {
            return
        }
        checks.abandoned(dead.identity)
        deliver(machine, .remove(dead.identity.id))
    }
}

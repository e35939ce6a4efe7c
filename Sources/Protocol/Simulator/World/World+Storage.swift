import Cluster

// Simulates how nodes store jobs over time: replicating requests and plans, preparing sheets, erasing deleted
// jobs, and draining or replacing machines.

extension World {
    /// Fetches a job's request and plan from any of `nodes` that is reachable.
    func keepContents(_ header: JobHeader, from nodes: [NodeID], _ machine: Machine) {
        scheduleWork(machine, after: .milliseconds(5)) { world, machine in
            guard let files = header.files else { return }
            let lacking = files.contents.filter { !machine.work.has($0) }
            let mayWrite =
                !lacking.isEmpty && machine.canWrite(.journal) && !machine.work.isDeleted(header.id)
            let hosts = mayWrite ? nodes.compactMap { world.reachableMachine($0, from: machine) } : []
            for content in lacking where hosts.contains(where: { $0.work.has(content) }) {
                if content == files.request {
                    machine.work.requests.insert(content)
                } else {
                    machine.work.plans.insert(content)
                }
            }
            if machine.canWrite(.mosaics) { machine.work.keepBesideOutputs(header) }
            let missing = lacking.filter { !machine.work.has($0) }
            world.deliver(machine, .job(.contentsKept(header.id, files, missing: missing)))
        }
    }

    /// Creates the request of a sheet, if the plan of its parent job is available.
    func prepare(_ sheet: ChildOrigin, as id: JobID, plan: Digest, from node: NodeID, _ machine: Machine) {
        scheduleWork(machine, after: .milliseconds(20)) { world, machine in
            let hasPlan = world.find(on: machine) { $0.has(plan) } != nil
            guard hasPlan, machine.canWrite(.journal), !machine.work.isDeleted(sheet.parent) else { return }
            let request = Workload.request(Workload.number(of: plan), sheet: sheet.number, as: id)
            machine.work.requests.insert(request)
            world.deliver(machine, .job(.childPrepared(id, sheet, title: "sheet", request: request)))
        }
    }

    /// Erases all of a deleted job but its header. On a full disk, this is retried later.
    func erase(_ header: JobHeader, _ machine: Machine) {
        scheduleWork(machine, after: machine.canWrite(.journal) ? VirtualDisk.writeSpan : .seconds(5)) {
            world, machine in
            guard machine.canWrite(.journal) else { return world.erase(header, machine) }
            if !machine.work.isDeleted(header.id) { machine.work.ends[header.id] = world.wallClock }
            machine.work.headers[header.id] = header
            // A partition has the request of its job.
            let parent = header.origin.flatMap { machine.node.jobs?.jobTable[$0.parent] }
            if parent?.isDeleted != false || parent?.request != header.request {
                machine.work.requests.remove(header.request)
            }
            machine.work.outputsByJob[header.id] = nil
            machine.work.publishedRuns[header.id] = nil
            for plan in machine.work.plans where world.jobsByPlan[plan] == header.id {
                machine.work.plans.remove(plan)
                (machine.work.blobs[plan], machine.work.done[plan]) = (nil, nil)
            }
        }
    }

    // MARK: Time

    /// The wall-clock time in nanoseconds.
    var wallClock: Int64 { time + skipped }

    /// Ends all processes and restarts them after `days`. Machines that are down stay down.
    func pass(days: Int) {
        let running = machines.filter(\.isRunning)
        for machine in running { kill(machine) }
        skipped = min(
            skipped + Span.seconds(Double(days) * 86_400).nanoseconds, Span.seconds(1e9).nanoseconds)
        for machine in running { startProcess(machine) }
    }

    // MARK: Operators

    /// Starts or cancels the drain of a node.
    func drain(_ machine: Machine, _ order: DrainOrder, isReplaced: Bool = false) {
        guard machine.isRunning, machine.node.membership.isRunning, !checks.options.jobs.isEmpty else {
            return
        }
        machine.isReplaced = isReplaced
        if !machine.node.isDraining { checks.observed.drainBegan[machine.index] = time }
        deliver(machine, .job(.drain(order)))
    }

    /// Shuts a drained node down after a short delay.
    func drained(_ machine: Machine) {
        scheduleWork(machine, after: .milliseconds(50)) { world, machine in
            world.inject(.farewell(machine.index, .left))
            guard machine.isReplaced else { return }
            let identity = machine.identity
            world.afterwards(.seconds(3)) { world in
                if world.machines[machine.index].identity == identity {
                    world.inject(.replace(machine.index))
                }
            }
        }
    }

    /// The machine is gone with its disk, and an empty one takes its address.
    func replace(_ machine: Machine) {
        crash(machine)
        checks.recordRemoval(machine.identity)
        checks.retiredMachines.remove(machine.index)
        machine.identity = makeIdentity()
        machine.disk = VirtualDisk(keys: machine.disk.keys)
        machine.work = WorkDisk()
        machine.workSnapshot = nil
        machine.hostIsUp = true
        machine.isReplaced = false
        machine.diskFaults = [:]
        startProcess(machine)
    }

    /// An operator removes a dead member at another node.
    func remove(_ dead: Machine, at machine: Machine) {
        guard machine.isRunning, machine.node.membership.table[dead.identity.id]?.status == .dead else {
            return
        }
        checks.recordRemoval(dead.identity)
        deliver(machine, .remove(dead.identity.id))
    }
}

import Cluster

/// Injects faults into the simulated processes, disks and network.
extension World {
    func inject(_ fault: Fault) {
        checks.faultInjected(fault, time)
        switch fault {
        case .network(let conditions): network.conditions = conditions
        case .crash(let index): crash(machines[index])
        case .kill(let index): kill(machines[index])
        case .killAfterEffects(let index, let count): machines[index].killAfterEffects = count
        case .start(let index):
            machines[index].hostIsUp = true
            startProcess(machines[index])
        case .farewell(let index, let farewell):
            guard machines[index].isRunning else { return }
            machines[index].isLeaving = true
            checks.recordFarewell(machines[index], farewell)
            deliver(machines[index], .shutDown(farewell))
        case .stall(let index, let span): stall(machines[index], span)
        case .starve(let index, let times): starve(machines[index], times)
        case .partition(let groups):
            for index in machines.indices {
                network.ports[index].group = index < groups.count ? groups[index] : 0
            }
        case .oneWay(let index, let mute, let deaf):
            network.ports[index].mute = mute
            network.ports[index].deaf = deaf
        case .block(let index, let udp, let tcp):
            network.ports[index].blocksUDP = udp
            network.ports[index].blocksTCP = tcp
        case .topology(let fault): changeTopology(fault)
        case .keys(let index, let request):
            if machines[index].isRunning { deliver(machines[index], .keys(request)) }
        case .deny(let index, let by, let key):
            guard machines[by].isRunning else { return }
            let request = KeyRequest.deny(
                machines[index].identity.id, newKey: key, secret: [UInt8(key.bits & 0xFF)])
            deliver(machines[by], .keys(request))
        case .diskFull(let index, let full): setFull(machines[index], full)
        case .diskFault(let index, let folder, let fault):
            setDiskFault(fault, in: folder, of: machines[index])
        case .drift(let index, let share): machines[index].drift = share
        case .hostile(let index, let seed): beHostile(to: machines[index], seed: seed)
        case .clone, .move, .newKey, .takeSnapshot, .rollBack: injectIdentityFault(fault)
        default: injectJobFault(fault)
        }
    }

    func stall(_ machine: Machine, _ span: Span) {
        guard machine.isRunning else { return }
        machine.wasDisturbed = true
        let begin = max(machine.stalledUntil, time)
        machine.stalledUntil = max(begin, time + span.nanoseconds)
        checks.recordStall(machine, for: machine.stalledUntil - begin)
        queue.push(.wake, at: machine.stalledUntil, machine.index)
    }

    private func changeTopology(_ fault: TopologyFault) {
        switch fault {
        case .firewall(let index, let firewall): network.topology.firewalls[index] = firewall
        case .path(let one, let other, let fault): network.topology.setFault(fault, between: one, and: other)
        case .slowLink(let link): network.topology.slowLink = link
        case .newAddress(let index):
            machines[index].changeAddress()
            for link in machines[index].links.values { links[link].isSevered = true }
        }
    }

    /// Injects a fault that copies, moves, replaces or rolls back a node's identity.
    private func injectIdentityFault(_ fault: Fault) {
        switch fault {
        case .clone(let index):
            let copy = copyMachine(machines[index])
            checks.recordCloneOrRollback(copy.identity)
            startProcess(copy)
        case .move(let index):
            let old = machines[index]
            guard old.isRunning else { return }
            kill(old)
            let copy = copyMachine(old)
            checks.recordMove(old)
            startProcess(copy)
        case .newKey(let index):
            let machine = machines[index]
            kill(machine)
            checks.recordRemoval(machine.identity)
            machine.identity = makeIdentity()
            machine.disk = VirtualDisk(keys: machine.disk.keys)
            machine.disk.isFaulty = machine.diskFaults[.journal] != nil
            startProcess(machine)
        case .takeSnapshot(let index):
            machines[index].disk.takeSnapshot()
            machines[index].workSnapshot = machines[index].work
        case .rollBack(let index):
            let machine = machines[index]
            kill(machine)
            if machine.disk.rollBack() { checks.recordCloneOrRollback(machine.identity) }
            if let image = machine.workSnapshot { machine.work = image }
            startProcess(machine)
        default: preconditionFailure("\(fault) is not about identity")
        }
    }

    private func copyMachine(_ original: Machine) -> Machine {
        let copy = Machine(
            index: machines.count, identity: original.identity, keys: original.disk.keys, node: original.node)
        copy.disk = original.disk
        copy.disk.isFaulty = false
        copy.clockOffset = original.clockOffset
        copy.work = original.work
        copy.engine = original.engine
        copy.isGuest = original.isGuest
        machines.append(copy)
        bulk.ports.append(BulkTraffic.Port())
        // The copy inherits no network blocks, because the schedule lifts them only from the original.
        let port = network.ports[original.index]
        network.ports.append(VirtualNetwork.Port(group: port.group, release: port.release))
        checks.recordMachine(copy)
        return copy
    }
}

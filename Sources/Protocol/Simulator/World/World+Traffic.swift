import Cluster

// Simulates UDP datagrams, connection attempts (dials) and TCP links between machines.

extension World {
    /// Returns the machine that has an address now.
    func host(at address: Address) -> Machine? {
        guard let index = Machine.index(of: address), index < machines.count,
            machines[index].address == address
        else { return nil }
        return machines[index]
    }

    /// Draws the nanoseconds that a TCP segment takes from one machine to another.
    private func segmentDelay(from: Int, to: Int) -> Int64 {
        network.segmentDelay() + network.topology.delay(from: from, to: to, at: time)
    }

    // MARK: Datagrams

    func send(_ datagram: Datagram, from machine: Machine, to address: Address) {
        let size = datagram.encodedSize
        machine.datagramBytes += size
        checks.checkSent(datagram, size, by: machine, self)
        guard let to = host(at: address)?.index else { return }
        network.topology.noteDatagram(from: machine.index, to: to, at: time)
        guard network.carriesUDP(machine.index, to) else { return }
        let conditions = network.conditions
        var datagram = datagram
        var copies = 1
        if !messageFaults.isEmpty { (datagram, copies) = applyMessageFaults(datagram) }
        if conditions.loss > 0, network.generator.chance(conditions.loss) { copies -= 1 }
        if conditions.duplicates > 0, network.generator.chance(conditions.duplicates) { copies += 1 }
        let packet = Packet(
            datagram: datagram, from: machine.index, to: to, key: machine.keys.keyInUse, replayOf: nil)
        let delay = network.topology.delay(from: machine.index, to: to, at: time)
        for _ in 0..<max(0, copies) {
            queue.push(.datagram, at: time + delay + network.packetDelay(), packets.put(packet))
        }
    }

    /// Signatures are verified only once a fault has forged a record.
    private var verifiesSignatures: Bool {
        areRecordsForged && !configuration.fault.isInjected.forgeryAccepted
    }

    func arrived(_ packet: Packet) {
        let machine = machines[packet.to]
        guard machine.isRunning, network.carriesUDP(packet.from, packet.to) else { return }
        guard network.topology.admitsDatagram(from: packet.from, to: packet.to, at: time) else { return }
        guard machine.keys[packet.key]?.state == .installed else { return }
        if verifiesSignatures, !isGenuine(packet.datagram) { return }
        if let generation = packet.replayOf, generation == machine.generation, time >= machine.stalledUntil {
            checks.prepareReplayCheck(machine)
            deliver(machine, .datagram(packet.datagram, from: machines[packet.from].address))
            checks.checkReplay(machine, self)
            return
        }
        deliver(machine, .datagram(packet.datagram, from: machines[packet.from].address))
        if network.conditions.replayed > 0, network.generator.chance(network.conditions.replayed) {
            let again = Packet(
                datagram: packet.datagram, from: packet.from, to: packet.to, key: packet.key,
                replayOf: machine.generation)
            queue.push(
                .datagram, at: time + Int64(network.generator.below(20_000_000_000)), packets.put(again))
        }
    }

    /// Gives every node the records of all, as if a table had just arrived.
    func completeTables() {
        let running = machines.filter { $0.isRunning }
        let records = running.compactMap { $0.node.membership.record }
        let entries = records.map { TableEntry(record: $0, version: $0.version, status: .alive) }
        for (position, machine) in running.enumerated() where running.count > 1 {
            let sender = running[(position + 1) % running.count]
            guard let record = sender.node.membership.record else { continue }
            let greeting = Datagram(
                sender: sender.identity.id, start: sender.start, target: machine.identity.id,
                message: .gossip,
                rumours: [.alive(record)])
            deliver(machine, .datagram(greeting, from: sender.address))
            deliver(
                machine, .frame(.entries(entries, wanted: []), from: sender.identity.id, start: sender.start))
        }
    }

    // MARK: Dials

    func dial(_ target: DialTarget, from machine: Machine) {
        guard let to = host(at: target.address)?.index else {
            scheduleInput(.dialFailed(target, .timedOut), on: machine, at: time + VirtualNetwork.connectLimit)
            return
        }
        let dial = Dial(
            from: machine.index, generation: machine.generation, target: target, to: to, began: time)
        queue.push(.dial, at: time + segmentDelay(from: machine.index, to: to), dials.put(dial))
    }

    func dialArrived(_ dial: Dial) {
        let (caller, host) = (machines[dial.from], machines[dial.to])
        guard caller.generation == dial.generation, caller.isRunning else { return }
        let limit = dial.began + VirtualNetwork.connectLimit
        let answer = time + segmentDelay(from: dial.to, to: dial.from)
        if network.carriesTCP(dial.from, dial.to),
            let failure = network.topology.dialFailure(from: dial.from, to: dial.to)
        {
            let end = failure == .refused ? answer : max(limit, time)
            return scheduleInput(.dialFailed(dial.target, failure), on: caller, at: end)
        }
        guard network.carriesTCP(dial.from, dial.to), host.hostIsUp, answer < limit,
            host.stalledUntil < limit
        else {
            return scheduleInput(.dialFailed(dial.target, .timedOut), on: caller, at: max(limit, time))
        }
        guard host.isRunning else {
            return scheduleInput(.dialFailed(dial.target, .refused), on: caller, at: answer)
        }
        if host === caller {
            return scheduleInput(.dialFailed(dial.target, .ourselves), on: caller, at: answer)
        }
        if host.identity.id == caller.identity.id {
            return scheduleInput(.dialFailed(dial.target, .otherStart), on: caller, at: answer)
        }
        guard admits(caller, host) else {
            return scheduleInput(.dialFailed(dial.target, .timedOut), on: caller, at: max(limit, time))
        }
        if case .member(let id, _) = dial.target, id != host.identity.id {
            return scheduleInput(.dialFailed(dial.target, .timedOut), on: caller, at: answer)
        }
        guard network.topology.fault(between: dial.from, and: dial.to) != .dropsLargePackets else {
            let end = answer + VirtualNetwork.handshakeLimit
            return scheduleInput(.dialFailed(dial.target, .stalled), on: caller, at: end)
        }
        let established = answer + segmentDelay(from: dial.from, to: dial.to)
        connect(caller, host, dial.target, at: max(established, host.stalledUntil))
    }

    /// Returns whether a handshake succeeds: both sides need a common key, and the caller must not be banned.
    /// A key from before a ban (`narrowed`) admits only earlier members (LinksAndKeys.md, Denying a node).
    func admits(_ caller: Machine, _ host: Machine) -> Bool {
        if host.keys.isDenied(caller.identity.id), !configuration.fault.isInjected.deniedLetIn {
            return false
        }
        for key in caller.keys.keys where key.state < .retired {
            switch host.keys[key.id]?.state {
            case .installed?: return true
            case .narrowed?:
                let isRemembered = host.disk.peers[caller.identity.id] != nil
                if isRemembered || host.node.membership.table[caller.identity.id] != nil { return true }
            case .retired?, nil: break
            }
        }
        return false
    }

    private func connect(_ caller: Machine, _ host: Machine, _ target: DialTarget, at moment: Int64) {
        let (a, b) = (caller.identity.id, host.identity.id)
        retireLink(of: caller, forOneTo: host, at: moment)
        retireLink(of: host, forOneTo: caller, at: moment)
        let link = links.count
        links.append(
            Link(
                machines: (caller.index, host.index), generations: (caller.generation, host.generation),
                ids: (a, b), starts: (caller.start, host.start), since: moment, lastArrival: (moment, moment))
        )
        caller.links[b] = link
        host.links[a] = link
        scheduleInput(.linkUp(b, host.start, seenAt: host.address, target: target), on: caller, at: moment)
        scheduleInput(.linkUp(a, caller.start, seenAt: caller.address, target: nil), on: host, at: moment)
    }

    /// Ends the link that a new one replaces. If it leads to another machine with the same key, as after
    /// cloning, that machine gets no new link, and so it is told.
    private func retireLink(of machine: Machine, forOneTo peer: Machine, at moment: Int64) {
        guard let old = machine.links[peer.identity.id], links[old].isUp else { return }
        links[old].isUp = false
        let ends = links[old].machines
        let other = machines[ends.0 == machine.index ? ends.1 : ends.0]
        guard other !== peer, other.links[machine.identity.id] == old else { return }
        other.links[machine.identity.id] = nil
        scheduleInput(.linkLost(machine.identity.id, .closed), on: other, at: max(moment, links[old].since))
    }

    // MARK: Links

    func send(_ frame: Frame, from machine: Machine, to peer: NodeID) {
        guard let link = machine.links[peer], links[link].isUp else { return }
        let size = frame.encodedSize
        machine.frameBytes += size
        checks.checkSent(frame, size, by: machine, to: peer, self)
        let copies = messageFaults.isEmpty ? 1 : copies(of: frame)
        for _ in 0..<copies { enqueue(.frame(frame), on: link, from: machine) }
    }

    func closeLink(of machine: Machine, to peer: NodeID) {
        guard let link = machine.links.removeValue(forKey: peer), links[link].isUp else { return }
        enqueue(.goodbye, on: link, from: machine)
        // This may be a newer link that the machine has not been told of yet.
        scheduleInput(.linkLost(peer, .closed), on: machine, at: max(time, links[link].since))
    }

    private func enqueue(_ item: Link.Item, on link: Int, from machine: Machine) {
        let ends = links[link].machines
        if ends.0 == machine.index {
            let moment = max(time + segmentDelay(from: ends.0, to: ends.1), links[link].lastArrival.0)
            links[link].lastArrival.0 = moment
            links[link].queues.0.append((moment, item))
            if !links[link].pumping.0 {
                links[link].pumping.0 = true
                queue.push(.pump, at: moment, link, 0)
            }
        } else {
            let moment = max(time + segmentDelay(from: ends.1, to: ends.0), links[link].lastArrival.1)
            links[link].lastArrival.1 = moment
            links[link].queues.1.append((moment, item))
            if !links[link].pumping.1 {
                links[link].pumping.1 = true
                queue.push(.pump, at: moment, link, 1)
            }
        }
    }

    /// Delivers the next frame in one direction, unless the path blocks it or the receiving process is gone.
    func pump(_ link: Int, direction: Int) {
        let isFromCaller = direction == 0
        guard links[link].isUp else { return }
        let connection = links[link]
        let (from, to) = isFromCaller ? connection.machines : (connection.machines.1, connection.machines.0)
        let generation = isFromCaller ? connection.generations.1 : connection.generations.0
        let receiver = machines[to]
        var isBlocked = connection.isSevered || !network.carriesTCP(from, to) || !receiver.hostIsUp
        if case .frame(let frame)? = (isFromCaller ? connection.queues.0 : connection.queues.1).first?.1 {
            isBlocked = isBlocked || network.topology.drops(frame, from: from, to: to)
        }
        if isBlocked {
            let since = min(isFromCaller ? connection.blockedSince.0 : connection.blockedSince.1, time)
            if isFromCaller { links[link].blockedSince.0 = since } else { links[link].blockedSince.1 = since }
            if time - since >= VirtualNetwork.linkTimeout { return breakLink(link) }
            return queue.push(.pump, at: time + 250_000_000, link, direction)
        }
        if isFromCaller { links[link].blockedSince.0 = .max } else { links[link].blockedSince.1 = .max }
        guard receiver.isRunning, receiver.generation == generation else { return breakLink(link) }
        let (_, item) = isFromCaller ? links[link].queues.0.removeFirst() : links[link].queues.1.removeFirst()
        let next = isFromCaller ? links[link].queues.0.first?.0 : links[link].queues.1.first?.0
        if let next {
            queue.push(.pump, at: max(next, time), link, direction)
        } else if isFromCaller {
            links[link].pumping.0 = false
        } else {
            links[link].pumping.1 = false
        }
        let sender = isFromCaller ? connection.ids.0 : connection.ids.1
        switch item {
        case .frame(let frame):
            // A node receives nothing on a link that it has closed.
            guard receiver.links[sender] == link else { return }
            if verifiesSignatures, !isGenuine(frame) { return breakLink(link) }
            deliver(
                receiver,
                .frame(frame, from: sender, start: isFromCaller ? connection.starts.0 : connection.starts.1))
        case .goodbye:
            links[link].isUp = false
            if receiver.links[sender] == link { receiver.links[sender] = nil }
            deliver(receiver, .linkLost(sender, .closed))
        }
    }

    /// Breaks a link without a goodbye. Each running side learns of it after one network delay.
    func breakLink(_ link: Int) {
        guard links[link].isUp else { return }
        links[link].isUp = false
        let connection = links[link]
        for (index, generation, peer) in [
            (connection.machines.0, connection.generations.0, connection.ids.1),
            (connection.machines.1, connection.generations.1, connection.ids.0),
        ] {
            let machine = machines[index]
            if machine.links[peer] == link { machine.links[peer] = nil }
            guard machine.isRunning, machine.generation == generation else { continue }
            scheduleInput(.linkLost(peer, .broken), on: machine, at: time + network.packetDelay())
        }
    }
}

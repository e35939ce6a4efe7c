import Cluster

// Checks the sizes and recipients of messages, and the bounds on a node's state (S11, S12 in Invariants.md).

extension Checks {
    /// S11: a datagram is within the size limit, and gossip never returns a node's alive record to it. A
    /// reply to an earlier process of the receiver carries the newer record on purpose.
    func checkSent(_ datagram: Datagram, _ size: Int, by machine: Machine, _ world: World) {
        guard options.checks else { return }
        let limit = world.configuration.datagramLimit
        if size > limit {
            fail(
                "S11", "node \(machine.identity.id) sends a datagram of \(size) bytes, above \(limit)",
                world.time)
        }
        guard datagram.message == .gossip else { return }
        for rumour in datagram.rumours where rumour.subject == datagram.target {
            guard case .alive(let record) = rumour, datagram.target != machine.identity.id else { continue }
            let receiver = runningAt[identities[datagram.target]?.number ?? 0] ?? nil
            if let receiver, world.machines[receiver].start == record.start {
                fail(
                    "S11", "node \(machine.identity.id) sends \(datagram.target) its own alive rumour",
                    world.time)
            }
        }
    }

    /// S11: a control frame holds at most 1 MiB plus one table bucket. S12: no frame goes to a banned node.
    func checkSent(_ frame: Frame, _ size: Int, by machine: Machine, to peer: NodeID, _ world: World) {
        guard options.checks else { return }
        if size > world.configuration.chunkLimit * 2 {
            fail("S11", "node \(machine.identity.id) sends a frame of \(size) bytes", world.time)
        }
        if case .job(let message) = frame { checkSent(message, by: machine, world) }
        if machine.node.membership.keys.table.isDenied(peer), machine.isRunning {
            fail("S12", "node \(machine.identity.id) sends a frame to \(peer), which it denied", world.time)
        }
    }

    /// Checks the bounds of S11 that are cheap enough to check after each step.
    func checkAfterStep(_ machine: Machine, _ world: World) {
        let relayed = machine.node.membership.relayedProbes
        if relayed > world.configuration.maxRelayed {
            fail("S11", "node \(machine.identity.id) relays \(relayed) probes", world.time)
        }
    }

    /// S11: a node's gossip queue, member table and suspicions are bounded.
    func checkBounds(_ machine: Machine, _ world: World) {
        let membership = machine.node.membership
        let configuration = world.configuration
        if membership.queuedRumours > 2 * membership.table.count + 65 {
            fail("S11", "node \(machine.identity.id) queues \(membership.queuedRumours) rumours", world.time)
        }
        if membership.table.count > configuration.maxMembers {
            fail("S11", "node \(machine.identity.id) holds \(membership.table.count) members", world.time)
        }
        if membership.suspicionCount != membership.table.count(.suspect) {
            fail(
                "S11",
                "node \(machine.identity.id): \(membership.suspicionCount) suspicions, "
                    + "\(membership.table.count(.suspect)) suspects", world.time)
        }
    }

    /// Compares member tables with the published changes each virtual second. In large clusters, each sweep
    /// covers a sixteenth of the nodes.
    func sweep(_ world: World) {
        guard options.checks else { return }
        sweeps += 1
        noteTopologyFaults(world)
        sweepJobs(world)
        for machine in world.machines where machine.isRunning {
            if world.machines.count > 64, machine.index % 16 != sweeps % 16 { continue }
            checkBounds(machine, world)
            checkRequests(world)
            for row in machine.node.membership.table.rows {
                func who() -> String { "node \(machine.identity.id) about \(row.id)" }
                guard let subject = identities[row.id]?.number else {
                    return fail("S2", "\(who()): nobody", world.time)
                }
                let last = publishedStatus(machine.index, subject)
                if last.status != row.status || last.version != row.version {
                    fail("S1", "\(who()): the row changed without being published", world.time)
                }
                if row.record.version > row.version {
                    return fail("S1", "\(who()): behind its record", world.time)
                }
            }
        }
    }

    /// L5 as a safety check: when a node puts a key into use, every member that it considers alive has it.
    func checkKeyChange(_ keys: KeyTable, by machine: Machine, _ world: World) {
        guard options.checks else { return }
        for key in keys.keys where key.state == .retired && knownAtRetirement[key.id] == nil {
            let table = machine.node.membership.table
            let members = table.rows.filter { $0.status != .left }.map(\.id)
            knownAtRetirement[key.id] = Set(members + [machine.identity.id])
        }
        // A decision is checked once, because a rolled-back node learns its own decisions again from others.
        let isNew = !usesSeen.contains(keys.use)
        if isNew { usesSeen.append(keys.use) }
        guard isNew, keys.use.author == machine.identity.id, keys.use.key != machine.keys.use.key else {
            return
        }
        guard keys.denied == machine.keys.denied else { return }
        for row in machine.node.membership.table.rows where row.status == .alive {
            if !row.record.keys.contains(keys.use.key) {
                fail("L5", "key \(keys.use.key) comes into use and \(row.id) lacks it", world.time)
            }
        }
    }
}

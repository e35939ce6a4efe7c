import Cluster

// Simulates how the runtime opens the links that carry bulk data, from whichever side can dial, and how it
// tests addresses and measures links. It applies only to runs in which nodes test their connections
// (`RunOptions.testsConnections`).

extension World {
    /// A peer that may be behind a firewall is asked to dial back if it has not answered a dial by this time.
    private static let dialBackDelay = Span.milliseconds(250)
    /// The pause while the peer has yet to open its control link.
    private static let routePause = Span.milliseconds(200)
    /// An attempt to get a bulk link fails after this time.
    private static let attemptTimeout = Span.seconds(10)
    /// A bulk link on which nothing arrives is given up after this time.
    private static let bulkSilence = Span.seconds(10)
    /// The bytes of all samples with which a slow link is measured.
    private static let sampleBytes = 1 << 20

    // MARK: Effects

    /// Dials a member, closes the connection, and reports the outcome.
    func test(_ address: Address, of id: NodeID, from machine: Machine) {
        dialBulk(id, at: address, from: machine) { world, failure in
            world.deliver(machine, .addressTested(address, of: id, failure))
        }
    }

    /// Opens a bulk link on which `server` serves the member that has asked for it.
    func dialBack(_ id: NodeID, at address: Address, from server: Machine) {
        dialBulk(id, at: address, from: server) { world, failure in
            if let failure { return world.deliver(server, .bulkDialFailed(id, failure)) }
            if let client = world.host(at: address) { world.linkOpened(server: server, client: client) }
        }
    }

    /// Measures the rate of downloads from a member. The samples take their turn on a slow link.
    func rateLink(to id: NodeID, from machine: Machine) {
        openBulkLink(to: id, from: machine) { world, _ in
            guard let server = world.server(id, of: machine) else {
                return world.deliver(machine, .job(.linkRated(id, nil)))
            }
            var measure = world.link(from: server, to: machine)
            if let slow = world.network.topology.slowLink(between: server.index, and: machine.index) {
                measure = LinkMeasure(roundTrip: slow.roundTrip, bytesPerSecond: Double(slow.bytesPerSecond))
            }
            let crossing = world.network.topology.carry(
                Self.sampleBytes, from: server.index, to: machine.index, at: world.time)
            world.scheduleWork(machine, after: measure.roundTrip * 3 + crossing) { [measure] in
                $0.deliver($1, .job(.linkRated(id, measure)))
            }
        }
    }

    // MARK: Bulk links

    /// Returns the machine that serves `client` on a bulk link to a node, if there is one that works.
    func server(_ id: NodeID, of client: Machine) -> Machine? {
        guard let link = client.executor.bulkLinks[id], case let server = machines[link.server],
            server.isRunning, server.generation == link.generation,
            link.addresses == (server.address, client.address),
            network.carriesTCP(client.index, server.index),
            network.topology.fault(between: client.index, and: server.index) == nil
        else { return nil }
        return server
    }

    /// Predicts whether `openBulkLink` succeeds.
    func canOpenBulkLink(to server: Machine, from client: Machine) -> Bool {
        func canDial(_ host: Machine, from caller: Machine) -> Bool {
            caller.node.membership.table[host.identity.id]?.record.claim.address == host.address
                && dialFailure(host.identity.id, at: host.address, from: caller) == nil
        }
        guard self.server(server.identity.id, of: client) !== server else { return true }
        switch client.node.membership.bulkRoute(to: server.identity.id) {
        case .dial(_, let mayDialBack):
            return canDial(server, from: client) || mayDialBack && canDial(client, from: server)
        case .dialBack: return canDial(client, from: server)
        case .later, .impossible: return false
        }
    }

    /// Gets a bulk link on which a node serves `client`, and later calls `done` with whether it is open.
    func openBulkLink(to id: NodeID, from client: Machine, _ done: @escaping (World, Bool) -> Void) {
        guard server(id, of: client) == nil else {
            return scheduleWork(client, after: .zero) { world, _ in done(world, true) }
        }
        let waiter: (Bool) -> Void = { [unowned self] in done(self, $0) }
        guard client.executor.bulkAttempts[id] == nil else {
            client.executor.bulkAttempts[id]?.waiters.append(waiter)
            return
        }
        bulkAttemptCount += 1
        let number = bulkAttemptCount
        client.executor.bulkAttempts[id] = VirtualExecutor.BulkAttempt(number: number, waiters: [waiter])
        // The end of a process resets its links, but a fault of the network only silences them.
        let isSilent = client.executor.bulkLinks.removeValue(forKey: id).map {
            machines[$0.server].isRunning && machines[$0.server].generation == $0.generation
        }
        let delay = isSilent == true ? Self.bulkSilence : .zero
        scheduleWork(client, after: delay) { $0.followRoute(to: id, from: $1, attempt: number) }
        scheduleWork(client, after: delay + Self.attemptTimeout) {
            $0.endAttempt(number, to: id, of: $1, isOpen: false)
        }
    }

    /// Calls `done` when a machine has found that it cannot get some data from any of `sources`.
    func giveUp(on sources: [NodeID], _ machine: Machine, _ done: @escaping (World, Machine) -> Void) {
        guard let awaited = sources.first(where: { machine.executor.bulkAttempts[$0] != nil }) else {
            return scheduleWork(machine, after: .milliseconds(5), done)
        }
        machine.executor.bulkAttempts[awaited]?.waiters.append { [unowned self, unowned machine] _ in
            scheduleWork(machine, after: .milliseconds(5), done)
        }
    }

    private func followRoute(to id: NodeID, from client: Machine, attempt: Int) {
        guard client.executor.bulkAttempts[id]?.number == attempt else { return }
        switch client.node.membership.bulkRoute(to: id) {
        case .dial(let address, let mayDialBack):
            dialBulk(id, at: address, from: client) { world, failure in
                if let failure {
                    world.deliver(client, .bulkDialFailed(id, failure))
                    if !mayDialBack { world.endAttempt(attempt, to: id, of: client, isOpen: false) }
                } else if let server = world.host(at: address) {
                    world.linkOpened(server: server, client: client)
                }
            }
            guard mayDialBack else { return }
            scheduleWork(client, after: Self.dialBackDelay) { world, client in
                guard client.executor.bulkAttempts[id]?.number == attempt else { return }
                world.send(.dialling(.dialBack), from: client, to: id)
            }
        case .dialBack: send(.dialling(.dialBack), from: client, to: id)
        case .later:
            scheduleWork(client, after: Self.routePause) {
                $0.followRoute(to: id, from: $1, attempt: attempt)
            }
        case .impossible: endAttempt(attempt, to: id, of: client, isOpen: false)
        }
    }

    private func linkOpened(server: Machine, client: Machine) {
        let id = server.identity.id
        guard client.isRunning else { return }
        client.executor.bulkLinks[id] = VirtualExecutor.OpenBulkLink(
            server: server.index, generation: server.generation, addresses: (server.address, client.address))
        guard let attempt = client.executor.bulkAttempts[id] else { return }
        endAttempt(attempt.number, to: id, of: client, isOpen: true)
    }

    private func endAttempt(_ number: Int, to id: NodeID, of client: Machine, isOpen: Bool) {
        guard let attempt = client.executor.bulkAttempts[id], attempt.number == number else { return }
        client.executor.bulkAttempts[id] = nil
        for waiter in attempt.waiters where client.isRunning { waiter(isOpen) }
    }

    // MARK: Dials

    /// Dials a bulk link, and calls `done` with the failure, or with nil once the peer has accepted it.
    private func dialBulk(
        _ id: NodeID, at address: Address, from caller: Machine,
        _ done: @escaping (World, DialFailure?) -> Void
    ) {
        let failure = dialFailure(id, at: address, from: caller)
        let host = host(at: address)
        let extra = host.map { 2 * network.topology.delay(from: caller.index, to: $0.index, at: time) } ?? 0
        let duration =
            switch failure {
            case .timedOut?: VirtualNetwork.connectLimit
            case .stalled?, .noLink?: VirtualNetwork.handshakeLimit
            case .refused?, .ourselves?, .otherStart?: roundTrip.nanoseconds + extra
            case nil: 2 * (roundTrip.nanoseconds + extra)
            }
        if failure == nil, let host {
            scheduleInput(.bulkLinkAccepted(caller.identity.id), on: host, at: time + duration)
        }
        scheduleWork(caller, after: Span(nanoseconds: duration)) { world, _ in done(world, failure) }
    }

    /// Returns why a dial of a bulk link would fail now, or nil if it would succeed.
    private func dialFailure(_ id: NodeID, at address: Address, from caller: Machine) -> DialFailure? {
        guard let host = host(at: address), network.carriesTCP(caller.index, host.index) else {
            return .timedOut
        }
        if let failure = network.topology.dialFailure(from: caller.index, to: host.index) { return failure }
        guard host.hostIsUp else { return .timedOut }
        guard host.isRunning, host.identity.id == id else { return .refused }
        guard admits(caller, host), host.stalledUntil < time + VirtualNetwork.handshakeLimit else {
            return .noLink
        }
        let fault = network.topology.fault(between: caller.index, and: host.index)
        return fault == .dropsLargePackets ? .stalled : nil
    }
}

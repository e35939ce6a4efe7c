import Cluster

/// Simulates bulk transfers between machines, and reports bandwidth and saturation to their nodes.
extension World {
    /// Copies bytes between two machines' processes, and calls `done` with whether they arrived.
    func move(
        _ bytes: Int, from: Machine, to: Machine, _ done: @escaping (World, Bool) -> Void
    ) {
        guard testsConnections, from !== to else { return moveWithinSite(bytes, from: from, to: to, done) }
        let id = from.identity.id
        openBulkLink(to: id, from: to) { world, isOpen in
            guard isOpen else { return done(world, false) }
            let crossing = world.network.topology.carry(bytes, from: from.index, to: to.index, at: world.time)
            if crossing > .zero { world.checks.recordProgress(until: world.time + crossing.nanoseconds) }
            world.scheduleWork(to, after: crossing) { world, _ in
                world.moveWithinSite(bytes, from: from, to: to) { world, succeeded in
                    done(world, succeeded && world.server(id, of: to) === from)
                }
            }
        }
    }

    /// Copies bytes at the speed of the two network cards.
    private func moveWithinSite(
        _ bytes: Int, from: Machine, to: Machine, _ done: @escaping (World, Bool) -> Void
    ) {
        let generations = (from.generation, to.generation)
        guard bulk.capacity != nil, from !== to else {
            let span = from === to ? Span.zero : .milliseconds(5)
            let source = from.index
            let target = to.index
            return at(time + span.nanoseconds) { world in
                done(world, world.isAlive(source, generations.0) && world.isAlive(target, generations.1))
            }
        }
        let source = from.index
        let target = to.index
        let roundTrip = network.packetDelay() + network.packetDelay()
        at(time + roundTrip) { world in
            let transfer = BulkTraffic.Transfer(
                from: source, to: target, size: bytes, began: world.time, generations: generations,
                left: Double(bytes), updated: world.time, done: { [unowned world] in done(world, $0) })
            _ = world.bulk.add(transfer)
            world.redivideBandwidth(source, target)
            world.watchLinks()
        }
    }

    /// Schedules an action that runs even if processes end before then.
    func at(_ moment: Int64, _ action: @escaping (World) -> Void) {
        queue.push(.work, at: moment, 0, workEvents.put(action))
    }

    private func isAlive(_ index: Int, _ generation: Int) -> Bool {
        machines[index].isRunning && machines[index].generation == generation
    }

    private func redivideBandwidth(_ from: Int, _ to: Int) {
        for (id, version, end) in bulk.redivide(from, to, time) {
            at(end) { world in
                if world.bulk.transfers[id]?.version == version { world.finishTransfer(id) }
            }
        }
    }

    private func finishTransfer(_ id: Int) {
        bulk.updateProgress(id, time)
        guard let transfer = bulk.remove(id) else { return }
        redivideBandwidth(transfer.from, transfer.to)
        let succeeded =
            isAlive(transfer.from, transfer.generations.0) && isAlive(transfer.to, transfer.generations.1)
            && network.carriesTCP(transfer.from, transfer.to)
        if succeeded { measureLink(transfer) }
        transfer.done(succeeded)
    }

    /// Returns the bandwidth and round-trip time that a new transfer would get now.
    func link(from: Machine, to: Machine) -> LinkMeasure {
        guard let capacity = bulk.capacity else { return configuration.link }
        let rate = min(
            capacity.up / Double(bulk.ports[from.index].outgoing.count + 1),
            capacity.down / Double(bulk.ports[to.index].incoming.count + 1))
        return LinkMeasure(roundTrip: roundTrip, bytesPerSecond: rate)
    }

    /// The mean round-trip time within a site.
    var roundTrip: Span { network.conditions.latency * 2 + network.conditions.jitter * 2 }

    /// Reports the smoothed rate per transfer to the receiving node, as the real runtime does.
    private func measureLink(_ transfer: BulkTraffic.Transfer) {
        let seconds = max(1e-6, Double(time - transfer.began) / 1e9)
        let rate = Double(transfer.size) / seconds
        let before = bulk.ports[transfer.to].usualRate
        let smoothed = before == 0 ? rate : before * 0.8 + rate * 0.2
        bulk.ports[transfer.to].usualRate = smoothed
        deliver(
            machines[transfer.to],
            .job(.linkMeasured(LinkMeasure(roundTrip: roundTrip, bytesPerSecond: smoothed))))
    }

    private func watchLinks() {
        guard !bulk.isWatched else { return }
        bulk.isWatched = true
        at(time + 500_000_000) { $0.checkSaturation() }
    }

    /// Reports a link as saturated if it used over 90 % of its capacity in the last half second.
    private func checkSaturation() {
        guard let capacity = bulk.capacity else { return }
        for id in bulk.transfers.keys.sorted() { bulk.updateProgress(id, time) }
        for index in bulk.ports.indices {
            let port = bulk.ports[index]
            let isFull =
                port.sent - port.sentBefore > 0.9 * 0.5 * capacity.up
                || port.received - port.receivedBefore > 0.9 * 0.5 * capacity.down
            bulk.ports[index].sentBefore = port.sent
            bulk.ports[index].receivedBefore = port.received
            guard isFull != port.isSaturated else { continue }
            bulk.ports[index].isSaturated = isFull
            deliver(machines[index], .job(.saturated(isFull)))
        }
        if bulk.transfers.isEmpty, !bulk.ports.contains(where: { $0.isSaturated }) {
            bulk.isWatched = false
        } else {
            at(time + 500_000_000) { $0.checkSaturation() }
        }
    }
}

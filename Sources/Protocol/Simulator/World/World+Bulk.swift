import Cluster

extension World {
    /// Copies bytes from one machine's process to another's; `done` hears whether they came.
    func move(
        _ bytes: Int, from: Machine, to: Machine, _ done: @escaping (World, Bool) -> Void
    ) {
        let generations = (from.generation, to.generation)
        guard bulk.capacity != nil, from !== to else {
            let span = from === to ? Span.zero : .milliseconds(5)
            let (source, target) = (from.index, to.index)
            return at(time + span.nanoseconds) { world in
                done(world, world.isAlive(source, generations.0) && world.isAlive(target, generations.1))
            }
        }
        let (source, target) = (from.index, to.index)
        let roundTrip = network.flight() + network.flight()
        at(time + roundTrip) { world in
            let transfer = BulkTraffic.Transfer(
                from: source, to: target, size: bytes, began: world.time, generations: generations,
                left: Double(bytes), updated: world.time, done: { [unowned world] in done(world, $0) })
            _ = world.bulk.add(transfer)
            world.reshare(source, target)
            world.watchLinks()
        }
    }

    /// Something that happens at a moment, whoever runs then.
    func at(_ moment: Int64, _ action: @escaping (World) -> Void) {
        queue.push(.work, at: moment, 0, workEvents.put(action))
    }

    private func isAlive(_ index: Int, _ generation: Int) -> Bool {
        machines[index].isRunning && machines[index].generation == generation
    }

    private func reshare(_ from: Int, _ to: Int) {
        for (id, version, end) in bulk.share(from, to, time) {
            at(end) { world in
                if world.bulk.transfers[id]?.version == version { world.finishTransfer(id) }
            }
        }
    }

    private func finishTransfer(_ id: Int) {
        bulk.settle(id, time)
        guard let transfer = bulk.remove(id) else { return }
        reshare(transfer.from, transfer.to)
        let cameThrough =
            isAlive(transfer.from, transfer.generations.0) && isAlive(transfer.to, transfer.generations.1)
            && network.carriesTCP(transfer.from, transfer.to)
        if cameThrough { measureLink(transfer) }
        transfer.done(cameThrough)
    }

    /// What one more transfer would get now.
    func link(from: Machine, to: Machine) -> LinkMeasure {
        guard let capacity = bulk.capacity else { return configuration.link }
        let rate = min(
            capacity.up / Double(bulk.ports[from.index].outgoing.count + 1),
            capacity.down / Double(bulk.ports[to.index].incoming.count + 1))
        return LinkMeasure(roundTrip: roundTrip, bytesPerSecond: rate)
    }

    private var roundTrip: Span { network.conditions.latency * 2 + network.conditions.jitter * 2 }

    /// A real shell tells its node what transfers get beside each other, and when the link is full.
    private func measureLink(_ transfer: BulkTraffic.Transfer) {
        let seconds = max(1e-6, Double(time - transfer.began) / 1e9)
        let rate = Double(transfer.size) / seconds
        let before = bulk.ports[transfer.to].usualRate
        let now = before == 0 ? rate : before * 0.8 + rate * 0.2
        bulk.ports[transfer.to].usualRate = now
        deliver(
            machines[transfer.to],
            .job(.linkMeasured(LinkMeasure(roundTrip: roundTrip, bytesPerSecond: now))))
    }

    private func watchLinks() {
        guard !bulk.isWatched else { return }
        bulk.isWatched = true
        at(time + 500_000_000) { $0.lookAtLinks() }
    }

    private func lookAtLinks() {
        guard let capacity = bulk.capacity else { return }
        for id in bulk.transfers.keys.sorted() { bulk.settle(id, time) }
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
            at(time + 500_000_000) { $0.lookAtLinks() }
        }
    }
}

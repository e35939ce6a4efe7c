// This extension gossips membership changes (rumours) to a few members several times a second, most urgent
// first, for a limited number of rounds (SWIM section 4.1). A rumour about the recipient leads every packet,
// so that it can be refuted in time (Lifeguard's buddy system, section IV-C).

extension Membership {
    /// The number of rounds in which a new rumour is sent: 4 ⌈log₁₀(N + 1)⌉.
    var gossipRounds: Int {
        var rounds = configuration.gossipFactor
        var reach = 10
        while reach < table.present + 2 {
            rounds += configuration.gossipFactor
            reach *= 10
        }
        return rounds
    }

    /// Drops one round of an alive rumour that a peer repeats. This feedback (Demers et al., section 1.4)
    /// ends a storm of joins four times sooner. Suspicions and deaths keep all their rounds.
    mutating func heardAgain(_ slot: Int) {
        if table.rows[slot].rounds > 0, table.rows[slot].status == .alive {
            table.updateLocalFields(slot) { $0.rounds -= 1 }
        }
    }

    /// Queues the rumour about a row; an earlier one about it becomes void.
    mutating func queueRumour(_ slot: Int) {
        let number = queue.add(table.rows[slot].id, table.rows[slot].status)
        let rounds = gossipRounds
        table.updateLocalFields(slot) {
            $0.rumour = number
            $0.rounds = rounds
        }
        if queue.count > 2 * table.count + 64 {
            let table = table
            queue.compact { entry in table[entry.subject]?.rumour == entry.number }
        }
        scheduleGossip()
    }

    /// Schedules the next round. The first waits only a few milliseconds, to batch rumours.
    mutating func scheduleGossip() {
        guard nextGossip == .never, phase == .running else { return }
        nextGossip = max(now + .milliseconds(5), lastGossip + configuration.gossipInterval)
    }

    mutating func gossipRound() {
        lastGossip = now
        nextGossip = .never
        let everybody = table.present <= configuration.gossipToAllUpTo
        let fanout = everybody ? table.present : configuration.gossipFanout
        var targets = chooseConnected(fanout)
        if dials.hasFaults, targets.count < fanout {
            // Datagrams may pass where connections fail, and an unconnected peer has to learn that it is.
            targets += table.choose(fanout, excluding: nil, &generator).filter { !targets.contains($0) }
        }
        guard !targets.isEmpty else { return }
        for batch in makeBatches() {
            for slot in targets { send(.gossip, batch, to: slot) }
        }
        if keyRounds > 0 {
            keyRounds -= 1
            for slot in targets { send(.digest(root, keys: keys.table.digest), [], to: slot) }
        }
        if !queue.isEmpty || ownRounds > 0 || keyRounds > 0 { scheduleGossip() }
    }

    /// The round's rumours, packed into as few datagrams as they need, up to the bound.
    private mutating func makeBatches() -> [[Rumour]] {
        let bytesForRumours =
            configuration.datagramLimit - Datagram.overhead - Datagram.Message.gossip.encodedSize
        let limit = configuration.fault.isInjected.datagramOverfull ? .max : bytesForRumours
        var batches: [[Rumour]] = [[]]
        var size = 0
        if ownRounds > 0, let record {
            ownRounds -= 1
            batches[0].append(.alive(record))
            size = batches[0][0].encodedSize
        }
        var sent: [(RumourQueue.Entry, Int)] = []
        while let (entry, line) = queue.next() {
            guard let slot = table.slot(of: entry.subject), table.rows[slot].rumour == entry.number,
                table.rows[slot].rounds > 0
            else { continue }
            let rumour = rumour(about: slot)
            let more = rumour.encodedSize
            if size + more > limit {
                if batches.count == configuration.datagramsPerTarget {
                    queue.putBack(entry, line: line, wasSent: false)
                    break
                }
                batches.append([])
                size = 0
            }
            batches[batches.count - 1].append(rumour)
            size += more
            table.updateLocalFields(slot) { $0.rounds -= 1 }
            if table.rows[slot].rounds > 0 { sent.append((entry, line)) }
        }
        for (entry, line) in sent { queue.putBack(entry, line: line, wasSent: true) }
        return batches.filter { !$0.isEmpty }
    }

    /// Returns our current view of a member as a rumour.
    func rumour(about slot: Int) -> Rumour {
        let row = table.rows[slot]
        switch row.status {
        case .alive: return .alive(row.record)
        case .dead: return .dead(row.id, row.version, hasShutDown: row.hasShutDown)
        case .left: return .left(row.id, row.version)
        case .suspect:
            guard let suspicion = suspicions[row.id] else {
                violated("node \(me) suspects \(row.id) at \(row.version) without a suspicion")
            }
            return .suspect(
                row.id, row.version, by: suspicion.by, age: now - suspicion.since, refused: suspicion.refused)
        }
    }

    // MARK: Sending

    func datagram(_ message: Datagram.Message, to target: NodeID, _ rumours: [Rumour] = []) -> Datagram {
        Datagram(sender: me, start: start, target: target, message: message, rumours: rumours)
    }

    /// Sends to a member by datagram, or over its link where datagrams do not get through.
    mutating func send(_ message: Datagram.Message, _ rumours: [Rumour], to slot: Int) {
        let row = table.rows[slot]
        if usesLink(row) {
            send(message, rumours, overLinkTo: slot)
            return
        }
        let packed = packed(
            rumours, for: slot, firstOfAll: row.status == .alive ? nil : rumour(about: slot))
        outbox.append(.sendDatagram(datagram(message, to: row.id, packed), to: row.record.address))
    }

    mutating func send(_ message: Datagram.Message, _ rumours: [Rumour], overLinkTo slot: Int) {
        let row = table.rows[slot]
        let now = now
        table.updateLocalFields(slot) { $0.linkUsed = now }
        let packed = packed(
            rumours, for: slot, firstOfAll: row.status == .alive ? nil : rumour(about: slot))
        outbox.append(.sendFrame(.packet(message, packed), to: row.id))
    }

    /// Replies to a datagram's source address. If our record of the sender is from another process with its
    /// key, the record is included, since the sender may not know of it.
    mutating func reply(_ message: Datagram.Message, to asked: Datagram, at address: Address) {
        var first: [Rumour] = []
        if let slot = table.slot(of: asked.sender) {
            let row = table.rows[slot]
            if row.status != .alive {
                first = [rumour(about: slot)]
            } else if row.start != asked.start {
                first = [.alive(row.record)]
            }
            // The link may lead to another process with the same key.
            if usesLink(row), row.start == asked.start {
                send(message, first, overLinkTo: slot)
                return
            }
        } else if let lastRumour = tombstone(of: asked.sender) {
            first = [lastRumour]
        }
        outbox.append(.sendDatagram(datagram(message, to: asked.sender, first), to: address))
    }

    /// Orders the rumours for a receiver: the one about itself goes first, its own alive record is left out,
    /// and the datagram stays within its size limit.
    private func packed(_ rumours: [Rumour], for slot: Int, firstOfAll first: Rumour?) -> [Rumour] {
        let id = table.rows[slot].id
        let mentionsReceiver =
            rumours.contains { $0.subject == id } && !configuration.fault.isInjected.rumourToItsSubject
        guard mentionsReceiver || first != nil else { return rumours }
        var kept = mentionsReceiver ? rumours.filter { $0.subject != id || $0.status != .alive } : rumours
        guard let first else { return kept }
        kept.removeAll { $0 == first }
        let fixed = Datagram.overhead + Datagram.Message.maxBesideRumours
        var size = kept.reduce(first.encodedSize + fixed) { $0 + $1.encodedSize }
        while size > configuration.datagramLimit, let last = kept.popLast() { size -= last.encodedSize }
        kept.insert(first, at: 0)
        return kept
    }
}

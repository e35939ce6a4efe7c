// This extension runs SWIM's failure detection. Each period, a node probes its successor by id, so that every
// member is probed every second, and a random member, in case neighbours fail together (Members.md, Probes).

extension Membership {
    /// The factor by which probes are slower, because this node or the whole cluster is overloaded.
    private var probeScale: Int { max(health.scale, falseSuspicions.level + 1) }

    mutating func probeRound() {
        falseSuspicions.advance(to: now)
        nextProbe = now + configuration.probePeriod * probeScale
        reviewDials()
        // If many members fail, their predecessors soon suspect some of them, which ends the calm.
        let isCalm =
            table.present > configuration.gossipToAllUpTo && suspicions.entries.isEmpty && probeScale == 1
            && !dials.hasFaults
        calmRounds = isCalm ? (calmRounds + 1) % configuration.calmProbePeriods : 0
        let random = calmRounds == 0 ? nextProbeTarget() : nil
        let ring = ringSuccessor()
        if let random { probe(random) }
        if let ring, ring != random { probe(ring) }
        guard let ring, table.rows[ring].link == .none, now >= nextSuccessorDial else { return }
        nextSuccessorDial = now + .seconds(5)
        dial(ring)
    }

    mutating func ringSuccessor() -> Int? {
        if successor.presenceChanges != table.presenceChanges {
            successor = (table.successor(), table.presenceChanges)
        }
        return successor.slot
    }

    /// Returns the next member of a shuffled round robin (SWIM section 4.3).
    private mutating func nextProbeTarget() -> Int? {
        for _ in 0..<2 {
            while probeOrderIndex < probeOrder.count {
                let slot = Int(probeOrder[probeOrderIndex])
                probeOrderIndex += 1
                if table.rows[slot].status.isPresent { return slot }
            }
            probeOrder = table.ring.filter { table.rows[Int($0)].status.isPresent }
            probeOrder.shuffle(using: &generator)
            probeOrderIndex = 0
        }
        return nil
    }

    mutating func probe(_ slot: Int) {
        let row = table.rows[slot]
        if row.prefersLink, row.link == .none { dial(slot) }
        run(prober.probe(row.id, nonce: generator.next(), scale: probeScale, at: now))
    }

    mutating func run(_ actions: [Prober.Action]) {
        for action in actions {
            switch action {
            case .ping(let id, let nonce):
                if let slot = table.slot(of: id) { send(.ping(nonce), [], to: slot) }
            case .askRelays(let id, let nonce): askRelays(id, nonce)
            case .answered(let id):
                health.probeAnswered()
                probeEnded(of: id, isAnswered: true)
            case .failed(let id, let silent): probeFailed(id, silent: silent)
            }
        }
    }

    private mutating func askRelays(_ id: NodeID, _ nonce: UInt64) {
        let relays = chooseConnected(configuration.relays, besides: id)
        for relay in relays { send(.pingRequest(id, nonce), [], to: relay) }
        prober.relaysAsked(relays.count, nonce: nonce)
        guard let slot = table.slot(of: id), table.rows[slot].link.isUp else { return }
        send(.ping(nonce), [], overLinkTo: slot)
    }

    /// Suspects the member, and dials it so that it can refute that even if datagrams are lost.
    private mutating func probeFailed(_ id: NodeID, silent: Int) {
        health.probeFailed(silentRelays: table.present > 1 ? silent : 1)
        probeEnded(of: id, isAnswered: false)
        guard let slot = table.slot(of: id), table.rows[slot].status.isPresent else { return }
        lookUp(slot)
        suspect(slot, refused: false)
        if table.rows[slot].link == .none { dial(slot) }
    }

    /// Resolves the member's host name again, in case it has moved, at most every few seconds.
    private mutating func lookUp(_ slot: Int) {
        let now = now
        guard now - table.rows[slot].lookedUpAt >= .seconds(5) else { return }
        table.updateLocalFields(slot) { $0.lookedUpAt = now }
        outbox.append(.lookUp(table.rows[slot].record.address))
    }

    /// Adds this node's suspicion of a member.
    mutating func suspect(_ slot: Int, refused: Bool) {
        let row = table.rows[slot]
        guard row.status.isPresent else { return }
        let news = suspicions.suspect(
            row.id, row.version, by: Suspecters(me), age: .zero, refused: refused, at: now)
        if row.status == .alive {
            change(slot, to: .suspect, row.version, row.record)
        } else if news {
            queueRumour(slot)
        }
        recount()
    }

    // MARK: Datagrams

    mutating func received(_ datagram: Datagram, from address: Address) {
        guard record != nil, phase != .ended else { return }
        if datagram.sender == me {
            if datagram.start != start {
                receivedFromOtherStart(datagram.message, datagram.start, at: address)
            }
            return
        }
        if keys.table.isDenied(datagram.sender), !configuration.fault.isInjected.deniedLetIn {
            outbox.append(.dropped(datagram.sender, .deniedNode))
            return
        }
        guard datagram.target == me else {
            outbox.append(.dropped(datagram.sender, .wrongTarget))
            if case .notMe = datagram.message { return }
            reply(.notMe(datagram.target), to: datagram, at: address)
            return
        }
        if noteIfOutdated(datagram.sender, datagram.start) { return answerOutdated(datagram, at: address) }
        noticeSender(datagram, at: address)
        for rumour in datagram.rumours { hear(rumour, from: datagram.sender) }
        switch datagram.message {
        case .ping(let nonce): reply(.ack(nonce), to: datagram, at: address)
        case .ack(let nonce): acked(nonce, by: datagram.sender, overLink: false)
        case .pingRequest(let target, let nonce):
            relay(target, for: datagram.sender, at: address, nonce)
        case .nack(let nonce): prober.nacked(nonce)
        case .notMe(let wanted): if let slot = table.slot(of: wanted) { lookUp(slot) }
        case .gossip, .echo, .echoReply: break
        case .digest(let root, let keyDigest): compared(root, keyDigest, by: datagram.sender)
        case .dialRequest(let target, let nonce): witness(target, for: datagram.sender, at: address, nonce)
        case .job(let rumour): notes.append(.rumour(rumour, from: datagram.sender))
        case .dialReport(let nonce, let refused): run(fastPath.witnessed(nonce, refused: refused))
        }
    }

    /// Tells a sender that we consider it dead, so that it can refute that. Gossip needs no reply, so it gets
    /// this notice at most once a second, or two nodes that consider each other dead would never stop.
    private mutating func noticeSender(_ datagram: Datagram, at address: Address) {
        guard let slot = table.slot(of: datagram.sender) else {
            if tombstone(of: datagram.sender) != nil, datagram.message == .gossip {
                reply(.gossip, to: datagram, at: address)
            }
            return
        }
        if table.rows[slot].prefersLink { table.updateLocalFields(slot) { $0.prefersLink = false } }
        if table.rows[slot].start == datagram.start { noteSource(address, of: slot) }
        if configuration.fault.isInjected.recordMadeForAnother, table.rows[slot].status == .suspect {
            let old = table.rows[slot].record.claim
            let raised = Version(epoch: old.version.epoch, incarnation: old.version.incarnation + 1)
            let claim = AliveClaim(
                id: old.id, start: old.start, version: raised, address: old.address, keys: old.keys)
            change(slot, to: .alive, raised, AliveRecord(claim: claim, sealed: []))
        }
        let row = table.rows[slot]
        guard !row.status.isPresent, datagram.message == .gossip, now - row.shownAt >= .seconds(1) else {
            return
        }
        let now = now
        table.updateLocalFields(slot) { $0.shownAt = now }
        reply(.gossip, to: datagram, at: address)
    }

    mutating func acked(_ nonce: UInt64, by sender: NodeID, overLink: Bool) {
        let actions = prober.acked(nonce, by: sender)
        run(actions)
        run(probeRelay.acked(nonce))
        // Only a relay has reached the member, so the way from here may be cut.
        if case .answered(let id)? = actions.first, id != sender, isConnected(to: id) {
            noteFailedDial(of: id, .timedOut)
        }
        if overLink, let slot = table.slot(of: sender), case .answered(sender)? = actions.first {
            table.updateLocalFields(slot) { $0.prefersLink = true }
        }
    }

    mutating func relay(_ target: NodeID, for asker: NodeID, at address: Address, _ nonce: UInt64) {
        guard let slot = table.slot(of: target), table.rows[slot].status.isPresent else { return }
        run(probeRelay.asked(target, for: asker, at: address, nonce, nonce: generator.next(), now: now))
    }

    mutating func run(_ actions: [ProbeRelay.Action]) {
        for action in actions {
            switch action {
            case .ping(let id, let nonce):
                if let slot = table.slot(of: id) { send(.ping(nonce), [], to: slot) }
            case .ack(let asker, let address, let nonce): sendReply(.ack(nonce), to: asker, at: address)
            case .nack(let asker, let address, let nonce): sendReply(.nack(nonce), to: asker, at: address)
            }
        }
    }

    private mutating func sendReply(_ message: Datagram.Message, to id: NodeID, at address: Address) {
        if let slot = table.slot(of: id), usesLink(table.rows[slot]) {
            send(message, [], overLinkTo: slot)
        } else {
            outbox.append(.sendDatagram(datagram(message, to: id), to: address))
        }
    }

    private mutating func receivedFromOtherStart(
        _ message: Datagram.Message, _ other: StartID, at address: Address
    ) {
        guard phase == .running else { return }
        switch message {
        case .echo(let nonce):
            let answer = Datagram.Message.echoReply(nonce, seniority: uptimeSeconds)
            outbox.append(.sendDatagram(datagram(answer, to: me), to: address))
            noticeOtherStart(nil, at: address)
            run(cloneDetector.asked(nonce, by: other))
        case .echoReply(let nonce, let theirs):
            run(cloneDetector.answered(nonce, by: (theirs, other), us: (uptimeSeconds, start)))
        // Only these two are meant for another process with our key.
        case .ping, .ack, .pingRequest, .nack, .gossip, .digest, .notMe, .dialRequest, .dialReport, .job:
            break
        }
    }
}

// This extension manages links: the encrypted TCP connections that carry tables and keys and prove that a
// peer is alive. Each node keeps one to its successor by id, so a killed process is noticed at once.

extension Membership {
    func linkedSlots(most: Int) -> [Int] {
        var slots: [Int] = []
        for slot in table.ring where table.rows[Int(slot)].link.isUp {
            slots.append(Int(slot))
            if slots.count == most { break }
        }
        return slots
    }

    mutating func dial(_ slot: Int) {
        guard table.rows[slot].link == .none, phase == .running else { return }
        table.updateLocalFields(slot) { $0.link = .dialling }
        outbox.append(.dial(.member(table.rows[slot].id, table.rows[slot].record.address)))
    }

    mutating func close(_ slot: Int) {
        table.updateLocalFields(slot) { $0.link = .none }
        outbox.append(.closeLink(table.rows[slot].id))
    }

    mutating func reconnect() {
        let table = table
        let due = reconnector.timer(now) { table[$0]?.status.isPresent ?? false }
        for target in due { outbox.append(.dial(target)) }
        sayReady()
    }

    mutating func found(_ seeds: [Address]) { reconnector.found(seeds, at: now, &generator) }

    /// Reports readiness once every seed, if there are any, has been dialled.
    mutating func sayReady() {
        guard !saidReady, record != nil, reconnector.hasTriedAllSeeds else { return }
        saidReady = true
        outbox.append(.ready)
    }

    mutating func linkUp(_ peer: NodeID, _ start: StartID, seenAt address: Address, target: DialTarget?) {
        guard let record, phase == .running else { return outbox.append(.closeLink(peer)) }
        if keys.table.isDenied(peer), !configuration.fault.isInjected.deniedLetIn {
            outbox.append(.dropped(peer, .deniedNode))
            return outbox.append(.closeLink(peer))
        }
        dials.linkSources[peer] = target == nil ? address : nil
        if let target {
            reconnector.connected(target, to: peer, at: now)
            dialled(target.address, of: peer, isAnswered: true)
        }
        if let slot = table.slot(of: peer) {
            let now = now
            table.updateLocalFields(slot) {
                $0.link = target == nil ? .accepted : .dialled
                $0.linkUsed = now
            }
            heardFrame(peer)
        } else if target != nil, peersAwaitingHello.count < configuration.maxRelayed {
            peersAwaitingHello.append(peer)
        }
        reportDialOutcome(peer, refused: false)
        let hello = Frame.hello(
            record, root, keys: keys.table.digest, ofYou: rumourForHello(peer, start), seenAt: address)
        outbox.append(.sendFrame(hello, to: peer))
        if let target { tellNewAddress(to: peer, dialledAt: target.address) }
    }

    /// Returns a rumour for a peer that we do not consider alive, or whose key we know from another process.
    private func rumourForHello(_ peer: NodeID, _ start: StartID) -> Rumour? {
        guard let slot = table.slot(of: peer) else { return tombstone(of: peer) }
        let row = table.rows[slot]
        return row.status != .alive || row.start != start ? rumour(about: slot) : nil
    }

    mutating func linkLost(_ peer: NodeID, _ end: LinkEnd) {
        peersAwaitingHello.removeAll { $0 == peer }
        dials.linkSources[peer] = nil
        guard let slot = table.slot(of: peer) else { return }
        let row = table.rows[slot]
        // Links that we closed are reported too, possibly after we have begun to redial.
        guard row.link.isUp else { return }
        table.updateLocalFields(slot) { $0.link = .none }
        guard end == .broken, row.status.isPresent, phase == .running else { return }
        run(fastPath.linkBroke(peer))
    }

    mutating func dialFailed(_ target: DialTarget, _ failure: DialFailure) {
        guard phase == .running else { return }
        switch failure {
        case .ourselves: reconnector.isOurselves(target)
        case .otherStart:
            reconnector.failed(target, at: now, &generator)
            noticeOtherStart(nil, at: target.address)
        case .refused, .timedOut, .noLink, .stalled: reconnector.failed(target, at: now, &generator)
        }
        guard case .member(let id, _) = target else { return }
        // Some networks have no route from a node to its own public address, so a timeout proves nothing.
        if failure == .refused, table[id]?.status.isPresent == true {
            dialled(target.address, of: id, isAnswered: false)
        }
        if let slot = table.slot(of: id) {
            table.updateLocalFields(slot) {
                if $0.link == .dialling { $0.link = .none }
                $0.dialFailure = failure
            }
        }
        notes.append(.linkFailed(id))
        noteFailedDial(of: id, failure)
        reportDialOutcome(id, refused: failure == .refused)
        if failure == .refused {
            if fastPath.isFollowing(id) { notes.append(.refused(id)) }
            let alone = table.present <= 1
            run(fastPath.refused(id, alone: alone, nonce: generator.next(), at: now))
        } else {
            fastPath.timedOut(id)
        }
    }

    mutating func run(_ actions: [FastPath.Action]) {
        for action in actions {
            switch action {
            case .redial(let id):
                if let slot = table.slot(of: id) { dial(slot) }
            case .askWitnesses(let id, let nonce):
                for slot in chooseConnected(configuration.refusalWitnesses, besides: id) {
                    send(.dialRequest(id, nonce), [], to: slot)
                }
            case .suspect(let id):
                if let slot = table.slot(of: id) { suspect(slot, refused: true) }
            }
        }
    }

    // MARK: Witnesses

    /// Dials `target` to confirm that it refuses connections, as another node has reported.
    mutating func witness(_ target: NodeID, for asker: NodeID, at address: Address, _ nonce: UInt64) {
        guard let slot = table.slot(of: target), witnessing.count < configuration.maxRelayed else { return }
        if table.rows[slot].link.isUp {
            send(.ping(generator.next()), [], overLinkTo: slot)
            return outbox.append(
                .sendDatagram(datagram(.dialReport(nonce, refused: false), to: asker), to: address))
        }
        witnessing.append((target, asker, address, nonce))
        dial(slot)
    }

    private mutating func reportDialOutcome(_ target: NodeID, refused: Bool) {
        for request in witnessing where request.target == target {
            let report = datagram(.dialReport(request.nonce, refused: refused), to: request.asker)
            outbox.append(.sendDatagram(report, to: request.address))
        }
        witnessing.removeAll { $0.target == target }
    }

    // MARK: Frames

    mutating func received(_ frame: Frame, from peer: NodeID, start peerStart: StartID) {
        guard record != nil, phase != .ended else { return }
        if keys.table.isDenied(peer), !configuration.fault.isInjected.deniedLetIn {
            return outbox.append(.dropped(peer, .deniedNode))
        }
        var isNewProcess = false
        if case .hello(let record, _, _, let ofUs, let seen) = frame {
            isNewProcess = table[peer]?.start != peerStart
            // A node without an address would refuse the record of a node that listens on loopback.
            if engine?.isGuest == true || record.address.isLoopback { adoptAddress(seen) }
            hear(.alive(record), from: peer)
            if isOutdated(record) {
                if let slot = table.slot(of: peer) { close(slot) } else { outbox.append(.closeLink(peer)) }
                return
            }
            // If two nodes have forgotten each other, one must first refute its tombstone.
            if table.slot(of: peer) == nil, let ofUs, ofUs.subject == me { hear(ofUs, from: peer) }
        }
        guard !noteIfOutdated(peer, peerStart), let slot = table.slot(of: peer) else { return }
        let now = now
        table.updateLocalFields(slot) { $0.linkUsed = now }
        // The frame is handled first, so that an ack is recognised as having come over the link.
        defer { heardFrame(peer, peerStart) }
        switch frame {
        case .hello(_, let root, let keyDigest, let ofUs, let seen):
            handleHello(slot, root, keyDigest, ofUs, seen)
            testAddressAfterHello(of: peer, isNew: isNewProcess)
        case .packet(let message, let rumours): received(message, rumours, overLinkFrom: slot)
        case .buckets(let digests): answer(digests, slot)
        case .entries(let entries, let wanted): merge(entries, wanted, slot)
        case .keys(let table): receivedKeys(table, from: slot)
        case .dialling(let message): received(message, from: slot)
        case .job, .jobTable, .permits, .names: notes.append(.frame(frame, from: peer))
        }
    }

    /// Tells a peer that we know another process with its key, either a clone or a predecessor. The peer must
    /// raise its epoch or exit. Once per gossip round is enough.
    private mutating func tellOfOtherStart(_ slot: Int) {
        guard now - table.rows[slot].answeredAt >= configuration.gossipInterval else { return }
        let now = now
        table.updateLocalFields(slot) { $0.answeredAt = now }
        outbox.append(.sendFrame(.packet(.gossip, [rumour(about: slot)]), to: table.rows[slot].id))
    }

    /// A frame came from this process of `peer`.
    private mutating func heardFrame(_ peer: NodeID, _ start: StartID) {
        guard let slot = table.slot(of: peer) else { return }
        if table.rows[slot].start == start { heardFrame(peer) } else { tellOfOtherStart(slot) }
    }

    /// A frame cannot be replayed, so it counts as the answer to a probe and ends any `FastPath` check.
    private mutating func heardFrame(_ peer: NodeID) {
        run(prober.heard(peer))
        fastPath.heard(peer)
        suspicions.heard(peer)
        guard configuration.fault.isInjected.frameRevivesTheDead, let slot = table.slot(of: peer) else {
            return
        }
        let row = table.rows[slot]
        if row.status == .dead { change(slot, to: .alive, row.version, row.record) }
    }

    private mutating func handleHello(
        _ slot: Int, _ root: MemberTable.Root, _ keyDigest: UInt64, _ ofUs: Rumour?, _ seen: Address?
    ) {
        let peer = table.rows[slot].id
        if table.rows[slot].link == .none {
            let ours = peersAwaitingHello.contains(peer)
            peersAwaitingHello.removeAll { $0 == peer }
            table.updateLocalFields(slot) { $0.link = ours ? .dialled : .accepted }
        }
        notes.append(.linkUp(peer))
        if table.rows[slot].link == .accepted { dialledBy(peer) } else { concludeDialOnly() }
        adoptAddress(seen)
        if let ofUs, ofUs.subject == me { hear(ofUs, from: peer) }
        if root != self.root, me < peer { sendBuckets(slot) }
        sendDead(to: peer)
        if keyDigest != keys.table.digest { sendKeys(slot) }
    }

    private mutating func received(_ message: Datagram.Message, _ rumours: [Rumour], overLinkFrom slot: Int) {
        let peer = table.rows[slot].id
        let address = table.rows[slot].record.address
        for rumour in rumours { hear(rumour, from: peer) }
        switch message {
        case .ping(let nonce): send(.ack(nonce), [], overLinkTo: slot)
        case .ack(let nonce): acked(nonce, by: peer, overLink: true)
        case .pingRequest(let target, let nonce): relay(target, for: peer, at: address, nonce)
        case .nack(let nonce): prober.nacked(nonce)
        case .digest(let root, let keyDigest): compared(root, keyDigest, by: peer)
        case .dialRequest(let target, let nonce): witness(target, for: peer, at: address, nonce)
        case .dialReport(let nonce, let refused): run(fastPath.witnessed(nonce, refused: refused))
        case .job(let rumour): notes.append(.rumour(rumour, from: peer))
        case .gossip, .notMe, .echo, .echoReply: break
        }
    }
}

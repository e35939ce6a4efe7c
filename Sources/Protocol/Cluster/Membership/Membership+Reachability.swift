// This extension finds out which peers this node cannot dial, announces that in its record, and keeps links
// open to the peers that cannot dial it (Networks.md). `DialChecks.Step` lists the transitions of a check.

extension Membership {
    /// The maximum number of links that a node behind a firewall begins to open in one probe period.
    private static let linksPerRound = 32

    private var checksDials: Bool { engine?.reachability != nil }

    /// This node with all of its findings, of which its record may have only some.
    public var localNetworkNode: NetworkNode { NetworkNode(me, checksDials ? dials.local : nil) }

    /// Returns whether this node can exchange tasks and data with a member.
    public func isConnected(to id: NodeID) -> Bool {
        !dials.hasFaults || table[id].map { localNetworkNode.isConnected(to: $0.networkNode) } ?? true
    }

    /// Returns how to get a bulk link on which a member serves this node.
    public func bulkRoute(to id: NodeID) -> BulkRoute {
        guard let row = table[id], !row.record.address.text.isEmpty else { return .impossible }
        if localNetworkNode.canDial(row.networkNode) {
            return .dial(row.record.address, mayDialBack: checksDials && row.link == .accepted)
        }
        guard isConnected(to: id) else { return .impossible }
        return row.link.isUp ? .dialBack : .later
    }

    /// Returns whether messages to a member take its link, because datagrams may not arrive. The firewall of
    /// a dial-only node may drop those that it sends, too.
    func usesLink(_ row: Member) -> Bool {
        guard row.link.isUp else { return false }
        return row.prefersLink || dials.local.isDialOnly
            || dials.hasFaults && !localNetworkNode.canDial(row.networkNode)
    }

    /// Chooses present members at random among those that are connected to this node and to `target`.
    mutating func chooseConnected(_ count: Int, besides target: NodeID? = nil) -> [Int] {
        guard dials.hasFaults else { return table.choose(count, excluding: target, &generator) }
        let ends = [localNetworkNode] + [target.flatMap { table[$0]?.networkNode }].compactMap(\.self)
        let connected = table.ring.map(Int.init).filter { slot in
            let row = table.rows[slot]
            return row.status.isPresent && row.id != target && ends.allSatisfy(row.networkNode.isConnected)
        }
        return Array(connected.shuffled(using: &generator).prefix(count))
    }

    // MARK: Dialling others

    /// Has a member's address tested in the next probe period.
    mutating func doubtAddress(of id: NodeID) {
        guard checksDials, let row = table[id], row.status.isPresent else { return }
        dials.doubt(id)
    }

    /// Handles a failed dial of a control link or a bulk link.
    mutating func noteFailedDial(of id: NodeID, _ failure: DialFailure) {
        guard checksDials, let row = table[id], row.status.isPresent else { return }
        if case .moving? = dials.steps[id] { dials.steps[id] = nil }
        guard localNetworkNode.canDial(row.networkNode) else { return }
        guard failure == .stalled, dials.steps[id] == nil, health.score == 0 else { return dials.doubt(id) }
        // The peer has answered a part of the handshake and this node is not overloaded, so this dial is as
        // good as a test.
        dials.steps[id] = .testing(row.record.address)
        addressTested(row.record.address, of: id, failure)
    }

    /// Begins the tests that are due, and opens the links that this node has to keep.
    mutating func reviewDials() {
        let dialOnly = dials.faulty.filter { table[$0]?.record.reachability?.isDialOnly == true }
        dials.retest(dialOnly: dialOnly, now: now)
        for id in dials.steps.keys.sorted() { beginTest(of: id) }
        guard dials.hasFaults else { return }
        let missing = table.ring.map(Int.init).filter { table.rows[$0].link == .none && keepsLink(to: $0) }
        for slot in missing.prefix(Self.linksPerRound) { dial(slot) }
    }

    /// Tests the address of a peer that has dialled this node, if it is new or could not be dialled before.
    mutating func testAddressAfterHello(of id: NodeID, isNew: Bool) {
        guard checksDials, let row = table[id], row.link == .accepted,
            isNew || !localNetworkNode.canDial(row.networkNode)
        else { return }
        doubtAddress(of: id)
        beginTest(of: id)
    }

    private mutating func beginTest(of id: NodeID) {
        guard dials.steps[id] == .due, let row = table[id], !row.record.address.text.isEmpty,
            row.status == .alive || dials.seenElsewhere[id] != nil
        else { return }
        test(row.record.address, of: id)
    }

    private mutating func test(_ address: Address, of id: NodeID) {
        dials.steps[id] = .testing(address)
        outbox.append(.testAddress(address, of: id))
    }

    /// Handles the outcome of a test dial. `failure` is nil if the member has answered.
    mutating func addressTested(_ address: Address, of id: NodeID, _ failure: DialFailure?) {
        guard dials.steps[id] == .testing(address), let slot = table.slot(of: id) else { return }
        let row = table.rows[slot]
        dials.steps[id] = nil
        guard let failure else {
            return address == row.record.address ? noteDialled(id) : follow(slot, to: address)
        }
        guard let obstacle = DialObstacle(failure) else { return }
        if address == row.record.address, let elsewhere = otherAddress(of: row) {
            return test(elsewhere, of: id)
        }
        guard localNetworkNode.canDial(row.networkNode) else { return }
        // A member that has moved is suspected again and again, because probes go to its old address.
        guard row.status == .alive || dials.seenElsewhere[id] != nil else { return dials.doubt(id) }
        dials.steps[id] = .confirming(obstacle)
        probe(slot)
    }

    /// Lists a member that could not be dialled and has now answered a probe. Without an answer, it is tested
    /// again.
    mutating func probeEnded(of id: NodeID, isAnswered: Bool) {
        guard !dials.steps.isEmpty, case .confirming(let obstacle)? = dials.steps[id] else { return }
        dials.steps[id] = isAnswered ? nil : .due
        // In an overloaded cluster, dials time out without a fault. A real one makes the next dial fail too.
        guard falseSuspicions.level == 0 else { return }
        guard isAnswered, let slot = table.slot(of: id) else { return }
        dials.local.undialable[id] = obstacle
        // A large frame may be stuck on the link, with all messages behind it.
        if obstacle == .largePackets, table.rows[slot].link.isUp { close(slot) }
        announceReachability()
    }

    /// Records that a dial of a member has succeeded.
    mutating func noteDialled(_ id: NodeID) {
        guard dials.local.undialable.removeValue(forKey: id) != nil else { return }
        // The fault that has ended may have been that of the other listed peers too.
        for other in dials.local.undialable.keys { dials.doubt(other) }
        announceReachability()
    }

    // MARK: Being dialled

    /// Records that a peer has opened a connection to this node.
    mutating func dialledBy(_ id: NodeID) {
        guard checksDials, table.slot(of: id) != nil else { return }
        dials.dialledBy.insert(id)
        dials.local.isDialOnly = false
        announceReachability()
    }

    /// Applies what a member's row says now. `old` is the record that it had before.
    mutating func reachabilityChanged(_ slot: Int, from old: AliveRecord?) {
        guard checksDials else { return }
        let row = table.rows[slot]
        defer { announceReachability() }
        guard row.status.isPresent else { return dials.forgetDead(row.id) }
        if let old, old.start != row.start {
            dials.forget(row.id)
        } else if let old, old.address != row.record.address, !old.address.text.isEmpty {
            dials.forgetAddress(of: row.id)
        }
        let theirs = row.record.reachability ?? Reachability()
        if theirs.hasFaults { dials.faulty.insert(row.id) } else { dials.faulty.remove(row.id) }
        if theirs.isDialOnly {
            dials.local.undialable[row.id] = nil
            if case .confirming? = dials.steps[row.id] { dials.steps[row.id] = nil }
        }
        if theirs.undialable[me] == nil {
            dials.listedBy.remove(row.id)
        } else if dials.listedBy.insert(row.id).inserted {
            dials.dialledBy.remove(row.id)
            dials.doubt(row.id)
            dial(slot)
            concludeDialOnly()
        }
        // A firewall that has just been raised against one node probably stops this one too.
        for id in theirs.undialable.keys where old?.reachability?.undialable[id] == nil {
            noteFailedDial(of: id, .timedOut)
        }
        beginTest(of: row.id)
    }

    /// A node is dial-only if a peer that it has dialled cannot dial it, and no other peer has.
    mutating func concludeDialOnly() {
        let isOneWay = dials.listedBy.contains { id in
            table[id].map { $0.link == .dialled && $0.record.reachability?.undialable[me] != .largePackets }
                == true
        }
        guard isOneWay, dials.dialledBy.isEmpty, !dials.local.isDialOnly else { return }
        dials.local.isDialOnly = true
        announceReachability()
        reviewDials()
    }

    /// Returns whether this node keeps a link to a member open, because the member may not be able to dial.
    func keepsLink(to slot: Int) -> Bool {
        let row = table.rows[slot]
        guard dials.hasFaults, row.status.isPresent, !row.record.address.text.isEmpty,
            localNetworkNode.canDial(row.networkNode)
        else { return false }
        // A firewall that stops one peer probably stops those too that have not tried yet.
        return dials.local.isDialOnly || row.record.reachability?.hasMore == true
            || dials.listedBy.contains { dials.local.undialable[$0] == nil }
    }

    /// Signs a new record if the findings have changed.
    mutating func announceReachability() {
        guard dials.local != dials.announced else { return }
        let isRecordOutdated = dials.local.shortened != dials.announced.shortened
        dials.announced = dials.local
        changes += 1
        if isRecordOutdated { raiseIncarnation(above: version.incarnation) }
    }

    // MARK: Messages

    mutating func received(_ message: DialMessage, from slot: Int) {
        let row = table.rows[slot]
        switch message {
        case .dialBack: outbox.append(.dialBack(row.id, at: row.record.address))
        case .reached(let address): move(to: address, foundBy: row.id)
        }
    }
}

extension Member {
    /// The member with what its record says of its connections.
    public var networkNode: NetworkNode { NetworkNode(id, record.reachability) }
}

// This extension distributes the cluster's keys. Gossip carries only a digest; whole key tables are sent over
// encrypted links and merged.

extension Membership {
    /// Whether the newest key table is still being written to disk.
    public var isWritingKeys: Bool { pendingKeys != nil }

    mutating func sendKeys(_ slot: Int) {
        outbox.append(.sendFrame(.keys(keys.table), to: table.rows[slot].id))
    }

    mutating func receivedKeys(_ theirs: KeyTable, from slot: Int) {
        let before = keys.table.digest
        if keys.unite(theirs) { keysChanged() }
        if theirs.digest == before, before != keys.table.digest { return }
        if theirs.digest != keys.table.digest { sendKeys(slot) }
    }

    /// The other nodes that are present or may return. Replaced nodes and absent guests are excluded.
    public var expectedMembers: [(record: AliveRecord, status: MemberStatus)] {
        let replaced = replaced
        let taken = addressesInUse
        let rows = table.ring.map { table.rows[Int($0)] }.filter {
            !replaced.contains($0.id) && ($0.status.isPresent || !$0.record.isGuest)
        }
        return rows.map { ($0.record, $0.status) }
            + remembered.filter { table.slot(of: $0.id) == nil && !taken.contains($0.address) }.map {
                ($0, .dead)
            }
    }

    mutating func decide(_ request: KeyRequest) {
        let members = expectedMembers.map { KeyRing.MemberKeys(id: $0.id, status: $1, keys: $0.keys) }
        let before = keys.table
        do {
            try keys.decide(request, members: members)
        } catch {
            return outbox.append(.keysRefused(error))
        }
        if keys.table != before { keysChanged() }
    }

    /// Stores, uses and announces the new table, and disconnects banned nodes.
    private mutating func keysChanged() {
        outbox.append(.useKeys(keys.table))
        if keys.table.isDenied(me) {
            writeKeys()
            return end(.denied)
        }
        if !configuration.fault.isInjected.deniedLetIn {
            for id in keys.table.denied {
                guard let slot = table.slot(of: id) else { continue }
                // The link may be open even if the node is already marked as having left.
                if table.rows[slot].link.isUp { close(slot) }
                guard table.rows[slot].status != .left else { continue }
                change(slot, to: .left, table.rows[slot].version, table.rows[slot].record)
            }
        }
        for slot in linkedSlots(most: .max) { sendKeys(slot) }
        keyRounds = gossipRounds
        scheduleGossip()
        writeKeys()
    }

    /// Writes the keys to disk. Our record lists them only afterwards, because they must survive a restart.
    mutating func writeKeys() {
        retryKeysAt = .never
        lastTicket += 1
        pendingKeys = (keys.table.held, lastTicket)
        outbox.append(.persist(.keys(keys.table), ticket: lastTicket))
    }

    mutating func keysWritten(_ held: [KeyID]) {
        pendingKeys = nil
        keysOnDisk = held
        if let record, record.keys != held { raiseIncarnation(above: version.incarnation) }
    }
}

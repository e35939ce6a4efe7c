// This extension refuses outdated nodes, whose release is older than `Release.oldestAllowed`. Their records
// never enter the member table, so they get no work, replicas or keys. Nothing is gossiped about them either,
// because members of the previous release may still work with them (Members.md, Outdated nodes).

extension Membership {
    /// The records of the nodes that were recently refused because of their release, sorted by id.
    public var outdatedNodes: [AliveRecord] { outdated.values.map(\.record).sorted { $0.id < $1.id } }

    /// Whether a seed, or a former member that this node dials, has turned out to be outdated.
    public var seeksOutdatedNode: Bool {
        reconnector.wanted.contains { $0.knownAs.map(outdated.keys.contains) == true }
    }

    /// Returns whether a record is too old to be admitted.
    func isOutdated(_ record: AliveRecord) -> Bool {
        record.claim.engine.map { $0.protocolNumber < Release.oldestAllowed.protocolNumber } ?? false
    }

    /// Handles the alive record of an outdated node. A member that was downgraded counts as dead.
    mutating func refuse(_ record: AliveRecord) {
        if let slot = table.slot(of: record.id) {
            let row = table.rows[slot]
            // A record from before the member's upgrade may still be on its way.
            guard record.version > row.record.version else { return }
            if row.status.isPresent { change(slot, to: .dead, row.version, row.record) }
        }
        if let known = outdated[record.id] {
            guard record.version >= known.record.version else { return }
        } else {
            guard outdated.count < configuration.maxMembers else { return }
            outbox.append(.refusedOutdated(record))
        }
        outdated[record.id] = OutdatedNode(record: record, lastHeard: now)
    }

    /// Returns whether a message comes from the process of an outdated node, and notes that it still runs.
    mutating func noteIfOutdated(_ sender: NodeID, _ start: StartID) -> Bool {
        guard outdated[sender]?.record.start == start else { return false }
        outdated[sender]?.lastHeard = now
        return true
    }

    /// Answers the ping of an outdated node, but only while a member with another engine may have admitted
    /// it. That member would believe its suspicions of this node. Otherwise it is left to find itself alone.
    mutating func answerOutdated(_ asked: Datagram, at address: Address) {
        guard case .ping(let nonce) = asked.message,
            table.rows.contains(where: {
                $0.status.isPresent && $0.record.claim.engine?.fingerprint != engine?.fingerprint
            })
        else { return }
        outbox.append(.sendDatagram(datagram(.ack(nonce), to: asked.sender), to: address))
    }

    /// Forgets the outdated nodes that have fallen silent.
    mutating func forgetSilentOutdatedNodes() {
        outdated = outdated.filter { now - $0.value.lastHeard < configuration.forgetOutdated }
    }
}

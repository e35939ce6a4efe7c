// This extension follows a node whose machine gets another address. A peer notices that the node's datagrams
// come from another host, fails to dial the old address, succeeds with the new one, and tells the node. The
// node then announces it (Networks.md, A new address).

extension Membership {
    /// Compares the source of a member's datagram with the address in its record.
    mutating func noteSource(_ source: Address, of slot: Int) {
        let row = table.rows[slot]
        guard row.status.isPresent, row.record.reachability?.isAddressObserved == true,
            !row.record.address.text.isEmpty
        else {
            return
        }
        guard source.host != row.record.address.host else {
            dials.seenAtAddress.insert(row.id)
            dials.seenElsewhere[row.id] = nil
            return
        }
        // A machine on two networks shows each peer one address for good, which is not a move.
        guard dials.seenAtAddress.contains(row.id) else { return }
        let elsewhere = row.record.address.with(host: source.host)
        if dials.seenElsewhere.updateValue(elsewhere, forKey: row.id) != elsewhere {
            doubtAddress(of: row.id)
        }
        // Probes go to the old address, so this datagram has to show that the member is alive.
        probeEnded(of: row.id, isAnswered: true)
    }

    /// Returns the address at which a member may listen if that of its record fails. A member that has moved
    /// unnoticed has become dial-only, and then its link shows where it is.
    func otherAddress(of row: Member) -> Address? {
        if let elsewhere = dials.seenElsewhere[row.id] { return elsewhere }
        guard let findings = row.record.reachability, findings.isDialOnly, findings.isAddressObserved,
            let source = dials.linkSources[row.id], source.host != row.record.address.host
        else { return nil }
        return row.record.address.with(host: source.host)
    }

    /// Replaces the link to a member by one to the address at which it has just answered.
    mutating func follow(_ slot: Int, to address: Address) {
        let id = table.rows[slot].id
        if table.rows[slot].link.isUp { close(slot) }
        dials.steps[id] = .moving(address)
        table.updateLocalFields(slot) { $0.link = .dialling }
        outbox.append(.dial(.member(id, address)))
    }

    /// Tells a member its new address, if the link that has just come up was dialled there.
    mutating func tellNewAddress(to id: NodeID, dialledAt address: Address) {
        guard dials.steps[id] == .moving(address) else { return }
        dials.steps[id] = nil
        outbox.append(.sendFrame(.dialling(.reached(at: address)), to: id))
    }

    /// Announces the address at which a peer has dialled this node, unless one is configured.
    mutating func move(to new: Address, foundBy peer: NodeID) {
        guard dials.local.isAddressObserved, new != address, !new.text.isEmpty else { return }
        address = new
        dials.dialledBy = [peer]
        raiseIncarnation(above: version.incarnation)
        // The other links use the old address, and would lose all messages until they time out.
        for slot in linkedSlots(most: .max) where table.rows[slot].id != peer {
            close(slot)
            dial(slot)
        }
    }
}

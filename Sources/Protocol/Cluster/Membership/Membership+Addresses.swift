// Where others reach us. Settings are copied from one machine to the next, and then two nodes tell the same
// address: what is sent to one arrives at the other, and each holds the other dead and alive by turns.

/// An address that a node was told to advertise, and another one, too.
public struct MistakenAddress: Equatable, Sendable {
    public let address: Address
    /// The other one.
    public let other: NodeID
    /// Whether the other one answers there; else neither does.
    public let isAnswered: Bool
    /// What we tell instead, as a peer saw us; nil while none has said it.
    public internal(set) var instead: Address?
}

extension Membership {
    /// Seconds for which this process has run, which decides between it and a copy of it.
    var seniority: UInt32 { UInt32(max(0, min(Double(Version.highest), (now - begun).seconds))) }

    /// Members that are told to be at the same address as another one or as ourselves, by that address.
    public var sharedAddresses: [Address: [NodeID]] {
        var nodes: [Address: [NodeID]] = [:]
        if let record { nodes[record.address] = [me] }
        for slot in table.ring where table.rows[Int(slot)].standing.isPresent {
            let row = table.rows[Int(slot)]
            nodes[row.record.address, default: []].append(row.id)
        }
        return nodes.filter { !$0.key.text.isEmpty && $0.value.count > 1 }
    }

    /// An alive member tells our own address: whoever answers there has it.
    mutating func lookAtTwin(_ slot: Int) {
        guard table.rows[slot].record.address == address, !address.text.isEmpty else { return }
        dial(slot)
    }

    /// A dial led to a peer, or to nobody. If it went to our own address, we need another one.
    mutating func dialled(_ target: Address, of peer: NodeID, isAnswered: Bool) {
        guard target == address, !address.text.isEmpty, mistake == nil else { return }
        mistake = MistakenAddress(address: address, other: peer, isAnswered: isAnswered)
        adoptAddress(seenAt)
    }

    /// An unset address, or one that is another node's, becomes the one that a peer observed.
    mutating func adoptAddress(_ seen: Address?) {
        seenAt = seen ?? seenAt
        let isWanted = address.text.isEmpty || mistake.map { $0.instead == nil } ?? false
        guard let seen, isWanted, seen != address, !seen.text.isEmpty, seen.text.utf8.count <= 255 else {
            return
        }
        address = seen
        mistake?.instead = seen
        raiseIncarnation(above: version.incarnation)
    }
}

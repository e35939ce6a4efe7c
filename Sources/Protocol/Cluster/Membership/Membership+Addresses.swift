// This extension detects and resolves duplicate advertised addresses, as arise from copied settings. Without
// it, messages for one node reach the other, and both flap between dead and alive.

/// An address that both this node and another are configured to advertise.
public struct MistakenAddress: Equatable, Sendable {
    public let address: Address
    /// The other node.
    public let other: NodeID
    /// Whether the other node answers at the address. Otherwise neither does.
    public let isAnswered: Bool
    /// The address that this node advertises instead, once a peer has observed one.
    public internal(set) var instead: Address?
}

extension Membership {
    /// The uptime of this process in seconds, which decides whether it or a clone has to exit.
    var uptimeSeconds: UInt32 { UInt32(max(0, min(Double(Version.highest), (now - begun).seconds))) }

    /// The addresses that several nodes advertise, with those nodes.
    public var sharedAddresses: [Address: [NodeID]] {
        var nodes: [Address: [NodeID]] = [:]
        if let record, !record.mayShareAddress { nodes[record.address] = [me] }
        for slot in table.ring where table.rows[Int(slot)].status.isPresent {
            let row = table.rows[Int(slot)]
            if !row.record.mayShareAddress { nodes[row.record.address, default: []].append(row.id) }
        }
        return nodes.filter { !$0.key.text.isEmpty && $0.value.count > 1 }
    }

    /// Whether this node has an address that no other node should have.
    private var isAddressExclusive: Bool {
        !address.text.isEmpty && localNetworkNode.reachability?.isAddressObserved != true
    }

    /// Dials a member that advertises our address, to find out which node answers there.
    mutating func checkDuplicateAddress(_ slot: Int) {
        guard table.rows[slot].record.address == address, isAddressExclusive else { return }
        dial(slot)
    }

    /// Handles the outcome of dialling a peer. If the target was our own address, we need another one.
    mutating func dialled(_ target: Address, of peer: NodeID, isAnswered: Bool) {
        guard target == address, isAddressExclusive, addressConflict == nil else { return }
        addressConflict = MistakenAddress(address: address, other: peer, isAnswered: isAnswered)
        adoptAddress(seenAt)
    }

    /// Adopts the address that a peer observed, if ours is unset or belongs to another node. An observed
    /// loopback address gives way to one that other machines can reach.
    mutating func adoptAddress(_ seen: Address?) {
        seenAt = seen ?? seenAt
        let isBetter = dials.local.isAddressObserved && address.isLoopback && seen?.isLoopback == false
        let isWanted = address.text.isEmpty || isBetter || addressConflict.map { $0.instead == nil } ?? false
        guard let seen, isWanted, seen != address, !seen.text.isEmpty, seen.text.utf8.count <= 255 else {
            return
        }
        address = seen
        addressConflict?.instead = seen
        raiseIncarnation(above: version.incarnation)
    }
}

extension AliveRecord {
    /// Whether other nodes may have the same address, as all nodes behind one NAT router do.
    var mayShareAddress: Bool { reachability?.isAddressObserved == true }
}

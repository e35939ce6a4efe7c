import Cluster

// Chooses one connection as the control link to each peer. If two nodes dial each other at once, both must
// keep the same connection and send no messages on the other. So a connection becomes a link only when both
// commit to it: the caller by authenticating, and the responder by confirming. Each side commits to one at a
// time, and the dial of the lower NodeID wins while the other waits (LinksAndKeys.md, From a connection to a
// link).
//
// A later connection from a linked peer means that the peer lost the link, and replaces it. Right after a
// confirmation, however, it may be a delayed simultaneous dial. The lower node then rejects it, and a peer
// that really lost the link dials again.

/// The established and pending control links.
struct LinkTable: Equatable, Sendable {
    /// A connection that the transport knows by number.
    struct Entry: Equatable, Sendable {
        let connection: UInt64
        let peer: LinkPeer
        /// The time of the connection's last handshake step, in seconds of a monotonic clock.
        var at: Double
    }

    /// What the transport does next.
    enum Action: Equatable, Sendable {
        /// Send the last handshake message on this outgoing connection.
        case prove(UInt64)
        /// Close this outgoing connection and report the existing link instead.
        case merge(UInt64, into: UInt64)
        /// Close this outgoing connection, because another one to the same peer is further along.
        case crossed(UInt64)
        /// Confirm this incoming connection as the link.
        case confirm(UInt64)
        /// Reject this incoming connection, because the outgoing one won.
        case reject(UInt64)
        /// Report that this connection is now the link.
        case up(UInt64)
        /// Close this replaced link with a goodbye.
        case retire(UInt64)
        /// Report that the link to this peer ended.
        case lost(LinkPeer, LinkLoss)
    }

    private let me: NodeID
    /// An incoming handshake that overlapped our confirmed dial finishes within this many seconds.
    private let crossing: Double
    /// The peers whose link this node dialled.
    private var calledByUs: Set<NodeID> = []
    private(set) var entries: [NodeID: Entry] = [:]
    /// Outgoing connections that await the peer's confirmation.
    private var pendingOutgoing: [NodeID: Entry] = [:]
    /// Incoming connections that wait for the outcome of an outgoing one.
    private var waitingIncoming: [NodeID: Entry] = [:]

    init(me: NodeID, crossing: Double) {
        self.me = me
        self.crossing = crossing
    }

    /// Handles an outgoing connection that has authenticated its peer.
    mutating func outgoingAuthenticated(_ new: Entry) -> [Action] {
        let id = new.peer.id
        if let old = entries[id], old.peer == new.peer {
            return [.merge(new.connection, into: old.connection)]
        }
        guard pendingOutgoing[id] == nil else { return [.crossed(new.connection)] }
        pendingOutgoing[id] = new
        return [.prove(new.connection)]
    }

    /// Handles the peer's confirmation of an outgoing connection.
    mutating func confirmed(_ connection: UInt64, by peer: NodeID, at now: Double) -> [Action] {
        guard var call = pendingOutgoing[peer], call.connection == connection else { return [] }
        pendingOutgoing[peer] = nil
        call.at = now
        let waiting = waitingIncoming.removeValue(forKey: peer).map { [Action.reject($0.connection)] } ?? []
        let lost = replace(with: call)
        calledByUs.insert(peer)
        return lost + [.up(connection)] + waiting
    }

    /// Handles an incoming connection whose peer has authenticated itself.
    mutating func incomingAuthenticated(_ new: Entry) -> [Action] {
        let id = new.peer.id
        if pendingOutgoing[id] != nil, me < id {
            let older =
                waitingIncoming.updateValue(new, forKey: id).map { [Action.reject($0.connection)] } ?? []
            return older
        }
        if let old = entries[id], old.peer == new.peer, calledByUs.contains(id), me < id,
            new.at - old.at < crossing
        {
            return [.reject(new.connection)]
        }
        return accept(new)
    }

    /// A connection ended.
    mutating func ended(_ connection: UInt64, of peer: NodeID, _ loss: LinkLoss) -> [Action] {
        if waitingIncoming[peer]?.connection == connection { waitingIncoming[peer] = nil }
        if pendingOutgoing[peer]?.connection == connection {
            pendingOutgoing[peer] = nil
            return waitingIncoming.removeValue(forKey: peer).map { accept($0) } ?? []
        }
        guard let entry = entries[peer], entry.connection == connection else { return [] }
        entries[peer] = nil
        calledByUs.remove(peer)
        return [.lost(entry.peer, loss)]
    }

    /// Removes and returns the link to a peer.
    mutating func close(_ peer: NodeID) -> Entry? {
        calledByUs.remove(peer)
        return entries.removeValue(forKey: peer)
    }

    private mutating func accept(_ new: Entry) -> [Action] {
        replace(with: new) + [.up(new.connection), .confirm(new.connection)]
    }

    private mutating func replace(with new: Entry) -> [Action] {
        calledByUs.remove(new.peer.id)
        guard let old = entries.updateValue(new, forKey: new.peer.id) else { return [] }
        return (old.peer == new.peer ? [] : [.lost(old.peer, .replaced)]) + [.retire(old.connection)]
    }
}

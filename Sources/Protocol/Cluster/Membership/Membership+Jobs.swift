// This extension is the membership layer's service to jobs. It carries their messages and gossip, lists the
// members, and reports dead processes.

extension Membership {
    /// A notification for the job layer.
    enum Note: Equatable, Sendable {
        case frame(Frame, from: NodeID)
        case rumour(JobRumour, from: NodeID)
        case linkUp(NodeID)
        case linkFailed(NodeID)
        /// A link broke and its redial was refused.
        case refused(NodeID)
    }

    /// A snapshot of all members, including this node.
    var view: PeerView {
        let others = table.rows.map {
            var peer = Peer(
                id: $0.id, start: $0.record.start, status: $0.status, engine: $0.record.claim.engine)
            peer.hasShutDown = $0.hasShutDown
            return peer
        }
        var local = Peer(id: me, start: start, status: .alive, engine: engine)
        local.reachability = localNetworkNode.reachability
        var peers = others + [local]
        if configuration.fault.isInjected.guestsTakeRoles {
            for at in peers.indices { peers[at].isGuest = false }
        }
        return PeerView(me: me, peers: peers)
    }

    /// Sends a frame on the link to a member. If there is no link, it dials one and returns false.
    mutating func sendFrame(_ frame: Frame, to peer: NodeID) -> Bool {
        guard phase == .running, let slot = table.slot(of: peer) else { return false }
        guard table.rows[slot].link.isUp else {
            dial(slot)
            return false
        }
        let now = now
        table.updateLocalFields(slot) { $0.linkUsed = now }
        outbox.append(.sendFrame(frame, to: peer))
        return true
    }

    /// Sends one gossip round of a job's rumour. In a small cluster the coordinator first sends it to all
    /// members, and the others make up for lost packets.
    mutating func gossip(_ rumour: JobRumour, isNew: Bool) {
        let everybody = isNew && rumour.term.node == me && table.present <= configuration.gossipToAllUpTo
        let fanout = everybody ? table.present : min(table.present, configuration.gossipFanout)
        var slots = chooseConnected(fanout)
        if isNew, rumour.term.node == me {
            // Dial-only nodes cannot pass the rumour on to each other.
            slots += dials.faulty.sorted().compactMap(table.slot).filter {
                usesLink(table.rows[$0]) && !slots.contains($0)
            }
        }
        for slot in slots { send(.job(rumour), [], to: slot) }
    }
}

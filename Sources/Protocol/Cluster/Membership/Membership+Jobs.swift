// What membership does for jobs: it carries their frames and rumours, tells who is there, and which process
// is surely gone.

extension Membership {
    /// What the jobs of this node should hear of, in order.
    enum Note: Equatable, Sendable {
        case frame(Frame, from: NodeID)
        case rumour(JobRumour, from: NodeID)
        case linkUp(NodeID)
        case linkFailed(NodeID)
        /// A link broke and its redial was refused.
        case refused(NodeID)
    }

    /// Everyone that jobs may deal with, ourselves among them.
    var view: PeerView {
        let others = table.rows.map {
            var peer = Peer(
                id: $0.id, start: $0.record.start, standing: $0.standing, engine: $0.record.claim.engine)
            peer.hasShutDown = $0.hasShutDown
            return peer
        }
        var peers = others + [Peer(id: me, start: start, standing: .alive, engine: engine)]
        if configuration.fault.is.guestsTakeRoles { for at in peers.indices { peers[at].isGuest = false } }
        return PeerView(me: me, peers: peers)
    }

    /// Sends a frame on the link to a member. Without a link one is dialled, and the answer is false.
    mutating func sendFrame(_ frame: Frame, to peer: NodeID) -> Bool {
        guard phase == .running, let slot = table.slot(of: peer) else { return false }
        guard table.rows[slot].link.isUp else {
            dial(slot)
            return false
        }
        let now = now
        table.note(slot) { $0.linkUsed = now }
        outbox.append(.sendFrame(frame, to: peer))
        return true
    }

    /// Tells a job's rumour to the targets of one gossip round: its coordinator tells all of a small cluster
    /// at once, the others help out where that was lost.
    mutating func gossip(_ rumour: JobRumour, isNew: Bool) {
        let everybody = isNew && rumour.term.node == me && table.present <= configuration.gossipToAllUpTo
        let fanout = everybody ? table.present : min(table.present, configuration.gossipFanout)
        for slot in table.choose(fanout, excluding: nil, &generator) { send(.job(rumour), [], to: slot) }
    }
}

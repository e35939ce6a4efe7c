/// What the members' records say about permits: which hosts are limited, and which node is the arbiter.
struct PermitView: Equatable, Sendable {
    var arbiter: NodeID
    /// The lowest limit that any member has for each host.
    var limits: [HostID: Int]
    /// Whether another present member takes part.
    var hasPeers: Bool

    /// Chooses the arbiter: the node with the lowest id, among the regular ones that all others can connect
    /// to if there are any. All nodes must choose alike, so only their records may decide.
    static func arbiter(among candidates: [AliveRecord]) -> NodeID? {
        func rank(_ record: AliveRecord) -> (Int, Int, Int, NodeID) {
            (
                record.reachability?.isDialOnly == true ? 1 : 0, record.isGuest ? 1 : 0,
                record.reachability?.hasFaults == true ? 1 : 0, record.id
            )
        }
        return candidates.min { rank($0) < rank($1) }?.id
    }
}

extension Membership {
    /// The lowest limit that any member has for each host. Dead members count, so that a limit outlasts the
    /// restart of the only node that has it.
    var connectionLimits: [HostID: Int] {
        table.rows.reduce(into: engine?.connectionLimits ?? [:]) { limits, row in
            guard row.status != .left, let theirs = row.record.claim.engine?.connectionLimits else { return }
            limits.merge(theirs) { min($0, $1) }
        }
    }

    var permitView: PermitView {
        let peers = table.rows.filter { $0.status.isPresent && $0.record.claim.engine != nil }.map(\.record)
        return PermitView(
            arbiter: PermitView.arbiter(among: peers + [record].compactMap(\.self)) ?? me,
            limits: connectionLimits, hasPeers: !peers.isEmpty)
    }
}

import Cluster

/// What planning and the summary of a job need to know of the members.
struct ClusterOutline: Sendable {
    /// The other live nodes that run this engine and this release or a later one.
    let helpers: [NodeID]
    /// The slots of all live nodes of this engine.
    let slots: Int
    /// Whether all members, absent ones included, can read compact plans.
    let readsCompactPlans: Bool
    /// The names of the members that have one.
    let names: [NodeID: String]

    init?(_ node: Node, ownName: String) {
        guard let view = node.jobs?.view else { return nil }
        let able = view.peers.filter { view.isAlive($0.id) && $0.fingerprint == view.own.fingerprint }
        helpers = able.filter { $0.id != view.own.id && $0.supportsPartitions }.map(\.id).sorted()
        slots = able.reduce(0) { $0 + $1.slots }
        readsCompactPlans = view.allowsPartitions
        names = Dictionary(
            node.membership.table.rows.map { ($0.id, $0.record.claim.name) } + [(view.own.id, ownName)]
        ) { $1 }.filter { !$1.isEmpty }
    }
}

extension NodeLoop {
    /// Returns the function that looks at the members. It may block.
    func outline(ownName: String) -> @Sendable () -> ClusterOutline? {
        { [self] in lookNow(within: .seconds(5)) { ClusterOutline($0, ownName: ownName) } ?? nil }
    }
}

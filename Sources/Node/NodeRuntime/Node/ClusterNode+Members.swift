import Cluster
import Synchronization

extension ClusterNode {
    /// The cluster as this node sees it.
    public func clusterView() async -> ClusterView {
        let now = MonotonicClock().now
        let missed = wires.missed
        return await look { node in
            let membership = node.membership
            let replaced = membership.replaced
            let others = membership.table.rows.filter { !replaced.contains($0.id) }.map {
                MemberView($0, isDenied: membership.keys.table.isDenied($0.id), at: now)
            }
            let own = membership.record.map { [MemberView(own: $0)] } ?? []
            return ClusterView(
                members: (others + own).sorted { $0.id < $1.id },
                warnings: Self.warnings(of: membership, missed))
        }
    }

    /// All members as this node sees them, itself among them.
    public func memberViews() async -> [MemberView] { await clusterView().members }

    /// Why this node has no other to work with, if it should.
    func solitude() async -> IsolationReason? {
        let missed = wires.missed
        return await look { Self.solitude(of: $0.membership, missed) }
    }

    /// What is wrong with the cluster as a whole.
    static func warnings(of membership: Membership, _ missed: MissedDials) -> [ClusterWarning] {
        let alone = solitude(of: membership, missed).map { ClusterWarning(kind: .alone, text: $0.reason) }
        let cut = membership.suspectedPartition.map { ClusterWarning($0) }
        return [alone, cut].compactMap(\.self) + ClusterWarning.addresses(membership)
    }

    private static func solitude(of membership: Membership, _ missed: MissedDials) -> IsolationReason? {
        let others = membership.table.rows
        if others.contains(where: \.standing.isPresent) { return nil }
        return missed.solitude(seeking: membership.sought)
            ?? (others.allSatisfy(\.record.isGuest) ? nil : .silence)
    }

    /// Changes of members' states from now on.
    public func memberChanges() -> AsyncStream<MemberNews> { answers.members.news() }

    /// Tells the others whether this node answers requests of the data share.
    ///
    /// - Parameter state: how the database looks, where it does not.
    public func serveShare(_ isServing: Bool, _ state: ShareState? = nil) {
        endpoints.share.withLock { $0 = isServing }
        endpoints.shareState.withLock { $0 = state }
    }

    /// Tells the others where this node's web API listens.
    public func serveWeb(at host: String, port: Int) {
        endpoints.web.withLock { $0.listener = (host, port) }
    }
}

package import Cluster

/// A snapshot of the cluster's members and capacity, for planning a job and writing its summary.
package struct ClusterOutline: Sendable {
    /// The other live nodes that run this engine and are connected to this node.
    let helpers: [NodeID]
    /// The helpers whose links have been measured to be slow, and those whose first measurement is under way.
    let slowHelpers: Set<NodeID>
    let unmeasuredHelpers: Set<NodeID>
    /// The total task slots of the live nodes with this node's engine (program and library versions).
    let slots: Int
    /// The names of the members that have one.
    package let names: [NodeID: String]

    package init?(_ node: Node, localName: String) {
        guard let view = node.jobs?.view else { return nil }
        let compatible = view.peers.filter {
            view.isAlive($0.id) && $0.fingerprint == view.localPeer.fingerprint
        }
        helpers = compatible.filter { $0.id != view.localPeer.id && view.isConnected($0.id) }.map(\.id)
            .sorted()
        unmeasuredHelpers = Set(helpers.filter(view.isBeingMeasured))
        slowHelpers = Set(helpers.filter(view.isSlow)).subtracting(unmeasuredHelpers)
        slots = compatible.reduce(0) { $0 + $1.slots }
        names = Dictionary(
            node.membership.table.rows.map { ($0.id, $0.record.claim.name) } + [
                (view.localPeer.id, localName)
            ]
        ) { $1 }.filter { !$1.isEmpty }
    }
}

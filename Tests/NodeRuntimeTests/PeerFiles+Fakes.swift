import Cluster
import Wire

@testable import Transfers

/// A fake of the other nodes, which answers calls as it serves downloads.
protocol FakePeerFiles: PeerFiles {}

extension FakePeerFiles {
    func start<Answer>(
        _ call: PeerCall<Answer>, on node: NodeID, report: @escaping @Sendable (CallEvent) -> Void
    ) -> @Sendable () -> Void {
        let request = if case .patient(let inner) = call.request { inner } else { call.request }
        let result = Result { try bytes(request, from: node, limit: call.limit) }
        report(.ended(result.mapError { $0 as? BulkFailure ?? .unreachable(node) }))
        return {}
    }
}

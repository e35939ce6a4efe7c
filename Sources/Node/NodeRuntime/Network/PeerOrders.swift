import Cluster
import Foundation
import Transfers
import Wire

/// Forwards users' commands, such as a drain or a replica check, to other nodes.
struct PeerOrders: Sendable {
    let bulk: BulkClient
    /// The queue on which calls block until the peer responds.
    let operations: DispatchQueue

    /// Sends a command to a node, and returns its response.
    ///
    /// - Throws: `BulkFailure` if the node is unreachable or refuses.
    func instruct(_ node: NodeID, _ instruction: PeerInstruction) async throws -> Data {
        try await withCheckedThrowingContinuation { continuation in
            operations.async { [bulk] in
                continuation.resume(
                    with: Result {
                        Data(try bulk.bytes(.instruction(instruction), from: node, limit: 16 << 20))
                    })
            }
        }
    }
}

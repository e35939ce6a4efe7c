import Cluster
import Foundation
import Wire

/// What users of this node want of another.
struct PeerOrders: Sendable {
    let bulk: BulkClient
    /// Threads that wait for what other nodes do.
    let operations: DispatchQueue

    /// Has another node do something.
    ///
    /// - Returns: its answer.
    /// - Throws: `BulkFailure`: it cannot be reached, or says why not.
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

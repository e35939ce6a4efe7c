package import Cluster
package import Foundation
package import Wire

/// Executes a user's command that a peer has forwarded, and returns JSON or an encoded set of tasks. It may
/// block, and throws an error for the user.
package typealias PeerInstructions = @Sendable (PeerInstruction, _ peer: NodeID) throws -> [UInt8]

extension PeerFiles {
    /// Forwards a user's command, such as a drain or a check of replicas, and returns the node's response.
    ///
    /// - Throws: `BulkFailure` if the node is unreachable or refuses.
    package func instruct(_ node: NodeID, _ instruction: PeerInstruction) async throws -> Data {
        let call = PeerCall(.instruction(instruction), limit: 16 << 20, timeout: .seconds(600)) { Data($0) }
        return try await answer(to: call, from: node)
    }
}

package import Cluster
package import Wire

/// Executes a user's command that a peer has forwarded, and returns JSON or an encoded set of tasks. It may
/// block, and throws an error for the user.
package typealias PeerInstructions = @Sendable (PeerInstruction, _ peer: NodeID) throws -> [UInt8]

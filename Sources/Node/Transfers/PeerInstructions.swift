package import Cluster
import NodeState
import Synchronization
package import Wire

/// Dispatches the user commands that other nodes forward. It rejects them until this node has started.
package final class PeerInstructions: Sendable {
    /// Executes a command, and returns JSON, an encoded task set, or nil after shutdown. It may block.
    package typealias Handler = @Sendable (PeerInstruction, _ peer: NodeID) throws -> [UInt8]?

    private let handler = Mutex<Handler?>(nil)

    package init() {}

    /// Installs the handler, and starts accepting commands.
    package func begin(_ handler: @escaping Handler) { self.handler.withLock { $0 = handler } }

    func answer(_ instruction: PeerInstruction, from peer: NodeID) throws -> [UInt8] {
        guard let answer = try handler.withLock({ $0 })?(instruction, peer) else {
            throw RuntimeError("the node is starting; try again in a moment")
        }
        return answer
    }
}

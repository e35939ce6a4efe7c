import Cluster
import Synchronization
import Wire

/// What users of other nodes want of this one, until the node is there to do it.
final class PeerInstructions: Sendable {
    /// Does it and answers with JSON or an encoded set of tasks; nil: the node is gone. May block.
    typealias Obey = @Sendable (PeerInstruction, _ peer: NodeID) throws -> [UInt8]?

    private let obey = Mutex<Obey?>(nil)

    /// From now on instructions are obeyed.
    func begin(_ obey: @escaping Obey) { self.obey.withLock { $0 = obey } }

    /// - Throws: a sentence for the user.
    func answer(_ instruction: PeerInstruction, from peer: NodeID) throws -> [UInt8] {
        guard let answer = try obey.withLock({ $0 })?(instruction, peer) else {
            throw RuntimeError("the node is starting; ask again in a moment")
        }
        return answer
    }
}

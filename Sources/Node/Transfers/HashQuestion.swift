import Blobs
import Wire

/// A question about the hash of an output file (ChildJobs.md, Hashing on other nodes).
enum HashQuestion: Codable {
    /// A home node asks a node to hash its share. The answer is the state after the last stretch of it.
    case hash(Share)
    /// The bytes before a position have been hashed, and it is the receiver's turn.
    case resume(Position, ContentHasher.State)

    /// The stretches of a section that one node hashes.
    struct Share: Codable, Hashable {
        let section: String
        var stretches: [Stretch] = []
    }

    /// Consecutive blocks that a node hashes in one turn.
    struct Stretch: Codable, Hashable {
        /// The number of bytes of the section before it.
        let offset: Int
        var parts: [Part] = []
        /// The node that hashes the next stretch.
        var successor: UInt64?
    }

    /// A range of a task's result, and the node that has it.
    struct Part: Codable, Hashable {
        let node: UInt64
        let task: Int
        let key: String
        let range: Range<Int>
    }

    struct Position: Codable, Hashable {
        let section: String
        let offset: Int
    }

    var call: PeerCall<ContentHasher.State> {
        get throws {
            // Hashing waits for other nodes, which only a patient call may do.
            let isPatient = if case .hash = self { true } else { false }
            return PeerCall(.hashStep(try PeerJSON.encode(self)), limit: 1 << 16, isPatient: isPatient)
        }
    }
}

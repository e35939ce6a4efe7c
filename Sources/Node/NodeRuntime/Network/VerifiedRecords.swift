import Cluster
import Sodium
import Threads
import Transport
import Wire

/// Checks the signatures of membership records. Gossip brings each record dozens of times, so the valid ones
/// are remembered and verified only once.
final class VerifiedRecords: Sendable {
    /// An outdated record circulates beside its successor for a while.
    private static let recordsPerNode = 3

    private let valid = SharedCache<NodeID, [AliveRecord]>(limit: Configuration().maxMembers)

    /// Returns whether a record is signed by the node that it describes: the node id must match the public
    /// key, and the signature must be valid.
    func isSigned(_ record: AliveRecord) -> Bool {
        if valid[record.id]?.contains(record) == true { return true }
        guard let seal = try? WireRecord.seal(of: record),
            let key = SigningPublicKey(bytes: seal.publicKey), NodeID(of: key) == record.id,
            key.verifies(seal.signature, of: seal.signed, purpose: .record)
        else { return false }
        valid[record.id] = [record] + (valid[record.id] ?? []).prefix(Self.recordsPerNode - 1)
        return true
    }
}

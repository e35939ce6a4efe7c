public import Cluster
import Sodium

/// The encryption keys derived from the cluster's shared secrets. The node replaces this snapshot when its
/// key table changes. Links and datagrams get separate keys, so that neither can be replayed as the other.
public struct SealingKeys: Sendable {
    /// The valid sizes of a cluster secret in bytes. A shorter one could be guessed.
    public static let secretSizes = 16...64

    /// The keys derived from one secret.
    struct Entry: Sendable {
        let state: ClusterKey.State
        /// The shared secret of handshakes, 32 bytes.
        let link: Secret
        let datagram: Secret
    }

    /// The key that encrypts outgoing datagrams and is tried first in handshakes.
    public let inUse: KeyID
    private let entries: [KeyID: Entry]
    private let denied: Set<NodeID>
    private let members: Set<NodeID>

    /// - Parameters:
    ///   - table: the cluster keys. Retired keys and secrets of an invalid size are ignored.
    ///   - members: the members at the time of the last ban. A key from before that ban admits only these.
    public init(_ table: KeyTable, members: Set<NodeID> = []) {
        inUse = table.keyInUse
        var entries: [KeyID: Entry] = [:]
        for key in table.keys where key.state < .retired && Self.secretSizes.contains(key.secret.count) {
            entries[key.id] = Entry(
                state: key.state, link: Self.derive("arbutus link", key.secret),
                datagram: Self.derive("arbutus datagram", key.secret))
        }
        self.entries = entries
        denied = Set(table.denied)
        self.members = members
    }

    /// Returns the ID of a secret: the first four bytes of its hash.
    public static func name(of secret: [UInt8]) -> KeyID {
        let hash = Blake2b.digest(Array("arbutus key name".utf8), secret, size: 32)
        return KeyID(bits: hash.prefix(4).reduce(0) { $0 << 8 | UInt32($1) })
    }

    /// The keys that an outgoing handshake tries, in order.
    var handshakeOrder: [KeyID] {
        let others = entries.keys.filter { $0 != inUse }.sorted {
            (entries[$0]?.state.rawValue ?? 0, $0) < (entries[$1]?.state.rawValue ?? 0, $1)
        }
        return (entries[inUse] == nil ? [] : [inUse]) + others
    }

    subscript(id: KeyID) -> Entry? { entries[id] }

    /// Returns whether this node may have a link under this key (LinksAndKeys.md, Denying a node).
    func admits(_ node: NodeID, under key: KeyID) -> Bool {
        guard let entry = entries[key], !denied.contains(node) else { return false }
        return entry.state == .installed || members.contains(node)
    }

    /// Returns the datagram key with this ID, if it is still accepted.
    func datagramKey(_ id: KeyID) -> Secret? {
        guard let entry = entries[id], entry.state == .installed else { return nil }
        return entry.datagram
    }

    private static func derive(_ purpose: String, _ secret: [UInt8]) -> Secret {
        Secret(copying: Blake2b.digest(Array(purpose.utf8), secret, size: 32))
    }
}

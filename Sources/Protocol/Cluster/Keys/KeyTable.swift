// `KeyTable` holds the cluster's shared keys on every node. Tables merge without conflicts, like a CRDT: keys
// are added, retirements and bans are permanent, and the later choice of the active key wins
// (LinksAndKeys.md, Keys).

/// The name of a cluster key, sent in clear before a handshake.
public struct KeyID: Hashable, Comparable, Sendable, CustomStringConvertible {
    public let bits: UInt32
    /// Bytes on the wire.
    public static let encodedSize = 4

    public init(bits: UInt32) { self.bits = bits }

    public static func < (a: KeyID, b: KeyID) -> Bool { a.bits < b.bits }

    public var description: String { String(bits, radix: 16) }
}

/// A shared key and its state in the rotation, which only advances.
public struct ClusterKey: Equatable, Sendable {
    /// The states of a key, in order.
    public enum State: UInt8, Comparable, Sendable {
        /// The key decrypts datagrams and admits nodes.
        case installed
        /// A banned node knows the key, so it decrypts no datagrams and admits only existing members that are
        /// not banned.
        case narrowed
        /// The secret is erased. The id is kept so that the key cannot come back.
        case retired

        public static func < (a: State, b: State) -> Bool { a.rawValue < b.rawValue }
    }

    public let id: KeyID
    /// The key material, which this module does not interpret. It is empty once retired.
    public internal(set) var secret: [UInt8]
    public internal(set) var state: State

    public init(id: KeyID, secret: [UInt8], state: State) {
        self.id = id
        self.secret = secret
        self.state = state
    }
}

/// The cluster keys, the choice of the key in use, the banned nodes and the API tokens.
public struct KeyTable: Equatable, Sendable {
    /// The maximum number of keys, including retired ones.
    public static let maxKeys = 16
    /// The maximum number of banned nodes. The whole table has to fit into one frame.
    public static let maxDenied = 1024

    /// A decision about the key in use. The higher (round, author) wins.
    public struct Use: Equatable, Sendable {
        public let key: KeyID
        public let round: UInt32
        public let author: NodeID

        public init(key: KeyID, round: UInt32, author: NodeID) {
            self.key = key
            self.round = round
            self.author = author
        }

        func beats(_ other: Use) -> Bool { (round, author, key) > (other.round, other.author, other.key) }
    }

    /// The keys, sorted by id.
    public internal(set) var keys: [ClusterKey]
    public internal(set) var use: Use
    /// The banned nodes, sorted.
    public internal(set) var denied: [NodeID] = []
    /// The API tokens, sorted by hash.
    public internal(set) var tokens: [NamedToken] = []
    /// The servers that get the HTTP credentials of nodes.
    public var hosts = CredentialHosts()

    /// The table of a cluster with one key.
    public init(first key: KeyID, secret: [UInt8]) {
        keys = [ClusterKey(id: key, secret: secret, state: .installed)]
        use = Use(key: key, round: 0, author: NodeID(short: 0))
    }

    /// Creates a table from stored or received values in any order. Returns nil if they are invalid.
    public init?(
        keys: [ClusterKey], use: Use, denied: [NodeID], tokens: [NamedToken] = [],
        hosts: CredentialHosts = CredentialHosts()
    ) {
        self.hosts = hosts
        self.keys = keys
        self.use = use
        self.denied = denied
        unite(tokens: tokens)
        guard isPlausible, Set(keys.map(\.id)).count == keys.count, Set(denied).count == denied.count else {
            return nil
        }
        normalize()
    }

    /// The key of that id; nil when the table lacks it.
    public subscript(id: KeyID) -> ClusterKey? { keys.first { $0.id == id } }

    /// The key to encrypt with. If another node concurrently retired the chosen key or restricted it by a
    /// ban, no node would accept it, so the highest installed key is used. Nodes with equal tables agree on
    /// it.
    public var keyInUse: KeyID {
        guard let used = self[use.key], used.state > .installed else { return use.key }
        return keys.last { $0.state == .installed }?.id ?? use.key
    }

    /// The ids of the keys that are not retired, ascending, as this node's alive record lists them.
    public var held: [KeyID] { keys.filter { $0.state < .retired }.map(\.id) }

    /// Whether a node was denied (LinksAndKeys.md, Denying a node).
    public func isDenied(_ node: NodeID) -> Bool { denied.contains(node) }

    /// A 64-bit hash of the table, by which two nodes compare their tables.
    public var digest: UInt64 {
        var state = SeededGenerator.scramble(UInt64(use.key.bits) << 32 | UInt64(use.round))
        state = SeededGenerator.scramble(state ^ use.author.short)
        for key in keys {
            state = SeededGenerator.scramble(state ^ (UInt64(key.id.bits) << 8 | UInt64(key.state.rawValue)))
        }
        for node in denied { state = SeededGenerator.scramble(state &+ node.short) }
        for token in tokens {
            state =
                SeededGenerator.scramble(state ^ token.hash.words.0) &+ (token.isRevoked ? 1 : 0)
                &+ (token.runsFunctions ? 2 : 0)
        }
        return state &+ hosts.digest
    }

    /// Bytes on the wire: a key is id 5, state 2, secret 34, framing 2; the decision 18; a denied node 8.
    public var encodedSize: Int {
        21 + keys.reduce(0) { $0 + 11 + $1.secret.count } + 8 * denied.count
            + tokens.reduce(0) { $0 + 42 + $1.name.utf8.count }
            + hosts.changes.keys.reduce(0) { $0 + 10 + $1.utf8.count }
    }

    /// Whether the table is within the limits that a receiver accepts (Invariants.md, S11).
    public var isPlausible: Bool {
        keys.count <= KeyTable.maxKeys && denied.count <= KeyTable.maxDenied && use.round < 1 << 30
            && keys.allSatisfy { $0.secret.count <= 64 } && tokens.allSatisfy { NamedToken.isName($0.name) }
            && hosts.isPlausible
    }

    /// Merges another table, and returns whether this one changed. Keys beyond `maxKeys` are left out, the
    /// highest ids first.
    public mutating func unite(_ other: KeyTable) -> Bool {
        let before = self
        for key in other.keys {
            if let at = keys.firstIndex(where: { $0.id == key.id }) {
                keys[at].state = max(keys[at].state, key.state)
                if keys[at].secret.isEmpty { keys[at].secret = key.secret }
            } else if keys.count < KeyTable.maxKeys {
                keys.append(key)
            }
        }
        if other.use.beats(use) { use = other.use }
        for node in other.denied where !denied.contains(node) && denied.count < KeyTable.maxDenied {
            denied.append(node)
        }
        unite(tokens: other.tokens)
        hosts.unite(other.hosts)
        normalize()
        return self != before
    }

    /// Restores the order and forgets the secrets of retired keys.
    mutating func normalize() {
        keys.sort { $0.id < $1.id }
        denied.sort()
        for at in keys.indices where keys[at].state == .retired { keys[at].secret = [] }
    }
}

// An alive record is a node's signed announcement of itself, which other nodes relay unchanged. Since only
// the node can sign a newer one, no exchange of membership tables can revive a dead node.

/// The fields of an alive record before the node signs them.
public struct AliveClaim: Hashable, Sendable {
    public let id: NodeID
    public let start: StartID
    public let version: Version
    /// The configured or observed address; empty until either is known.
    public let address: Address
    /// The cluster keys that the node holds, ascending (LinksAndKeys.md, Keys).
    public let keys: [KeyID]
    /// The node's rendering engine and capacity.
    public let engine: EngineState?
    /// The node's display name, which may be empty.
    public let name: String

    public init(
        id: NodeID, start: StartID, version: Version, address: Address, keys: [KeyID],
        engine: EngineState? = nil, name: String = ""
    ) {
        self.id = id
        self.start = start
        self.version = version
        self.address = address
        self.keys = keys
        self.engine = engine
        self.name = name
    }
}

/// A claim with its subject's signature. The runtime verifies it before the core sees it
/// (Members.md, Identity).
///
/// The content is shared by reference among all tables that hold the record.
public struct AliveRecord: Equatable, Sendable {
    private final class Content: Sendable {
        let claim: AliveClaim
        let sealed: [UInt8]

        init(claim: AliveClaim, sealed: [UInt8]) {
            self.claim = claim
            self.sealed = sealed
        }
    }

    private let content: Content

    /// - Parameter sealed: the signed bytes as they arrived, relayed as they are; opaque to the core.
    public init(claim: AliveClaim, sealed: [UInt8]) { content = Content(claim: claim, sealed: sealed) }

    /// The node's statement about itself.
    public var claim: AliveClaim { content.claim }
    /// The signed bytes, as they are relayed.
    public var sealed: [UInt8] { content.sealed }
    public var id: NodeID { content.claim.id }
    /// The id of the node's process.
    public var start: StartID { content.claim.start }
    /// Epoch and incarnation.
    public var version: Version { content.claim.version }
    /// The address at which the node listens.
    public var address: Address { content.claim.address }
    /// The cluster keys that the node holds.
    public var keys: [KeyID] { content.claim.keys }

    /// Whether the node is a guest (Members.md, Guests).
    public var isGuest: Bool { content.claim.engine?.isGuest == true }

    /// What the node has found out about its connections, if it tests them.
    public var reachability: Reachability? { content.claim.engine?.reachability }

    /// Returns whether this record supersedes another. The higher version wins, then the higher start id.
    public func beats(_ version: Version, _ start: StartID) -> Bool {
        self.version == version ? self.start > start : self.version > version
    }

    /// Whether the counters and sizes are within the limits that a receiver accepts (Invariants.md, S11).
    public var isPlausible: Bool {
        version.isPlausible && claim.keys.count <= KeyTable.maxKeys && claim.address.text.utf8.count <= 255
    }

    /// Bytes on the wire: public key 32, signature 64, id 8, start id 8, version 8, address, keys, engine,
    /// name, 4 of framing; more if a newer version's record says more.
    public var encodedSize: Int {
        let known =
            32 + 64 + 8 + 8 + 8 + claim.address.text.utf8.count + KeyID.encodedSize * claim.keys.count + 4
            + (claim.engine == nil ? 0 : EngineState.encodedSize) + (reachability?.encodedSize ?? 0)
            + (claim.name.isEmpty ? 0 : 1 + claim.name.utf8.count)
        return max(sealed.count, known)
    }

    public static func == (a: AliveRecord, b: AliveRecord) -> Bool {
        a.content === b.content || (a.claim == b.claim && a.sealed == b.sealed)
    }
}

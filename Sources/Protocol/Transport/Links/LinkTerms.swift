import Cipher
public import Cluster
public import Sodium

// The parameters that two nodes negotiate when they connect. The caller offers them in a 16-byte preamble:
//
//     "ARBU" 4 | oldest version 1 | newest version 1 | zero 2 | features 4 | key id 4
//
// The preamble is plaintext, but it starts the Noise transcript, so tampering makes the handshake fail.

/// The versions and features that a node offers; nodes of version N talk to those of N − 1.
public struct LinkTerms: Equatable, Sendable {
    /// Versions that the node speaks.
    public var versions: ClosedRange<UInt8>
    /// A bit set of optional features. A link uses those that both sides have.
    public var features: UInt32

    /// The feature bit for resuming an interrupted bulk transfer on a new link. Every member can do that,
    /// but an outdated node has to connect, so that it can be told why it is refused.
    public static let resumableTransfers: UInt32 = 1

    /// The feature bit for ending the handshake with a packet of full size in each direction.
    public static let paddedHandshake: UInt32 = 2

    /// The feature bit for encrypting frames with AES-GCM instead of ChaCha20-Poly1305.
    public static let aesFrames: UInt32 = 4

    /// The versions and features of this release on this processor.
    public static let current = LinkTerms(
        versions: 1...1,
        features: resumableTransfers | paddedHandshake | (AEAD.hasAESInstructions ? aesFrames : 0))

    /// Creates the offer of another release, for tests of mixed versions.
    public init(versions: ClosedRange<UInt8>, features: UInt32) {
        self.versions = versions
        self.features = features
    }

    /// The newest version that both speak.
    func common(with other: ClosedRange<UInt8>) -> UInt8? {
        let newest = min(versions.upperBound, other.upperBound)
        return newest >= max(versions.lowerBound, other.lowerBound) ? newest : nil
    }
}

/// The traffic that a link carries. Bulk data has separate links, so that it never delays control messages.
public enum LinkPurpose: UInt8, Sendable {
    case control = 0
    /// The node that is dialled serves the caller.
    case bulk = 1
    /// The caller serves the node that it dials, which cannot dial it and has asked for this link.
    case reverseBulk = 2

    var isBulk: Bool { self != .control }
}

/// The authenticated node at the other end of a link.
public struct LinkPeer: Hashable, Sendable {
    /// The peer's ID.
    public let id: NodeID
    /// The key from which the ID is derived.
    public let publicKey: SigningPublicKey
    /// Identifies the peer's process, and changes when it restarts.
    public let start: StartID
}

/// Why a handshake led to no link.
public enum HandshakeFailure: Error, Equatable, Sendable, CustomStringConvertible {
    /// The first bytes belong to another protocol.
    case otherProtocol
    /// The two sides hold no cluster key in common, or the peer says so.
    case noCommonKey
    /// No version in common; these are the peer's.
    case noCommonVersion(ClosedRange<UInt8>)
    /// The peer has too many unfinished handshakes.
    case busy
    /// The Noise handshake rejected a message.
    case noise(NoiseError)
    /// A message of an impossible size or with impossible fields.
    case malformed
    /// The Ed25519 key that the peer shows is not the one that it proved.
    case falseIdentity
    /// The node is banned, or uses an old key without having been a member.
    case notAdmitted(NodeID, KeyID)
    /// This process connected to itself.
    case ourselves
    /// Another process uses this node's key.
    case otherStart(StartID)

    public var description: String {
        switch self {
        case .otherProtocol:
            "the other side does not speak the cluster's protocol; check the address and port"
        case .noCommonKey: "the nodes have no cluster key in common; use the same key file on both"
        case .noCommonVersion(let theirs):
            "the other node supports protocol versions \(theirs.lowerBound) to \(theirs.upperBound), but "
                + "this node does not; upgrade the older node"
        case .busy: "the other node has too many unfinished handshakes; retrying"
        case .noise(let error): "the handshake failed: \(error)"
        case .malformed: "the handshake failed: invalid message"
        case .falseIdentity: "the node could not prove its identity"
        case .notAdmitted(let node, let key):
            "node \(node) was rejected with key \(key): it is banned, or joined after another node was banned"
        case .ourselves: "the address belongs to this node itself"
        case .otherStart(let start): "another process uses this node's key (start \(start))"
        }
    }
}

/// The first sixteen bytes of the caller.
struct Preamble: Equatable {
    static let byteCount = 16
    static let magic = Array("ARBU".utf8)

    let terms: LinkTerms
    let key: KeyID

    var bytes: [UInt8] {
        var writer = ByteWriter()
        writer.write(Self.magic)
        writer.write(terms.versions.lowerBound)
        writer.write(terms.versions.upperBound)
        writer.write(UInt16(0))
        writer.write(terms.features)
        writer.write(key.bits)
        return writer.bytes
    }

    /// The Noise prologue, which starts the transcript.
    var prologue: [UInt8] { Array("arbutus link 1\n".utf8) + bytes }

    init(terms: LinkTerms, key: KeyID) {
        self.terms = terms
        self.key = key
    }

    /// Reads sixteen bytes from the network.
    init(_ bytes: [UInt8]) throws(HandshakeFailure) {
        var reader = ByteReader(bytes)
        guard reader.bytes(4) == Self.magic else { throw .otherProtocol }
        guard let oldest = reader.uint8(), let newest = reader.uint8(), reader.uint16() == 0,
            let features = reader.uint32(), let key = reader.uint32(), oldest <= newest
        else { throw .malformed }
        terms = LinkTerms(versions: oldest...newest, features: features)
        self.key = KeyID(bits: key)
    }
}

/// The identity and parameters that each side sends as its encrypted handshake payload.
struct Introduction: Equatable {
    let publicKey: SigningPublicKey
    let start: StartID
    /// The version that the answering side chose; the caller repeats it.
    let version: UInt8
    let purpose: LinkPurpose
    let features: UInt32

    var bytes: [UInt8] {
        var writer = ByteWriter()
        writer.write(publicKey.bytes)
        writer.write(start.bits)
        writer.write(version)
        writer.write(purpose.rawValue)
        writer.write(features)
        return writer.bytes
    }

    init(publicKey: SigningPublicKey, start: StartID, version: UInt8, purpose: LinkPurpose, features: UInt32)
    {
        self.publicKey = publicKey
        self.start = start
        self.version = version
        self.purpose = purpose
        self.features = features
    }

    /// Reads a payload; later versions may append fields.
    init(_ payload: [UInt8]) throws(HandshakeFailure) {
        var reader = ByteReader(payload)
        guard let key = reader.bytes(SigningPublicKey.byteCount).flatMap(SigningPublicKey.init(bytes:)),
            let start = reader.uint64(), let version = reader.uint8(),
            let purpose = reader.uint8().flatMap(LinkPurpose.init(rawValue:)), let features = reader.uint32()
        else { throw .malformed }
        self.init(
            publicKey: key, start: StartID(bits: start), version: version, purpose: purpose,
            features: features)
    }
}

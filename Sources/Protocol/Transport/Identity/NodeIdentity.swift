public import Cluster
public import Sodium

/// A node's Ed25519 key pair. It signs the node's membership records and, converted to X25519, is the static
/// key of its Noise handshakes (Members.md, Identity).
public struct NodeIdentity: Sendable {
    /// The node's public key.
    public let publicKey: SigningPublicKey
    /// The node's ID, a hash of its public key.
    public let id: NodeID
    let agreementKey: AgreementKey
    private let key: SigningKey

    /// - Parameter seed: 32 bytes, as the key file keeps them.
    public init(seed: Secret) {
        key = SigningKey(seed: seed)
        publicKey = key.publicKey
        id = NodeID(of: publicKey)
        agreementKey = key.agreementKey
    }

    /// Generates a new identity.
    public static func random() -> NodeIdentity { NodeIdentity(seed: .random(SigningKey.seedByteCount)) }

    /// Signs `message`. `purpose` provides domain separation, so the signature is invalid for other uses.
    public func sign(_ message: [UInt8], purpose: SignaturePurpose) -> [UInt8] {
        key.sign(purpose.prefix + message)
    }
}

/// What a node's signature is for.
public enum SignaturePurpose: Sendable {
    /// A membership record, with which a node announces that it is alive.
    case record

    var prefix: [UInt8] {
        switch self {
        case .record: Array("arbutus record 1\n".utf8)
        }
    }
}

extension SigningPublicKey {
    /// Whether the node of this key signed `message` for that purpose.
    public func verifies(_ signature: [UInt8], of message: [UInt8], purpose: SignaturePurpose) -> Bool {
        verifies(signature, of: purpose.prefix + message)
    }
}

extension NodeID {
    /// Derives a node's ID from its key: the first eight bytes of the key's BLAKE2b-256.
    public init(of key: SigningPublicKey) {
        let hash = Blake2b.digest(key.bytes, size: 32)
        self.init(short: hash.prefix(8).reduce(0) { $0 << 8 | UInt64($1) })
    }
}

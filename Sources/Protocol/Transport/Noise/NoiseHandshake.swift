import Cipher
import Sodium

/// One side of a Noise handshake (HandshakeState, Noise section 5.3). It writes and reads messages in turn,
/// and finally yields a cipher for each direction.
struct NoiseHandshake: Sendable {
    /// A Noise message has at most this many bytes (section 3).
    static let messageLimit = 65_535

    private let pattern: NoisePattern
    private let isInitiator: Bool
    private let staticKey: AgreementKey
    private let sharedSecret: [UInt8]
    private var freshKey: AgreementKey
    private var symmetric: SymmetricState
    private var messageIndex = 0
    /// The peer's static key, once it has been received and authenticated.
    private(set) var remoteStaticKey: AgreementPublicKey?
    private var remoteEphemeralKey: AgreementPublicKey?

    /// - Parameters:
    ///   - prologue: data that must be identical on both sides.
    ///   - sharedSecret: 32 bytes.
    ///   - freshKey: the ephemeral key. Only tests with known answers pass one.
    init(
        _ pattern: NoisePattern = .xxpsk0, isInitiator: Bool, prologue: [UInt8], staticKey: AgreementKey,
        sharedSecret: [UInt8], freshKey: AgreementKey = .random()
    ) {
        precondition(sharedSecret.count == 32, "a shared secret of \(sharedSecret.count) bytes")
        self.pattern = pattern
        self.isInitiator = isInitiator
        self.staticKey = staticKey
        self.sharedSecret = sharedSecret
        self.freshKey = freshKey
        symmetric = SymmetricState(protocolName: pattern.name)
        symmetric.mixHash(prologue)
    }

    /// Whether all messages have been exchanged.
    var isComplete: Bool { messageIndex == pattern.messages.count }
    /// The transcript's hash.
    var transcript: [UInt8] { symmetric.hash }

    private var isOurTurn: Bool { !isComplete && (messageIndex % 2 == 0) == isInitiator }

    /// Returns the next message to send.
    mutating func write(_ payload: [UInt8]) throws(NoiseError) -> [UInt8] {
        guard isOurTurn else { throw .outOfTurn }
        var message: [UInt8] = []
        for token in pattern.messages[messageIndex] {
            switch token {
            case .e:
                let bytes = freshKey.publicKey.bytes
                message += bytes
                mixEphemeralKey(bytes)
            case .s: message += try symmetric.encryptAndHash(staticKey.publicKey.bytes)
            case .psk: symmetric.mixKeyAndHash(sharedSecret)
            case .ee, .es, .se, .ss: try agree(token)
            }
        }
        message += try symmetric.encryptAndHash(payload)
        guard message.count <= Self.messageLimit else { throw .tooLong }
        messageIndex += 1
        return message
    }

    /// Reads the peer's next message and returns its payload. After an error, the handshake is unusable.
    mutating func read(_ message: [UInt8]) throws(NoiseError) -> [UInt8] {
        guard !isComplete, !isOurTurn else { throw .outOfTurn }
        guard message.count <= Self.messageLimit else { throw .tooLong }
        var rest = message[...]
        for token in pattern.messages[messageIndex] {
            switch token {
            case .e:
                let bytes = try Self.take(32, of: &rest)
                remoteEphemeralKey = AgreementPublicKey(bytes: Array(bytes))
                mixEphemeralKey(Array(bytes))
            case .s:
                let size = symmetric.cipher.hasKey ? 32 + AEAD.tagByteCount : 32
                let sealed = try Self.take(size, of: &rest)
                remoteStaticKey = AgreementPublicKey(bytes: try symmetric.decryptAndHash(sealed))
            case .psk: symmetric.mixKeyAndHash(sharedSecret)
            case .ee, .es, .se, .ss: try agree(token)
            }
        }
        let payload = try symmetric.decryptAndHash(rest)
        messageIndex += 1
        return payload
    }

    /// The ciphers of a complete handshake.
    func split() -> (sending: CipherState, receiving: CipherState) {
        precondition(isComplete, "a handshake is split after \(messageIndex) messages")
        let (first, second) = symmetric.split()
        return isInitiator ? (first, second) : (second, first)
    }

    private mutating func mixEphemeralKey(_ bytes: [UInt8]) {
        symmetric.mixHash(bytes)
        if pattern.usesSharedSecret { symmetric.mixKey(bytes) }
    }

    private mutating func agree(_ token: NoisePattern.Token) throws(NoiseError) {
        let oursIsStatic: Bool
        let theirsIsStatic: Bool
        switch token {
        case .ee:
            oursIsStatic = false
            theirsIsStatic = false
        case .ss:
            oursIsStatic = true
            theirsIsStatic = true
        case .es:
            oursIsStatic = !isInitiator
            theirsIsStatic = isInitiator
        case .se:
            oursIsStatic = isInitiator
            theirsIsStatic = !isInitiator
        case .e, .s, .psk: preconditionFailure("\(token) is no key agreement")
        }
        guard let theirs = theirsIsStatic ? remoteStaticKey : remoteEphemeralKey else {
            preconditionFailure("\(pattern.name) agrees on \(token) before the key was sent")
        }
        guard let shared = (oursIsStatic ? staticKey : freshKey).agree(with: theirs) else {
            throw .uselessKey
        }
        symmetric.mixKey(shared)
    }

    private static func take(_ count: Int, of rest: inout ArraySlice<UInt8>) throws(NoiseError)
        -> ArraySlice<UInt8>
    {
        guard rest.count >= count else { throw .truncated }
        defer { rest = rest.dropFirst(count) }
        return rest.prefix(count)
    }
}

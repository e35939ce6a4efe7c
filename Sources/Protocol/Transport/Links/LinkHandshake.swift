import Cipher
public import Cluster
import Sodium

// The handshake that turns a TCP connection into an authenticated link. The caller names a cluster key in
// plaintext, and tries its next key on the same connection if the responder refuses it. The rest is a Noise
// handshake whose transcript includes the plaintext preamble. The messages, with sizes in bytes, are:
//
//     caller  → preamble 16 | length 2 | first message
//     answer  ← status 1 | versions 2 | zero 1 | (status 0: length 2 | second message)
//     caller  → length 2 | third message

/// The result of a successful handshake: the peer, the negotiated parameters and the session ciphers.
public struct LinkSession: Sendable {
    /// The node at the other end.
    public let peer: LinkPeer
    /// The cluster key that admitted it.
    public let key: KeyID
    /// The version that both speak.
    public let version: UInt8
    /// The features that both have.
    public let features: UInt32
    /// What the link carries.
    public let purpose: LinkPurpose
    /// Whether this node opened the connection.
    public let isCaller: Bool
    let sending: CipherState
    let receiving: CipherState
    /// The handshake hash, which is equal on both sides and unique to this link.
    let transcript: [UInt8]
}

/// The state machine for one side of a handshake. It consumes received bytes and returns actions, and ignores
/// input after `established` or `failed`.
struct LinkHandshake: Sendable {
    /// The local node's identity, keys and supported versions.
    struct LocalCredentials: Sendable {
        let identity: NodeIdentity
        let start: StartID
        let keys: SealingKeys
        var terms = LinkTerms.current
    }

    /// An action for the connection to perform.
    enum Action: Sendable {
        case send([UInt8])
        /// The handshake succeeded. `rest` has the bytes received after it, which are the first frames.
        case established(LinkSession, rest: [UInt8])
        case failed(HandshakeFailure)
    }

    /// The first byte of the responder's reply.
    enum Status: UInt8 {
        case accepted = 0
        case unknownKey = 1
        case noCommonVersion = 2
        case busy = 3
    }

    /// A caller goes from `answerAwaited` to `over`, and a responder from `preambleAwaited` through
    /// `proofAwaited` to `over`. The proof is the third message, which authenticates the caller.
    private enum State: Sendable {
        /// The caller has sent this preamble. `untried` are the cluster keys that it can still offer.
        case answerAwaited(NoiseHandshake, Preamble, untried: [KeyID])
        /// The caller may still name this many keys.
        case preambleAwaited(tries: Int)
        /// The responder has answered, and chose this version.
        case proofAwaited(NoiseHandshake, Preamble, version: UInt8)
        case over
    }

    /// The maximum size of a handshake message in bytes. Ours have 160.
    static let messageLimit = 1024
    /// The maximum number of cluster keys that a caller may try in turn.
    static let maxTries = KeyTable.maxKeys

    private let local: LocalCredentials
    private let purpose: LinkPurpose
    private var state: State
    private var buffer: [UInt8] = []

    /// Creates the responder's side.
    init(answeringAs local: LocalCredentials) {
        self.local = local
        purpose = .control
        state = .preambleAwaited(tries: Self.maxTries)
    }

    /// Creates the caller's side, with the action that sends its first bytes.
    static func call(as local: LocalCredentials, purpose: LinkPurpose) -> (LinkHandshake, [Action]) {
        var handshake = LinkHandshake(calling: local, purpose)
        let actions = handshake.attempt { (side) throws(HandshakeFailure) in
            try side.offerNextKey(untried: local.keys.handshakeOrder)
        }
        return (handshake, actions)
    }

    private init(calling local: LocalCredentials, _ purpose: LinkPurpose) {
        self.local = local
        self.purpose = purpose
        state = .over
    }

    /// Returns the reply for a connection that exceeds the limit on handshakes.
    static func busyAnswer(_ terms: LinkTerms) -> [UInt8] { answer(.busy, terms) }

    /// Consumes the next bytes from the connection.
    mutating func received(_ bytes: some Sequence<UInt8>) -> [Action] {
        if case .over = state { return [] }
        buffer.append(contentsOf: bytes)
        var actions: [Action] = []
        while true {
            let before = buffer.count
            let step = attempt { (side) throws(HandshakeFailure) in try side.advance() }
            actions += step
            if case .over = state { return actions }
            if step.isEmpty, buffer.count == before { return actions }
        }
    }

    private mutating func attempt(
        _ body: (inout LinkHandshake) throws(HandshakeFailure) -> [Action]
    ) -> [Action] {
        do throws(HandshakeFailure) {
            return try body(&self)
        } catch {
            let refusal: [Action] =
                switch (error, state) {
                case (.noCommonVersion, .preambleAwaited): [.send(Self.answer(.noCommonVersion, local.terms))]
                default: []
                }
            state = .over
            buffer = []
            return refusal + [.failed(error)]
        }
    }

    private mutating func advance() throws(HandshakeFailure) -> [Action] {
        switch state {
        case .answerAwaited(let noise, let preamble, let untried):
            return try readAnswer(noise, preamble, untried: untried)
        case .preambleAwaited(let tries): return try readPreamble(tries: tries)
        case .proofAwaited(let noise, let preamble, let version):
            return try readProof(noise, preamble, version: version)
        case .over: return []
        }
    }

    // MARK: The calling side

    private mutating func offerNextKey(untried: [KeyID]) throws(HandshakeFailure) -> [Action] {
        guard let key = untried.first, let entry = local.keys[key] else { throw .noCommonKey }
        let preamble = Preamble(terms: local.terms, key: key)
        var noise = noiseHandshake(preamble, entry, isInitiator: true)
        let message = try Self.noise { () throws(NoiseError) in try noise.write([]) }
        state = .answerAwaited(noise, preamble, untried: Array(untried.dropFirst()))
        return [.send(preamble.bytes + Self.framed(message))]
    }

    private mutating func readAnswer(_ noise: NoiseHandshake, _ preamble: Preamble, untried: [KeyID])
        throws(HandshakeFailure) -> [Action]
    {
        guard buffer.count >= 4 else { return [] }
        guard let status = Status(rawValue: buffer[0]), buffer[3] == 0, buffer[1] <= buffer[2] else {
            throw .otherProtocol
        }
        switch status {
        case .unknownKey:
            buffer.removeFirst(4)
            return try offerNextKey(untried: untried)
        case .noCommonVersion: throw .noCommonVersion(buffer[1]...buffer[2])
        case .busy: throw .busy
        case .accepted: break
        }
        guard let message = try message(after: 4) else { return [] }
        buffer.removeFirst(4 + 2 + message.count)
        var noise = noise
        let payload = try Self.noise { () throws(NoiseError) in try noise.read(message) }
        let introduction = try Introduction(payload)
        let peer = try identify(introduction, noise, key: preamble.key)
        guard local.terms.versions.contains(introduction.version) else { throw .malformed }
        let ours = Introduction(
            publicKey: local.identity.publicKey, start: local.start, version: introduction.version,
            purpose: purpose, features: local.terms.features & introduction.features)
        let proof = try Self.noise { () throws(NoiseError) in try noise.write(ours.bytes) }
        return [.send(Self.framed(proof))] + establish(noise, peer, preamble.key, ours, isCaller: true)
    }

    // MARK: The answering side

    /// Whether the caller has so far offered only keys that this node lacks.
    var lacksCallersKey: Bool {
        if case .preambleAwaited(let tries) = state { tries < Self.maxTries } else { false }
    }

    private mutating func readPreamble(tries: Int) throws(HandshakeFailure) -> [Action] {
        guard buffer.starts(with: Preamble.magic.prefix(buffer.count)) else { throw .otherProtocol }
        guard buffer.count >= Preamble.byteCount else { return [] }
        let preamble = try Preamble(Array(buffer.prefix(Preamble.byteCount)))
        guard let version = local.terms.common(with: preamble.terms.versions) else {
            throw .noCommonVersion(preamble.terms.versions)
        }
        guard let message = try message(after: Preamble.byteCount) else { return [] }
        buffer.removeFirst(Preamble.byteCount + 2 + message.count)
        guard let entry = local.keys[preamble.key] else {
            guard tries > 1 else { throw .noCommonKey }
            state = .preambleAwaited(tries: tries - 1)
            return [.send(Self.answer(.unknownKey, local.terms))]
        }
        var noise = noiseHandshake(preamble, entry, isInitiator: false)
        _ = try Self.noise { () throws(NoiseError) in try noise.read(message) }
        let ours = Introduction(
            publicKey: local.identity.publicKey, start: local.start, version: version, purpose: .control,
            features: local.terms.features & preamble.terms.features)
        let reply = try Self.noise { () throws(NoiseError) in try noise.write(ours.bytes) }
        state = .proofAwaited(noise, preamble, version: version)
        return [.send(Self.answer(.accepted, local.terms) + Self.framed(reply))]
    }

    private mutating func readProof(_ noise: NoiseHandshake, _ preamble: Preamble, version: UInt8)
        throws(HandshakeFailure) -> [Action]
    {
        guard let message = try message(after: 0) else { return [] }
        buffer.removeFirst(2 + message.count)
        var noise = noise
        let payload = try Self.noise { () throws(NoiseError) in try noise.read(message) }
        let introduction = try Introduction(payload)
        guard introduction.version == version,
            introduction.features == local.terms.features & preamble.terms.features
        else { throw .malformed }
        let peer = try identify(introduction, noise, key: preamble.key)
        return establish(noise, peer, preamble.key, introduction, isCaller: false)
    }

    // MARK: Both sides

    private func noiseHandshake(_ preamble: Preamble, _ entry: SealingKeys.Entry, isInitiator: Bool)
        -> NoiseHandshake
    {
        NoiseHandshake(
            isInitiator: isInitiator, prologue: preamble.prologue, staticKey: local.identity.agreementKey,
            sharedSecret: entry.link.withBytes { Array($0) })
    }

    /// The peer proved that it holds the static key; the Ed25519 key that it names must be the same one.
    private func identify(_ introduction: Introduction, _ noise: NoiseHandshake, key: KeyID)
        throws(HandshakeFailure) -> LinkPeer
    {
        guard let staticKey = noise.remoteStaticKey, introduction.publicKey.agreementKey == staticKey else {
            throw .falseIdentity
        }
        let id = NodeID(of: introduction.publicKey)
        if introduction.publicKey == local.identity.publicKey {
            throw introduction.start == local.start ? .ourselves : .otherStart(introduction.start)
        }
        guard local.keys.admits(id, under: key) else { throw .notAdmitted(id, key) }
        return LinkPeer(id: id, publicKey: introduction.publicKey, start: introduction.start)
    }

    private mutating func establish(
        _ noise: NoiseHandshake, _ peer: LinkPeer, _ key: KeyID, _ agreed: Introduction, isCaller: Bool
    ) -> [Action] {
        var ciphers = noise.split()
        if agreed.features & LinkTerms.aesFrames != 0 {
            (ciphers.sending.algorithm, ciphers.receiving.algorithm) = (.aesGCM, .aesGCM)
        }
        let session = LinkSession(
            peer: peer, key: key, version: agreed.version, features: agreed.features, purpose: agreed.purpose,
            isCaller: isCaller, sending: ciphers.sending, receiving: ciphers.receiving,
            transcript: noise.transcript)
        state = .over
        defer { buffer = [] }
        return [.established(session, rest: buffer)]
    }

    /// Returns the message whose length prefix is at `offset`, or nil while it is incomplete.
    private func message(after offset: Int) throws(HandshakeFailure) -> [UInt8]? {
        guard buffer.count >= offset + 2 else { return nil }
        let length = Int(buffer[offset]) << 8 | Int(buffer[offset + 1])
        guard length <= Self.messageLimit else { throw .malformed }
        guard buffer.count >= offset + 2 + length else { return nil }
        return Array(buffer[(offset + 2)..<(offset + 2 + length)])
    }

    private static func framed(_ message: [UInt8]) -> [UInt8] {
        [UInt8(message.count >> 8), UInt8(message.count & 0xff)] + message
    }

    private static func answer(_ status: Status, _ terms: LinkTerms) -> [UInt8] {
        [status.rawValue, terms.versions.lowerBound, terms.versions.upperBound, 0]
    }

    private static func noise<Result>(_ body: () throws(NoiseError) -> Result) throws(HandshakeFailure)
        -> Result
    {
        do throws(NoiseError) {
            return try body()
        } catch {
            throw .noise(error)
        }
    }
}

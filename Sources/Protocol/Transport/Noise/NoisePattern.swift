/// A handshake pattern of the Noise protocol (section 7), which lists the tokens of each message.
struct NoisePattern: Sendable {
    /// One step of a message.
    enum Token: Sendable {
        /// Sends the ephemeral or the static public key.
        case e, s
        /// Key agreements: the first letter is the initiator's key.
        case ee, es, se, ss
        /// Mixes in the pre-shared key.
        case psk
    }

    /// The full name, which begins the transcript.
    let name: String
    /// The initiator writes the first message, then both take turns.
    let messages: [[Token]]

    /// Whether a pre-shared key is mixed in. If so, every ephemeral key is too (Noise section 9.2).
    var usesSharedSecret: Bool { messages.contains { $0.contains(.psk) } }

    /// The pattern of links between nodes. A peer without the cluster key cannot trigger any key agreement,
    /// static keys are hidden from eavesdroppers, and both sides are authenticated.
    static let xxpsk0 = NoisePattern(
        name: "Noise_XXpsk0_25519_ChaChaPoly_BLAKE2b",
        messages: [[.psk, .e], [.e, .ee, .s, .es], [.s, .se]])
}

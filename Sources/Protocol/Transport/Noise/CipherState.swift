import Cipher
import Sodium

// This folder implements the Noise Protocol Framework (noiseprotocol.org, revision 34), as far as XXpsk0 over
// X25519, ChaCha20-Poly1305 and BLAKE2b needs it. It does no I/O, and throws `NoiseError` on invalid input.

/// The reason why a Noise message could not be written or read. It ends the handshake or the link.
public enum NoiseError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The message is too short.
    case truncated
    /// The message is longer than Noise allows.
    case tooLong
    /// Authentication failed: the key or transcript differs, or the message was altered or reordered.
    case notAuthentic
    /// A public key of low order, with which no secret can be shared.
    case uselessKey
    /// It was the other side's turn.
    case outOfTurn
    /// The key's nonces are used up.
    case exhausted

    public var description: String {
        switch self {
        case .truncated: "a message was truncated"
        case .tooLong: "a message is longer than Noise allows"
        case .notAuthentic: "a message was encrypted with another key, or altered in transit"
        case .uselessKey: "the peer sent a public key of low order"
        case .outOfTurn: "a message arrived out of order"
        case .exhausted: "a key has reached its limit of encrypted messages"
        }
    }
}

/// One direction's key and the number of its next message (Noise section 5.1).
///
/// Never use two copies of a value, because they would reuse a nonce.
public struct CipherState: Sendable {
    private var key: Secret?
    /// A link may choose another algorithm for its frames, before it first uses their keys.
    var algorithm = AEAD.chaChaPoly
    /// How many messages were sealed or opened under the link's keys so far; rekeying does not reset it.
    public private(set) var number: UInt64 = 0

    /// The number that is never used for a message (Noise section 5.1).
    static let reserved = UInt64.max

    /// Without a key nothing is sealed: messages pass as they are.
    init(key: Secret? = nil, number: UInt64 = 0) {
        self.key = key
        self.number = number
    }

    var hasKey: Bool { key != nil }

    /// Seals `plaintext` into `output`, which is 16 bytes longer.
    mutating func seal(
        _ plaintext: UnsafeRawBufferPointer, header: UnsafeRawBufferPointer,
        into output: UnsafeMutableRawBufferPointer
    ) throws(NoiseError) {
        guard let key else { preconditionFailure("a cipher without a key cannot seal") }
        guard number < Self.reserved else { throw .exhausted }
        algorithm.seal(plaintext, header: header, key: key, number: number, into: output)
        number += 1
    }

    /// Decrypts `sealed` into `output`, which is 16 bytes shorter. The nonce advances only on success.
    mutating func open(
        _ sealed: UnsafeRawBufferPointer, header: UnsafeRawBufferPointer,
        into output: UnsafeMutableRawBufferPointer
    ) throws(NoiseError) {
        guard let key else { preconditionFailure("a cipher without a key cannot open") }
        guard number < Self.reserved else { throw .exhausted }
        guard algorithm.open(sealed, header: header, key: key, number: number, into: output) else {
            throw .notAuthentic
        }
        number += 1
    }

    /// Encrypts, or returns the input unchanged if there is no key yet (Noise's EncryptWithAd).
    mutating func encrypt(_ plaintext: [UInt8], header: [UInt8]) throws(NoiseError) -> [UInt8] {
        guard let key else { return plaintext }
        guard number < Self.reserved else { throw .exhausted }
        defer { number += 1 }
        return algorithm.seal(plaintext, header: header, key: key, number: number)
    }

    /// Decrypts, or returns the input unchanged if there is no key yet (Noise's DecryptWithAd).
    mutating func decrypt(_ sealed: ArraySlice<UInt8>, header: [UInt8]) throws(NoiseError) -> [UInt8] {
        guard let key else { return Array(sealed) }
        guard sealed.count >= AEAD.tagByteCount else { throw .truncated }
        guard number < Self.reserved else { throw .exhausted }
        guard let plaintext = algorithm.open(sealed, header: header, key: key, number: number) else {
            throw .notAuthentic
        }
        number += 1
        return plaintext
    }

    /// Replaces the key by one that does not lead back to it (Noise section 4.2, REKEY).
    mutating func rekey() {
        guard let old = key else { preconditionFailure("a cipher without a key cannot rekey") }
        let zeros = [UInt8](repeating: 0, count: AEAD.keyByteCount)
        let sealed = algorithm.seal(zeros, header: [], key: old, number: Self.reserved)
        key = Secret(copying: sealed.prefix(AEAD.keyByteCount))
    }
}

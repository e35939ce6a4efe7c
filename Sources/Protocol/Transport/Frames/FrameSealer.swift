import Cipher

// Encrypts and authenticates (seals) a link's outgoing frames with the Noise transport cipher. libsodium's
// secretstream is not used: Noise already provides ordering and rekeying, needs no stream header, and
// libcrypto's ciphers are faster than libsodium's (`AEAD`).

/// How often both directions change their keys.
enum Rekeying {
    /// The number of frames per key. At 256 KiB each, a key encrypts at most 256 GiB.
    static let frames: UInt64 = 1 << 20
}

/// Seals the frames of one direction.
struct FrameSealer: Sendable {
    private var cipher: CipherState
    private let framesPerKey: UInt64

    init(_ cipher: CipherState, framesPerKey: UInt64 = Rekeying.frames) {
        self.cipher = cipher
        self.framesPerKey = framesPerKey
    }

    /// Returns the size in bytes of a frame with this payload.
    static func size(payloadCount: Int) -> Int {
        FrameHeader.byteCount + payloadCount + AEAD.tagByteCount
    }

    /// Writes the whole frame into `output`, which has `size(payloadCount:)` bytes.
    mutating func seal(
        _ kind: FrameKind, stream: UInt32, _ payload: UnsafeRawBufferPointer,
        into output: UnsafeMutableRawBufferPointer
    ) throws(NoiseError) {
        precondition(
            output.count == Self.size(payloadCount: payload.count),
            "a frame of \(payload.count) bytes is sealed into \(output.count)")
        let header = UnsafeMutableRawBufferPointer(rebasing: output[..<FrameHeader.byteCount])
        FrameHeader(kind: kind, stream: stream, payloadCount: payload.count).write(to: header)
        try cipher.seal(
            payload, header: UnsafeRawBufferPointer(header),
            into: UnsafeMutableRawBufferPointer(rebasing: output[FrameHeader.byteCount...]))
        if cipher.number % framesPerKey == 0 { cipher.rekey() }
    }
}

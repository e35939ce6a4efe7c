import CSodium

/// BLAKE2b (RFC 7693) of short messages, such as keys. Files and streams use `ContentHasher`.
public enum Blake2b {
    /// Returns the digest of the concatenated pieces.
    ///
    /// - Parameter size: bytes of the digest, 16 to 64.
    public static func digest(_ pieces: [UInt8]..., size: Int) -> [UInt8] { digest(of: pieces, size: size) }

    private static func digest(of pieces: [[UInt8]], size: Int) -> [UInt8] {
        SodiumLibrary.ready
        precondition((16...64).contains(size), "BLAKE2b has no digest of \(size) bytes")
        let memory = UnsafeMutableRawPointer.allocate(
            byteCount: crypto_generichash_statebytes(), alignment: 64)
        defer {
            sodium_memzero(memory, crypto_generichash_statebytes())
            memory.deallocate()
        }
        let state = OpaquePointer(memory)
        crypto_generichash_init(state, nil, 0, size)
        for piece in pieces { crypto_generichash_update(state, piece, UInt64(piece.count)) }
        var digest = [UInt8](repeating: 0, count: size)
        crypto_generichash_final(state, &digest, size)
        return digest
    }

    /// HMAC (RFC 2104) over BLAKE2b-512, whose block has 128 bytes. Noise asks for it although BLAKE2b has a
    /// keyed mode of its own (Noise section 4.3).
    ///
    /// - Parameter key: at most one block.
    public static func authenticationCode(key: [UInt8], _ pieces: [UInt8]...) -> [UInt8] {
        precondition(key.count <= 128, "an HMAC key of \(key.count) bytes is longer than a block")
        let padded = key + [UInt8](repeating: 0, count: 128 - key.count)
        let inner = digest(of: [padded.map { $0 ^ 0x36 }] + pieces, size: 64)
        return digest(padded.map { $0 ^ 0x5c }, inner, size: 64)
    }
}

import CSodium

/// Authenticated encryption with XChaCha20-Poly1305 (draft-irtf-cfrg-xchacha), whose nonces are long enough
/// to be chosen at random without collisions.
public enum XChaChaPoly {
    /// The size of a nonce.
    public static let nonceByteCount = 24
    /// The size of the authentication tag that `seal` appends.
    public static let tagByteCount = 16

    /// Returns the ciphertext and tag. `header` is authenticated but not encrypted.
    public static func seal(_ plaintext: [UInt8], header: [UInt8], key: Secret, nonce: [UInt8]) -> [UInt8] {
        SodiumLibrary.ready
        precondition(nonce.count == nonceByteCount, "a nonce of \(nonce.count) bytes")
        var sealed = [UInt8](repeating: 0, count: plaintext.count + tagByteCount)
        _ = crypto_aead_xchacha20poly1305_ietf_encrypt(
            &sealed, nil, plaintext, UInt64(plaintext.count), header, UInt64(header.count), nil, nonce,
            key.start)
        return sealed
    }

    /// Returns the plaintext, or nil if authentication fails.
    public static func open(_ sealed: ArraySlice<UInt8>, header: [UInt8], key: Secret, nonce: [UInt8])
        -> [UInt8]?
    {
        SodiumLibrary.ready
        guard sealed.count >= tagByteCount, nonce.count == nonceByteCount else { return nil }
        var plaintext = [UInt8](repeating: 0, count: sealed.count - tagByteCount)
        let isGenuine =
            crypto_aead_xchacha20poly1305_ietf_decrypt(
                &plaintext, nil, nil, Array(sealed), UInt64(sealed.count), header, UInt64(header.count),
                nonce,
                key.start) == 0
        return isGenuine ? plaintext : nil
    }
}

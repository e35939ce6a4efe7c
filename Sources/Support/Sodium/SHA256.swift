import CSodium

/// Computes SHA-256 (FIPS 180-4) and HMAC-SHA-256 (RFC 2104) for signing object storage requests.
public enum SHA256 {
    /// Returns the SHA-256 digest of the bytes.
    public static func hash(_ bytes: [UInt8]) -> [UInt8] {
        SodiumLibrary.ready
        var digest = [UInt8](repeating: 0, count: crypto_hash_sha256_bytes())
        crypto_hash_sha256(&digest, bytes, UInt64(bytes.count))
        return digest
    }

    /// Returns the HMAC of the bytes under a key of any length.
    public static func authenticate(_ bytes: [UInt8], key: [UInt8]) -> [UInt8] {
        SodiumLibrary.ready
        var state = crypto_auth_hmacsha256_state()
        var code = [UInt8](repeating: 0, count: crypto_auth_hmacsha256_bytes())
        crypto_auth_hmacsha256_init(&state, key, key.count)
        crypto_auth_hmacsha256_update(&state, bytes, UInt64(bytes.count))
        crypto_auth_hmacsha256_final(&state, &code)
        return code
    }
}

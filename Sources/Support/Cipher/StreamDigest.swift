import COpenSSL

/// Computes a checksum incrementally. It detects corruption, but MD5 does not protect against forgery.
public final class StreamDigest {
    /// A hash algorithm. The raw values are libcrypto's names.
    public enum Algorithm: String, Sendable {
        case md5 = "MD5"
        case sha3 = "SHA3-256"
    }

    private let context: OpaquePointer

    /// Returns nil if libcrypto lacks the algorithm, as it does MD5 in FIPS mode.
    public init?(_ algorithm: Algorithm) {
        guard let context = EVP_MD_CTX_new() else { return nil }
        guard let digest = EVP_get_digestbyname(algorithm.rawValue),
            EVP_DigestInit_ex(context, digest, nil) == 1
        else {
            EVP_MD_CTX_free(context)
            return nil
        }
        self.context = context
    }

    deinit { EVP_MD_CTX_free(context) }

    /// Adds the next bytes to the checksum.
    public func update(_ bytes: UnsafeRawBufferPointer) {
        precondition(
            EVP_DigestUpdate(context, bytes.baseAddress, bytes.count) == 1,
            "libcrypto does not take in \(bytes.count) bytes")
    }

    /// Returns the digest in lower-case hexadecimal. No bytes may be added afterwards.
    public func finish() -> String {
        var bytes = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
        var count: UInt32 = 0
        precondition(EVP_DigestFinal_ex(context, &bytes, &count) == 1, "libcrypto does not end a digest")
        return bytes.prefix(Int(count)).map { byte in
            let digits = String(byte, radix: 16)
            return digits.count == 1 ? "0" + digits : digits
        }.joined()
    }
}

import COpenSSL

/// A checksum of bytes that come piece by piece. It finds damage; MD5 does not withstand forgers.
public final class StreamDigest {
    /// By libcrypto's names.
    public enum Algorithm: String, Sendable {
        case md5 = "MD5"
        case sha3 = "SHA3-256"
    }

    private let context: OpaquePointer

    /// nil where libcrypto does not compute it, as MD5 on a machine that is held to FIPS.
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

    /// Takes in the next bytes.
    public func take(_ bytes: UnsafeRawBufferPointer) {
        precondition(
            EVP_DigestUpdate(context, bytes.baseAddress, bytes.count) == 1,
            "libcrypto does not take in \(bytes.count) bytes")
    }

    /// The digest of all bytes, in lower-case hexadecimal digits. Nothing is taken in afterwards.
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

import COpenSSL
public import Sodium

/// An algorithm for authenticated encryption. A nonce must never be used twice with one key.
///
/// This uses OpenSSL's libcrypto instead of libsodium. The output is the same, but Debian's libsodium uses
/// 128-bit vectors, while libcrypto uses the processor's widest. `scripts/bench cluster --only transfer`
/// measures the gain.
public enum AEAD: Sendable {
    /// ChaCha20-Poly1305 (RFC 8439), which is fast and safe on every processor.
    case chaChaPoly
    /// AES-256-GCM, which is twice as fast on a processor that has instructions for it.
    case aesGCM

    /// Whether this processor has instructions for AES-GCM. Without them it is slow, and its timing may
    /// reveal the key.
    public static let hasAESInstructions = openssl_has_aes_instructions() != 0
    /// The size of a key.
    public static let keyByteCount = 32
    /// The size of the authentication tag that follows the ciphertext.
    public static let tagByteCount = 16
    private static let nonceByteCount = 12

    /// libcrypto's implementation, or nil if FIPS mode excludes it.
    private var algorithm: OpaquePointer? { self == .aesGCM ? EVP_aes_256_gcm() : EVP_chacha20_poly1305() }

    /// Encrypts `plaintext` into `output`, which is `tagByteCount` longer. `header` is authenticated but not
    /// encrypted.
    ///
    /// - Parameter number: the last eight bytes of the nonce, in the byte order of Noise section 12.
    public func seal(
        _ plaintext: UnsafeRawBufferPointer, header: UnsafeRawBufferPointer, key: Secret, number: UInt64,
        into output: UnsafeMutableRawBufferPointer
    ) {
        precondition(
            output.count == plaintext.count + Self.tagByteCount,
            "\(plaintext.count) bytes are sealed into \(output.count)")
        let isDone = withContext(key, number, sealing: 1) { context in
            pass(header, through: context, into: nil) && pass(plaintext, through: context, into: output)
                && finish(context)
                && EVP_CIPHER_CTX_ctrl(
                    context, EVP_CTRL_AEAD_GET_TAG, Int32(Self.tagByteCount),
                    output.baseAddress! + plaintext.count) == 1
        }
        precondition(isDone, "libcrypto does not seal \(plaintext.count) bytes")
    }

    /// Decrypts `sealed` into `output`, which is `tagByteCount` shorter. If authentication fails, it zeroes
    /// `output` and returns false.
    public func open(
        _ sealed: UnsafeRawBufferPointer, header: UnsafeRawBufferPointer, key: Secret, number: UInt64,
        into output: UnsafeMutableRawBufferPointer
    ) -> Bool {
        precondition(
            output.count + Self.tagByteCount == sealed.count,
            "\(sealed.count) bytes are opened into \(output.count)")
        let content = UnsafeRawBufferPointer(rebasing: sealed[..<output.count])
        let tag = UnsafeMutableRawPointer(mutating: sealed.baseAddress! + output.count)
        let isGenuine = withContext(key, number, sealing: 0) { context in
            EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, Int32(Self.tagByteCount), tag) == 1
                && pass(header, through: context, into: nil) && pass(content, through: context, into: output)
                && finish(context)
        }
        if !isGenuine { output.initializeMemory(as: UInt8.self, repeating: 0) }
        return isGenuine
    }

    /// Encrypts an array, and returns the ciphertext with its tag.
    public func seal(_ plaintext: [UInt8], header: [UInt8], key: Secret, number: UInt64) -> [UInt8] {
        var sealed = [UInt8](repeating: 0, count: plaintext.count + Self.tagByteCount)
        plaintext.withUnsafeBytes { plain in
            header.withUnsafeBytes { head in
                sealed.withUnsafeMutableBytes {
                    seal(plain, header: head, key: key, number: number, into: $0)
                }
            }
        }
        return sealed
    }

    /// Decrypts an array. Returns nil if authentication fails.
    public func open(_ sealed: ArraySlice<UInt8>, header: [UInt8], key: Secret, number: UInt64)
        -> [UInt8]?
    {
        guard sealed.count >= Self.tagByteCount else { return nil }
        var plaintext = [UInt8](repeating: 0, count: sealed.count - Self.tagByteCount)
        let isGenuine = sealed.withUnsafeBytes { sealed in
            header.withUnsafeBytes { head in
                plaintext.withUnsafeMutableBytes {
                    open(sealed, header: head, key: key, number: number, into: $0)
                }
            }
        }
        return isGenuine ? plaintext : nil
    }

    // MARK: libcrypto

    private func withContext(
        _ key: Secret, _ number: UInt64, sealing: Int32, _ body: (OpaquePointer) -> Bool
    ) -> Bool {
        precondition(key.count == Self.keyByteCount, "a key of \(key.count) bytes")
        guard let context = EVP_CIPHER_CTX_new() else { preconditionFailure("libcrypto has no memory") }
        defer { EVP_CIPHER_CTX_free(context) }
        let isReady = withUnsafeTemporaryAllocation(byteCount: Self.nonceByteCount, alignment: 8) { nonce in
            nonce.storeBytes(of: 0, as: UInt32.self)
            let ordered = self == .aesGCM ? number.bigEndian : number.littleEndian
            nonce.storeBytes(of: ordered, toByteOffset: 4, as: UInt64.self)
            return key.withBytes { key in
                EVP_CipherInit_ex2(
                    context, algorithm, start(key), start(UnsafeRawBufferPointer(nonce)), sealing, nil) == 1
            }
        }
        return isReady && body(context)
    }

    /// Feeds bytes to the cipher, as associated data if `output` is nil. Empty input is skipped, because
    /// libcrypto treats a null pointer as the end of the message.
    private func pass(
        _ bytes: UnsafeRawBufferPointer, through context: OpaquePointer,
        into output: UnsafeMutableRawBufferPointer?
    ) -> Bool {
        guard !bytes.isEmpty else { return true }
        var count: Int32 = 0
        return EVP_CipherUpdate(
            context, output.flatMap(start), &count, start(bytes), Int32(bytes.count)) == 1
            && Int(count) == bytes.count
    }

    /// Makes or compares the tag; a stream cipher leaves no bytes for the end.
    private func finish(_ context: OpaquePointer) -> Bool {
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: Self.tagByteCount) { rest in
            var count: Int32 = 0
            return EVP_CipherFinal_ex(context, rest.baseAddress, &count) == 1 && count == 0
        }
    }

    private func start(_ memory: UnsafeRawBufferPointer) -> UnsafePointer<UInt8>? {
        memory.baseAddress?.assumingMemoryBound(to: UInt8.self)
    }

    private func start(_ memory: UnsafeMutableRawBufferPointer) -> UnsafeMutablePointer<UInt8>? {
        memory.baseAddress?.assumingMemoryBound(to: UInt8.self)
    }
}

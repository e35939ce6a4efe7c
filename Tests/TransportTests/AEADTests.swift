import CSodium
import Cipher
import Sodium
import TestSupport
import Testing

/// Tests that the ciphers of libcrypto match those of libsodium, at each message length where an
/// implementation switches between its SIMD loops.
struct AEADTests {
    private static let key = (0..<32).map { UInt8(truncatingIfNeeded: $0 &* 7 &+ 3) }

    private static func content(_ count: Int) -> [UInt8] {
        (0..<count).map { UInt8(truncatingIfNeeded: $0 &* 31 &+ $0 >> 8) }
    }

    private static let algorithms: [AEAD] = AEAD.hasAESInstructions ? [.chaChaPoly, .aesGCM] : [.chaChaPoly]

    private static func sealedBySodium(
        _ algorithm: AEAD, _ plaintext: [UInt8], _ header: [UInt8], _ number: UInt64
    ) -> [UInt8]? {
        // On ARM, older versions of libsodium have no AES.
        guard algorithm == .chaChaPoly || crypto_aead_aes256gcm_is_available() == 1 else { return nil }
        let (ordered, encrypt) =
            algorithm == .aesGCM
            ? (number.bigEndian, crypto_aead_aes256gcm_encrypt)
            : (number.littleEndian, crypto_aead_chacha20poly1305_ietf_encrypt)
        let nonce: [UInt8] = [0, 0, 0, 0] + withUnsafeBytes(of: ordered) { Array($0) }
        var sealed = [UInt8](repeating: 0, count: plaintext.count + AEAD.tagByteCount)
        _ = encrypt(
            &sealed, nil, plaintext, UInt64(plaintext.count), header, UInt64(header.count), nil, nonce, key)
        return sealed
    }

    @Test(
        arguments: [
            0, 1, 15, 16, 17, 63, 64, 65, 255, 256, 511, 512, 513, 1023, 1025, 4096, 65_537, 262_144,
        ], algorithms)
    func bothLibrariesSealTheSame(count: Int, algorithm: AEAD) {
        let (plaintext, key) = (Self.content(count), Secret(copying: Self.key))
        let cases: [(header: [UInt8], number: UInt64)] = [
            ([], 0), ([1, 2, 3, 4, 5, 6, 7, 8, 9], .max), ([9], 1 << 32),
        ]
        for (header, number) in cases {
            let sealed = algorithm.seal(plaintext, header: header, key: key, number: number)
            expectEqual(sealed, Self.sealedBySodium(algorithm, plaintext, header, number) ?? sealed)
            expectEqual(algorithm.open(sealed[...], header: header, key: key, number: number), plaintext)
        }
    }

    @Test(arguments: algorithms) func tamperedInputIsRejectedAndTheOutputZeroed(algorithm: AEAD) {
        let key = Secret(copying: Self.key)
        let sealed = algorithm.seal(Self.content(300), header: [1], key: key, number: 5)
        for place in [0, 150, 299, 300, 315] {
            var changed = sealed
            changed[place] ^= 1
            expectEqual(algorithm.open(changed[...], header: [1], key: key, number: 5), nil)
        }
        expectEqual(algorithm.open(sealed[...], header: [2], key: key, number: 5), nil)
        expectEqual(algorithm.open(sealed[...], header: [1], key: key, number: 6), nil)
        expectEqual(algorithm.open(sealed.dropLast(), header: [1], key: key, number: 5), nil)
        expectEqual(algorithm.open(sealed.prefix(15), header: [1], key: key, number: 5), nil)

        var output = [UInt8](repeating: 0xaa, count: 300)
        let isGenuine = Array(sealed.dropLast() + [0]).withUnsafeBytes { changed in
            output.withUnsafeMutableBytes {
                algorithm.open(
                    changed, header: UnsafeRawBufferPointer(start: nil, count: 0), key: key, number: 5,
                    into: $0)
            }
        }
        expectTrue(!isGenuine && output.allSatisfy { $0 == 0 })
    }
}

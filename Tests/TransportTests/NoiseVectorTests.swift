import Sodium
import TestSupport
import Testing

@testable import Transport

/// Tests the Noise handshake against known-answer vectors.
///
/// The XXpsk3 messages are the published vector of the cacophony suite (also in the tests of snow). That
/// suite has none for XXpsk0, so two other implementations computed it from the same keys, and agree: PyPI's
/// noiseprotocol 0.3.1 and dissononce 0.34.3. The XXpsk3 transcript hash comes from dissononce, because
/// neither reproduces the published hash, although every message matches.
struct NoiseVectorTests {
    private struct Vector {
        let pattern: NoisePattern
        let messages: [String]
        let transcript: String
    }

    private static let payloads = [
        "4c756477696720766f6e204d69736573", "4d757272617920526f746862617264", "462e20412e20486179656b",
        "4361726c204d656e676572", "4a65616e2d426170746973746520536179",
        "457567656e2042f6686d20766f6e2042617765726b",
    ]

    private static let xxpsk0 = Vector(
        pattern: .xxpsk0,
        messages: [
            "ca35def5ae56cec33dc2036731ab14896bc4c75dbb07a61f879f8e3afa4c79444c2d738b93f6dfb57225911142f00311"
                + "78fdd4cd8ef9ea87c09965931e0a5529",
            "95ebc60d2b1fa672c1f46a8aa265ef51bfe38e7ccb39ec5be34069f144808843e8616c14a793e76a91cc06f564a19c72"
                + "40b08c696d09ddf959d34a7d62c339e91d24472cd4dd23035cb3859c80fd82bc0b70f5965867ca5b0c3b15d54"
                + "d7bccd83819b412421edf5227793d7f0123c7",
            "c158ca19348beec11db0df21bed7f683cddba0caafe37b462f7f0980e797d581c94c8a78274e5460f3b652d845a4eaa7"
                + "c55dd90e4044e47c3861d45b52dda4834f7df501554577901a00c9",
            "314b2a92233932ced0c045bda2330e70a97abdefc77dff11a98c6c",
            "5fe002b9348d1db4abafd453e62209201d2b5d667171a3ed819ed1fdb9fd7d4b62",
            "f4400eb2c2c7d0dc8f4bd89354be94e38cf9fa6ecde78257b438efec3e2310c5e980ddc3ad",
        ],
        transcript: "859d261eec41bac9c10bf26156c8d48c65e55fdb7f83f98d8904e93149a60b34"
            + "f29d9e2e7e28ea35d6d5eb96547eef78da6dd6912c05e508bb872920c45137fb")

    private static let xxpsk3 = Vector(
        pattern: NoisePattern(
            name: "Noise_XXpsk3_25519_ChaChaPoly_BLAKE2b",
            messages: [[.e], [.e, .ee, .s, .es], [.s, .se, .psk]]),
        messages: [
            "ca35def5ae56cec33dc2036731ab14896bc4c75dbb07a61f879f8e3afa4c79440aa831d1e3bbd16bd7ffda87e9f7b6ee"
                + "ca2510006499a573ac27af3392ed1b69",
            "95ebc60d2b1fa672c1f46a8aa265ef51bfe38e7ccb39ec5be34069f14480884381a78489d56c9e2ac962826f25684980"
                + "b25244dbfd505b7d903a94d4f4fd84004a1c7fbe94d686bc4c1f67259364f6f2a41cb40bf5198b9b3975be2c"
                + "dd49d3e065a554e12c477d82029fabc6555bc1",
            "291dfeff6eff386e29adb0bdbd5a1ae9e09de4449c8695d109adcb63e80e489555792a3e9150eff75d6d45571f824ed2"
                + "31173cb66e31e7da914241f86d0cbb678335ffe768a7445d2f5bc1",
            "6579dd60eb5e6a8b29dd60004289f5d3c2f69fcdbf683a869f59a8",
            "24715fd39c3c7606e81b26e69e47b54d043d9d87c512f9417bae51ab48ebb17722",
            "e49194a013d873712318643acbf0e3851086326bb168c500a766439ff543a7a1e2deb3215c",
        ],
        transcript: "46b5997dfa51492ae9be5b611748455e83aebdbc2ea3c47d264ec6dd408cc076"
            + "e962ff056890c60398fe3e7a430bbe057f34383a84df9ff99391266dcfd638b0")

    private static func pair(_ pattern: NoisePattern) -> [NoiseHandshake] {
        let keys = [
            (
                "e61ef9919cde45dd5f82166404bd08e38bceb5dfdfded0a34c8df7ed542214d1",
                "893e28b9dc6ca8d611ab664754b8ceb7bac5117349a4439a6b0569da977c464a"
            ),
            (
                "4a3acbfdb163dec651dfa3194dece676d437029c62a408b4c5ea9114246e4893",
                "bbdb4cdbd309f1a1f2e1456967fe288cadd6f712d65dc7b7793d5e63da6b375b"
            ),
        ]
        return keys.enumerated().map { index, key in
            NoiseHandshake(
                pattern, isInitiator: index == 0, prologue: hex("4a6f686e2047616c74"),
                staticKey: AgreementKey(secret: Secret(copying: hex(key.0))),
                sharedSecret: hex("54686973206973206d7920417573747269616e20706572737065637469766521"),
                freshKey: AgreementKey(secret: Secret(copying: hex(key.1))))
        }
    }

    @Test(arguments: [0, 1]) func handshakesAndTransportMatchTheKnownAnswers(which: Int) throws {
        let vector = [Self.xxpsk0, Self.xxpsk3][which]
        var sides = Self.pair(vector.pattern)
        for index in 0..<3 {
            let message = try sides[index % 2].write(hex(Self.payloads[index]))
            expectEqual(text(message), vector.messages[index])
            try expectEqual(sides[1 - index % 2].read(message), hex(Self.payloads[index]))
        }
        expectEqual(sides.map { text($0.transcript) }, [vector.transcript, vector.transcript])
        var ciphers = sides.map { $0.split() }
        for index in 3..<6 {
            let sealed = try ciphers[index % 2].sending.encrypt(hex(Self.payloads[index]), header: [])
            expectEqual(text(sealed), vector.messages[index])
            let opened = try ciphers[1 - index % 2].receiving.decrypt(sealed[...], header: [])
            expectEqual(opened, hex(Self.payloads[index]))
        }
    }

    /// The expected value comes from noiseprotocol: the initiator's cipher, rekeyed after its first message.
    @Test func aRekeyedCipherMatchesTheKnownAnswer() throws {
        var sides = Self.pair(.xxpsk0)
        for index in 0..<3 {
            let message = try sides[index % 2].write(hex(Self.payloads[index]))
            _ = try sides[1 - index % 2].read(message)
        }
        var sending = sides[0].split().sending
        _ = try sending.encrypt(hex(Self.payloads[4]), header: [])
        sending.rekey()
        let sealed = try sending.encrypt(Array("after rekey".utf8), header: [])
        expectEqual(text(sealed), "91051d532d9dc14ee74a112959ead78557c6f6a44c3f3037222b07")
    }

    @Test func aCipherStopsWhenItsNoncesAreExhausted() throws {
        var cipher = CipherState(key: .random(32), number: .max - 1)
        _ = try cipher.encrypt([1], header: [])
        #expect(throws: NoiseError.exhausted) { try cipher.encrypt([1], header: []) }
        #expect(throws: NoiseError.exhausted) {
            try cipher.decrypt([UInt8](repeating: 0, count: 17)[...], header: [])
        }
    }

    @Test func lowOrderKeysAreRefused() throws {
        var (initiator, responder) = (Self.pair(.xxpsk0)[0], Self.pair(.xxpsk0)[1])
        #expect(throws: NoiseError.outOfTurn) { try responder.write([]) }
        // Forge a first message with an all-zero ephemeral key, as any node with the cluster key could.
        var forged = SymmetricState(protocolName: NoisePattern.xxpsk0.name)
        forged.mixHash(hex("4a6f686e2047616c74"))
        forged.mixKeyAndHash(hex("54686973206973206d7920417573747269616e20706572737065637469766521"))
        let zero = [UInt8](repeating: 0, count: 32)
        forged.mixHash(zero)
        forged.mixKey(zero)
        try expectEqual(responder.read(zero + forged.encryptAndHash([])), [])
        #expect(throws: NoiseError.uselessKey) { try responder.write([]) }
        #expect(throws: NoiseError.outOfTurn) { try initiator.read([]) }
    }
}

/// The bytes of hexadecimal digits.
func hex(_ digits: String) -> [UInt8] {
    let values = digits.compactMap(\.hexDigitValue)
    return stride(from: 0, to: values.count, by: 2).map { UInt8(values[$0] << 4 | values[$0 + 1]) }
}

/// The hexadecimal digits of bytes.
func text(_ bytes: [UInt8]) -> String {
    bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
}

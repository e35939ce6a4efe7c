import Cluster
import TestSupport
import Testing
import Wire

/// Tests the exact bytes of messages, which keep releases compatible. They were worked out by hand from the
/// .proto files and protobuf.dev/programming-guides/encoding.
struct WireBytesTests {
    private func bytes(_ text: String) -> [UInt8] {
        text.split(whereSeparator: \.isWhitespace).map { UInt8($0, radix: 16) ?? 0 }
    }

    @Test func aPingWithADeadRumourIsTheseBytes() throws {
        let expected = bytes(
            """
            09  08 07 06 05 04 03 02 01
            7a 10  1a 0e  09  01 00 00 00 00 00 00 a0  10 05  18 ac 02
            """)
        let rumour = Rumour.dead(NodeID(short: 0xa000_0000_0000_0001), Version(epoch: 5, incarnation: 300))
        expectEqual(WireDatagram.encode(.ping(0x0102_0304_0506_0708), [rumour]), expected)
        let (message, rumours) = try WireDatagram.decode(expected)
        expectEqual(message, .ping(0x0102_0304_0506_0708))
        expectEqual(rumours, [rumour])
    }

    @Test func aShutdownNoticeIsTheseBytes() throws {
        let expected = bytes("28 01  7a 0f  1a 0d  09  01 00 00 00 00 00 00 a0  10 05  20 01")
        let subject = NodeID(short: 0xa000_0000_0000_0001)
        let farewell = Rumour.dead(subject, Version(epoch: 5, incarnation: 0), hasShutDown: true)
        expectEqual(WireDatagram.encode(.gossip, [farewell]), expected)
        try expectEqual(WireDatagram.decode(expected).rumours, [farewell])
    }

    @Test func aCoordinatorsHeartbeatIsTheseBytes() throws {
        let expected = bytes(
            """
            32 2c
            0a 10  00 01 02 03 04 05 06 07  08 09 0a 0b 0c 0d 0e 0f
            10 02
            1a 14  08 07  11 01 00 00 00 00 00 00 00  19 02 00 00 00 00 00 00 00
            40 03
            """)
        let frame = Frame.job(
            JobMessage(
                job: JobID(high: 0x0001_0203_0405_0607, low: 0x0809_0a0b_0c0d_0e0f), run: RunID(2),
                term: Term(counter: 7, node: NodeID(short: 1), start: 2), body: .order(.beat(revision: 3))))
        expectEqual(WireFrame.encode(frame), expected)
        try expectEqual(WireFrame.decode(expected), frame)
    }

    @Test func aSignedClaimIsTheseBytes() throws {
        var engine = EngineState(fingerprint: Digest(8, 9, 10, 11), slots: 12, memory: 13, hasRoom: true)
        engine.supportsPartitions = false
        let claim = AliveClaim(
            id: NodeID(short: 0x0102), start: StartID(bits: 3), version: Version(epoch: 4, incarnation: 5),
            address: Address("a:1"), keys: [KeyID(bits: 6), KeyID(bits: 7)],
            engine: engine)
        let expected = bytes(
            """
            01  00 00 00 00 00 00 01 02  00 00 00 00 00 00 00 03  00 00 00 04  00 00 00 05
            03 61 3a 31  02 00 00 00 06 00 00 00 07  c7
            00 00 00 00 00 00 00 08 00 00 00 00 00 00 00 09 00 00 00 00 00 00 00 0a 00 00 00 00 00 00 00 0b
            00 00 00 0c  00 00 00 00 00 00 00 0d
            """)
        let end = bytes("4c 00  56 08")
        expectEqual(claim.signedBytes, expected + [0] + end)
        (engine.supportsPartitions, engine.freeBytes) = (true, 14)
        engine.disks = DiskStates(folderID: 15)
        engine.disks?.mosaics = .missing
        engine.disks?.journal = .full
        let full = AliveClaim(
            id: claim.id, start: claim.start, version: claim.version, address: claim.address,
            keys: claim.keys, engine: engine, name: "vm1")
        let partitions = bytes("03 76 6d 31  50  00 00 00 00 00 00 00 0e")
        let disks = bytes("44  00 04 01  00 00 00 00 00 00 00 0f")
        expectEqual(full.signedBytes, expected + partitions + disks + end)
        // Releases up to 0.7.0 state no protocol number.
        let unsigned = [UInt8](repeating: 0, count: 96) + expected
        let numbers = try [[], partitions, partitions + disks, partitions + disks + end].map {
            try WireRecord.decode(unsigned + $0).claim.engine?.protocolNumber
        }
        expectEqual(numbers, [6, 6, 7, 8])
        let key = [UInt8](repeating: 1, count: 32)
        let signature = [UInt8](repeating: 2, count: 64)
        let record = WireRecord.make(claim, publicKey: key, signature: signature)
        expectEqual(record.sealed, key + signature + claim.signedBytes)
        let seal = try WireRecord.seal(of: WireRecord.decode(record.sealed))
        #expect((seal.publicKey, seal.signature, seal.signed) == (key, signature, claim.signedBytes))
    }

    @Test func connectionLimitsAreTheseBytes() throws {
        func claim(_ limits: [HostID: Int]) -> AliveClaim {
            var engine = EngineState(fingerprint: Digest(8, 9, 10, 11), slots: 1)
            engine.connectionLimits = limits
            return AliveClaim(
                id: NodeID(short: 1), start: StartID(bits: 3), version: Version(epoch: 4, incarnation: 5),
                address: Address(""), keys: [], engine: engine)
        }
        let limits = [HostID(name: "a"): 1024, HostID(bits: 7): 4]
        let head = Array(claim([:]).signedBytes.dropLast(4))
        expectEqual(
            claim(limits).signedBytes, head + bytes("4c 02  00 00 00 07 00 04  e4 0c 29 2c 04 00  56 08"))
        for sent in [claim([:]), claim(limits)] {
            try expectEqual(
                WireRecord.decode([UInt8](repeating: 0, count: 96) + sent.signedBytes).claim, sent)
        }
    }

    /// The flags 4, 64 and 128 announce capabilities that release 0.6.0 looks for.
    @Test(arguments: [(true, 0xE7), (false, 0xC7)])
    func everyRecordHasTheCapabilityFlags(isGuest: Bool, flags: Int) throws {
        var engine = EngineState(fingerprint: Digest(8, 9, 10, 11), slots: 1)
        engine.isGuest = isGuest
        let claim = AliveClaim(
            id: NodeID(short: 1), start: StartID(bits: 3), version: Version(epoch: 4, incarnation: 5),
            address: Address(""), keys: [], engine: engine)
        expectEqual(Int(claim.signedBytes[27]), flags)
        let unsigned = [UInt8](repeating: 0, count: 96)
        try expectEqual(WireRecord.decode(unsigned + claim.signedBytes).claim, claim)
    }

    @Test func aResumedDownloadIsTheseBytes() throws {
        let digest = (1...32).map { $0 < 16 ? "0\(String($0, radix: 16))" : String($0, radix: 16) }
        let output = bytes("22 20 " + digest.joined(separator: " "))
        guard case .output(let file) = try WireBulk.request(output) else {
            Issue.record("it is read as another request")
            return
        }
        let expected = output + bytes("c8 01 ac 02")
        expectEqual(WireBulk.encode(.rest(of: .output(file), from: 300)), expected)
        try expectEqual(WireBulk.request(expected), .rest(of: .output(file), from: 300))
        try expectEqual(WireBulk.reply(bytes("08 05 30 ac 02")), .restFollows(length: 5, from: 300))
        try expectEqual(WireBulk.reply(bytes("08 05")), .follows(length: 5))
    }
}

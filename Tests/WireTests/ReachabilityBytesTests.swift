import Cluster
import TestSupport
import Testing
import Wire

/// Tests the bytes with which nodes report their connections, ask for dials and measure links.
struct ReachabilityBytesTests {
    private let unsigned = [UInt8](repeating: 0, count: 96)

    private func claim(_ reachability: Reachability?) -> AliveClaim {
        var engine = EngineState(fingerprint: Digest(8, 9, 10, 11), slots: 1)
        engine.reachability = reachability
        return AliveClaim(
            id: NodeID(short: 1), start: StartID(bits: 3), version: Version(epoch: 4, incarnation: 5),
            address: Address(""), keys: [], engine: engine)
    }

    /// Release 0.7.0 stops reading at the first field that it does not know.
    @Test func reachabilityPrecedesTheProtocolNumber() throws {
        var faults = Reachability()
        faults.isAddressObserved = true
        faults.hasMore = true
        faults.undialable = [NodeID(short: 0x0102): .largePackets, NodeID(short: 7): .refused]
        var dialOnly = Reachability()
        dialOnly.isDialOnly = true
        let cases: [(Reachability?, [UInt8])] = [
            (nil, []), (Reachability(), [0x4e, 0, 0]), (dialOnly, [0x4e, 2, 0]),
            (faults, [0x4e, 5, 2, 0, 0, 0, 0, 0, 0, 0, 7, 1, 0, 0, 0, 0, 0, 0, 1, 2, 2]),
        ]
        for (reachability, tail) in cases {
            let sent = claim(reachability)
            expectEqual(sent.signedBytes, Array(claim(nil).signedBytes.dropLast(2)) + tail + [0x56, 8])
            try expectEqual(WireRecord.decode(unsigned + sent.signedBytes).claim, sent)
        }
    }

    @Test func anUnknownObstacleCountsAsNoAnswerAndALongListIsRefused() throws {
        let head = unsigned + claim(nil).signedBytes.dropLast(2)
        let entry: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 7, 200]
        let newer = try WireRecord.decode(head + [0x4e, 0, 1] + entry)
        expectEqual(newer.reachability?.undialable, [NodeID(short: 7): .noAnswer])
        let seven = Array(repeatElement(entry, count: 7).joined())
        #expect(throws: WireError.refused("record.undialable", "7 of them, more than 6")) {
            _ = try WireRecord.decode(head + [0x4e, 0, 7] + seven)
        }
    }

    @Test func theLargestRecordFitsTheLimitOfTheLastRelease() throws {
        var reachability = Reachability()
        for number in 1...Reachability.maxListed {
            reachability.undialable[NodeID(short: UInt64(number))] = .refused
        }
        var engine = EngineState(fingerprint: Digest(8, 9, 10, 11), slots: 1)
        engine.sceneRoots = (1...EngineState.maxSceneRoots).map { UInt32($0) }
        engine.python = 1
        engine.disks = DiskStates(folderID: 1)
        engine.connectionLimits = Dictionary(
            uniqueKeysWithValues: (1...EngineState.maxLimitedHosts).map { (HostID(bits: UInt32($0)), 1) })
        engine.reachability = reachability
        let largest = AliveClaim(
            id: NodeID(short: 9), start: StartID(bits: 3), version: Version(epoch: 4, incarnation: 5),
            address: Address(String(repeating: "a", count: 255)),
            keys: (1...KeyTable.maxKeys).map { KeyID(bits: UInt32($0)) }, engine: engine,
            name: String(repeating: "n", count: WireRecord.nameByteLimit))
        let bytes = unsigned + largest.signedBytes
        #expect(bytes.count <= 768)
        try expectEqual(WireRecord.decode(bytes).claim, largest)
    }

    @Test func messagesAboutDialsAreTheseBytes() {
        expectEqual(WireFrame.encode(.dialling(.dialBack)), [0x40, 1])
        expectEqual(WireFrame.encode(.dialling(.reached(at: Address("a:1")))), [0x4a, 3, 0x61, 0x3a, 0x31])
    }

    /// A node would sign this address, and a record has no room for it.
    @Test func anOverlongNewAddressIsRefused() {
        let bytes = WireFrame.encode(.dialling(.reached(at: Address(String(repeating: "a", count: 256)))))
        #expect(throws: WireError.self) { _ = try WireFrame.decode(bytes) }
    }

    @Test func aSampleIsTheseBytesAndHasALimit() {
        expectEqual(WireBulk.encode(.sample(count: 0)), [0xe0, 1, 0])
        expectEqual(WireBulk.encode(.sample(count: 300)), [0xe0, 1, 0xac, 2])
        let bytes = WireBulk.encode(.sample(count: BulkRequest.sampleLimit + 1))
        #expect(throws: WireError.self) { _ = try WireBulk.request(bytes) }
    }
}

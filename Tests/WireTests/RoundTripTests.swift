import Cluster
import TestSupport
import Testing
import Wire

/// Tests that every kind of message survives encoding and decoding, with typical and with extreme values.
struct RoundTripTests {
    private static let seeds: [UInt64] = Array(1...30)

    @Test(arguments: [false, true]) func datagramsRoundTrip(areExtreme: Bool) throws {
        for seed in Self.seeds {
            var samples = Samples(seed: seed, areExtreme: areExtreme)
            for message in samples.messages() {
                let rumours = samples.some(5) { $0.rumour() }
                let (decodedMessage, decodedRumours) = try WireDatagram.decode(
                    WireDatagram.encode(message, rumours))
                expectEqual(decodedMessage, message, "seed \(seed)")
                expectEqual(decodedRumours, rumours, "seed \(seed)")
            }
        }
    }

    @Test(arguments: [false, true]) func framesRoundTrip(areExtreme: Bool) throws {
        for seed in Self.seeds {
            var samples = Samples(seed: seed, areExtreme: areExtreme)
            for frame in samples.frames() {
                try expectEqual(WireFrame.decode(WireFrame.encode(frame)), frame, "seed \(seed)")
            }
        }
    }

    @Test(arguments: [false, true]) func journalValuesRoundTrip(areExtreme: Bool) throws {
        for seed in Self.seeds {
            var samples = Samples(seed: seed, areExtreme: areExtreme)
            let (header, record, table) = (samples.header(), samples.record(), samples.keyTable())
            try expectEqual(WireHeader.decode(WireHeader.encode(header)), header, "seed \(seed)")
            try expectEqual(WireRecord.decode(WireRecord.encode(record)), record, "seed \(seed)")
            try expectEqual(WireKeys.decode(WireKeys.encode(table)), table, "seed \(seed)")
        }
    }

    @Test(arguments: [false, true]) func bulkRequestsAndRepliesRoundTrip(areExtreme: Bool) throws {
        for seed in Self.seeds {
            var samples = Samples(seed: seed, areExtreme: areExtreme)
            for request in samples.bulkRequests() {
                try expectEqual(WireBulk.request(WireBulk.encode(request)), request, "seed \(seed)")
            }
            for reply in samples.bulkReplies() {
                try expectEqual(WireBulk.reply(WireBulk.encode(reply)), reply, "seed \(seed)")
            }
        }
    }
}

import Cluster
import Testing
import Wire

/// Tests that every kind of message survives encoding and decoding, with typical and with extreme values.
@Suite struct RoundTripTests {
    private static let seeds: [UInt64] = Array(1...30)

    @Test(arguments: [false, true]) func datagramsRoundTrip(areExtreme: Bool) throws {
        for seed in Self.seeds {
            var samples = Samples(seed: seed, areExtreme: areExtreme)
            for message in samples.messages() {
                let rumours = samples.some(5) { $0.rumour() }
                let (decodedMessage, decodedRumours) = try WireDatagram.decode(
                    WireDatagram.encode(message, rumours))
                #expect(decodedMessage == message, "seed \(seed)")
                #expect(decodedRumours == rumours, "seed \(seed)")
            }
        }
    }

    @Test(arguments: [false, true]) func framesRoundTrip(areExtreme: Bool) throws {
        for seed in Self.seeds {
            var samples = Samples(seed: seed, areExtreme: areExtreme)
            for frame in samples.frames() {
                #expect(try WireFrame.decode(WireFrame.encode(frame)) == frame, "seed \(seed)")
            }
        }
    }

    @Test(arguments: [false, true]) func journalValuesRoundTrip(areExtreme: Bool) throws {
        for seed in Self.seeds {
            var samples = Samples(seed: seed, areExtreme: areExtreme)
            let (header, record, table) = (samples.header(), samples.record(), samples.keyTable())
            #expect(try WireHeader.decode(WireHeader.encode(header)) == header, "seed \(seed)")
            #expect(try WireRecord.decode(WireRecord.encode(record)) == record, "seed \(seed)")
            #expect(try WireKeys.decode(WireKeys.encode(table)) == table, "seed \(seed)")
        }
    }

    @Test(arguments: [false, true]) func bulkRequestsAndRepliesRoundTrip(areExtreme: Bool) throws {
        for seed in Self.seeds {
            var samples = Samples(seed: seed, areExtreme: areExtreme)
            for request in samples.bulkRequests() {
                #expect(try WireBulk.request(WireBulk.encode(request)) == request, "seed \(seed)")
            }
            for reply in samples.bulkReplies() {
                #expect(try WireBulk.reply(WireBulk.encode(reply)) == reply, "seed \(seed)")
            }
        }
    }
}

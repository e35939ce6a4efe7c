import NIOCore
import TestSupport
import Testing

@testable import Transport

/// Tests the default timeouts and watermarks of a connection, on a clock that the tests advance.
struct ConnectionLimitsTests {
    @Test func aSlowHandshakeTimesOutEvenIfBytesKeepArriving() throws {
        let connection = try EmbeddedConnection()
        // The last byte arrives half a second before the limit, so an idle timeout would not expire.
        for byte in Preamble(terms: .current, key: Fixture.keyA).bytes.prefix(10) {
            try #require(connection.isOpen && connection.gate.unfinished == 1)
            try connection.send([byte])
            connection.advanceTime(by: .milliseconds(500))
        }
        expectTrue(!connection.isOpen && connection.gate.unfinished == 0)
        expectEqual(connection.refusals, ["the handshake took longer than 5.0 s"])
    }

    @Test func aSilentPeerIsCut() throws {
        let connection = try EmbeddedConnection()
        try connection.shakeHands()
        connection.advanceTime(by: .seconds(20))
        #expect(connection.isOpen)
        connection.advanceTime(by: .seconds(1))
        expectTrue(!connection.isOpen && connection.refusals == ["no data for 20.0 s"])
    }

    @Test func aFrameThatNeverEndsIsCutEvenIfBytesKeepArriving() throws {
        let connection = try EmbeddedConnection()
        try connection.shakeHands()
        // This header announces a control frame of 4,096 bytes.
        try connection.send([0, 0, 0x10, 0, 1, 0, 0, 0, 0])
        for _ in 0..<16 {
            try #require(connection.isOpen)
            try connection.send([0])
            connection.advanceTime(by: .seconds(1))
        }
        #expect(!connection.isOpen)
        expectEqual(connection.refusals, ["a partly received message stalled for 15.0 s"])
    }

    /// The watermarks are 4 MiB and 1 MiB, and a sealed frame is slightly larger than its 256 KiB of data.
    @Test func aSenderPausesAtTheHighWatermarkAndResumesAtTheLowOne() throws {
        let connection = try EmbeddedConnection()
        try connection.shakeHands(purpose: .bulk)
        let link = try unwrap(connection.bulkLink)
        connection.stopAccepting()
        let sent = Counter()
        for _ in 0..<16 {
            link.send(.data, stream: 1, [UInt8](repeating: 2, count: 256 << 10)) {
                if case .success = $0 { sent.increment() }
            }
        }
        connection.advanceTime(by: .zero)
        expectEqual(sent.value, 15)
        connection.acceptWrites(12)
        expectEqual(sent.value, 15)
        connection.acceptWrites(1)
        expectEqual(sent.value, 16)
    }
}

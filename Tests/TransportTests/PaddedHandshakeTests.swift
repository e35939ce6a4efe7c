import NIOCore
import TestSupport
import Testing

@testable import Transport

/// Tests that a connection becomes a link only after a packet of full size has passed in each direction.
struct PaddedHandshakeTests {
    /// A channel without a socket counts as Ethernet.
    private let segment = 1460

    @Test func aCallerIsConfirmedWithPaddingOnceItsOwnHasArrived() throws {
        let connection = try EmbeddedConnection()
        let session = try connection.shakeHands(terms: .current)
        expectTrue(!connection.isLink && connection.takeWritten().isEmpty)
        try connection.sendFirstFrame(.padding, count: segment, in: session)
        expectTrue(connection.isLink && connection.takeWritten().count > segment)
        connection.advanceTime(by: .seconds(5))
        #expect(connection.isOpen)
    }

    @Test func aCallerWhosePaddingIsLostIsRefusedWithTheCause() throws {
        let connection = try EmbeddedConnection()
        try connection.shakeHands(purpose: .bulk, terms: .current)
        connection.advanceTime(by: .seconds(5))
        expectTrue(!connection.isOpen && connection.bulkLink == nil && connection.gate.unfinished == 0)
        expectEqual(connection.refusals, [FailedDial.stalled.description])
    }

    @Test func aMessageBeforeThePaddingEndsTheConnection() throws {
        let connection = try EmbeddedConnection()
        let session = try connection.shakeHands(terms: .current)
        try connection.sendFirstFrame(.control, count: 1, in: session)
        expectTrue(!connection.isOpen && !connection.isLink)
    }

    @Test func aDialSucceedsWhenThePaddingIsAnswered() throws {
        let connection = try EmbeddedConnection(dial: 7)
        let outcome = try connection.answerCall(terms: .current)
        expectTrue(outcome.rest.count > segment && !connection.isLink)
        try connection.sendFirstFrame(.padding, count: segment, in: try unwrap(outcome.session))
        #expect(connection.isLink)
    }

    @Test func aDialStallsIfThePaddingIsNotAnswered() throws {
        let connection = try EmbeddedConnection(dial: 7)
        _ = try connection.answerCall(terms: .current)
        connection.advanceTime(by: .seconds(5))
        expectEqual(connection.dialFailures, [.stalled])
    }

    /// Release 0.6.0 would cut the connection for a frame of unknown kind.
    @Test func theLastReleaseGetsNoPadding() throws {
        let called = try EmbeddedConnection()
        try called.shakeHands(terms: Fixture.unpadded)
        expectTrue(called.isLink && called.takeWritten().count == FrameSealer.size(payloadCount: 0))
        let calling = try EmbeddedConnection(dial: 7)
        let outcome = try calling.answerCall(terms: Fixture.unpadded)
        expectTrue(outcome.session != nil && outcome.rest.isEmpty)
        calling.advanceTime(by: .seconds(5))
        expectEqual(calling.dialFailures, [.mute])
    }
}

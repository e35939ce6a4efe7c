import Cluster
import Foundation
import TestSupport
import Testing

@testable import Transport

/// Tests on real sockets that peers which violate the protocol are disconnected without affecting others.
@Suite(.tags(.sockets), .serialized) struct HostilePeerTests {
    @Test func excessHandshakesAreRejectedAndTheNodeRecovers() async throws {
        var limits = LinkLimits()
        limits.handshakesPerAddress = 3
        limits.handshake = 3600
        let node = try await LoopbackNode(1, limits: limits)
        var clients: [RawClient] = []
        for _ in 0..<10 { clients.append(try await RawClient(port: node.port)) }
        let busy = LinkHandshake.busyAnswer(.current)
        try await eventually("seven turned away") { clients.count { $0.bytes == busy && $0.isClosed } == 7 }
        await expectEqual(node.transport.counts().connectionsTurnedAway, 7)
        for client in clients { client.close() }
        try await eventually("the other three have ended") {
            await node.transport.counts().handshakesFailed == 3
        }
        let friend = try await LoopbackNode(2)
        friend.transport.dial(1, node.address)
        _ = try await friend.linkUp(to: node)
        await friend.transport.shutDown()
        await node.transport.shutDown()
    }

    @Test func garbageAndOtherProtocolsAreCutAtOnce() async throws {
        let node = try await LoopbackNode(1)
        let client = try await RawClient(port: node.port)
        try await client.send(Array("GET / HTTP/1.1\r\n\r\n".utf8))
        try await eventually("the cut") { client.isClosed }
        #expect(client.bytes.isEmpty)
        #expect(try await node.refusal().contains("does not speak the cluster's protocol"))
        await node.transport.shutDown()
    }

    @Test func impossibleLengthsEndTheLink() async throws {
        let node = try await LoopbackNode(1)
        let client = try await RawClient(port: node.port)
        _ = try await client.shakeHands(2)
        try await client.send([0xff, 0xff, 0xff, 0xff, 1, 0, 0, 0, 0])
        try await eventually("the cut") { client.isClosed }
        try await expectEqual(node.refusal(), "the node sent a control frame that claims 4294967295 bytes")
        try await expectEqual(
            node.linkLost(),
            .cut("the node sent a control frame that claims 4294967295 bytes"))
        await node.transport.shutDown()
    }

    @Test func bulkBytesOverAControlLinkEndIt() async throws {
        let node = try await LoopbackNode(1)
        let client = try await RawClient(port: node.port)
        var sealer = FrameSealer(try await client.shakeHands(2).sending)
        var frame = [UInt8](repeating: 0, count: FrameSealer.size(payloadCount: 3))
        try [UInt8]([1, 2, 3]).withUnsafeBytes { payload in
            try frame.withUnsafeMutableBytes { try sealer.seal(.data, stream: 1, payload, into: $0) }
        }
        try await client.send(frame)
        try await expectEqual(node.refusal(), "the node sent bulk data over a control connection")
        await node.transport.shutDown()
    }

    @Test func aPeerThatTakesNoBytesIsCut() async throws {
        var limits = LinkLimits()
        limits.stall = 1.2
        limits.silence = 3600
        let node = try await LoopbackNode(1, limits: limits)
        let client = try await RawClient(port: node.port)
        let peer = Fixture.identity(2).id
        _ = try await client.shakeHands(2)
        try await client.stopReading()
        for _ in 0..<12 { node.transport.send([UInt8](repeating: 0, count: 1 << 20), to: peer) }
        let why = try await node.refusal()
        #expect(why.hasPrefix("the node accepted no data for 1.2 s"))
        client.close()
        await node.transport.shutDown()
    }

    @Test func aControlQueueHasABound() async throws {
        let node = try await LoopbackNode(1)
        let client = try await RawClient(port: node.port)
        _ = try await client.shakeHands(2)
        try await client.stopReading()
        let peer = Fixture.identity(2).id
        for _ in 0..<40 { node.transport.send([UInt8](repeating: 0, count: 1 << 20), to: peer) }
        #expect(try await node.refusal().hasPrefix("the node is too slow"))
        client.close()
        await node.transport.shutDown()
    }
}

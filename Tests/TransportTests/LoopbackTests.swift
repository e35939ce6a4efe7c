import Cluster
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Transport

/// Tests links and datagrams between transports over real sockets on 127.0.0.1.
@Suite(.tags(.sockets), .serialized) struct LoopbackTests {
    @Test func aLinkCarriesMessagesBothWaysInOrderAndSaysGoodbye() async throws {
        let (a, b) = (try await LoopbackNode(1), try await LoopbackNode(2, start: 22))
        a.transport.dial(7, b.address, expecting: b.identity.id)
        let (up, accepted) = (try await a.linkUp(to: b), try await b.linkUp(to: a))
        #expect((up.dial, accepted.dial) == (7, nil))
        expectEqual(up.peer.start, StartID(bits: 22))
        expectEqual(up.seenAt, b.address)
        expectEqual(up.key, Fixture.keyA)
        for number in 0..<100 { a.transport.send([UInt8(number)], to: b.identity.id) }
        b.transport.send([UInt8](repeating: 5, count: 1 << 20), to: a.identity.id)
        try await eventually("messages") { b.heard.count == 100 && a.heard.count == 1 }
        expectEqual(b.heard, (0..<100).map { [UInt8($0)] })
        expectEqual(a.heard[0].count, 1 << 20)
        a.transport.close(b.identity.id)
        try await expectEqual(b.linkLost(), .goodbye(.done))
        // The closing side is notified too, because it may have closed a newer link than it knew of.
        expectEqual(a.losses, 1)
        await a.transport.shutDown()
        await b.transport.shutDown()
    }

    @Test func shuttingDownSaysGoodbyeAndAKilledProcessDoesNot() async throws {
        let (a, b) = (try await LoopbackNode(1), try await LoopbackNode(2))
        a.transport.dial(1, b.address)
        _ = try await b.linkUp(to: a)
        _ = try await a.linkUp(to: b)
        await a.transport.shutDown()
        try await expectEqual(b.linkLost(), .goodbye(.done))

        let client = try await RawClient(port: b.port)
        _ = try await client.shakeHands(3)
        _ = try await b.first("link to the client") {
            if case .linkUp(let up) = $0, up.peer.id == Fixture.identity(3).id { up } else { nil }
        }
        client.close()
        let loss = try await b.first("end of the client's link") {
            guard case .linkLost(let peer, let loss) = $0 else { return nil as LinkLoss? }
            return peer.id == Fixture.identity(3).id ? loss : nil
        }
        // The system says that the connection was reset where it held bytes that the process had not read.
        guard case .broken(let why) = loss else {
            Issue.record("a killed process: \(loss)")
            return
        }
        expectTrue(why.contains("unexpectedly") || why.contains("reset by peer"))
        await b.transport.shutDown()
        await b.transport.shutDown()
    }

    @Test func datagramsReachTheSamePortAndNames() async throws {
        let (a, b) = (try await LoopbackNode(1, start: 9), try await LoopbackNode(2))
        a.transport.send([1, 2, 3], to: b.identity.id, at: Address("localhost:\(b.port)"))
        let (datagram, from) = try await b.first("datagram") {
            if case .datagram(let datagram, let from) = $0 { (datagram, from) } else { nil }
        }
        expectEqual(datagram.body, [1, 2, 3])
        #expect((datagram.sender, datagram.target) == (a.identity.id, b.identity.id))
        expectEqual(datagram.start, StartID(bits: 9))
        expectEqual(from, a.address)
        a.transport.send([4], to: b.identity.id, at: Address("no.such.host.invalid:1"))
        a.transport.send([UInt8](repeating: 0, count: 1200), to: b.identity.id, at: b.address)
        try await eventually("two unsent") { await a.transport.counts().datagramsUnsent == 2 }
        await expectEqual(b.transport.counts().datagramsReceived, 1)
        await a.transport.shutDown()
        await b.transport.shutDown()
    }

    /// The name localhost usually has the address ::1 too, which the C library puts first.
    @Test func aNameIsDialledOverIPv4First() async throws {
        let (a, b) = (try await LoopbackNode(1), try await LoopbackNode(2, listen: "[::]:0"))
        a.transport.dial(1, Address("localhost:\(b.port)"))
        let seen = try await b.first("link") { if case .linkUp(let up) = $0 { up.seenAt } else { nil } }
        #expect(seen.text.hasPrefix("127.0.0.1:"))
        await a.transport.shutDown()
        await b.transport.shutDown()
    }

    @Test func dialsFailWithTheirReason() async throws {
        let (a, b) = (try await LoopbackNode(1), try await LoopbackNode(2))
        let stranger = try await LoopbackNode(3, Fixture.tableB)
        await b.transport.shutDown()
        a.transport.dial(1, b.address)
        try await expectEqual(a.dialFailure(1), .refused)
        a.transport.dial(2, a.address)
        try await expectEqual(a.dialFailure(2), .handshake(.ourselves))
        a.transport.dial(3, stranger.address)
        try await expectEqual(a.dialFailure(3), .handshake(.noCommonKey))
        a.transport.dial(4, Address("no.such.host.invalid:7480"))
        try await expectEqual(a.dialFailure(4), .unresolved("no.such.host.invalid:7480"))
        a.transport.dial(5, Address("nonsense"))
        try await expectEqual(a.dialFailure(5), .unresolved("nonsense"))
        let clone = try await LoopbackNode(1, start: 2)
        a.transport.dial(6, clone.address)
        try await expectEqual(a.dialFailure(6), .handshake(.otherStart(StartID(bits: 2))))
        await stranger.transport.shutDown()
        await clone.transport.shutDown()
        await a.transport.shutDown()
        expectEqual(a.ups, 0)
    }

    @Test func aDialThatMeetsAnotherNodeFailsAndLeavesItsLink() async throws {
        let (a, b) = (try await LoopbackNode(1), try await LoopbackNode(2))
        a.transport.dial(1, b.address, expecting: Fixture.identity(9).id)
        try await expectEqual(a.dialFailure(1), .otherNode(b.identity.id))
        try await expectEqual(a.linkUp(to: b).dial, nil)
        await a.transport.shutDown()
        await b.transport.shutDown()
    }

    @Test(arguments: 0..<20) func twoSimultaneousDialsLeaveOneLinkAndLoseNothing(round: Int) async throws {
        let (a, b) = (try await LoopbackNode(1), try await LoopbackNode(2))
        a.transport.dial(1, b.address, expecting: b.identity.id)
        b.transport.dial(1, a.address, expecting: a.identity.id)
        _ = try await a.linkUp(to: b)
        _ = try await b.linkUp(to: a)
        for number in 0..<50 {
            a.transport.send([UInt8(number)], to: b.identity.id)
            b.transport.send([UInt8(number)], to: a.identity.id)
        }
        try await eventually("all messages in round \(round)") { a.heard.count == 50 && b.heard.count == 50 }
        try await eventually("both dials have ended") { a.hasOutcome(ofDial: 1) && b.hasOutcome(ofDial: 1) }
        a.transport.send([99], to: b.identity.id)
        b.transport.send([99], to: a.identity.id)
        try await eventually("the last message") { a.heard.count == 51 && b.heard.count == 51 }
        #expect((a.losses, b.losses) == (0, 0), "\(a.eventSummary)\n\(b.eventSummary)")
        await a.transport.shutDown()
        try await expectEqual(b.linkLost(), .goodbye(.done))
        await b.transport.shutDown()
    }

    @Test func keysAreExchangedWithoutAStopAndADeniedNodeIsCut() async throws {
        let (a, b) = (try await LoopbackNode(1), try await LoopbackNode(2))
        a.transport.dial(1, b.address)
        _ = try await a.linkUp(to: b)
        _ = try await b.linkUp(to: a)
        for station in [a, b] { station.transport.use(SealingKeys(.using(Fixture.keyB, Fixture.tableAB))) }
        a.transport.send([2], to: b.identity.id)
        try await eventually("the message") { b.heard == [[2]] }
        try await eventually("a datagram under the new key") {
            a.transport.send([1], to: b.identity.id, at: b.address)
            return b.events.contains { if case .datagram = $0 { true } else { false } }
        }
        b.transport.use(SealingKeys(try Fixture.denied(a.identity.id)))
        try await expectEqual(a.linkLost(), .goodbye(.unwelcome))
        a.transport.dial(2, b.address)
        _ = try await b.first("no longer allowed") {
            if case .refused(_, let why) = $0, why.contains("was rejected with key") { why } else { nil }
        }
        try await expectEqual(a.dialFailure(2), .rejected)
        await a.transport.shutDown()
        await b.transport.shutDown()
    }

    @Test func anAddressInUseGivesAClearError() async throws {
        let a = try await LoopbackNode(1)
        let failure = await #expect(throws: ListenFailure.self) {
            _ = try await LoopbackNode(2, listen: "127.0.0.1:\(a.port)")
        }
        let start =
            "cannot listen on 127.0.0.1:\(a.port): Address already in use; stop the program"
        expectEqual(failure?.description.hasPrefix(start), true)
        await a.transport.shutDown()
    }
}

import Cluster
import Foundation
import Sodium
import TestClock
import TestSupport
import Testing
import Threads
import Transport
import Wire

@testable import Transfers

/// Tests that an unresponsive peer does not hold up the client that fetches files from other nodes.
@Suite(.tags(.sockets)) struct BulkClientTests {
    private let unresponsive = NodeID(short: 2)
    private let time = TestClock()

    private func client(linkPatience: Duration) -> (BulkClient, dials: Counter) {
        let dials = Counter()
        let client = BulkClient(
            tally: NodeCounters(), meter: LinkMeter(clock: time.clock) { _ in }, clock: time.clock,
            connectTimeout: linkPatience
        ) {
            _ in dials.add()
        }
        return (client, dials)
    }

    /// A replica node has to fetch 64 blobs from a coordinator that can send but not receive.
    @Test func anUnresponsiveNodeIsDialledOnceInFiveSeconds() {
        let (client, dials) = client(linkPatience: .zero)
        for index in 0..<64 {
            #expect(throws: BulkFailure.self) {
                try client.reply(.manifest(Digest(0, 0, 0, UInt64(index))), from: unresponsive)
            }
        }
        expectEqual(dials.count, 1)
        time.advance(by: .seconds(5))
        #expect(throws: BulkFailure.self) {
            try client.reply(.manifest(Digest(0, 0, 0, 0)), from: unresponsive)
        }
        expectEqual(dials.count, 2)
    }

    @Test(.timeLimit(.minutes(1))) func aDialEndsWhenTheNodeIsCalledDead() async throws {
        let (client, dials) = client(linkPatience: .seconds(3600))
        let asking = Task.detached { [unresponsive] in
            do { _ = try client.reply(.manifest(Digest(0, 0, 0, 1)), from: unresponsive) } catch {
                return error is BulkFailure
            }
            return false
        }
        try await eventually("the client dials") { dials.count > 0 }
        client.memberChanged(unresponsive, to: .dead)
        #expect(await asking.value)
    }

    @Test(.timeLimit(.minutes(1))) func aRequestToAnUnconnectedNodeFailsWithTheReason() async throws {
        let (client, dials) = client(linkPatience: .seconds(3600))
        let asking = Task.detached { [unresponsive] () -> BulkFailure? in
            do { _ = try client.bytes(.question(.node), from: unresponsive, limit: 1) } catch {
                return error as? BulkFailure
            }
            return nil
        }
        try await eventually("the client dials") { dials.count > 0 }
        client.linkIsImpossible(unresponsive)
        await expectEqual(asking.value, .notConnected(unresponsive))
    }

    /// A node that was restarted is asked again at once.
    @Test func aNodeThatIsBackIsDialledAgain() {
        let (client, dials) = client(linkPatience: .zero)
        for _ in 0..<2 {
            #expect(throws: BulkFailure.self) {
                try client.reply(.manifest(Digest(0, 0, 0, 1)), from: unresponsive)
            }
            client.memberChanged(unresponsive, to: .alive)
        }
        expectEqual(dials.count, 2)
    }

    /// A stale member id has the address of a node that is already connected. The extra links must be closed,
    /// because a node accepts only a few per peer.
    @Test(.timeLimit(.minutes(1))) func duplicateLinksAreClosed() async throws {
        let client = client(linkPatience: .zero).0
        let links = LinkCounter()
        let caller = transport(1) { client.linkEstablished($0) }
        let peer = transport(2) { _ in
            links.opened.add()
            return links
        }
        _ = try await caller.open()
        let address = Address("127.0.0.1:\(try await peer.open())")
        for number in 1...20 {
            caller.dial(UInt64(number), address, expecting: NodeID(short: 99), purpose: .bulk)
            try await eventually("the client has closed all of \(number) links but one") {
                links.opened.count == number && links.closedByCaller.count == number - 1
            }
        }
        client.shutDown()
        try await eventually("the client has closed the link that it kept") {
            links.closedByCaller.count == 20
        }
        await caller.shutDown()
        await peer.shutDown()
    }

    private func transport(_ number: UInt8, bulk: @escaping @Sendable (BulkLink) -> (any BulkReceiver)?)
        -> Transport
    {
        let options = Transport.Options(
            identity: NodeIdentity(seed: Secret(copying: [UInt8](repeating: number, count: 32))),
            start: StartID(bits: 1),
            keys: SealingKeys(KeyTable(first: KeyID(bits: 1), secret: [UInt8](repeating: 7, count: 32))),
            listen: Address("127.0.0.1:0"))
        return Transport(options, bulk: bulk) { _ in }
    }
}

/// Counts the bulk links that a node accepts, and those that end with the caller's goodbye.
private final class LinkCounter: BulkReceiver {
    let opened = Counter()
    let closedByCaller = Counter()

    func received(_ kind: FrameKind, stream: UInt32, _ payload: UnsafeRawBufferPointer) {}

    func writabilityChanged(_ isWritable: Bool) {}

    func ended(_ loss: LinkLoss) { if loss == .goodbye(.done) { closedByCaller.add() } }
}

private final class Counter: @unchecked Sendable {
    private let lock = NSLock()
    private var value = 0
    var count: Int { lock.withLock { value } }
    func add() { lock.withLock { value += 1 } }
}

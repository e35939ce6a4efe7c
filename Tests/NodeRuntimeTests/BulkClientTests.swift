import Cluster
import Foundation
import TestSupport
import Testing
import Wire

@testable import NodeRuntime
@testable import Transfers

/// Tests that an unresponsive peer does not hold up the client that fetches files from other nodes.
@Suite(.tags(.sockets)) struct BulkClientTests {
    private let unresponsive = NodeID(short: 2)

    private func client(linkPatience: Duration) -> (BulkClient, dials: Counter) {
        let dials = Counter()
        let client = BulkClient(
            tally: NodeCounters(), meter: LinkMeter { _ in }, connectTimeout: linkPatience
        ) {
            _ in dials.add()
        }
        return (client, dials)
    }

    /// A replica node has to fetch 64 blobs from a coordinator that can send but not receive.
    @Test func anUnresponsiveNodeIsDialledOnce() {
        let (client, dials) = client(linkPatience: .milliseconds(300))
        for index in 0..<64 {
            #expect(throws: BulkFailure.self) {
                try client.reply(.manifest(Digest(0, 0, 0, UInt64(index))), from: unresponsive)
            }
        }
        #expect(dials.count == 1)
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

    /// A node that was restarted is asked again at once.
    @Test func aNodeThatIsBackIsDialledAgain() {
        let (client, dials) = client(linkPatience: .milliseconds(100))
        for _ in 0..<2 {
            #expect(throws: BulkFailure.self) {
                try client.reply(.manifest(Digest(0, 0, 0, 1)), from: unresponsive)
            }
            client.memberChanged(unresponsive, to: .alive)
        }
        #expect(dials.count == 2)
    }

    /// A stale member id has the address of a node that is already connected. The extra links must be closed,
    /// because a node accepts only a few per peer.
    @Test(.timeLimit(.minutes(1))) func duplicateLinksAreClosed() async throws {
        let group = try NodeGroup()
        let (a, b) = (try await group.start("a"), try await group.start("b"))
        try await eventually("a sees b") { await a.members().count == 1 }
        for _ in 0..<20 {
            a.links.dialBulk(NodeID(short: 99), at: Address("127.0.0.1:\(group.ports[1])"))
            try await Task.sleep(for: .milliseconds(20))
        }
        try await Task.sleep(for: .milliseconds(300))
        try await eventually("b answers a") {
            if case .success(.some) = await Result.of({ try await a.peerQueries.facts(of: b.id) }) {
                true
            } else {
                false
            }
        }
        await group.stop()
    }
}

private final class Counter: @unchecked Sendable {
    private let lock = NSLock()
    private var value = 0
    var count: Int { lock.withLock { value } }
    func add() { lock.withLock { value += 1 } }
}

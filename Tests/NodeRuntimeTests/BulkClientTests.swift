import Cluster
import Foundation
import TestSupport
import Testing
import Wire

@testable import NodeRuntime

/// Who waits for bytes of many nodes must not wait behind the one that does not answer.
@Suite(.tags(.sockets)) struct BulkClientTests {
    private let deaf = NodeID(short: 2)

    private func client(linkPatience: Duration) -> (BulkClient, dials: Counter) {
        let dials = Counter()
        let client = BulkClient(tally: NodeTally(), meter: LinkMeter { _ in }, linkPatience: linkPatience) {
            _ in dials.add()
        }
        return (client, dials)
    }

    /// A keeper is asked to copy 64 blobs of a coordinator that sends and hears nobody.
    @Test func aNodeThatAnswersNoDialIsWaitedForOnce() {
        let (client, dials) = client(linkPatience: .milliseconds(300))
        for index in 0..<64 {
            #expect(throws: BulkFailure.self) {
                try client.reply(.manifest(Digest(0, 0, 0, UInt64(index))), from: deaf)
            }
        }
        #expect(dials.count == 1)
    }

    @Test(.timeLimit(.minutes(1))) func aDialEndsWhenTheNodeIsCalledDead() async {
        let (client, dials) = client(linkPatience: .seconds(3600))
        let asking = Task.detached { [deaf] in
            do { _ = try client.reply(.manifest(Digest(0, 0, 0, 1)), from: deaf) } catch {
                return error is BulkFailure
            }
            return false
        }
        while dials.count == 0 { await Task.yield() }
        client.memberChanged(deaf, to: .dead)
        #expect(await asking.value)
    }

    /// A node that was restarted is asked again at once.
    @Test func aNodeThatIsBackIsDialledAgain() {
        let (client, dials) = client(linkPatience: .milliseconds(100))
        for _ in 0..<2 {
            #expect(throws: BulkFailure.self) {
                try client.reply(.manifest(Digest(0, 0, 0, 1)), from: deaf)
            }
            client.memberChanged(deaf, to: .alive)
        }
        #expect(dials.count == 2)
    }

    /// An old id in the table has the address of a node that is linked already. Each node takes only a few
    /// links of one peer.
    @Test(.timeLimit(.minutes(1))) func linksToANodeThatIsLinkedAreClosed() async throws {
        let group = try NodeGroup()
        let (a, b) = (try await group.start("a"), try await group.start("b"))
        try await eventually("a sees b") { await a.members().count == 1 }
        for _ in 0..<20 {
            a.wires.dialBulk(NodeID(short: 99), at: Address("127.0.0.1:\(group.ports[1])"))
            try await Task.sleep(for: .milliseconds(20))
        }
        try await Task.sleep(for: .milliseconds(300))
        try await eventually("b answers a") {
            if case .success(.some) = await Result.of({ try await a.questions.facts(of: b.id) }) {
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

import Cluster
import Foundation
import Synchronization
import TestSupport
import Testing
import Threads

@testable import NodeRuntime
@testable import NodeState

/// Tests the event loop that drives a node's protocol state machine: the order of effects, stopping, and its
/// clock.
@Suite(.tags(.sockets)) struct NodeLoopTests {
    private func node() -> Node {
        let id = NodeID(short: 7)
        let keys = KeyTable(first: KeyID(bits: 1), secret: [UInt8](repeating: 1, count: 32))
        return Node(
            Membership.Identity(id: id, start: StartID(bits: 9), address: Address("127.0.0.1:7480")),
            persisted: Persisted(epoch: 4, peers: [], keys: keys), seeds: [],
            generator: SeededGenerator(seed: 1))
    }

    @Test(.timeLimit(.minutes(1))) func aSingleNodeBecomesReady() async throws {
        let effects = Mutex<[Effect]>([])
        let isReady = AsyncStream<Void>.makeStream()
        let reference = LateReference<NodeLoop>()
        let loop = NodeLoop(clock: .system) { effect in
            effects.withLock { $0.append(effect) }
            switch effect {
            case .persist(_, let ticket): if ticket != 0 { reference.target?.post(.persisted(ticket)) }
            case .sign(let claim): reference.target?.post(.signed(AliveRecord(claim: claim, sealed: [1])))
            case .ready: isReady.continuation.finish()
            default: break
            }
        }
        reference.set(loop)
        loop.start(node())
        for await _ in isReady.stream {}
        let known = AsyncStream<Int>.makeStream()
        loop.ask { node in
            known.continuation.yield(node.membership.table.rows.count)
            known.continuation.finish()
        }
        for await count in known.stream { expectEqual(count, 0) }
        loop.stop()
        let seen = effects.withLock { $0 }
        // The epoch is on the disk before anything is signed with it (Members.md, Identity).
        let persisted = try unwrap(
            seen.firstIndex { if case .persist(.epoch(5), _) = $0 { true } else { false } })
        let signed = try unwrap(seen.firstIndex { if case .sign = $0 { true } else { false } })
        #expect(persisted < signed)
        expectEqual(loop.droppedInputs, 0)
    }

    @Test func stoppingEndsTheThread() throws {
        let thread = Mutex<String?>(nil)
        let loop = NodeLoop(clock: .system) { _ in
            // Without the link, the test fails below.
            thread.withLock {
                $0 = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/thread-self")
            }
        }
        loop.start(node())
        loop.stop()
        loop.stop()
        let path = "/proc/" + (try unwrap(thread.withLock { $0 }))
        try eventually("the thread has ended") { !FileManager.default.fileExists(atPath: path) }
    }

    @Test func theClockAdvancesWithTheSystemsClock() throws {
        let clock = NodeClock.system
        let before = ContinuousClock.now
        let first = clock.protocolTime
        let start = ContinuousClock.now
        try eventually("the clock advances") { clock.protocolTime > first }
        let atLeast = start.duration(to: .now)
        let passed = Duration.nanoseconds((clock.protocolTime - first).nanoseconds)
        expectTrue(atLeast <= passed && passed <= before.duration(to: .now))
    }
}

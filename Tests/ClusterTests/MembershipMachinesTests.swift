import TestSupport
import Testing

@testable import Cluster

/// Tests the small state machines of the membership protocol: probe relays, fast failure detection,
/// reconnection, clone detection and local health.
struct MembershipMachinesTests {
    let a = NodeID(short: 1), b = NodeID(short: 2)
    let peerAddress = Address("b:1")

    private func at(_ milliseconds: Int) -> Instant { .zero + .milliseconds(milliseconds) }

    // MARK: Probe relay

    @Test func aRelayAnswersOrSaysNack() {
        var relay = ProbeRelay(Configuration())
        expectEqual(relay.asked(b, for: a, at: peerAddress, 5, nonce: 9, now: .zero), [.ping(b, 9)])
        expectEqual(relay.acked(8), [])
        expectEqual(relay.acked(9), [.ack(a, peerAddress, 5)])
        expectEqual(relay.asked(b, for: a, at: peerAddress, 6, nonce: 10, now: .zero), [.ping(b, 10)])
        expectEqual(relay.timer(at(319)), [])
        expectEqual(relay.timer(at(320)), [.nack(a, peerAddress, 6)])
    }

    @Test func aRelayLimitsItsPendingProbes() {
        var relay = ProbeRelay(Configuration())
        for nonce in 0..<300 {
            _ = relay.asked(b, for: a, at: peerAddress, 5, nonce: UInt64(nonce), now: .zero)
        }
        expectEqual(relay.count, 256)
    }

    // MARK: Fast path

    @Test func aRefusedConnectionMustBeConfirmedByAnotherNode() {
        var path = FastPath(Configuration())
        expectEqual(path.refused(b, alone: false, nonce: 3, at: .zero), [])
        expectEqual(path.linkBroke(b), [.redial(b)])
        expectEqual(path.refused(b, alone: false, nonce: 3, at: .zero), [.askWitnesses(b, 3)])
        expectEqual(path.witnessed(3, refused: true), [.suspect(b)])
    }

    @Test func inAClusterOfTwoThereIsNoWitness() {
        var path = FastPath(Configuration())
        _ = path.linkBroke(b)
        expectEqual(path.refused(b, alone: true, nonce: 3, at: .zero), [.suspect(b)])
    }

    @Test func anySignOfLifeEndsTheFastPath() {
        var path = FastPath(Configuration())
        _ = path.linkBroke(b)
        path.heard(b)
        expectEqual(path.refused(b, alone: true, nonce: 3, at: .zero), [])
        _ = path.linkBroke(b)
        _ = path.refused(b, alone: false, nonce: 4, at: .zero)
        expectEqual(path.witnessed(4, refused: false), [])
        expectEqual(path.witnessed(4, refused: true), [])
    }

    // MARK: Reconnector

    @Test func aTargetIsDialledAgainAndAgain() {
        var generator = SeededGenerator(seed: 1)
        var reconnector = Reconnector(Configuration())
        reconnector.want(.seed(peerAddress), urgently: true, at: .zero, &generator)
        #expect(!reconnector.hasTriedAllSeeds)
        expectEqual(reconnector.timer(.zero) { _ in false }, [.seed(peerAddress)])
        #expect(reconnector.hasTriedAllSeeds)
        for _ in 0..<20 {
            reconnector.failed(.seed(peerAddress), at: .zero, &generator)
            expectTrue(reconnector.nextDeadline > .zero && reconnector.nextDeadline <= at(8000))
            expectEqual(reconnector.timer(at(8000)) { _ in false }, [.seed(peerAddress)])
        }
    }

    @Test func atMostEightDialsAtOnceTheLongestUntriedFirst() {
        var generator = SeededGenerator(seed: 1)
        var reconnector = Reconnector(Configuration())
        for number in 0..<12 {
            let address = Address("n\(number)")
            reconnector.want(
                .member(NodeID(short: UInt64(number)), address), urgently: true, at: .zero, &generator)
        }
        let first = reconnector.timer(.zero) { _ in false }
        expectEqual(first.count, 8)
        expectEqual(reconnector.nextDeadline, .never)
        reconnector.failed(first[0], at: .zero, &generator)
        let second = reconnector.timer(at(9000)) { _ in false }
        expectTrue(second.count == 1 && !first.contains(second[0]))
    }

    @Test func aSeedThatIsAPresentMemberWaits() {
        var generator = SeededGenerator(seed: 1)
        var reconnector = Reconnector(Configuration())
        reconnector.want(.seed(peerAddress), urgently: true, at: .zero, &generator)
        _ = reconnector.timer(.zero) { _ in false }
        reconnector.connected(.seed(peerAddress), to: b, at: .zero)
        expectEqual(reconnector.timer(at(8000)) { $0 == b }, [])
        expectEqual(reconnector.timer(at(16_000)) { _ in false }, [.seed(peerAddress)])
    }

    // MARK: Clone detection

    @Test func anUnansweredEchoMeansAnEarlierRunOfThisNode() {
        var other = CloneDetector(Configuration())
        expectEqual(
            other.seen(Version(epoch: 9, incarnation: 2), at: peerAddress, nonce: 5, now: .zero),
            [
                .echo(peerAddress, 5)
            ])
        expectEqual(other.timer(at(500)), [.echo(peerAddress, 5)])
        expectEqual(other.timer(at(5000)), [.adopt(above: 9)])
        expectEqual(other.nextDeadline, .never)
    }

    @Test func theCloneWithTheLowerStartIDYields() {
        let low = (seniority: UInt32(7), start: StartID(bits: 1))
        let high = (seniority: UInt32(7), start: StartID(bits: 2))
        var other = CloneDetector(Configuration())
        _ = other.seen(Version(epoch: 7, incarnation: 0), at: peerAddress, nonce: 5, now: .zero)
        expectEqual(other.answered(4, by: high, us: low), [])
        expectEqual(other.answered(5, by: high, us: low), [.giveWay])
        _ = other.seen(Version(epoch: 7, incarnation: 0), at: peerAddress, nonce: 6, now: .zero)
        expectEqual(other.answered(6, by: low, us: high), [.adopt(above: 7)])
    }

    @Test func ourOwnEchoProvesNothing() {
        let us = (seniority: UInt32(7), start: StartID(bits: 1))
        var other = CloneDetector(Configuration())
        _ = other.seen(Version(epoch: 7, incarnation: 0), at: peerAddress, nonce: 5, now: .zero)
        expectEqual(other.answered(5, by: us, us: us), [])
        expectEqual(other.nextDeadline, at(500))
    }

    /// A clone that sends with a key which the other clone has retired can receive, but is never heard.
    @Test func aCloneThatIsNotHeardYields() {
        let (clone, third) = (StartID(bits: 2), StartID(bits: 3))
        var other = CloneDetector(Configuration())
        expectEqual(other.asked(5, by: clone), [])
        // The request repeats, as a retry after half a second or as a duplicate.
        expectEqual(other.asked(5, by: clone), [])
        expectEqual(other.asked(6, by: clone), [])
        expectEqual(other.asked(5, by: clone), [])
        expectEqual(other.asked(7, by: clone), [.giveWay])
        // The clone heard us, stopped and was restarted, so a new process asks for the first time.
        expectEqual(other.asked(8, by: third), [])
    }

    // MARK: Local health

    @Test func silentRelaysCountAgainstOurselves() {
        var health = LocalHealth(worst: 7)
        health.probeFailed(silentRelays: 0)
        expectEqual(health.scale, 1)
        health.probeFailed(silentRelays: 3)
        expectEqual(health.scale, 4)
        health.probeFailed(silentRelays: 9)
        expectEqual(health.scale, 8)
        health.probeAnswered()
        expectEqual(health.scale, 7)
    }
}

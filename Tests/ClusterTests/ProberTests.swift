import TestSupport
import Testing

@testable import Cluster

/// Tests the failure detector's probes: direct pings, indirect pings through relays, and timeouts.
struct ProberTests {
    let b = NodeID(short: 2)

    private func at(_ milliseconds: Int) -> Instant { .zero + .milliseconds(milliseconds) }

    @Test func aProbeFailsAfterThreePingsAndIndirectPings() {
        var prober = Prober(Configuration())
        expectEqual(prober.probe(b, nonce: 7, scale: 1, at: .zero), [.ping(b, 7)])
        expectEqual(prober.timer(at(134)), [.ping(b, 7)])
        expectEqual(prober.timer(at(267)), [.ping(b, 7)])
        expectEqual(prober.timer(at(400)), [.askRelays(b, 7)])
        prober.relaysAsked(3, nonce: 7)
        prober.nacked(7)
        expectEqual(prober.timer(at(799)), [])
        expectEqual(prober.timer(at(800)), [.failed(b, silent: 2)])
        expectEqual(prober.nextDeadline, .never)
    }

    @Test func onlyAnAckWithTheProbesNonceCounts() {
        var prober = Prober(Configuration())
        _ = prober.probe(b, nonce: 7, scale: 1, at: .zero)
        expectEqual(prober.acked(6, by: b), [])
        expectEqual(prober.acked(7, by: b), [.answered(b)])
        expectEqual(prober.acked(7, by: b), [])
    }

    @Test func anyFrameFromTheTargetCountsAsAnAck() {
        var prober = Prober(Configuration())
        _ = prober.probe(b, nonce: 7, scale: 1, at: .zero)
        expectEqual(prober.heard(b), [.answered(b)])
    }

    @Test func anUnhealthyNodeUsesLongerTimeouts() {
        var prober = Prober(Configuration())
        _ = prober.probe(b, nonce: 7, scale: 3, at: .zero)
        expectEqual(prober.timer(at(399)), [])
        expectEqual(prober.timer(at(400)), [.ping(b, 7)])
    }

    @Test func aTargetHasOnlyOneProbeAtATime() {
        var prober = Prober(Configuration())
        _ = prober.probe(b, nonce: 7, scale: 1, at: .zero)
        expectEqual(prober.probe(b, nonce: 8, scale: 1, at: at(100)), [])
    }
}

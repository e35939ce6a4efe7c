import Cluster
import TestSupport
import Testing

@testable import Transfers

/// Tests how a node detects that its outgoing bandwidth is saturated.
struct UplinkLoadTests {
    private final class Link {}
    private let links = (0..<3).map { _ in Link() }

    /// Returns whether the uplink counts as saturated after each second. Each row of `seconds` gives, per
    /// connection, the fraction of that second in which sending was blocked.
    private func load(_ seconds: [[Double]], samePeer: Bool = false) -> [Bool] {
        var (load, blockedSeconds) = (UplinkLoad(), [Double](repeating: 7, count: links.count))
        func sample() {
            let readings = links.indices.map { index in
                UplinkLoad.Reading(
                    link: ObjectIdentifier(links[index]), peer: NodeID(short: samePeer ? 1 : UInt64(index)),
                    held: blockedSeconds[index])
            }
            load.update(readings, after: 1)
        }
        sample()
        return seconds.map { fractions in
            for (index, fraction) in fractions.enumerated() { blockedSeconds[index] += fraction }
            sample()
            return load.isFull
        }
    }

    @Test func twoBlockedPeersMeanSaturation() {
        expectEqual(load([[1, 0.95, 0]]), [true])
        expectEqual(load([[1, 0.8, 0]]), [false])
    }

    @Test func oneSlowPeerDoesNotMeanSaturation() {
        expectEqual(load([[1, 0, 0], [1, 0.1, 0.2]]), [false, false])
        expectEqual(load([[1, 1, 1]], samePeer: true), [false])
    }

    @Test func saturationEndsWhenBlockedLessThanHalfTheTime() {
        expectEqual(
            load([[1, 1, 0], [0.6, 0.6, 0], [0.6, 0.4, 0], [0.6, 0.6, 0]]), [true, true, false, false])
    }

    /// On a high-latency path, bytes are in flight for long although none are queued.
    @Test func highLatencyIsNotSaturation() {
        var load = UplinkLoad()
        for second in 0..<3 {
            let readings = links.enumerated().map {
                UplinkLoad.Reading(
                    link: ObjectIdentifier($1), peer: NodeID(short: UInt64($0)), held: Double(second),
                    isWaiting: false)
            }
            load.update(readings, after: 1)
        }
        #expect(!load.isFull)
    }

    /// Time that a link spent blocked before its first sample does not count.
    @Test func aNewLinkCountsFromItsFirstSample() {
        var load = UplinkLoad()
        let readings = links.enumerated().map {
            UplinkLoad.Reading(link: ObjectIdentifier($1), peer: NodeID(short: UInt64($0)), held: 100)
        }
        load.update(readings, after: 1)
        #expect(!load.isFull)
    }
}

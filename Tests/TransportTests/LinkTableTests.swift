import Cluster
import TestSupport
import Testing

@testable import Transport

/// Tests how `LinkTable` keeps exactly one connection per peer, even when two nodes dial each other at once.
struct LinkTableTests {
    private let low: NodeIdentity
    private let high: NodeIdentity

    init() {
        let sorted = [Fixture.identity(1), Fixture.identity(2)].sorted { $0.id < $1.id }
        (low, high) = (sorted[0], sorted[1])
    }

    private func peer(_ identity: NodeIdentity, start: UInt64 = 1) -> LinkPeer {
        LinkPeer(id: identity.id, publicKey: identity.publicKey, start: StartID(bits: start))
    }

    private func entry(_ number: UInt64, _ peer: LinkPeer, at now: Double = 0) -> LinkTable.Entry {
        LinkTable.Entry(connection: number, peer: peer, at: now)
    }

    @Test func aDialledLinkIsUpFromConfirmationUntilItEnds() {
        var table = LinkTable(me: low.id, crossing: 5)
        expectEqual(table.outgoingAuthenticated(entry(1, peer(high))), [.prove(1)])
        expectEqual(table.confirmed(1, by: high.id, at: 0), [.up(1)])
        expectEqual(table.confirmed(1, by: high.id, at: 0), [])
        expectEqual(table.ended(2, of: high.id, .closedHere), [])
        expectEqual(table.ended(1, of: high.id, .broken("reset")), [.lost(peer(high), .broken("reset"))])
        expectEqual(table.ended(1, of: high.id, .broken("reset")), [])
    }

    /// The node with the lower ID dials connection 1, and the other dials 2. Both authenticate before either
    /// is confirmed.
    @Test func theLowerIDWinsSimultaneousDials() {
        var (atLow, atHigh) = (LinkTable(me: low.id, crossing: 5), LinkTable(me: high.id, crossing: 5))
        expectEqual(atLow.outgoingAuthenticated(entry(1, peer(high))), [.prove(1)])
        expectEqual(atHigh.outgoingAuthenticated(entry(2, peer(low))), [.prove(2)])
        expectEqual(atLow.incomingAuthenticated(entry(2, peer(high))), [], "the higher's call waits")
        expectEqual(atHigh.incomingAuthenticated(entry(1, peer(low))), [.up(1), .confirm(1)])
        expectEqual(atLow.confirmed(1, by: high.id, at: 0), [.up(1), .reject(2)])
        expectEqual(atHigh.ended(2, of: low.id, .closedHere), [])
        expectEqual(atHigh.entries[low.id]?.connection, 1)
        expectEqual(atLow.entries[high.id]?.connection, 1)
    }

    @Test func theConnectionAcceptedFirstWins() {
        var atLow = LinkTable(me: low.id, crossing: 5)
        expectEqual(atLow.incomingAuthenticated(entry(2, peer(high))), [.up(2), .confirm(2)])
        expectEqual(
            atLow.outgoingAuthenticated(entry(1, peer(high))), [.merge(1, into: 2)],
            "before our proof: the peer sees a hang-up")
    }

    @Test func aPendingIncomingConnectionIsUsedWhenOurDialFails() {
        var table = LinkTable(me: low.id, crossing: 5)
        _ = table.outgoingAuthenticated(entry(1, peer(high)))
        expectEqual(table.incomingAuthenticated(entry(2, peer(high))), [])
        expectEqual(table.incomingAuthenticated(entry(3, peer(high))), [.reject(2)])
        expectEqual(table.ended(1, of: high.id, .closedHere), [.up(3), .confirm(3)])
        expectEqual(table.outgoingAuthenticated(entry(4, peer(high))), [.merge(4, into: 3)])
    }

    @Test func twoDialsToOnePeerShareAConnection() {
        var table = LinkTable(me: high.id, crossing: 5)
        expectEqual(table.outgoingAuthenticated(entry(1, peer(low))), [.prove(1)])
        expectEqual(table.outgoingAuthenticated(entry(2, peer(low))), [.crossed(2)])
    }

    /// A peer that dials although it is linked must have lost the link.
    @Test func aLaterConnectionReplacesTheLink() {
        var table = LinkTable(me: low.id, crossing: 5)
        _ = table.outgoingAuthenticated(entry(1, peer(high)))
        _ = table.confirmed(1, by: high.id, at: 0)
        expectEqual(
            table.incomingAuthenticated(entry(2, peer(high), at: 5)), [.retire(1), .up(2), .confirm(2)])
        expectEqual(table.ended(1, of: high.id, .replaced), [])
        expectEqual(
            table.incomingAuthenticated(entry(3, peer(high), at: 5)), [.retire(2), .up(3), .confirm(3)])
    }

    /// The higher node sent its proof before it confirmed our dial, but the proof arrives after the
    /// confirmation.
    @Test func aDelayedSimultaneousDialIsRejected() {
        var table = LinkTable(me: low.id, crossing: 5)
        _ = table.outgoingAuthenticated(entry(1, peer(high)))
        _ = table.confirmed(1, by: high.id, at: 3)
        expectEqual(table.incomingAuthenticated(entry(2, peer(high), at: 7.9)), [.reject(2)])
        expectEqual(table.entries[high.id]?.connection, 1)
        var other = LinkTable(me: high.id, crossing: 5)
        _ = other.outgoingAuthenticated(entry(1, peer(low)))
        _ = other.confirmed(1, by: low.id, at: 3)
        expectEqual(
            other.incomingAuthenticated(entry(2, peer(low), at: 4)), [.retire(1), .up(2), .confirm(2)])
    }

    @Test func aRestartedPeerReplacesTheLink() {
        var table = LinkTable(me: low.id, crossing: 5)
        _ = table.incomingAuthenticated(entry(1, peer(high)))
        let actions = table.incomingAuthenticated(entry(2, peer(high, start: 2)))
        expectEqual(actions, [.lost(peer(high), .replaced), .retire(1), .up(2), .confirm(2)])
        expectEqual(table.outgoingAuthenticated(entry(3, peer(high, start: 3))), [.prove(3)])
        expectEqual(table.close(high.id)?.connection, 2)
        expectEqual(table.close(high.id), nil)
    }
}

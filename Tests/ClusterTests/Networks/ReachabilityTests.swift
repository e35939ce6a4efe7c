import TestSupport
import Testing

@testable import Cluster

extension Reachability {
    /// The findings of a node that no peer can dial.
    static var dialOnly: Reachability {
        var reachability = Reachability()
        reachability.isDialOnly = true
        return reachability
    }

    /// Returns the findings of a node that cannot dial these peers.
    static func listing(_ peers: [UInt64], _ obstacle: DialObstacle = .noAnswer) -> Reachability {
        var reachability = Reachability()
        for peer in peers { reachability.undialable[node(peer)] = obstacle }
        return reachability
    }
}

/// Tests how the findings in two records decide whether their nodes are connected.
struct ReachabilityTests {
    /// Returns whether the nodes 1 and 2 are connected, on which both have to agree.
    private func areConnected(_ first: Reachability?, _ second: Reachability?) -> Bool {
        let one = NetworkNode(node(1), first)
        let other = NetworkNode(node(2), second)
        expectEqual(one.isConnected(to: other), other.isConnected(to: one))
        return one.isConnected(to: other)
    }

    @Test func oneDirectionIsEnough() {
        #expect(areConnected(Reachability(), Reachability()))
        #expect(areConnected(Reachability(), .dialOnly))
        #expect(areConnected(.listing([2]), .listing([3])))
    }

    @Test func nodesOfWhichNeitherCanDialAreUnconnected() {
        #expect(!areConnected(.dialOnly, .dialOnly))
        #expect(!areConnected(.listing([2]), .listing([1])))
        var cutOff = Reachability.listing([2])
        cutOff.isDialOnly = true
        #expect(!areConnected(cutOff, Reachability()))
    }

    @Test func aDialOnlyNodeIsConnectedToItself() {
        let local = NetworkNode(node(1), .dialOnly)
        #expect(local.isConnected(to: local))
    }

    @Test func aRecordListsTheLowestSixPeers() {
        let six = Reachability.listing([3, 4, 5, 6, 7, 8])
        expectEqual(six.shortened, six)
        let short = Reachability.listing([3, 4, 5, 6, 7, 8, 9]).shortened
        expectTrue(short.undialable == six.undialable && short.hasMore)
    }

    @Test func anIncompleteListIsAssumedToNameThePeersThatListItsNode() {
        let short = Reachability.listing([3, 4, 5, 6, 7, 8, 9]).shortened
        #expect(!areConnected(short, .listing([1])))
        #expect(areConnected(short, Reachability()))
    }
}

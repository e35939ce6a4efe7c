import API
import Cluster
import TestSupport
import Testing
import Threads
import Transport

@testable import NodeRuntime
@testable import NodeState

/// Tests what users are told about dial-only nodes, and about one-way and broken links.
struct NetworkHealthTests {
    private func node(
        _ number: UInt64, isDialOnly: Bool = false, isOld: Bool = false,
        cannotDial: [UInt64: DialObstacle] = [:]
    ) -> NetworkHealth.Endpoint {
        var reachability = Reachability()
        reachability.isDialOnly = isDialOnly
        for (peer, obstacle) in cannotDial { reachability.undialable[NodeID(short: peer)] = obstacle }
        return NetworkHealth.Endpoint(
            network: NetworkNode(NodeID(short: number), isOld ? nil : reachability), name: "vm\(number)",
            address: Address("vm\(number):\(7480 + number)"))
    }

    @Test func dialOnlyNodesAreOneNoteAndNoWarning() {
        let network = NetworkHealth([
            node(1, cannotDial: [2: .noAnswer]), node(2, isDialOnly: true), node(3, isDialOnly: true),
        ])
        expectTrue(network.warnings.isEmpty && network.links.isEmpty)
        let note =
            "Nodes vm2 and vm3 can only dial out, as behind a firewall or NAT. No action is needed. To let "
            + "other nodes connect, open TCP and UDP port 7482 on vm2 and port 7483 on vm3."
        expectEqual(network.notes, [note])
    }

    @Test func aOneWayLinkIsANote() {
        let network = NetworkHealth([node(1, cannotDial: [2: .refused]), node(2)])
        let note =
            "The link between nodes vm1 and vm2 is one-way: vm1 cannot connect to vm2 at vm2:7482 (refused). "
            + "They use the connections that vm2 opens. To repair the link, open TCP and UDP port 7482 "
            + "on vm2."
        expectTrue(network.notes == [note] && network.warnings.isEmpty)
        let link = LinkReport(
            from: "\(NodeID(short: 1))", to: "\(NodeID(short: 2))", address: "vm2:7482", obstacle: "refused",
            state: "oneWay")
        expectEqual(network.links, [link])
        expectEqual([1, 2].map { network.undialableNames(of: NodeID(short: $0)) }, ["vm2", nil])
    }

    @Test(arguments: [
        (DialObstacle.noAnswer, "(no answer). To repair the link, open TCP and UDP port 7482 on vm2 and"),
        (.largePackets, "(the network drops large packets). Lower the MTU"),
    ]) func aBrokenLinkIsOneWarning(obstacle: DialObstacle, remedy: String) throws {
        let network = NetworkHealth([node(1, cannotDial: [2: obstacle]), node(2, cannotDial: [1: obstacle])])
        let text = try unwrap(network.warnings.first?.text)
        expectTrue(network.warnings.count == 1 && network.notes.isEmpty)
        expectTrue(text.hasPrefix("The link between nodes vm1 and vm2 is broken") && text.contains(remedy))
        expectEqual(network.links.map(\.state), ["broken", "broken"])
    }

    @Test func manyLinksAreCounted() {
        let network = NetworkHealth([node(1)] + (2...13).map { node($0, cannotDial: [1: .noAnswer]) })
        expectTrue(network.links.count == 12 && network.notes.count == 11)
        expectEqual(network.notes.last?.hasPrefix("12 links are one-way in all."), true)
    }

    @Test(arguments: [("", 0), ("vm2:7480", 1)])
    func onlyAnAnnouncedAddressIsReportedAsUnresolved(address: String, warnings: Int) {
        let captured = CapturedNodeLog()
        let log = NodeLog(captured.logger("a"), clock: .system)
        log.dialFailed(.member(NodeID(short: 2), Address(address)), .unresolved(address))
        expectEqual(captured.count("a", "no connection to a node"), warnings)
    }

    @Test func eachChangeIsLoggedOnce() {
        let captured = CapturedNodeLog()
        let log = NodeLog(captured.logger("a"), clock: .system)
        let oneWay = [node(1, cannotDial: [2: .noAnswer]), node(2)]
        let dialOnly = [node(1), node(2, isDialOnly: true)]
        // The first one-way link ends with a dial-only node, the second with a repair, the third with a
        // death.
        for nodes in [oneWay, oneWay, dialOnly, dialOnly, oneWay, [node(1), node(2)], oneWay, [node(1)]] {
            log.links(NetworkHealth(nodes))
        }
        let texts = ["is one-way", "can only dial out", "accepts connections again", "both directions again"]
        expectEqual(texts.map { captured.count("a", $0) }, [3, 1, 1, 1])
    }
}

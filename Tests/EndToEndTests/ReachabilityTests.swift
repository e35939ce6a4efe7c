import Foundation
import TestSupport
import Testing

/// Tests node processes behind firewalls and NAT, with broken links, and with changing or IPv6 addresses.
@Suite(
    .tags(.system), .enabled(if: Program.isBuilt, Program.reason),
    .enabled(if: TestNetwork.isPossible, Comment(rawValue: TestNetwork.reason)), .serialized)
struct ReachabilityTests {
    private static let noNAT: Comment = "the kernel cannot track connections or masquerade them"

    @Test(.enabled(if: TestNetwork.hasNAT, noNAT), .timeLimit(.minutes(5)))
    func guestsBehindFirewallsDeliverResults() async throws {
        let network = try TestNetwork(3)
        let cluster = try LocalCluster(on: network, guests: [1, 2], hasDefaultAddresses: true, rows: 32)
        for index in [1, 2] { try network.drop(at: index, ["iifname eth0 ct state new"]) }
        try cluster.hold(after: 1)
        try await cluster.startAll()
        let open = cluster.nodes[0]
        let job = try await cluster.submit(1, to: open)
        try await eventually("a result of a guest has arrived", showing: cluster.logs) {
            await open.metric(#"arbutus_received_bytes_total{kind="blob"}"#) > 0
        }
        try cluster.release()
        try await expectSuccess(job, of: cluster, at: open)
    }

    /// Only the node behind the router has the scene, so the job needs transfers from it.
    @Test(.enabled(if: TestNetwork.hasNAT, noNAT), .timeLimit(.minutes(5)))
    func aNodeBehindMasqueradingProvidesScenesAndStoresAReplica() async throws {
        let network = try TestNetwork(2)
        try network.masquerade(1)
        // The default address, [::], also has to work on a machine whose IPv6 is turned off.
        if TestNetwork.hasIPv6 { try network.disableIPv6(at: 0) }
        let cluster = try LocalCluster(
            on: network, provider: 1, hasDefaultAddresses: true, columns: 1024, rows: 16)
        try await cluster.startAll()
        try await waitForAddresses(cluster.nodes.map(\.address), in: cluster)
        let job = try await cluster.submit(1, to: cluster.nodes[0])
        try await expectSuccess(job, of: cluster, at: cluster.nodes[0])
        try await eventually("both nodes store the mosaic", showing: cluster.logs) {
            await cluster.job(job, at: cluster.nodes[0])?.holders.count == 2
        }
    }

    /// The link between the coordinator and the only node with the scene drops all packets, or the large
    /// ones.
    @Test(.timeLimit(.minutes(5)), arguments: ["", "meta length > 1300"])
    func aJobGoesAroundABrokenLink(match: String) async throws {
        let network = try TestNetwork(3)
        let cluster = try LocalCluster(on: network, provider: 1, columns: 2048, rows: 16)
        try cluster.hold(after: 0)
        try await cluster.startAll()
        let job = try await cluster.submit(1, to: cluster.nodes[0])
        let witness = cluster.nodes[2]
        try await eventually("the job is planned", showing: cluster.logs) {
            await cluster.job(job, at: witness)?.phase == "running"
        }
        for (index, other) in [(0, 1), (1, 0)] {
            try network.drop(at: index, ["ip saddr \(TestNetwork.address(other)) \(match)"])
        }
        try cluster.release()
        try await expectSuccess(job, of: cluster, at: witness)
    }

    @Test(.enabled(if: TestNetwork.hasIPv6, "the kernel has no IPv6"), .timeLimit(.minutes(5)))
    func nodesWithOnlyIPv6MeetAndAnnounceANewAddress() async throws {
        let network = try TestNetwork(2, isIPv6: true)
        let cluster = try LocalCluster(on: network, hasDefaultAddresses: true, columns: 16, rows: 16)
        try await cluster.startAll()
        let first = cluster.nodes[0]
        try await waitForAddresses(cluster.nodes.map(\.address), in: cluster)
        // Without a datagram from the old address, the machine would seem to be on two networks.
        let datagrams = #"arbutus_received_messages_total{kind="gossip"}"#
        let before = await first.metric(datagrams)
        try await eventually("a datagram has arrived") { await first.metric(datagrams) > before }
        try network.move(1, to: "fd77::77")
        try await waitForAddresses([first.address, "[fd77::77]:7480"], in: cluster)
    }

    private func expectSuccess(_ job: String, of cluster: LocalCluster, at node: NodeProcess) async throws {
        do {
            try node.watch(job)
        } catch {
            Issue.record("\(error)\n\(cluster.logs)")
            return
        }
        try await cluster.expectSuccess(1, job, from: node)
    }

    /// Waits until the first node lists live members at exactly these addresses.
    private func waitForAddresses(_ addresses: [String], in cluster: LocalCluster) async throws {
        try await eventually("the members are at \(addresses)", showing: cluster.logs) {
            let members = await cluster.members(at: cluster.nodes[0])?.members ?? []
            return Set(members.filter { $0.state == "alive" }.map(\.address)) == Set(addresses)
        }
    }
}

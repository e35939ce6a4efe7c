import Foundation
import TestSupport
import Testing

/// Tests node processes on a virtual network with packet loss, partitions and limited bandwidth.
@Suite(
    .tags(.system), .enabled(if: Program.isBuilt, Program.reason),
    .enabled(if: TestNetwork.isPossible, Comment(rawValue: TestNetwork.reason)), .serialized)
struct NetworkTests {
    /// Drops 20 % of the gossip datagrams but only 5 % of TCP packets, because TCP crawls at higher loss.
    @Test(.timeLimit(.minutes(5))) func aJobEndsThoughPacketsAreLost() async throws {
        let network = try TestNetwork(3)
        let cluster = try LocalCluster(on: network, rows: 128)
        for index in 0..<3 {
            try network.drop(
                at: index,
                ["meta l4proto udp numgen random mod 100 < 20", "meta l4proto tcp numgen random mod 100 < 5"])
        }
        try await cluster.startAll()
        let job = try await cluster.submit(6, to: cluster.nodes[1])
        try await cluster.expectSuccess(6, job)
    }

    /// Drops 20 % of all packets. A transfer whose connection breaks resumes on the next one.
    @Test(.tags(.nightly), .timeLimit(.minutes(5))) func transfersResumeUnderHeavyPacketLoss() async throws {
        let network = try TestNetwork(3)
        let cluster = try LocalCluster(on: network, provider: 0, columns: 600, rows: 600)
        try await cluster.startAll()
        for index in 0..<3 { try network.drop(at: index, ["iifname eth0 numgen random mod 100 < 20"]) }
        let job = try await cluster.submit(10, to: cluster.nodes[1])
        try await cluster.expectSuccess(10, job)
    }

    /// Node 2 can send but not receive. It is suspected, and rejoins once the network heals.
    @Test(.tags(.nightly), .timeLimit(.minutes(5))) func aOneWayCutStopsNoJob() async throws {
        let network = try TestNetwork(3)
        let cluster = try LocalCluster(on: network)
        try await cluster.startAll()
        let job = try await cluster.submit(7, to: cluster.nodes[0])
        try network.drop(at: 2, ["ip saddr 10.77.0.0/24"])
        try await cluster.expectSuccess(7, job, from: cluster.nodes[0])
        try network.heal(at: 2)
        try await waitForFullMembership(cluster)
    }

    /// Splits four nodes into two pairs that both know the job. After healing they agree on one result.
    @Test(.tags(.nightly), .timeLimit(.minutes(6))) func aPartitionInTheMiddleOfAJobMerges() async throws {
        let network = try TestNetwork(4)
        let cluster = try LocalCluster(on: network)
        try cluster.hold(after: 1)
        try await cluster.startAll()
        let job = try await cluster.submit(8, to: cluster.nodes[0])
        try await eventually("all know the job", showing: cluster.logs) {
            for node in cluster.nodes where await cluster.job(job, at: node) == nil { return false }
            return true
        }
        let sides = [[0, 1], [2, 3]]
        for (side, other) in [(sides[0], sides[1]), (sides[1], sides[0])] {
            for index in side {
                try network.drop(at: index, other.map { "ip saddr \(TestNetwork.address($0))" })
            }
        }
        try cluster.release()
        try await eventually("each side has given the other up", showing: cluster.logs) {
            for node in cluster.nodes {
                let dead = await cluster.memberStates(at: node).values.filter { $0 == "dead" }
                if dead.count != 2 { return false }
            }
            return true
        }
        for index in 0..<4 { try network.heal(at: index) }
        try await waitForFullMembership(cluster)
        try await cluster.expectSuccess(8, job)
        try await eventually("every node calls the job successful", showing: cluster.logs) {
            for node in cluster.nodes {
                if await cluster.job(job, at: node)?.status != "successful" { return false }
            }
            return true
        }
    }

    /// Only the node that serves the scene reports a saturated uplink, and the job still completes.
    @Test(.tags(.nightly), .timeLimit(.minutes(5))) func aSaturatedUplinkIsReported() async throws {
        let network = try TestNetwork(3)
        let cluster = try LocalCluster(on: network, provider: 0)
        try network.limit(at: 0, megabits: 20)
        try await cluster.startAll()
        let job = try await cluster.submit(9, to: cluster.nodes[1])
        try await eventually("node 0 finds its way out full", showing: cluster.logs) {
            await isUplink(full: true, of: cluster.nodes[0])
        }
        try await cluster.expectSuccess(9, job, from: cluster.nodes[0])
        try await eventually("it is free again", showing: cluster.logs) {
            await isUplink(full: false, of: cluster.nodes[0])
        }
        let said = cluster.nodes.map { $0.log.contains("uplink saturated") }
        expectEqual(said, [true, false, false])
    }

    private func isUplink(full: Bool, of node: NodeProcess) async -> Bool {
        guard let answer = await node.ask("/metrics", within: 5) else { return false }
        return String(decoding: answer.body, as: UTF8.self).contains(
            "\narbutus_uplink_full \(full ? 1 : 0)\n")
    }

    private func waitForFullMembership(_ cluster: LocalCluster) async throws {
        try await eventually("all see all again", showing: cluster.logs) {
            for node in cluster.nodes {
                let alive = await cluster.memberStates(at: node).values.filter { $0 == "alive" }
                if alive.count != cluster.nodes.count - 1 { return false }
            }
            return true
        }
    }
}

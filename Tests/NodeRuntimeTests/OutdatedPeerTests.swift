import Cluster
import Engine
import Logging
import NodeState
import Platform
import TestSupport
import Testing

@testable import NodeRuntime
@testable import NodeWork

/// Tests what a real node tells its users about a peer whose release is too old.
@Suite(.tags(.sockets)) struct OutdatedPeerTests {
    @Test(.timeLimit(.minutes(1))) func aNodeWhoseSeedIsTooOldSaysSoAndIsNotReady() async throws {
        let group = try NodeGroup()
        let secret = (0..<32).map { _ in UInt8.random(in: 0...255) }
        var setup = NodeSetup(
            name: "vm5", data: group.folder + "/old", listen: Address("127.0.0.1:0"), seeds: [],
            secret: secret,
            limits: MachineLimits(threads: 1, memory: 1 << 30), outputs: group.folder + "/old/mosaics",
            logger: group.log.logger("old"))
        setup.protocolNumber = 6
        let old = try ClusterNode(setup)
        let port = try await old.start()
        try await eventually("the old node is ready") { old.isReady }
        group.ports = [port]
        let node = try await group.start("new", secret: secret)
        let warning =
            "Node vm5 (\(old.id)) at 127.0.0.1:\(port) may not join, because it runs a release older than "
            + "0.7.0. Upgrade Arbutus on that machine, or stop the node."
        try await eventually("the refusal is logged") { group.log.count("new", warning) > 0 }
        let view = await node.cluster.view()
        expectEqual(view.members.map(\.id), [node.id])
        expectEqual(view.warnings.map(\.text), [IsolationReason.outdatedPeers.reason, warning])
        await expectEqual(node.meter.figures().isReady, false)
        await old.shutDown()
        await group.stop()
        expectEqual(group.log.count("new", warning), 1)
    }
}

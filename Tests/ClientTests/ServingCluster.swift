import Cluster
import Foundation
import Logging
import NodeRuntime
import Platform
import Sample
import ShareNode
import ShareWeb
import TestSupport
import Testing
import Threads
import Web

@testable import Client

/// A test cluster of real nodes that serve their HTTP API on loopback, with their data in a temporary folder.
final class ServingCluster {
    /// One node and its server.
    final class ServingNode {
        let node: ClusterNode
        let port: Int
        private let serving: Task<Void, any Error>
        private(set) var isServing = true

        init(_ node: ClusterNode, port: Int, serving: Task<Void, any Error>) {
            (self.node, self.port, self.serving) = (node, port, serving)
        }

        var url: NodeURL {
            get throws { try NodeURL("http://127.0.0.1:\(port)") }
        }

        /// Stops the HTTP server, and leaves the node running.
        func stopServing() async {
            serving.cancel()
            _ = await serving.result
            isServing = false
        }
    }

    let folder = NSTemporaryDirectory() + "arbutus-client-" + UUID().uuidString
    private(set) var all: [ServingNode] = []
    private var ports: [Int] = []

    /// Starts so many nodes and waits until all see all.
    init(_ count: Int = 1, token: String? = nil, isPrivate: Bool = false) async throws {
        let access = AccessRules(token: token, isPrivate: isPrivate)
        for number in 0..<count { try await start("n\(number)", access) }
        for testNode in all {
            try await eventually("node \(testNode.node.id) sees the others") {
                await testNode.node.members().filter { $0.status == .alive }.count == count - 1
            }
        }
    }

    private func start(_ name: String, _ access: AccessRules) async throws {
        var logger = Logger(label: name)
        logger.logLevel = .critical
        var setup = NodeSetup(
            data: "\(folder)/\(name)", listen: Address("127.0.0.1:0"),
            seeds: ports.map { Address("127.0.0.1:\($0)") }, secret: [UInt8](repeating: 9, count: 32),
            limits: MachineLimits(threads: 1, memory: 1 << 30), outputs: "\(folder)/\(name)/mosaics",
            logger: logger)
        setup.makeExtension = { try ClusterEntries($0, limits: ClusterEntries.Limits()) }
        setup.scrubs = false
        let node = try ClusterNode(setup)
        ports.append(try await node.start())
        let server = WebServer(
            node, host: "127.0.0.1", port: 0, access: access, parts: [ShareRoutes()], logger: logger)
        let heard = AsyncStream<Int>.makeStream()
        let serving = Task {
            try await server.run { port in
                heard.continuation.yield(port)
                heard.continuation.finish()
            }
        }
        for await port in heard.stream { all.append(ServingNode(node, port: port, serving: serving)) }
    }

    /// Two small granules.
    func scenes(size: Int = 200, seed: UInt32 = 1) throws -> [String] {
        try SampleWriter(
            SampleOptions(outputFolder: folder + "/scenes", size: size, seed: seed, force: true)
        ).write()
    }

    func stop() async throws {
        for testNode in all {
            if testNode.isServing { await testNode.stopServing() }
            await testNode.node.shutDown()
        }
        try FileManager.default.removeItem(atPath: folder)
    }
}

/// A client that waits long enough for a busy machine.
func client(_ nodes: [NodeURL], token: String? = nil, clock: NodeClock = .system) -> ClusterClient {
    var timeouts = ClusterClient.Timeouts()
    (timeouts.connect, timeouts.answer, timeouts.slowAnswer) = (5, 40, 55)
    timeouts.confirmation = 86_400
    return ClusterClient(nodes, clock: clock, token: token, timeouts: timeouts)
}

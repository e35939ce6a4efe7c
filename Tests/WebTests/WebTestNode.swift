import Cluster
import Foundation
import FoundationNetworking
import Logging
import NodeRuntime
import Platform
import Services
import ShareNode
import ShareWeb
import TestSupport
import Testing
import Threads

@testable import Web
@testable import arbutus

/// A test fixture: a real node with its web server on loopback and its data in a temporary folder.
final class WebTestNode {
    let folder: String
    let node: ClusterNode
    let server: WebServer
    private(set) var port = 0
    /// Where other nodes reach it.
    let clusterPort: Int
    private var serving: Task<Void, any Error>?

    init(
        _ access: AccessRules = AccessRules(), search: SceneSearch? = nil, seeds: [Address] = [],
        key: UInt8 = 5, maxConnections: Int = ConnectionLimit.defaultLimit, clock: NodeClock = .system
    ) async throws {
        folder = NSTemporaryDirectory() + "arbutus-web-" + UUID().uuidString
        var logger = Logger(label: "web test")
        logger.logLevel = .critical
        var setup = NodeSetup(
            data: folder, listen: Address("127.0.0.1:0"), seeds: seeds,
            secret: [UInt8](repeating: key, count: 32),
            limits: MachineLimits(threads: 1, memory: 1 << 30), outputs: folder + "/mosaics",
            logger: logger)
        if let search {
            (setup.search, setup.catalogues) = (search.blockingSearch, ServiceCatalogues(search))
        }
        setup.clock = clock
        setup.makeExtension = { try ClusterEntries($0, limits: ClusterEntries.Limits()) }
        node = try ClusterNode(setup)
        clusterPort = try await node.start()
        var server = WebServer(
            node, host: "127.0.0.1", port: 0, access: access, parts: [ShareRoutes()], logger: logger)
        server.maxConnections = maxConnections
        self.server = server
        let ports = AsyncStream<Int>.makeStream()
        serving = Task { [server] in
            try await server.run { port in
                ports.continuation.yield(port)
                ports.continuation.finish()
            }
        }
        for await port in ports.stream { self.port = port }
        // The node is ready, and lists itself as a member, only after it has stored its epoch.
        try await eventually("the node is ready") { node.isReady }
    }

    func stop() async throws {
        serving?.cancel()
        await node.shutDown()
        try FileManager.default.removeItem(atPath: folder)
    }

    /// One request: status, headers and body.
    func ask(
        _ path: String, method: String = "GET", body: String? = nil, headers: [String: String] = [:]
    ) async throws -> (status: Int, headers: [AnyHashable: Any], body: Data) {
        var request = URLRequest(url: try unwrap(URL(string: "http://127.0.0.1:\(port)\(path)")))
        request.httpMethod = method
        request.httpBody = body.map { Data($0.utf8) }
        for (name, value) in headers { request.setValue(value, forHTTPHeaderField: name) }
        let (data, response) = try await URLSession.shared.data(for: request)
        let answer = try unwrap(response as? HTTPURLResponse)
        return (answer.statusCode, answer.allHeaderFields, data)
    }

    /// Sends raw request lines, with or without `Host`, and returns the response's status.
    func status(ofLines lines: String...) async throws -> Int {
        let answer = try await answer(toLines: lines)
        return try unwrap(answer.split(separator: " ").dropFirst().first.flatMap { Int($0) }, "\(answer)")
    }

    /// Sends a raw request with its whole body, and then reads the complete response.
    func answer(toLines lines: [String], body: String = "") async throws -> String {
        let (text, port) = (
            (lines + ["Connection: close", "", body]).joined(separator: "\r\n"), UInt16(port)
        )
        return try await Self.onBackgroundThread {
            let file = FileHandle(fileDescriptor: try Self.connect(to: port), closeOnDealloc: true)
            try file.write(contentsOf: Data(text.utf8))
            return String(decoding: try file.readToEnd() ?? Data(), as: UTF8.self)
        }
    }

    /// Runs blocking work outside the cooperative thread pool.
    static func onBackgroundThread<T: Sendable>(_ work: @escaping @Sendable () throws -> T) async throws -> T
    {
        try await withCheckedThrowingContinuation { continuation in
            DispatchQueue.global().async { continuation.resume(with: Result(catching: work)) }
        }
    }

    static func connect(to port: UInt16) throws -> Int32 {
        let connection = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        let connected = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                Glibc.connect(connection, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        try #require(connected == 0)
        return connection
    }
}

import Cluster
import Foundation
import Logging
import Platform
import ShareNode
import TestSupport
import Testing
import Threads

@testable import NodeRuntime

/// Runs several real nodes inside the test process, over loopback and in a temporary folder, and captures
/// their logs.
final class NodeGroup {
    let folder: String
    private(set) var nodes: [ClusterNode] = []
    var ports: [Int] = []
    /// The log messages of all nodes.
    let log = CapturedNodeLog()
    /// The cluster key is random, so that another test's node cannot join by reusing one of our ports.
    private let secret = (0..<32).map { _ in UInt8.random(in: 0...255) }

    init() throws {
        folder = NSTemporaryDirectory() + "arbutus-nodes-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    }

    deinit {
        do { try FileManager.default.removeItem(atPath: folder) } catch { print("left behind: \(folder)") }
    }

    /// Starts a node with the data folder of that name, new or left by an earlier start.
    ///
    /// - Parameters:
    ///   - roots: the scene folders that other nodes may read.
    ///   - readsScenesLocally: whether the node may read scenes from the disk that all test nodes share.
    ///   - hasOwnDisk: simulates a separate disk by hiding all scenes outside `roots`.
    ///   - engine: overrides the engine fingerprint.
    ///   - store: the object storage to which outputs are copied.
    ///   - free: overrides the free disk space, in bytes.
    ///   - advertise: overrides the address announced to other nodes.
    @discardableResult
    func start(
        _ name: String, secret: [UInt8]? = nil, roots: [String] = [], readsScenesLocally: Bool = true,
        hasOwnDisk: Bool = false, engine: String? = nil, store: StoreSettings? = nil,
        advertise: Address? = nil, free: Int? = nil, clock: NodeClock = .system
    ) async throws -> ClusterNode {
        var setup = NodeSetup(
            data: "\(folder)/\(name)", listen: Address("127.0.0.1:0"),
            seeds: ports.map { Address("127.0.0.1:\($0)") }, secret: secret ?? self.secret,
            limits: MachineLimits(threads: 1, memory: 1 << 30), outputs: "\(folder)/\(name)/mosaics",
            logger: log.logger(name))
        (setup.sceneRoots, setup.store, setup.advertise) = (roots, store, advertise)
        setup.sees = { path in
            readsScenesLocally && (!hasOwnDisk || roots.contains { path.hasPrefix($0 + "/") })
        }
        setup.makeExtension = { try ClusterEntries($0, limits: ClusterEntries.Limits()) }
        setup.scrubs = false
        setup.clock = clock
        if let free { setup.free = { _ in free } }
        if let engine { setup.fingerprint = { engine } }
        let node = try ClusterNode(setup)
        ports.append(try await node.start())
        nodes.append(node)
        return node
    }

    /// Waits until every node lists all the others as members.
    func waitForMembers() async throws {
        try await eventually("all see all") {
            for node in nodes where await node.members().count != nodes.count - 1 { return false }
            return true
        }
    }

    /// Deletes the journal of a stopped node.
    func deleteJournal(of name: String) throws {
        for file in try FileManager.default.contentsOfDirectory(atPath: "\(folder)/\(name)")
        where file.hasPrefix("journal") {
            try FileManager.default.removeItem(atPath: "\(folder)/\(name)/\(file)")
        }
    }

    func stop(_ node: ClusterNode) async {
        nodes.removeAll { $0 === node }
        await node.shutDown()
    }

    func stop() async {
        for node in nodes { await node.shutDown() }
        nodes = []
    }
}

/// Captures log messages by node name.
final class CapturedNodeLog: @unchecked Sendable {
    private let lock = NSLock()
    private var lines: [(name: String, text: String)] = []

    /// Returns a logger that records its messages under this name.
    func logger(_ name: String) -> Logger { Logger(label: name) { Handler(name: $0, lines: self) } }

    /// Counts a node's messages that contain the text.
    func count(_ name: String, _ text: String) -> Int {
        lock.withLock { lines.count { $0.name == name && $0.text.contains(text) } }
    }

    struct Handler: LogHandler {
        let name: String
        let lines: CapturedNodeLog
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.debug

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) {
            lines.lock.withLock { lines.lines.append((name, "\(event.message)")) }
        }
    }
}

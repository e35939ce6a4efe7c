import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Logging
import Synchronization
import TestClock
import TestSupport
import Testing
import Threads
import Transport
import Wire

@testable import NodeDisk
@testable import NodeState
@testable import Transfers

/// Tests that a file transfer between nodes resumes after its connection breaks. It uses real sockets and a
/// proxy that cuts them.
@Suite(.tags(.sockets), .serialized) final class BrokenLinkTests {
    private let folder = NSTemporaryDirectory() + "arbutus-links-" + UUID().uuidString
    private let bytes: [UInt8]
    private let digest: ContentHash
    private static let size = 12 << 20
    /// The allowance for protocol overhead and for the frame in flight at each cut.
    private static let slack = 1 << 20

    init() throws {
        var generator = SeededGenerator(seed: 7)
        var words = [UInt64](repeating: 0, count: Self.size / 8)
        for index in words.indices { words[index] = generator.next() }
        bytes = words.withUnsafeBytes { Array($0) }
        digest = ContentHash(of: bytes)
    }

    deinit {
        do { try FileManager.default.removeItem(atPath: folder) } catch { print("left \(folder): \(error)") }
    }

    /// Creates one node's transfer endpoint, which can serve the test file.
    private func endpoint(
        _ name: String, limits: LinkLimits = LinkLimits(), clock: NodeClock = .system,
        answer: @escaping @Sendable (PeerQuestion) throws -> [UInt8]? = { _ in nil }
    ) async throws -> BulkEndpoint {
        let nodeFolder = "\(folder)/\(name)"
        try FileManager.default.createDirectory(atPath: nodeFolder, withIntermediateDirectories: true)
        let outputs = try OutputStore(folder: nodeFolder + "/mosaics", node: name)
        try Data(bytes).write(to: URL(filePath: outputs.path(of: digest)))
        let items = LocalItems(
            journal: try Journal(path: nodeFolder + "/journal.sqlite", clock: .system),
            store: try BlobStore(folder: nodeFolder + "/store", limit: 1 << 30), outputs: outputs,
            roots: SceneRoots([nodeFolder]), inquiries: InquiryQueue(functionSlots: 1, clock: clock),
            answer: answer)
        return try await BulkEndpoint(key: nodeFolder + "/node.key", items, limits: limits, clock: clock)
    }

    private struct Copied: Sendable {
        var bytes: [UInt8] = []
        var senders: [NodeID] = []

        init(_ digest: ContentHash, from nodes: [NodeID], by client: BulkClient) throws {
            var bytes: [UInt8] = []
            senders = try client.copy(.output(Digest(digest)), from: nodes, limit: BrokenLinkTests.size) {
                bytes.append(contentsOf: $0)
            }
            self.bytes = bytes
        }
    }

    /// Copies the file on a thread that may block.
    private func copy(to reader: BulkEndpoint, from nodes: [BulkEndpoint]) async throws -> Copied {
        let (client, ids, digest) = (reader.client, nodes.map(\.id), digest)
        return try await Task.detached { try Copied(digest, from: ids, by: client) }.value
    }

    @Test(.timeLimit(.minutes(1))) func aTransferResumesAtTheCut() async throws {
        let (provider, reader) = (try await endpoint("owner"), try await endpoint("reader"))
        let relay = try LinkRelay(to: provider.port, [.cut(after: 5 << 20), .cut(after: 4 << 20)])
        reader.knows(provider.id, at: relay.port)
        let copied = try await copy(to: reader, from: [provider])
        expectEqual(copied.bytes, bytes)
        expectEqual(reader.dials, 3)
        #expect(relay.forwardedBytes < Self.size + Self.slack)
        await BulkEndpoint.shutDown([provider, reader])
    }

    /// The first node lacks the result, and the link to the second is cut twice.
    @Test(.timeLimit(.minutes(1))) func readsOfAResultResumeAndTryItsOtherNode() async throws {
        let reader = try await endpoint("reader")
        let holders = [("a", try await endpoint("a")), ("b", try await endpoint("b"))].sorted {
            $0.1.id < $1.1.id
        }
        let store = try BlobStore(folder: "\(folder)/\(holders[1].0)/store")
        _ = try bytes.withUnsafeBytes { try store.put(digest, $0) }
        let relay = try LinkRelay(to: holders[1].1.port, [.cut(after: 5 << 20), .cut(after: 4 << 20)])
        reader.knows(holders[0].1.id, at: holders[0].1.port)
        reader.knows(holders[1].1.id, at: relay.port)
        let sources = ResultSources(
            Dictionary(uniqueKeysWithValues: holders.map { ($0.1.id, TaskSet(0, 2)) }), besides: reader.id,
            peers: reader.client)
        let reads = stride(from: BlobHead.byteCount, to: Self.size, by: 1 << 20).map {
            ResultRead($0..<$0 + 1 << 20, ofTask: 0)
        }
        let absent = ResultRead(0..<10, ofTask: 1)
        for read in reads { sources.start(read, key: digest) }
        sources.start(absent, key: .random())
        let isWhole = try await Task.detached { try reads.flatMap { try $0.wait() } }.value == bytes
        expectTrue(isWhole && relay.forwardedBytes < Self.size + Self.slack)
        await #expect(throws: MissingBlobs(tasks: [1])) {
            try await Task.detached { try absent.wait() }.value
        }
        expectEqual(sources.failure(MissingBlobs(tasks: [1])).lost, TaskSet(1, 2))
        await BulkEndpoint.shutDown([reader] + holders.map(\.1))
    }

    /// Hashes the first five bytes of the test file here, and the rest on other nodes.
    private func hashed(_ prepared: RemoteResults.Hash?) async throws -> ContentHash? {
        let hash = try unwrap(prepared)
        return await Task.detached { [bytes] in
            let hasher = ContentHasher(withChecksums: true)
            bytes.prefix(5).withUnsafeBytes(hasher.update)
            return hasher.state.flatMap { hash($0) { false } }
                .flatMap { ContentHasher(continuing: $0)?.finish() }
        }.value
    }

    /// The home node and three others each have one result. The second node has lost the fifth result.
    @Test(.timeLimit(.minutes(1))) func aHashPassesThroughTheIdleNodes() async throws {
        let keys = (0..<5).map { _ in ContentHash.random() }
        let stores = try (0..<4).map { try BlobStore(folder: "\(folder)/node-\($0)/store") }
        var (nodes, hashers) = ([BulkEndpoint](), [ResultHasher]())
        let questions = Mutex((begun: 0, ended: 0))
        for (number, store) in stores.enumerated() {
            let hasher = LateReference<ResultHasher>()
            let node = try await endpoint("node-\(number)") {
                questions.withLock { $0.begun += 1 }
                defer { questions.withLock { $0.ended += 1 } }
                return if case .hashStep(let step) = $0 { try hasher.target?.answer(step) } else { nil }
            }
            _ = try bytes.withUnsafeBytes { try store.put(keys[number], $0) }
            nodes.append(node)
            hashers.append(ResultHasher(localID: node.id, store: store, peers: node.client))
            hasher.set(hashers[number])
        }
        nodes.append(try await endpoint("older") { _ in Array("{}".utf8) })
        for node in nodes { for other in nodes { node.knows(other.id, at: other.port) } }

        /// Divides the bytes after the fifth among tasks. All nodes but the first two hash them.
        func prepared(
            _ tasks: [Int], ends: [Int], held: [[Int]] = [[0, 10, 11], [1, 4, 12], [2, 13], [3, 14]],
            plan: ContentHash = .random(), stretchBytes: Int = 100
        ) -> RemoteResults.Hash? {
            let offsets = ([5] + ends).map { $0 + BlobHead.byteCount }
            let ranges = tasks.enumerated().map { (task: $1, range: offsets[$0]..<offsets[$0 + 1]) }
            let sources = zip(nodes.map(\.id), held.map { TaskSet($0.map { TaskID($0) }) })
            let order = PartitionOrder(
                plan: Digest(plan), number: 1, count: 1, missing: TaskSet(),
                sources: Dictionary(uniqueKeysWithValues: sources), replica: nodes[1].id)
            return hashers[0].hash(of: ranges, keys: keys, for: order, stretchBytes: stretchBytes)
        }

        // The ranges end within, at and after the ends of the hash's blocks and of the checksums' chunks.
        let ends = [6, 128, 129, 256, 65_536, 65_537, 1 << 20, Self.size]
        let tasks = [0, 0, 1, 2, 3, 1, 0, 1]
        // Both nodes wait for their first turn, until the home node gives up.
        var unused = prepared(tasks, ends: ends)
        try await eventually("both nodes are asked") { questions.withLock { $0.begun == 2 } }
        expectTrue(unused.take() != nil)
        try await eventually("both nodes have stopped") { questions.withLock { $0.ended == 2 } }

        expectTrue(prepared(tasks, ends: ends, stretchBytes: Self.size) == nil)
        expectTrue(prepared([1, 0], ends: [1 << 20, Self.size]) == nil)
        try await expectEqual(hashed(prepared(tasks, ends: ends, plan: digest)), digest)
        // A single idle node passes the hash to itself. The last two ranges are in a second section.
        let manyEnds = (1...HashSection.maxParts).map { 10 * $0 } + [1 << 20, Self.size]
        let manyTasks = Array(repeating: 2, count: HashSection.maxParts - 1) + [1, 0, 1]
        let alone = prepared(
            manyTasks, ends: manyEnds, held: [[0, 10], [1, 11], [2]], stretchBytes: 10_000)
        try await expectEqual(hashed(alone), digest)
        for task in 1...3 { try await expectEqual(hashed(prepared([task], ends: [Self.size + 1])), nil) }
        for lost in [[4, 1, 1], [1, 4, 1]] {
            try await expectEqual(hashed(prepared(lost, ends: [200, 400, Self.size])), nil)
        }
        let withOlderNode = [[0, 10, 11], [1, 4, 12], [2, 13], [3, 14], [15, 16]]
        try await expectEqual(hashed(prepared(tasks, ends: ends, held: withOlderNode)), nil)
        // The node that writes the replica gets the same answer, and no result is read again.
        for (store, key) in zip(stores, keys) { store.remove(key) }
        try await expectEqual(hashed(prepared(tasks, ends: ends, plan: digest)), digest)
        await BulkEndpoint.shutDown(nodes)
    }

    /// The nodes 1 and 2 assemble the file.
    @Test func nodesWithLittleOtherWorkHash() {
        func hashers(results: [Int], partitions: Int, home: UInt64 = 1) -> [UInt64] {
            let sources = results.enumerated().map {
                (NodeID(short: UInt64($0 + 1)), TaskSet((0..<$1).map { TaskID($0) }))
            }
            let order = PartitionOrder(
                plan: Digest(digest), number: 1, count: partitions, missing: TaskSet(),
                sources: Dictionary(uniqueKeysWithValues: sources), replica: NodeID(short: 3 - home))
            return ResultHasher.hashers(for: order, at: NodeID(short: home)).map(\.short)
        }
        for home: UInt64 in [1, 2] {
            expectEqual(
                hashers(results: [15, 9, 8, 8, 7, 8, 7, 6], partitions: 2, home: home), [6, 5, 7, 8])
        }
        expectEqual(hashers(results: [9, 9, 8, 8, 8, 8, 8, 3], partitions: 2), [5, 6, 7])
        expectEqual(hashers(results: [9, 9, 8, 8, 7], partitions: 2), [5, 3, 5, 4])
        expectEqual(hashers(results: [9, 9, 8, 8], partitions: 2), [])
        expectEqual(hashers(results: [9, 9, 8], partitions: 1), [3])
        expectEqual(hashers(results: Array(repeating: 4, count: 64), partitions: 1), Array(3...8))
    }

    @Test(.timeLimit(.minutes(1))) func aCallIsSentAgainAfterACutAndKeepsItsSizeLimit() async throws {
        let provider = try await endpoint("owner") { [bytes] _ in bytes }
        let reader = try await endpoint("reader")
        let relay = try LinkRelay(to: provider.port, [.cut(after: 1 << 20)])
        reader.knows(provider.id, at: relay.port)
        func ask(limit: Int) async throws -> [UInt8] {
            try await reader.client.answer(
                to: PeerCall(.question(.node), limit: limit) { $0 }, from: provider.id)
        }
        let isWhole = try await ask(limit: Self.size) == bytes
        expectTrue(isWhole && reader.dials == 2)
        await #expect(throws: BulkFailure.tooLarge(provider.id)) { try await ask(limit: Self.size - 1) }
        await BulkEndpoint.shutDown([provider, reader])
    }

    /// The reader's clock jumps by most of the timeout with each progress. Then it jumps beyond the timeout.
    @Test(.timeLimit(.minutes(1))) func aPatientCallLastsWhileItsNodeReportsAndEndsThereToo() async throws {
        let (time, isOver) = (TestClock(), StopSignal())
        let provider = try await endpoint("owner") { _ in
            HeldRequest.current?.report("page 7")
            _ = Monitor(0).waitUnlessStopped { _ in Int?.none }
            isOver.set()
            return nil
        }
        let reader = try await endpoint("reader", clock: time.clock)
        reader.knows(provider.id, at: provider.port)
        let (client, id) = (reader.client, provider.id)
        let reports = await Task.detached {
            var reports = 0
            #expect(throws: InquiryFailure.cancelled) {
                try client.call(PeerCall<String>(.node, limit: 100, isPatient: true), on: id) { progress in
                    if progress.details == Data("\"page 7\"".utf8) { reports += 1 }
                    time.advance(by: .seconds(50))
                    return reports < 3
                }
            }
            return reports
        }.value
        expectEqual(reports, 3)
        try await eventually("the work is cancelled") { isOver.isSet }
        await #expect(throws: BulkFailure.unreachable(id)) {
            try await Task.detached {
                try client.call(PeerCall<String>(.node, limit: 100, isPatient: true), on: id) { _ in
                    time.advance(by: .seconds(61))
                    return true
                }
            }.value
        }
        await BulkEndpoint.shutDown([provider, reader])
    }

    @Test(.timeLimit(.minutes(1))) func anIdleLinkIsClosedAndDialledAgain() async throws {
        let time = TestClock()
        let (provider, reader) = (
            try await endpoint("owner"), try await endpoint("reader", clock: time.clock)
        )
        reader.knows(provider.id, at: provider.port)
        for _ in 0..<3 {
            _ = try await copy(to: reader, from: [provider])
            time.advance(by: BulkClient.maxIdleTime * 0.6)
        }
        expectEqual(reader.dials, 1)
        try await eventually("the idle link is closed") {
            let copied = try await copy(to: reader, from: [provider])
            expectEqual(copied.bytes, bytes)
            // The timer fires on its own thread, and finds the link idle only between two polls.
            time.advance(by: BulkClient.maxIdleTime)
            return reader.dials > 1
        }
        await BulkEndpoint.shutDown([provider, reader])
    }

    @Test(.timeLimit(.minutes(1))) func aLinkThatFallsSilentInAFrameIsReplaced() async throws {
        var limits = LinkLimits()
        // Raise the idle timeout of the link, so that only the timeout within a frame applies.
        (limits.standstill, limits.bulkSilence) = (0.5, 3600)
        let (provider, reader) = (try await endpoint("owner"), try await endpoint("reader", limits: limits))
        let relay = try LinkRelay(to: provider.port, [.silence(after: 5 << 20)])
        reader.knows(provider.id, at: relay.port)
        try await expectEqual(copy(to: reader, from: [provider]).bytes, bytes)
        #expect(relay.forwardedBytes < Self.size + Self.slack)
        await BulkEndpoint.shutDown([provider, reader])
    }

    @Test(.timeLimit(.minutes(3))) func aRequestForAHungFileIsAnsweredWhenTheDiskRecovers() async throws {
        let (provider, reader) = (try await endpoint("owner"), try await endpoint("reader"))
        reader.knows(provider.id, at: provider.port)
        let path = folder + "/owner/scene.tif"
        try Data([1, 2, 3]).write(to: URL(filePath: path))
        let disk = DispatchSemaphore(value: 0)
        Thread.detachNewThread { Waits.reading(path) { disk.wait() } }
        try await eventually("the read counts as hung") { HungReads.now.blocker(of: [path]) != nil }
        let (client, id, reply) = (reader.client, provider.id, BlockingFuture<BulkReply>())
        Thread.detachNewThread {
            reply.resolve(Result { try client.reply(.sceneStatus(path: path), from: id) })
        }
        try await expectEqual(copy(to: reader, from: [provider]).bytes, bytes)
        try expectEqual(reply.wait(atMost: .zero), nil)
        disk.signal()
        let size = if case .status(let status) = try reply.wait() { status.size } else { 0 }
        expectEqual(size, 3)
        await BulkEndpoint.shutDown([provider, reader])
    }

    @Test(.timeLimit(.minutes(1))) func anotherProviderSendsTheRest() async throws {
        let (first, second) = (try await endpoint("first"), try await endpoint("second"))
        let reader = try await endpoint("reader")
        let relays = [
            try LinkRelay(to: first.port, [.cut(after: 5 << 20)]), try LinkRelay(to: second.port, []),
        ]
        reader.knows(first.id, at: relays[0].port, once: true)
        reader.knows(second.id, at: relays[1].port)
        let copied = try await copy(to: reader, from: [first, second])
        expectEqual(copied.bytes, bytes)
        expectEqual(copied.senders, [first.id, second.id])
        #expect(relays[0].forwardedBytes + relays[1].forwardedBytes < Self.size + Self.slack)
        await BulkEndpoint.shutDown([first, second, reader])
    }
}

/// A transport with a node's client and server for bulk transfers.
private final class BulkEndpoint: @unchecked Sendable {
    let id: NodeID
    let client: BulkClient
    private(set) var port = 0
    private let transport: Transport
    private let dialer: Dialer
    private let serving = TransferQueue("test", atOnce: 2)
    private let uplink: UplinkWatch

    /// Records the peers' ports and the connection attempts.
    private final class Dialer: Sendable {
        struct State {
            var routes: [NodeID: (port: Int, once: Bool)] = [:]
            var dials: [NodeID] = []
            var transport: Transport?
            var client: BulkClient?
        }
        let state = Mutex(State())

        func dial(_ node: NodeID) {
            let (route, number, transport, client) = state.withLock { state in
                let route = state.routes[node]
                if route?.once == true { state.routes[node] = nil }
                state.dials.append(node)
                return (route, UInt64(state.dials.count), state.transport, state.client)
            }
            guard let route else {
                client?.linkFailed(node)
                return
            }
            transport?.dial(number, Address("127.0.0.1:\(route.port)"), expecting: node, purpose: .bulk)
        }

        func heard(_ event: TransportEvent) {
            guard case .dialFailed(let number, _) = event else { return }
            let (node, client) = state.withLock { ($0.dials[Int(number) - 1], $0.client) }
            client?.linkFailed(node)
        }
    }

    init(key: String, _ items: LocalItems, limits: LinkLimits, clock: NodeClock) async throws {
        let (identity, _) = try NodeKeyFile(path: key, machine: "m").load()
        let secret = [UInt8](repeating: 7, count: 32)
        var options = Transport.Options(
            identity: identity, start: StartID(bits: 1),
            keys: SealingKeys(KeyTable(first: SealingKeys.name(of: secret), secret: secret)),
            listen: Address("127.0.0.1:0"))
        options.limits = limits
        let (dialer, logger, threads) = (Dialer(), Logger(label: "test"), serving)
        let client = BulkClient(
            tally: NodeCounters(), meter: LinkMeter(clock: .system) { _ in }, clock: clock
        ) { dialer.dial($0) }
        let uplink = UplinkWatch(clock: .system, logger: logger) { _ in }
        self.uplink = uplink
        transport = Transport(
            options,
            bulk: { link in
                if link.dial != nil { return client.linkEstablished(link) }
                return BulkServer(
                    link, items: items, instructions: { _, _ in [] }, tally: NodeCounters(),
                    threads: threads,
                    uplink: uplink, clock: clock, logger: logger)
            }, report: { dialer.heard($0) })
        (id, self.client, self.dialer) = (identity.id, client, dialer)
        dialer.state.withLock { ($0.transport, $0.client) = (transport, client) }
        port = try await transport.open()
    }

    /// - Parameter once: whether the node is reachable for one dial only.
    func knows(_ node: NodeID, at port: Int, once: Bool = false) {
        dialer.state.withLock { $0.routes[node] = (port, once) }
    }

    var dials: Int { dialer.state.withLock { $0.dials.count } }

    static func shutDown(_ ends: [BulkEndpoint]) async {
        for endpoint in ends {
            endpoint.client.shutDown()
            endpoint.serving.shutDown()
            await endpoint.uplink.shutDown()
            await endpoint.transport.shutDown()
            endpoint.dialer.state.withLock { ($0.transport, $0.client) = (nil, nil) }
        }
    }
}

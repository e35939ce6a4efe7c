import Blobs
import Cluster
import Foundation
import Journals
import Logging
import Synchronization
import TestSupport
import Testing
import Transport
import Wire

@testable import NodeRuntime

/// A copy goes on where its link broke: over real sockets, through a relay that cuts them.
@Suite(.tags(.sockets), .serialized) final class BrokenLinkTests {
    private let folder = NSTemporaryDirectory() + "arbutus-links-" + UUID().uuidString
    private let bytes: [UInt8]
    private let digest: ContentHash
    private static let size = 12 << 20
    /// A frame that was on its way at each cut, and what links say beside the bytes.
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

    /// One node's bulk links, with an output file to give if it has one.
    private func end(
        _ name: String, isOld: Bool = false, limits: LinkLimits = LinkLimits()
    ) async throws -> BulkEnd {
        let place = "\(folder)/\(name)"
        try FileManager.default.createDirectory(atPath: place, withIntermediateDirectories: true)
        let outputs = try OutputStore(folder: place + "/mosaics", node: name)
        try Data(bytes).write(to: URL(filePath: outputs.path(of: digest)))
        let items = LocalItems(
            journal: try Journal(path: place + "/journal.sqlite"),
            store: try BlobStore(folder: place + "/store", limit: 1 << 30), outputs: outputs,
            roots: SceneRoots([]), answer: { _ in nil })
        return try await BulkEnd(key: place + "/node.key", items, isOld: isOld, limits: limits)
    }

    private struct Copied: Sendable {
        var bytes: [UInt8] = []
        var givers: [NodeID] = []

        init(_ digest: ContentHash, from nodes: [NodeID], by client: BulkClient) throws {
            var bytes: [UInt8] = []
            givers = try client.copy(.output(Digest(digest)), from: nodes, limit: BrokenLinkTests.size) {
                bytes.append(contentsOf: $0)
            }
            self.bytes = bytes
        }
    }

    /// Copies the file on a thread that may wait.
    private func copy(to reader: BulkEnd, from nodes: [BulkEnd]) async throws -> Copied {
        let (client, ids, digest) = (reader.client, nodes.map(\.id), digest)
        return try await Task.detached { try Copied(digest, from: ids, by: client) }.value
    }

    @Test(.timeLimit(.minutes(1))) func whatCameBeforeTheCutIsNotSentAgain() async throws {
        let (owner, reader) = (try await end("owner"), try await end("reader"))
        let relay = try LinkRelay(to: owner.port, [.cut(after: 5 << 20), .cut(after: 4 << 20)])
        reader.knows(owner.id, at: relay.port)
        let copied = try await copy(to: reader, from: [owner])
        #expect(copied.bytes == bytes)
        #expect(reader.dials == 3)
        #expect(relay.handedOn < Self.size + Self.slack)
        await BulkEnd.shutDown([owner, reader])
    }

    @Test(.timeLimit(.minutes(1))) func aLinkThatFallsSilentInAFrameIsReplaced() async throws {
        var limits = LinkLimits()
        // The limit for whole links is out of the way.
        (limits.standstill, limits.bulkSilence) = (0.5, 3600)
        let (owner, reader) = (try await end("owner"), try await end("reader", limits: limits))
        let relay = try LinkRelay(to: owner.port, [.silence(after: 5 << 20)])
        reader.knows(owner.id, at: relay.port)
        #expect(try await copy(to: reader, from: [owner]).bytes == bytes)
        #expect(relay.handedOn < Self.size + Self.slack)
        await BulkEnd.shutDown([owner, reader])
    }

    @Test(.timeLimit(.minutes(1))) func anotherHolderSendsTheRest() async throws {
        let (first, second) = (try await end("first"), try await end("second"))
        let reader = try await end("reader")
        let relays = [
            try LinkRelay(to: first.port, [.cut(after: 5 << 20)]), try LinkRelay(to: second.port, []),
        ]
        reader.knows(first.id, at: relays[0].port, once: true)
        reader.knows(second.id, at: relays[1].port)
        let copied = try await copy(to: reader, from: [first, second])
        #expect(copied.bytes == bytes)
        #expect(copied.givers == [first.id, second.id])
        #expect(relays[0].handedOn + relays[1].handedOn < Self.size + Self.slack)
        await BulkEnd.shutDown([first, second, reader])
    }

    /// A node of an older version knows no offsets and sends everything: what is here already is left out.
    @Test(.timeLimit(.minutes(1))) func anOldNodeSendsAllAgain() async throws {
        let (owner, reader) = (try await end("owner", isOld: true), try await end("reader"))
        let relay = try LinkRelay(to: owner.port, [.cut(after: 5 << 20)])
        reader.knows(owner.id, at: relay.port)
        #expect(try await copy(to: reader, from: [owner]).bytes == bytes)
        #expect(relay.handedOn > Self.size + (4 << 20))
        await BulkEnd.shutDown([owner, reader])
    }
}

/// A transport with the bulk halves of a node: it asks and is asked.
private final class BulkEnd: @unchecked Sendable {
    let id: NodeID
    let client: BulkClient
    private(set) var port = 0
    private let transport: Transport
    private let ties: Ties
    private let serving = TransferQueue(atOnce: 2)

    /// Where others are, and which dials are out.
    private final class Ties: Sendable {
        struct State {
            var ways: [NodeID: (port: Int, once: Bool)] = [:]
            var dials: [NodeID] = []
            var transport: Transport?
            var client: BulkClient?
        }
        let state = Mutex(State())

        func dial(_ node: NodeID) {
            let (way, number, transport, client) = state.withLock { state in
                let way = state.ways[node]
                if way?.once == true { state.ways[node] = nil }
                state.dials.append(node)
                return (way, UInt64(state.dials.count), state.transport, state.client)
            }
            guard let way else {
                client?.linkFailed(node)
                return
            }
            transport?.dial(number, Address("127.0.0.1:\(way.port)"), expecting: node, purpose: .bulk)
        }

        func heard(_ event: TransportEvent) {
            guard case .dialFailed(let number, _) = event else { return }
            let (node, client) = state.withLock { ($0.dials[Int(number) - 1], $0.client) }
            client?.linkFailed(node)
        }
    }

    init(key: String, _ items: LocalItems, isOld: Bool, limits: LinkLimits) async throws {
        let (identity, _) = try NodeKeyFile(path: key, machine: "m").load()
        let secret = [UInt8](repeating: 7, count: 32)
        var options = Transport.Options(
            identity: identity, start: StartID(bits: 1),
            keys: SealingKeys(KeyTable(first: SealingKeys.name(of: secret), secret: secret)),
            listen: Address("127.0.0.1:0"))
        options.limits = limits
        if isOld { options.terms = LinkTerms(versions: 1...1, features: 0) }
        let (ties, logger, threads) = (Ties(), Logger(label: "test"), serving)
        let client = BulkClient(tally: NodeTally(), meter: LinkMeter { _ in }) { ties.dial($0) }
        let uplink = UplinkWatch(logger: logger) { _ in }
        transport = Transport(
            options,
            bulk: { link in
                if link.dial != nil { return client.linkStands(link) }
                if isOld { return OldServer(link, items) }
                return BulkServer(
                    link, items: items, instructions: PeerInstructions(), tally: NodeTally(),
                    threads: threads,
                    uplink: uplink, logger: logger)
            }, report: { ties.heard($0) })
        (id, self.client, self.ties) = (identity.id, client, ties)
        ties.state.withLock { ($0.transport, $0.client) = (transport, client) }
        port = try await transport.open()
    }

    /// - Parameter once: it is there for one dial only.
    func knows(_ node: NodeID, at port: Int, once: Bool = false) {
        ties.state.withLock { $0.ways[node] = (port, once) }
    }

    var dials: Int { ties.state.withLock { $0.dials.count } }

    static func shutDown(_ ends: [BulkEnd]) async {
        for end in ends {
            end.client.shutDown()
            end.serving.shutDown()
            await end.transport.shutDown()
            end.ties.state.withLock { ($0.transport, $0.client) = (nil, nil) }
        }
    }
}

/// Answers as a node does that skips the field `offset`.
private final class OldServer: BulkReceiver {
    private let link: BulkLink
    private let items: LocalItems

    init(_ link: BulkLink, _ items: LocalItems) { (self.link, self.items) = (link, items) }

    func received(_ kind: FrameKind, stream: UInt32, _ payload: UnsafeRawBufferPointer) {
        let message = [UInt8](payload)
        Task { [link, items] in
            do {
                guard let source = try items.open(try WireBulk.request(message)) else { return link.close() }
                let item = BulkItemReader(source)
                try await link.send(
                    .control, stream: stream, WireBulk.encode(.follows(length: item.length)))
                while let piece = item.next(BulkServer.pieceBytes) {
                    try await link.send(.data, stream: stream, piece)
                }
            } catch {
                print("the old node's answer ended: \(error)")
            }
        }
    }

    func writabilityChanged(_ isWritable: Bool) {}

    func ended(_ loss: LinkLoss) {}
}

import Cluster
import Foundation
import NIOCore
import NIOPosix
import Synchronization
import TestSupport
import Testing

@testable import Transport

/// A test node that listens on 127.0.0.1 and records the events of its transport.
final class LoopbackNode: Sendable {
    let transport: Transport
    let identity: NodeIdentity
    let port: Int
    private let log: Log

    /// A thread-safe list of events in the order of their arrival.
    final class Log: Sendable {
        private let events = Mutex<[TransportEvent]>([])

        var all: [TransportEvent] { events.withLock { $0 } }

        func add(_ event: TransportEvent) { events.withLock { $0.append(event) } }
    }

    var address: Address { Address("127.0.0.1:\(port)") }
    var events: [TransportEvent] { log.all }

    init(
        _ number: UInt8, start: UInt64 = 1, _ table: KeyTable = Fixture.tableA,
        listen: String = "127.0.0.1:0",
        limits: LinkLimits = LinkLimits(), bulk: (@Sendable (BulkLink) -> (any BulkReceiver)?)? = nil
    ) async throws {
        identity = Fixture.identity(number)
        var options = Transport.Options(
            identity: identity, start: StartID(bits: start), keys: SealingKeys(table), listen: Address(listen)
        )
        options.limits = limits
        let log = Log()
        self.log = log
        transport = Transport(options, bulk: bulk ?? { _ in nil }, report: { log.add($0) })
        do {
            port = try await transport.open()
        } catch {
            await transport.shutDown()
            throw error
        }
    }

    /// Waits until the events hold what `find` looks for.
    func first<Found>(
        _ what: String, at location: SourceLocation = #_sourceLocation, _ find: (TransportEvent) -> Found?
    ) async throws -> Found {
        try await eventually("the node reports: \(what)", showing: eventSummary, at: location) {
            events.contains { find($0) != nil }
        }
        return try unwrap(events.compactMap(find).first)
    }

    func linkUp(to other: LoopbackNode) async throws -> LinkUp {
        try await first("link to \(other.port)") {
            if case .linkUp(let up) = $0, up.peer.id == other.identity.id { up } else { nil }
        }
    }

    func linkLost() async throws -> LinkLoss {
        try await first("link lost") { if case .linkLost(_, let loss) = $0 { loss } else { nil } }
    }

    func dialFailure(_ number: UInt64) async throws -> FailedDial {
        try await first("failed dial \(number)") {
            if case .dialFailed(number, let failure) = $0 { failure } else { nil }
        }
    }

    /// Returns whether a dial has led to a link or has failed.
    func hasOutcome(ofDial number: UInt64) -> Bool {
        events.contains { event in
            switch event {
            case .linkUp(let up): up.dial == number
            case .dialFailed(let dial, _): dial == number
            case .linkLost, .refused, .control, .datagram: false
            }
        }
    }

    func refusal() async throws -> String {
        try await first("refusal") { if case .refused(_, let why) = $0 { why } else { nil } }
    }

    /// Payloads of control frames so far.
    var heard: [[UInt8]] {
        events.compactMap { if case .control(let bytes, _, _) = $0 { bytes } else { nil } }
    }

    /// A summary of the connection events, for failure messages.
    var eventSummary: String {
        let lines = events.compactMap { event -> String? in
            switch event {
            case .linkUp(let up): "up \(up.peer.id) dial \(up.dial ?? 0) \(up.seenAt)"
            case .linkLost(let peer, let loss): "lost \(peer.id): \(loss)"
            case .dialFailed(let dial, let failure): "dial \(dial) failed: \(failure)"
            case .refused(let address, let why): "refused \(address): \(why)"
            case .control, .datagram: nil
            }
        }
        return "\(identity.id) at \(port): " + lines.joined(separator: "; ")
    }

    var ups: Int { events.count { if case .linkUp = $0 { true } else { false } } }
    var losses: Int { events.count { if case .linkLost = $0 { true } else { false } } }
}

/// A plain TCP client with which tests can violate the protocol.
final class RawClient: Sendable {
    private let channel: any Channel
    private let collector: Collector

    final class Collector: ChannelInboundHandler, Sendable {
        typealias InboundIn = ByteBuffer
        private let state = Mutex((bytes: [UInt8](), isClosed: false))

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let buffer = unwrapInboundIn(data)
            state.withLock { $0.bytes += Array(buffer.readableBytesView) }
        }

        func channelInactive(context: ChannelHandlerContext) { state.withLock { $0.isClosed = true } }

        var bytes: [UInt8] { state.withLock { $0.bytes } }
        var isClosed: Bool { state.withLock { $0.isClosed } }
    }

    init(port: Int) async throws {
        let collector = Collector()
        self.collector = collector
        channel = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .channelInitializer { $0.pipeline.addHandler(collector) }
            .connect(host: "127.0.0.1", port: port).get()
    }

    var bytes: [UInt8] { collector.bytes }
    var isClosed: Bool { collector.isClosed }

    func send(_ bytes: [UInt8]) async throws {
        try await channel.writeAndFlush(channel.allocator.buffer(bytes: bytes))
    }

    func stopReading() async throws { try await channel.setOption(.autoRead, value: false).get() }

    func close() { channel.close(promise: nil) }

    /// Performs the Noise handshake as node `number`. It returns only after the peer's first frame has
    /// confirmed the link, because earlier data would be rejected as a bad handshake.
    func shakeHands(_ number: UInt8) async throws -> LinkSession {
        let (handshake, actions) = LinkHandshake.call(
            as: Fixture.endpoint(number, terms: Fixture.unpadded), purpose: .control)
        var caller = handshake
        try await send(Outcome(actions).sent)
        try await eventually("the answer") { bytes.count >= 148 }
        let outcome = Outcome(caller.received(bytes.prefix(148)))
        try await send(outcome.sent)
        try await eventually("the first frame") { bytes.count > 148 }
        return try unwrap(outcome.session)
    }
}

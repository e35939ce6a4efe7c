import Cluster
import NIOCore
import NIOEmbedded
import TestSupport
import Testing

@testable import Transport

/// A connection of node 1 without a socket. The test plays the peer, node 2, and advances the time.
/// It belongs to the thread that created it, so its tests are not `async`.
final class EmbeddedConnection {
    let gate = HandshakeGate(LinkLimits())
    private let channel = EmbeddedChannel()
    private let network = Network()
    private let log = LoopbackNode.Log()
    private let links = BulkLinks()

    /// Takes the bytes that the node writes. A write completes only when the peer has accepted it.
    private final class Network: ChannelOutboundHandler {
        typealias OutboundIn = ByteBuffer
        var bytes: [UInt8] = []
        var isAccepting = true
        var pendingWrites: [EventLoopPromise<Void>?] = []

        func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
            guard isAccepting else { return pendingWrites.append(promise) }
            bytes += unwrapOutboundIn(data).readableBytesView
            promise?.succeed()
        }
    }

    /// - Parameter dial: the number of the dial with which node 1 calls, or nil if it is called.
    init(dial: UInt64? = nil) throws {
        let loop = channel.eventLoop
        let registry = ConnectionRegistry(
            me: Fixture.identity(1).id, mainLoop: loop, limits: LinkLimits(),
            makeReceiver: { [links] link in
                links.add(link)
                return Sink()
            }, report: { [log] in log.add($0) })
        let connection: Connection
        if let dial {
            registry.dialBegins(dial)
            let (handshake, actions) = LinkHandshake.call(as: Fixture.endpoint(1), purpose: .control)
            connection = Connection(
                number: 1, handshake: handshake, actions: actions, dial: dial, remote: Address("peer:1"),
                loop: loop, limits: LinkLimits(), delegate: registry)
        } else {
            try #require(gate.enter("peer"))
            connection = Connection(
                number: 1, handshake: LinkHandshake(answeringAs: Fixture.endpoint(1)),
                remote: Address("peer:1"),
                loop: loop, limits: LinkLimits(), gate: (gate, "peer"), delegate: registry)
        }
        try channel.pipeline.syncOperations.addHandlers(network, connection)
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
    }

    deinit {
        for write in network.pendingWrites { write?.fail(ChannelError.ioOnClosedChannel) }
        #expect(throws: Never.self) { try channel.finish(acceptAlreadyClosed: true) }
    }

    var isOpen: Bool { channel.isActive }

    /// The node's end of the link, once a handshake for bulk transfers is complete.
    var bulkLink: BulkLink? { links.first }

    /// The reasons that the node has reported for cutting the connection.
    var refusals: [String] { log.all.compactMap { if case .refused(_, let why) = $0 { why } else { nil } } }

    /// Whether the node has reported the connection as a control link.
    var isLink: Bool { log.all.contains { if case .linkUp = $0 { true } else { false } } }

    /// The failures that the node has reported for its dial.
    var dialFailures: [FailedDial] {
        log.all.compactMap { if case .dialFailed(_, let failure) = $0 { failure } else { nil } }
    }

    /// Returns the bytes that the node has written since the last call.
    func takeWritten() -> [UInt8] { exchange(&network.bytes, with: []) }

    /// Runs everything that is due within this time.
    func advanceTime(by time: TimeAmount) { channel.embeddedEventLoop.advanceTime(by: time) }

    /// Sends bytes from the peer to the node.
    func send(_ bytes: [UInt8]) throws {
        try channel.writeInbound(ByteBuffer(bytes: bytes))
        advanceTime(by: .zero)
    }

    /// Sends the peer's first frame, which consists of zeros.
    func sendFirstFrame(_ kind: FrameKind, count: Int, in session: LinkSession) throws {
        var sealer = FrameSealer(session.sending)
        var frame = [UInt8](repeating: 0, count: FrameSealer.size(payloadCount: count))
        try [UInt8](repeating: 0, count: count).withUnsafeBytes { payload in
            try frame.withUnsafeMutableBytes { try sealer.seal(kind, stream: 0, payload, into: $0) }
        }
        try send(frame)
    }

    /// Performs the handshake of a peer that calls, up to its first frame.
    @discardableResult
    func shakeHands(purpose: LinkPurpose = .control, terms: LinkTerms = Fixture.unpadded) throws
        -> LinkSession
    {
        var (caller, actions) = LinkHandshake.call(as: Fixture.endpoint(2, terms: terms), purpose: purpose)
        try send(Outcome(actions).sent)
        actions = caller.received(takeWritten())
        try send(Outcome(actions).sent)
        return try unwrap(Outcome(actions).session)
    }

    /// Performs the handshake of a peer that is called. `rest` of the outcome has the node's first frames.
    func answerCall(terms: LinkTerms) throws -> Outcome {
        var answerer = LinkHandshake(answeringAs: Fixture.endpoint(2, terms: terms))
        try send(Outcome(answerer.received(takeWritten())).sent)
        return Outcome(answerer.received(takeWritten()))
    }

    /// From now on, the node's writes wait for `acceptWrites`.
    func stopAccepting() { network.isAccepting = false }

    /// Completes the oldest writes that wait.
    func acceptWrites(_ count: Int) {
        for _ in 0..<count { network.pendingWrites.removeFirst()?.succeed() }
    }
}

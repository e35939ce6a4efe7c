import Cluster
import NIOCore
import NIOEmbedded
import Testing

@testable import Transport

/// An incoming connection of node 1 without a socket. The test plays the peer, node 2, and advances the time.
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

    init() throws {
        let loop = channel.eventLoop
        let registry = ConnectionRegistry(
            me: Fixture.identity(1).id, mainLoop: loop, limits: LinkLimits(),
            makeReceiver: { [links] link in
                links.add(link)
                return Sink()
            }, report: { [log] in log.add($0) })
        try #require(gate.enter("peer"))
        let connection = Connection(
            number: 1, handshake: LinkHandshake(answeringAs: Fixture.endpoint(1)), remote: Address("peer:1"),
            loop: loop, limits: LinkLimits(), gate: (gate, "peer"), delegate: registry)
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

    /// Runs everything that is due within this time.
    func advanceTime(by time: TimeAmount) { channel.embeddedEventLoop.advanceTime(by: time) }

    /// Sends bytes from the peer to the node.
    func send(_ bytes: [UInt8]) throws {
        try channel.writeInbound(ByteBuffer(bytes: bytes))
        advanceTime(by: .zero)
    }

    /// Performs the peer's side of the handshake.
    func shakeHands(purpose: LinkPurpose = .control) throws {
        var (caller, actions) = LinkHandshake.call(
            as: Fixture.endpoint(2, terms: Fixture.unpadded), purpose: purpose)
        try send(Outcome(actions).sent)
        actions = caller.received(network.bytes)
        try #require(Outcome(actions).session != nil)
        try send(Outcome(actions).sent)
    }

    /// From now on, the node's writes wait for `acceptWrites`.
    func stopAccepting() { network.isAccepting = false }

    /// Completes the oldest writes that wait.
    func acceptWrites(_ count: Int) {
        for _ in 0..<count { network.pendingWrites.removeFirst()?.succeed() }
    }
}

public import Cluster
import NIOCore
import NIOPosix
import Synchronization

// Carries encrypted messages between nodes without interpreting them (LinksAndKeys.md). One port number
// serves TCP links and UDP datagrams. Methods may be called from any thread, and events are reported in order
// from one thread.

/// An error in binding the transport's listening address.
public struct ListenFailure: Error, Equatable, Sendable, CustomStringConvertible {
    /// What failed, at which address, why, and what to do.
    public let description: String
}

/// A node's network endpoint. It starts threads when it is created, so call `shutDown` even if `open` fails.
public final class Transport: Sendable {
    /// The node's identity and network settings.
    public struct Options: Sendable {
        /// The node's key.
        public var identity: NodeIdentity
        /// Identifies this process, and changes when the node restarts.
        public var start: StartID
        /// The cluster keys.
        public var keys: SealingKeys
        /// Where to listen. "[::]:7480" takes IPv4 and IPv6, and port 0 takes a free one.
        public var listen: Address
        /// The timeouts and size limits.
        public var limits = LinkLimits()
        /// The protocol versions and features to offer.
        public var terms = LinkTerms.current
        /// Threads for connections; one more carries datagrams, events and the control links dialled here.
        public var threads = 2
        /// Whether to refuse nodes run by other users of this machine, except root. This protects a cluster
        /// whose key is not secret.
        public var isOwnUserOnly = false

        /// Options with the defaults for the rest.
        public init(identity: NodeIdentity, start: StartID, keys: SealingKeys, listen: Address) {
            self.identity = identity
            self.start = start
            self.keys = keys
            self.listen = listen
        }
    }

    private struct State {
        var keys: SealingKeys
        var lastNumber: UInt64 = 0
        var listener: (any Channel)?
        var datagrams: (any Channel)?
        var isClosed = false
    }

    private let options: Options
    private let mainGroup: MultiThreadedEventLoopGroup
    private let group: MultiThreadedEventLoopGroup
    private let dnsPool: NIOThreadPool
    private let connections: ConnectionRegistry
    private let gate: HandshakeGate
    private let port: DatagramPort
    private let state: Mutex<State>

    /// - Parameters:
    ///   - options: the node's identity and network settings.
    ///   - bulk: returns the receiver for a new bulk link, or nil to refuse it. It runs on the link's loop.
    ///   - report: called for each event, one at a time and in order, on one thread that must not block.
    public init(
        _ options: Options, bulk: @escaping @Sendable (BulkLink) -> (any BulkReceiver)?,
        report: @escaping @Sendable (TransportEvent) -> Void
    ) {
        self.options = options
        mainGroup = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        group = MultiThreadedEventLoopGroup(numberOfThreads: max(1, options.threads))
        dnsPool = NIOThreadPool(numberOfThreads: 1)
        dnsPool.start()
        let mainLoop = mainGroup.next()
        let connections = ConnectionRegistry(
            me: options.identity.id, mainLoop: mainLoop, limits: options.limits, makeReceiver: bulk,
            report: report)
        self.connections = connections
        gate = HandshakeGate(options.limits)
        state = Mutex(State(keys: options.keys))
        let cache = NameCache(loop: mainLoop, pool: dnsPool, limits: options.limits)
        port = DatagramPort(keys: options.keys, names: cache) { connections.datagramReceived($0, from: $1) }
        port.isOwnUserOnly = options.isOwnUserOnly
    }

    // MARK: Listening

    /// Listens on TCP and UDP.
    ///
    /// - Returns: the port, the same for both.
    /// - Throws: `ListenFailure` when the address cannot be bound.
    public func open() async throws(ListenFailure) -> Int {
        guard let (requestedHost, requestedPort) = options.listen.listeningHostAndPort else {
            throw ListenFailure(
                description:
                    "cannot listen on \(options.listen): it is not an address with a port, such "
                    + "as 0.0.0.0:7480")
        }
        let host = requestedHost == "::" && !Address.hasIPv6 ? "0.0.0.0" : requestedHost
        // A free port of TCP need not be free for UDP; a few tries find one that is.
        var triesLeft = requestedPort == 0 ? 16 : 1
        while true {
            triesLeft -= 1
            do {
                let listener = try await bindLinks(Self.localAddress(host, requestedPort))
                guard let port = listener.localAddress?.port else {
                    throw ListenFailure(
                        description: "cannot listen on \(options.listen): the socket has no port")
                }
                do {
                    let datagrams = try await bindDatagrams(Self.localAddress(host, port))
                    state.withLock {
                        $0.listener = listener
                        $0.datagrams = datagrams
                    }
                    return port
                } catch {
                    try await listener.close()
                    if triesLeft == 0 { throw error }
                }
            } catch {
                throw ListenFailure(error, at: options.listen)
            }
        }
    }

    /// An IP address is not passed to the resolver, which rejects "::" on a machine without IPv6 addresses.
    private static func localAddress(_ host: String, _ port: Int) throws -> SocketAddress {
        try SocketAddress.literal(host, port: port) ?? .makeAddressResolvingHost(host, port: port)
    }

    private func bindLinks(_ address: SocketAddress) async throws -> any Channel {
        try await ServerBootstrap(group: mainGroup, childGroup: group)
            .serverChannelOption(.backlog, value: 256)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.writeBufferWaterMark, value: waterMark)
            .childChannelOption(.recvAllocator, value: readAllocator)
            .childChannelInitializer { channel in self.accept(channel) }
            .bind(to: address).get()
    }

    private func bindDatagrams(_ address: SocketAddress) async throws -> any Channel {
        try await DatagramBootstrap(group: mainGroup)
            .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 2048))
            .channelInitializer { channel in channel.pipeline.addHandler(self.port) }
            .bind(to: address).get()
    }

    private var waterMark: ChannelOptions.Types.WriteBufferWaterMark {
        .init(low: options.limits.lowWatermark, high: options.limits.highWatermark)
    }

    private var readAllocator: any RecvByteBufferAllocator {
        AdaptiveRecvByteBufferAllocator(minimum: 2048, initial: 16_384, maximum: options.limits.largestRead)
    }

    private var localNode: LinkHandshake.LocalCredentials {
        LinkHandshake.LocalCredentials(
            identity: options.identity, start: options.start, keys: state.withLock { $0.keys },
            terms: options.terms)
    }

    private func nextNumber() -> UInt64 {
        state.withLock {
            $0.lastNumber += 1
            return $0.lastNumber
        }
    }

    private func isWelcome(_ channel: any Channel) -> Bool {
        guard options.isOwnUserOnly else { return true }
        guard let remote = channel.remoteAddress, let local = channel.localAddress else { return false }
        return SocketOwner.isOwnOrRoot(SocketOwner.ofConnection(from: remote, to: local))
    }

    private func accept(_ channel: any Channel) -> EventLoopFuture<Void> {
        let remote = Address(channel.remoteAddress)
        let host = channel.remoteAddress.flatMap(Address.host) ?? ""
        guard isWelcome(channel) else {
            connections.mainLoop.execute { self.connections.refusedOtherUser(remote) }
            return channel.close()
        }
        let handler: any ChannelHandler & Sendable
        if gate.enter(host) {
            handler = Connection(
                number: nextNumber(), handshake: LinkHandshake(answeringAs: localNode), remote: remote,
                loop: channel.eventLoop, limits: options.limits, gate: (gate, host), delegate: connections)
        } else {
            handler = BusyResponder(LinkHandshake.busyAnswer(options.terms))
            connections.mainLoop.execute { self.connections.turnedAway(remote) }
        }
        return channel.pipeline.addHandler(handler)
    }

    // MARK: Dialling

    /// Connects to a node. The outcome is reported as an event with this number.
    ///
    /// - Parameters:
    ///   - number: identifies the dial, and must be unique within this process.
    ///   - expected: the node to reach. If another node answers, the link stays but the dial fails.
    public func dial(
        _ number: UInt64, _ address: Address, expecting expected: NodeID? = nil,
        purpose: LinkPurpose = .control
    ) {
        connections.mainLoop.execute {
            self.connections.dialBegins(number)
            guard !self.connections.isClosing else { return self.connections.dialFailed(number, .closing) }
            guard let (host, port) = address.hostAndPort else {
                return self.connections.dialFailed(number, .unresolved(address.text))
            }
            // All control messages pass through the main loop, so a link on it saves waking another thread.
            let loop = purpose.isBulk ? self.group.next() : self.connections.mainLoop
            let connected = ClientBootstrap(group: loop)
                .resolver(HostResolver(loop: loop))
                .connectTimeout(.nanoseconds(seconds: self.options.limits.connect))
                .channelOption(.tcpOption(.tcp_nodelay), value: 1)
                .channelOption(.writeBufferWaterMark, value: self.waterMark)
                .channelOption(.recvAllocator, value: self.readAllocator)
                .connect(host: host, port: port)
                .flatMap { self.call($0, number, address, expected, purpose) }
            connected.whenFailure { error in
                self.connections.mainLoop.execute {
                    self.connections.dialFailed(number, FailedDial(error, address))
                }
            }
        }
    }

    /// Starts the handshake. A host may have several addresses, so this waits for the one that connects.
    private func call(
        _ channel: any Channel, _ number: UInt64, _ address: Address, _ expected: NodeID?,
        _ purpose: LinkPurpose
    ) -> EventLoopFuture<Void> {
        if options.isOwnUserOnly,
            !SocketOwner.isOwnOrRoot(channel.remoteAddress.flatMap(SocketOwner.ofListener))
        {
            connections.mainLoop.execute {
                self.connections.refusedOtherUser(address)
                self.connections.dialFailed(number, .cut)
            }
            return channel.close()
        }
        let (handshake, actions) = LinkHandshake.call(as: localNode, purpose: purpose)
        return channel.pipeline.addHandler(
            Connection(
                number: nextNumber(), handshake: handshake, actions: actions, dial: number,
                expected: expected,
                remote: Address(channel.remoteAddress), loop: channel.eventLoop, limits: options.limits,
                delegate: connections))
    }

    // MARK: Sending

    /// Sends a control message over the link to a peer; nothing happens without one.
    ///
    /// - Parameter bytes: at most 1 MiB.
    public func send(_ bytes: [UInt8], stream: UInt32 = 0, to peer: NodeID) {
        precondition(bytes.count <= FrameKind.control.payloadLimit, "a message of \(bytes.count) bytes")
        connections.mainLoop.execute { self.connections.send(bytes, stream: stream, to: peer) }
    }

    /// Seals a datagram and sends it to an address, which is resolved if it is a name. It may be lost.
    public func send(_ body: [UInt8], to target: NodeID, at address: Address) {
        let datagram = SealedDatagram(
            sender: options.identity.id, start: options.start, target: target, body: body)
        connections.mainLoop.execute { self.port.send(datagram, to: address) }
    }

    /// Removes an address from the DNS cache, so that the next datagram resolves it again.
    public func forget(_ address: Address) {
        connections.mainLoop.execute { self.port.names.forget(address) }
    }

    /// Closes the control link to a peer with a goodbye, and reports the link as lost.
    public func close(_ peer: NodeID) { connections.mainLoop.execute { self.connections.close(peer) } }

    /// Uses these keys from now on, and ends the links that they do not admit.
    public func use(_ keys: SealingKeys) {
        state.withLock { $0.keys = keys }
        connections.mainLoop.execute {
            self.port.keys = keys
            self.connections.closeUnadmitted(keys)
        }
    }

    /// Returns the traffic counters.
    public func counts() async -> TransportCounts {
        await withCheckedContinuation { continuation in
            connections.mainLoop.execute {
                continuation.resume(returning: self.port.counts.adding(self.connections.counts))
            }
        }
    }

    /// Says goodbye everywhere, stops listening and ends the threads. No event follows its return.
    public func shutDown() async {
        let channels: [any Channel]? = state.withLock { state in
            guard !state.isClosed else { return nil }
            state.isClosed = true
            return [state.listener, state.datagrams].compactMap(\.self)
        }
        guard let channels else { return }
        await withCheckedContinuation { continuation in
            connections.mainLoop.execute {
                let limit = TimeAmount.nanoseconds(seconds: self.options.limits.goodbye)
                self.connections.shutDown(within: limit) { continuation.resume() }
            }
        }
        for channel in channels {
            // The event loops must not stop while a listener still accepts connections.
            await withCheckedContinuation { continuation in
                channel.closeFuture.whenComplete { _ in continuation.resume() }
                channel.close(promise: nil)
            }
        }
        for group in [group, mainGroup] {
            await withCheckedContinuation { continuation in
                group.shutdownGracefully { _ in continuation.resume() }
            }
        }
        await withCheckedContinuation { continuation in
            dnsPool.shutdownGracefully { _ in continuation.resume() }
        }
    }
}

/// Answers "busy" to a connection that exceeds the limit on handshakes, and closes it.
final class BusyResponder: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let answer: [UInt8]

    init(_ answer: [UInt8]) { self.answer = answer }

    func channelActive(context: ChannelHandlerContext) {
        let buffer = context.channel.allocator.buffer(bytes: answer)
        let channel = context.channel
        context.writeAndFlush(wrapOutboundOut(buffer)).whenComplete { _ in channel.close(promise: nil) }
    }
}

import Cluster
import NIOCore

// Handles one TCP connection between nodes, on its event loop. The connection becomes a link once the
// handshake has authenticated both sides. Decisions that involve other connections are left to a delegate.

/// Receives a connection's events, on that connection's event loop.
protocol ConnectionDelegate: AnyObject, Sendable {
    /// Asks whether to keep a control connection whose peer is authenticated; it waits for `decide`. An
    /// outgoing connection asks before it sends the last handshake message, an incoming one after receiving
    /// it.
    func requestDecision(_ connection: Connection, _ session: LinkSession)
    /// Reports that the peer confirmed an outgoing connection, or that a bulk link is established.
    func established(_ connection: Connection, _ session: LinkSession)
    /// Delivers a frame of a control link.
    func received(_ bytes: [UInt8], stream: UInt32, on connection: Connection, _ session: LinkSession)
    /// Reports that the connection has closed. `session` is nil if the peer was never authenticated.
    func ended(
        _ connection: Connection, _ session: LinkSession?, _ end: Connection.End, _ counts: FrameCounts)
    /// Returns the receiver for a new bulk link, or nil to refuse the link.
    func bulkReceiver(_ link: BulkLink) -> (any BulkReceiver)?
}

/// One TCP connection. Its mutable state is confined to its event loop.
final class Connection: ChannelInboundHandler, @unchecked Sendable {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// How a connection ended.
    enum End: Equatable, Sendable {
        case handshakeFailed(HandshakeFailure)
        case handshakeTimedOut
        /// The peer is authenticated, but a packet of full size did not get through in time.
        case stalled
        /// The connection was cut before it was a link.
        case cut
        /// The peer closed the connection after learning this node's identity.
        case rejected
        /// The connection was dropped in favour of another one to the same peer.
        case gaveWay
        /// The peer declined the connection before it was a link.
        case unwelcome
        case link(LinkLoss)
    }

    /// The delegate's decision whether to keep a connection.
    enum Decision: Sendable {
        case keep
        /// Another connection is the link.
        case giveWay
    }

    /// handshaking → asking → confirming (callers only) → open → leaving → ended.
    private enum Phase {
        case handshaking(LinkHandshake)
        /// The peer is authenticated and the delegate decides. A caller holds back its last handshake
        /// message.
        case asking(OpenLink, proof: [UInt8])
        /// This side dialled and has authenticated itself, but the peer may still refuse the link.
        case confirming(OpenLink)
        case open(OpenLink)
        /// A goodbye was sent, and frames that still arrive are delivered.
        case leaving(OpenLink, LinkLoss)
        case ended
    }

    let number: UInt64
    /// The number of the dial that opened the connection, or nil if it is incoming.
    let dial: UInt64?
    /// The node that the dial was meant to reach.
    let expected: NodeID?
    let remote: Address
    let loop: any EventLoop
    let limits: LinkLimits
    private let delegate: any ConnectionDelegate
    private let gate: (HandshakeGate, host: String)?
    private var phase: Phase
    private var pendingActions: [LinkHandshake.Action]
    private var context: ChannelHandlerContext?
    private var deadline: Scheduled<Void>?
    private var nextTick: Scheduled<Void>?
    /// Whether the next check is more than a second away, because the link carries only keep-alives.
    private var isIdle = false
    private var usesBBR = false
    /// Whether the caller is authenticated, but its padding frame has not arrived yet.
    private var awaitsPadding = false
    private(set) var bulk: (link: BulkLink, receiver: any BulkReceiver)?

    /// - Parameter gate: counts the handshake of an incoming connection.
    init(
        number: UInt64, handshake: LinkHandshake, actions: [LinkHandshake.Action] = [], dial: UInt64? = nil,
        expected: NodeID? = nil, remote: Address, loop: any EventLoop, limits: LinkLimits,
        gate: (HandshakeGate, host: String)? = nil, delegate: any ConnectionDelegate
    ) {
        self.number = number
        self.dial = dial
        self.expected = expected
        self.remote = remote
        self.loop = loop
        self.limits = limits
        self.gate = gate
        self.delegate = delegate
        phase = .handshaking(handshake)
        pendingActions = actions
    }

    // MARK: The channel's events

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        deadline = loop.scheduleTask(in: .nanoseconds(seconds: limits.handshake)) { self.handshakeTimedOut() }
        if context.channel.isActive { begin() }
    }

    func channelActive(context: ChannelHandlerContext) {
        begin()
        context.fireChannelActive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let buffer = unwrapInboundIn(data)
        switch phase {
        case .handshaking(var handshake):
            let actions = handshake.received(buffer.readableBytesView)
            phase = .handshaking(handshake)
            run(actions)
        case .asking(let link, _), .confirming(let link), .open(let link), .leaving(let link, _):
            buffer.withUnsafeReadableBytes { feed($0, to: link) }
        case .ended: break
        }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        bulk?.receiver.writabilityChanged(context.channel.isWritable)
        context.fireChannelWritabilityChanged()
    }

    func channelInactive(context: ChannelHandlerContext) {
        end(.broken("the connection closed unexpectedly"))
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        end(.broken("the connection failed: \(error)"))
    }

    /// Also ends a connection that never became active.
    func handlerRemoved(context: ChannelHandlerContext) {
        end(.broken("the connection closed unexpectedly"))
        self.context = nil
    }

    // MARK: The handshake

    private func begin() {
        let actions = pendingActions
        pendingActions = []
        run(actions)
    }

    private func run(_ actions: [LinkHandshake.Action]) {
        var proof: [UInt8] = []
        let isDone = actions.contains { if case .established = $0 { true } else { false } }
        for action in actions {
            switch action {
            case .send(let bytes): if isDone { proof = bytes } else { write(bytes) }
            case .failed(let failure): finish(.handshakeFailed(failure))
            case .established(let session, let rest): peerIdentified(session, proof: proof, rest)
            }
        }
    }

    private func write(_ bytes: [UInt8]) {
        guard let context, !bytes.isEmpty else { return }
        context.writeAndFlush(wrapOutboundOut(context.channel.allocator.buffer(bytes: bytes)), promise: nil)
    }

    private func peerIdentified(_ session: LinkSession, proof: [UInt8], _ rest: [UInt8]) {
        guard let context else { return }
        let link = OpenLink(session, context: context, limits: limits)
        phase = .asking(link, proof: proof)
        awaitsPadding = link.isPadded && !session.isCaller
        if !awaitsPadding { requestDecision(session) }
        if !rest.isEmpty { rest.withUnsafeBytes { feed($0, to: link) } }
    }

    private func requestDecision(_ session: LinkSession) {
        if session.purpose.isBulk { decide(.keep) } else { delegate.requestDecision(self, session) }
    }

    /// Applies the delegate's decision, on the event loop.
    func decide(_ decision: Decision) {
        guard case .asking(let link, let proof) = phase else { return }
        switch (decision, link.session.isCaller) {
        case (.giveWay, true): finish(.gaveWay)
        case (.giveWay, false):
            link.send(.goodbye, stream: 0, [Goodbye.duplicate.rawValue]) { self.finish(.gaveWay) }
        case (.keep, true):
            phase = .confirming(link)
            write(proof)
            if link.isPadded { link.sendPadding() }
        case (.keep, false):
            // The delegate learns of the link before the peer does, and thus before any of the peer's frames.
            phase = .open(link)
            opened(link)
            guard isOpen else { return }
            if link.isPadded { link.sendPadding() } else { send(.alive, stream: 0, []) }
        }
    }

    private func opened(_ link: OpenLink) {
        handshakeIsOver()
        scheduleTick(idleUntil: nil)
        if link.session.purpose.isBulk {
            let bulkLink = BulkLink(self, link.session, seenAt: remote, dial: dial)
            guard let receiver = delegate.bulkReceiver(bulkLink) else {
                leave(.unwelcome, as: .closedHere)
                return
            }
            bulk = (bulkLink, receiver)
        }
        if link.session.purpose.isBulk || link.session.isCaller { delegate.established(self, link.session) }
    }

    private func handshakeIsOver() {
        deadline?.cancel()
        guard deadline != nil else { return }
        deadline = nil
        if let gate { gate.0.leave(gate.host) }
    }

    private func handshakeTimedOut() {
        guard deadline != nil else { return }
        if case .confirming(let link) = phase, link.isPadded { return finish(.stalled) }
        finish(awaitsPadding ? .stalled : .handshakeTimedOut)
    }

    // MARK: Frames

    private func feed(_ bytes: UnsafeRawBufferPointer, to link: OpenLink) {
        do throws(FrameError) {
            try link.feed(bytes) { kind, stream, payload in
                self.handleFrame(kind, stream, payload, link)
            }
            if isIdle, isOpen, link.isInFrame { scheduleTick(idleUntil: nil) }
        } catch {
            switch phase {
            case .asking, .confirming: finish(.handshakeFailed(.malformed))
            default: end(.cut("the node sent \(error)"))
            }
        }
    }

    /// Handles one frame, and returns false once the connection accepts no more.
    private func handleFrame(
        _ kind: FrameKind, _ stream: UInt32, _ payload: UnsafeRawBufferPointer, _ link: OpenLink
    )
        -> Bool
    {
        if kind == .goodbye {
            receivedGoodbye(Goodbye(rawValue: payload.first ?? 0) ?? .done, link)
            return false
        }
        switch phase {
        case .confirming:
            phase = .open(link)
            opened(link)
        case .asking where kind == .padding && awaitsPadding:
            awaitsPadding = false
            requestDecision(link.session)
        case .asking where kind != .alive:
            // The peer must not send messages before the link is confirmed.
            finish(.handshakeFailed(.malformed))
            return false
        default: break
        }
        switch (kind, phase) {
        case (.control, .open), (.control, .leaving):
            if let bulk {
                bulk.receiver.received(.control, stream: stream, payload)
            } else if link.session.purpose == .control {
                delegate.received(Array(payload), stream: stream, on: self, link.session)
            }
        case (.data, .open), (.data, .leaving):
            guard let bulk else {
                end(.cut("the node sent bulk data over a control connection"))
                return false
            }
            bulk.receiver.received(.data, stream: stream, payload)
        default: break
        }
        if case .ended = phase { return false }
        return true
    }

    private func receivedGoodbye(_ reason: Goodbye, _ link: OpenLink) {
        switch phase {
        case .confirming, .asking:
            finish(reason == .duplicate ? .gaveWay : reason == .unwelcome ? .unwelcome : .cut)
        case .open:
            phase = .leaving(link, .goodbye(reason))
            link.send(.goodbye, stream: 0, [reason.rawValue]) { self.finish(.link(.goodbye(reason))) }
        case .leaving(_, let loss): finish(.link(loss))
        case .handshaking, .ended: break
        }
    }

    /// Sends a goodbye, and keeps reading until the peer sends one too.
    func leave(_ reason: Goodbye, as loss: LinkLoss) {
        loop.assertInEventLoop()
        switch phase {
        case .confirming(let link), .open(let link):
            phase = .leaving(link, loss)
            link.send(.goodbye, stream: 0, [reason.rawValue])
            loop.scheduleTask(in: .nanoseconds(seconds: limits.goodbye)) { self.finish(.link(loss)) }
        case .handshaking, .asking: finish(.cut)
        case .leaving, .ended: break
        }
    }

    /// Seals and sends, on the event loop. False when the link has ended or its peer does not keep up.
    @discardableResult
    func send(
        _ kind: FrameKind, stream: UInt32, _ payload: [UInt8], whenSent: (() -> Void)? = nil
    ) -> Bool {
        loop.assertInEventLoop()
        guard case .open(let link) = phase else { return false }
        link.send(kind, stream: stream, payload, whenSent: whenSent)
        if isIdle, kind == .data || link.waitingBytes > 0 { scheduleTick(idleUntil: nil) }
        if link.session.purpose == .control, link.waitingBytes > limits.controlQueue {
            end(.cut("the node is too slow, \(link.waitingBytes) bytes are waiting"))
            return false
        }
        return true
    }

    /// Bytes that wait for the network.
    var waitingBytes: Int {
        switch phase {
        case .asking(let link, _), .confirming(let link), .open(let link), .leaving(let link, _):
            link.waitingBytes
        case .handshaking, .ended: 0
        }
    }

    var isOpen: Bool {
        if case .open = phase { return true }
        return false
    }

    /// Back-pressure towards the peer: stops or resumes reading.
    func setReading(_ isReading: Bool) {
        guard let context else { return }
        if case .open(let link) = phase { link.isReading = isReading }
        context.channel.setOption(.autoRead, value: isReading).whenFailure { _ in self.end(.broken("closed"))
        }
    }

    /// Reads the kernel's TCP statistics for this connection.
    func tcpStatistics() -> EventLoopFuture<TCPStatistics> {
        guard let context else { return loop.makeFailedFuture(LinkEnded()) }
        return TCPStatistics.read(of: context.channel)
    }

    // MARK: Time

    private func scheduleTick(idleUntil until: NIODeadline?) {
        nextTick?.cancel()
        isIdle = until != nil
        nextTick = loop.scheduleTask(deadline: until ?? loop.now + .seconds(1)) { self.tick() }
    }

    private func tick() {
        guard case .open(let link) = phase else { return }
        let isBusy = link.takeActivity()
        if isBusy { readTCPInfo(about: link) }
        if let flaw = link.timeoutReason() { return end(.cut(flaw)) }
        if link.wantsKeepAlive(beforeResting: !isBusy) { link.send(.alive, stream: 0, []) }
        if isOpen { scheduleTick(idleUntil: isBusy ? nil : link.nextIdleCheck) }
    }

    private func readTCPInfo(about link: OpenLink) {
        // The future completes at once, on this event loop.
        tcpStatistics().assumeIsolated().whenSuccess { times in
            link.recordAcknowledged(times.confirmed)
            guard times.isLossy, !self.usesBBR, self.bulk != nil, let context = self.context else {
                return
            }
            self.usesBBR = true
            TCPStatistics.enableBBR(on: context.channel)
        }
    }

    // MARK: The end

    private func end(_ loss: LinkLoss) {
        switch phase {
        case .handshaking(let handshake) where handshake.lacksCallersKey:
            finish(.handshakeFailed(.noCommonKey))
        case .handshaking, .asking: finish(.cut)
        case .confirming: finish(.rejected)
        case .open: finish(.link(loss))
        case .leaving(_, let loss): finish(.link(loss))
        case .ended: break
        }
    }

    private func finish(_ end: End) {
        let link: OpenLink?
        switch phase {
        case .ended: return
        case .handshaking: link = nil
        case .asking(let open, _), .confirming(let open), .open(let open), .leaving(let open, _): link = open
        }
        phase = .ended
        handshakeIsOver()
        nextTick?.cancel()
        nextTick = nil
        delegate.ended(self, link?.session, end, link?.counts ?? FrameCounts())
        if let bulk, case .link(let loss) = end { bulk.receiver.ended(loss) }
        bulk?.link.ended()
        bulk = nil
        context?.close(promise: nil)
    }
}

extension TimeAmount {
    static func nanoseconds(seconds: Double) -> TimeAmount { .nanoseconds(Int64(seconds * 1e9)) }
}

import NIOCore

/// Sends and receives the encrypted frames of a connection after its handshake, and tracks their progress to
/// detect timeouts. It is confined to the connection's event loop.
final class OpenLink {
    let session: LinkSession
    private let context: ChannelHandlerContext
    /// The event loop is also the clock, which tests advance.
    private let loop: any EventLoop
    private let limits: LinkLimits
    private var sealer: FrameSealer
    private let opener: FrameOpener
    /// Buffers that were written, to be used again.
    private var spareBuffers: [ByteBuffer] = []
    private static let maxSpare = 8

    /// The number of encrypted bytes not yet written to the socket.
    private(set) var waitingBytes = 0
    /// Is false while the receiver has paused reading, which suspends the receive timeouts.
    var isReading = true {
        didSet { lastReceived = loop.now }
    }
    private var lastReceived: NIODeadline
    private var lastSent: NIODeadline
    /// The time when a write last completed, or was queued with none pending.
    private var lastWriteProgress: NIODeadline
    /// When the incomplete frame began or last grew, and its size at that time.
    private var partial: (since: NIODeadline, bytes: Int)?
    /// The bytes that the peer's TCP stack has acknowledged, and when that count last grew.
    private var acknowledged: (bytes: UInt64, at: NIODeadline)
    /// The bytes that had been sent at the last call of `takeActivity`.
    private var sentBefore = 0
    private(set) var counts = FrameCounts()

    init(_ session: LinkSession, context: ChannelHandlerContext, limits: LinkLimits) {
        self.session = session
        self.context = context
        self.limits = limits
        sealer = FrameSealer(session.sending)
        opener = FrameOpener(session.receiving)
        loop = context.eventLoop
        lastReceived = loop.now
        lastSent = loop.now
        lastWriteProgress = loop.now
        acknowledged = (0, loop.now)
    }

    /// Consumes received bytes, and passes complete frames to `deliver` until it returns false.
    func feed(
        _ bytes: UnsafeRawBufferPointer, _ deliver: (FrameKind, UInt32, UnsafeRawBufferPointer) -> Bool
    ) throws(FrameError) {
        lastReceived = loop.now
        var hasFrame = false
        try opener.feed(bytes) { kind, stream, payload in
            hasFrame = true
            counts.framesReceived += 1
            counts.bytesReceived += payload.count
            return deliver(kind, stream, payload)
        }
        let bytes = opener.partialCount
        if bytes == 0 {
            partial = nil
        } else if hasFrame || partial.map({ bytes >= $0.bytes + limits.minGrowth }) ?? true {
            partial = (lastReceived, bytes)
        }
    }

    /// Seals a frame into a buffer and hands it to the network.
    func send(
        _ kind: FrameKind, stream: UInt32, _ payload: [UInt8], whenSent: (() -> Void)? = nil
    ) {
        let size = FrameSealer.size(payloadCount: payload.count)
        var buffer = spareBuffers.popLast() ?? context.channel.allocator.buffer(capacity: size)
        buffer.clear(minimumCapacity: size)
        var failure: NoiseError?
        payload.withUnsafeBytes { payload in
            _ = buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: size) { memory in
                do throws(NoiseError) {
                    try sealer.seal(
                        kind, stream: stream, payload,
                        into: UnsafeMutableRawBufferPointer(rebasing: memory[..<size]))
                    return size
                } catch {
                    failure = error
                    return 0
                }
            }
        }
        guard failure == nil else { return context.close(promise: nil) }
        let now = loop.now
        if waitingBytes == 0 { lastWriteProgress = now }
        lastSent = now
        waitingBytes += size
        counts.framesSent += 1
        counts.bytesSent += payload.count
        let promise = context.eventLoop.makePromise(of: Void.self)
        context.writeAndFlush(NIOAny(buffer), promise: promise)
        promise.futureResult.assumeIsolated().whenComplete { [buffer] _ in
            self.waitingBytes -= size
            self.lastWriteProgress = self.loop.now
            if self.spareBuffers.count < Self.maxSpare { self.spareBuffers.append(buffer) }
            whenSent?()
        }
    }

    /// Whether the handshake ends with a padding frame in each direction.
    var isPadded: Bool { session.features & LinkTerms.paddedHandshake != 0 }

    /// Sends a frame that fills a packet.
    func sendPadding() {
        let count = min(TCPStatistics.segmentSize(of: context.channel), FrameKind.padding.payloadLimit)
        send(.padding, stream: 0, [UInt8](repeating: 0, count: count))
    }

    /// Records the bytes acknowledged by TCP. A kernel acknowledges for a hung process too, until its buffer
    /// is full, so the few bytes of keep-alives do not count as progress.
    func recordAcknowledged(_ bytes: UInt64) {
        if bytes >= acknowledged.bytes + UInt64(limits.minGrowth) { acknowledged = (bytes, loop.now) }
    }

    /// Whether a part of a frame has arrived.
    var isInFrame: Bool { partial != nil }

    /// Returns whether more than small messages has moved since the last call, or may be on its way.
    func takeActivity() -> Bool {
        defer { sentBefore = counts.bytesSent }
        return isInFrame || waitingBytes > 0 || counts.bytesSent >= sentBefore + limits.minGrowth
            || loop.now - lastReceived > .nanoseconds(seconds: limits.keepAlive + 1)
    }

    /// When an idle link is checked next. All links use the same moments, so their thread wakes once for
    /// them.
    var nextIdleCheck: NIODeadline {
        let period = UInt64(max(1, limits.keepAlive) * 1e9)
        let next = NIODeadline.uptimeNanoseconds((loop.now.uptimeNanoseconds / period + 1) * period)
        return min(
            next,
            max(
                loop.now + .seconds(1),
                lastReceived + .nanoseconds(seconds: min(limits.silence, limits.bulkSilence))))
    }

    /// Returns the reason to close the link if a timeout has expired.
    func timeoutReason() -> String? {
        let now = loop.now
        let canResume = session.purpose.isBulk
        let silence = canResume ? limits.bulkSilence : limits.silence
        let lastSignOfLife = canResume ? max(lastReceived, acknowledged.at) : lastReceived
        if isReading, now - lastSignOfLife > .nanoseconds(seconds: silence) {
            return "no data for \(silence) s"
        }
        if isReading, canResume, partial != nil, now - lastReceived > .nanoseconds(seconds: limits.standstill)
        {
            return "the transfer of a message made no progress for \(limits.standstill) s"
        }
        if isReading, let partial, now - partial.since > .nanoseconds(seconds: limits.stall) {
            return "a partly received message stalled for \(limits.stall) s"
        }
        if waitingBytes > 0,
            now - max(lastWriteProgress, acknowledged.at) > .nanoseconds(seconds: limits.stall)
        {
            return "the node accepted no data for \(limits.stall) s, \(waitingBytes) bytes are waiting"
        }
        return nil
    }

    /// Returns whether a keep-alive is due now, or with `beforeResting` by the next check of an idle link.
    func wantsKeepAlive(beforeResting: Bool) -> Bool {
        (beforeResting ? nextIdleCheck - .milliseconds(500) : loop.now) - lastSent
            >= .nanoseconds(seconds: limits.keepAlive)
    }
}

import NIOCore

/// The two directions of a link whose handshake is complete: keys, counters, and when something last moved.
/// Confined to its connection's event loop.
final class OpenLink {
    let session: LinkSession
    private let context: ChannelHandlerContext
    private let limits: LinkLimits
    private var sealer: FrameSealer
    private let opener: FrameOpener
    /// Buffers that were written, to be used again.
    private var spare: [ByteBuffer] = []
    private static let maxSpare = 8

    /// Sealed bytes that the network has not taken.
    private(set) var waitingBytes = 0
    /// False while the owner has stopped reading: then silence says nothing about the peer.
    var isReading = true {
        didSet { lastHeard = .now() }
    }
    private var lastHeard = NIODeadline.now()
    private var lastSaid = NIODeadline.now()
    /// When the network last took bytes, or had none to take.
    private var lastMoved = NIODeadline.now()
    /// When the frame that is still incomplete began or grew last, and how much of it was there.
    private var partial: (since: NIODeadline, bytes: Int)?
    /// Bytes that the peer's machine has confirmed, and when it confirmed more.
    private var confirmed = (bytes: UInt64(0), at: NIODeadline.now())
    /// The bytes that had been sent at the last call of `takeActivity`.
    private var sentBefore = 0
    private(set) var counts = FrameCounts()

    init(_ session: LinkSession, context: ChannelHandlerContext, limits: LinkLimits) {
        self.session = session
        self.context = context
        self.limits = limits
        sealer = FrameSealer(session.sending)
        opener = FrameOpener(session.receiving)
    }

    /// Bytes from the network; whole frames go to `deliver` until it returns false.
    func feed(
        _ bytes: UnsafeRawBufferPointer, _ deliver: (FrameKind, UInt32, UnsafeRawBufferPointer) -> Bool
    ) throws(FrameError) {
        lastHeard = .now()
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
            partial = (lastHeard, bytes)
        }
    }

    /// Seals a frame into a buffer and hands it to the network.
    func send(
        _ kind: FrameKind, stream: UInt32, _ payload: [UInt8], whenSent: (() -> Void)? = nil
    ) {
        let size = FrameSealer.size(payloadCount: payload.count)
        var buffer = spare.popLast() ?? context.channel.allocator.buffer(capacity: size)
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
        let now = NIODeadline.now()
        if waitingBytes == 0 { lastMoved = now }
        lastSaid = now
        waitingBytes += size
        counts.framesSent += 1
        counts.bytesSent += payload.count
        let promise = context.eventLoop.makePromise(of: Void.self)
        context.writeAndFlush(NIOAny(buffer), promise: promise)
        promise.futureResult.assumeIsolated().whenComplete { [buffer] _ in
            self.waitingBytes -= size
            self.lastMoved = .now()
            if self.spare.count < Self.maxSpare { self.spare.append(buffer) }
            whenSent?()
        }
    }

    /// The peer's machine has so many bytes of ours. It confirms for a process that hangs, too, until its
    /// memory is full: signs of life are too few bytes to count.
    func confirms(_ bytes: UInt64) {
        if bytes >= confirmed.bytes + UInt64(limits.minGrowth) { confirmed = (bytes, .now()) }
    }

    /// Whether a part of a frame has arrived.
    var isInFrame: Bool { partial != nil }

    /// Returns whether more than small messages has moved since the last call, or may be on its way.
    func takeActivity() -> Bool {
        defer { sentBefore = counts.bytesSent }
        return isInFrame || waitingBytes > 0 || counts.bytesSent >= sentBefore + limits.minGrowth
            || NIODeadline.now() - lastHeard > .nanoseconds(seconds: limits.keepAlive + 1)
    }

    /// When an idle link is checked next. All links use the same moments, so their thread wakes once for
    /// them.
    var endOfRest: NIODeadline {
        let period = UInt64(max(1, limits.keepAlive) * 1e9)
        let next = NIODeadline.uptimeNanoseconds((NIODeadline.now().uptimeNanoseconds / period + 1) * period)
        return min(
            next,
            max(
                .now() + .seconds(1),
                lastHeard + .nanoseconds(seconds: min(limits.silence, limits.bulkSilence))))
    }

    /// Why the link should be cut, if it should.
    func flaw() -> String? {
        let now = NIODeadline.now()
        let goesOn = session.purpose == .bulk && session.features & LinkTerms.goingOn != 0
        let silence = goesOn ? limits.bulkSilence : limits.silence
        let heard = goesOn ? max(lastHeard, confirmed.at) : lastHeard
        if isReading, now - heard > .nanoseconds(seconds: silence) {
            return "no data for \(silence) s"
        }
        if isReading, goesOn, partial != nil, now - lastHeard > .nanoseconds(seconds: limits.standstill) {
            return "a frame made no progress for \(limits.standstill) s"
        }
        if isReading, let partial, now - partial.since > .nanoseconds(seconds: limits.stall) {
            return "a frame did not grow for \(limits.stall) s"
        }
        if waitingBytes > 0, now - max(lastMoved, confirmed.at) > .nanoseconds(seconds: limits.stall) {
            return "the node accepted no data for \(limits.stall) s, \(waitingBytes) bytes are waiting"
        }
        return nil
    }

    /// Whether the peer has heard nothing for as long as it should, or would have by the end of a rest.
    func wantsKeepAlive(beforeResting: Bool) -> Bool {
        (beforeResting ? endOfRest - .milliseconds(500) : .now()) - lastSaid
            >= .nanoseconds(seconds: limits.keepAlive)
    }
}

import Cluster
import Threads
import Transport
import Wire

/// A transient error: a connection broke or could not be established, and a retry may succeed.
struct LostLink: Error {}

/// Multiplexes requests over one bulk link (a connection for large transfers) and buffers the responses.
package final class BulkMultiplexer: BulkReceiver, Sendable {
    /// The header of a response, or a chunk of its body.
    enum Part: Sendable {
        case reply(BulkReply)
        case data([UInt8])
    }

    /// A part as it arrives. Its bytes are valid only during the call that passes it on.
    enum Frame {
        case reply(BulkReply)
        case data(UnsafeRawBufferPointer)
    }

    private let link: BulkLink
    private let frames: FrameBufferPool
    private let clock: NodeClock
    private let state: Monitor<State>

    private struct State {
        var streams: [UInt32: [Part]] = [:]
        /// The streams whose parts are passed on at once, instead of being queued for a thread.
        var listeners: [UInt32: @Sendable (Frame?) -> Void] = [:]
        /// The bytes that each stream's reply has announced, and that have not arrived.
        var outstanding: [UInt32: Int] = [:]
        var lastStream: UInt32 = 0
        var waitingBytes = 0
        var isPaused = false
        var hasEnded = false
        /// The arrival time of the latest frame of any stream.
        var lastHeard: NodeClock.Instant
        /// When the link was last handed to a request, or a request ended.
        var lastUsed: NodeClock.Instant

        /// Queues a part, and returns whether its reader is to be woken. Waking it for every frame would
        /// cost more than copying the frames does.
        mutating func add(_ part: Part, to stream: UInt32) -> Bool {
            streams[stream]?.append(part)
            switch part {
            case .reply(.follows(let length)), .reply(.restFollows(let length, _)):
                outstanding[stream] = length
            case .reply: break
            case .data(let bytes):
                waitingBytes += bytes.count
                outstanding[stream]? -= bytes.count
                return outstanding[stream, default: 0] <= 0 || streams[stream, default: []].count >= 4
            }
            return true
        }

        /// Accounts for consumed bytes, and returns whether to resume reading from the peer.
        mutating func took(_ bytes: Int) -> Bool {
            waitingBytes -= bytes
            guard isPaused, waitingBytes < BulkMultiplexer.maxWaiting / 2 else { return false }
            isPaused = false
            return true
        }
    }

    /// Backpressure starts at this many buffered bytes.
    private static let maxWaiting = 16 << 20
    private static let maxRequestBytes = 1_040_000

    init(_ link: BulkLink, frames: FrameBufferPool, clock: NodeClock) {
        self.link = link
        self.frames = frames
        self.clock = clock
        state = Monitor(State(lastHeard: clock.now, lastUsed: clock.now))
    }

    var isOver: Bool { state.withLock { $0.hasEnded } }

    /// Keeps the link open for a request that is about to be sent. Returns false if it has ended.
    func reserve() -> Bool {
        state.withLock { state in
            state.lastUsed = clock.now
            return !state.hasEnded
        }
    }

    /// Sends a request on a new stream.
    ///
    /// - Parameter listener: gets each part on the link's thread, and nil if the link ends. Without one, the
    ///   parts wait for `next`.
    /// - Throws: `LostLink` if the link has ended; `BulkFailure` if the request does not fit into a frame.
    func ask(_ request: BulkRequest, listener: (@Sendable (Frame?) -> Void)? = nil) throws -> UInt32 {
        let bytes = WireBulk.encode(request)
        guard bytes.count <= Self.maxRequestBytes else {
            throw BulkFailure.refused(link.peer.id, "the request is too large")
        }
        let stream: UInt32? = state.withLock { state in
            guard !state.hasEnded else { return nil }
            state.lastStream &+= 1
            state.streams[state.lastStream] = []
            state.listeners[state.lastStream] = listener
            return state.lastStream
        }
        guard let stream else { throw LostLink() }
        send(bytes, on: stream)
        return stream
    }

    /// Requests are short and need no flow control. A failure means that the link has ended.
    private func send(_ request: [UInt8], on stream: UInt32) {
        link.send(.control, stream: stream, request) { [weak self] in if case .failure = $0 { self?.end() } }
    }

    /// Returns the next part of a response, or nil if the link ended or was idle for `span`. Frames of any
    /// stream reset the timeout, because a slow link may be busy with other responses.
    func next(of stream: UInt32, within span: Duration) -> Part? {
        let begin = clock.now
        while true {
            let left = state.withLock { state in
                span - (clock.now - max(begin, state.lastHeard))
            }
            guard left > .zero else { return nil }
            let part = clock.wait(on: state, atMost: left) { state -> Part?? in
                guard state.streams[stream]?.isEmpty != true else { return state.hasEnded ? .some(nil) : nil }
                guard let part = state.streams[stream]?.first else { return .some(nil) }
                state.streams[stream]?.removeFirst()
                if case .data(let bytes) = part, state.took(bytes.count) { link.setReading(true) }
                return part
            }
            if let part { return part }
        }
    }

    /// Discards the rest of a stream.
    func forget(_ stream: UInt32) {
        state.withLock { state in
            state.outstanding[stream] = nil
            state.listeners[stream] = nil
            state.lastUsed = clock.now
            let dropped = (state.streams.removeValue(forKey: stream) ?? []).reduce(0) { sum, part in
                if case .data(let bytes) = part { sum + bytes.count } else { sum }
            }
            if state.took(dropped) { link.setReading(true) }
        }
    }

    /// Closes the link if it has had no request for `span`. Returns how long it has to stay open at least, or
    /// nil if it has ended.
    func closeIfIdle(for span: Duration) -> Duration? {
        let left = state.withLock { state -> Duration? in
            let left = state.streams.isEmpty ? span - (clock.now - state.lastUsed) : span
            if left <= .zero { state.hasEnded = true }
            return state.hasEnded ? nil : left
        }
        if left == nil { link.close() }
        return left
    }

    /// Closes the link and fails all pending requests.
    func close() {
        end()
        link.close()
    }

    // MARK: From the link

    func received(_ kind: FrameKind, stream: UInt32, _ payload: UnsafeRawBufferPointer) {
        guard kind == .data || kind == .control else { return }
        let reply = kind == .control ? try? WireBulk.reply([UInt8](payload)) : nil
        guard kind == .data || reply != nil else { return link.close() }
        let listener = state.withLock { state in
            state.lastHeard = clock.now
            return state.listeners[stream]
        }
        if let listener { return listener(reply.map(Frame.reply) ?? .data(payload)) }
        let part = reply.map(Part.reply) ?? .data(frames.copy(payload))
        // The peer still works on a call that has been abandoned.
        if case .reply(.progress) = part { return send(WireBulk.encode(BulkRequest.cancel), on: stream) }
        let wakesReaders = state.withLock { state in
            guard state.streams[stream] != nil else { return false }
            let isDue = state.add(part, to: stream)
            if state.waitingBytes > Self.maxWaiting, !state.isPaused {
                state.isPaused = true
                link.setReading(false)
            }
            return isDue || state.isPaused
        }
        if wakesReaders { state.change { _ in } }
    }

    func writabilityChanged(_ isWritable: Bool) {}

    func ended(_ loss: LinkLoss) { end() }

    private func end() {
        let listeners = state.change { state in
            state.hasEnded = true
            return exchange(&state.listeners, with: [:])
        }
        for listener in listeners.values { listener(nil) }
    }
}

import Cluster
import Engine
import Threads
import Transport
import Wire

/// A link that broke, or a dial that nobody answered: the next one may do better.
struct LostLink: Error {}

/// The questions that go over one bulk link, and the parts of their answers as they come.
final class BulkConversation: BulkReceiver, Sendable {
    /// A part of an answer.
    enum Part {
        case reply(BulkReply)
        case data([UInt8])
    }

    private let link: BulkLink
    private let frames: SpareFrames
    private let state = Monitor(State())

    private struct State {
        var streams: [UInt32: [Part]] = [:]
        /// The bytes that each stream's reply has announced, and that have not arrived.
        var outstanding: [UInt32: Int] = [:]
        var lastStream: UInt32 = 0
        var waitingBytes = 0
        var isPaused = false
        var hasEnded = false
        /// When a frame came last, of any stream.
        var lastHeard = ContinuousClock.now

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

        /// - Returns: whether the peer may go on after a pause.
        mutating func took(_ bytes: Int) -> Bool {
            waitingBytes -= bytes
            guard isPaused, waitingBytes < BulkConversation.maxWaiting / 2 else { return false }
            isPaused = false
            return true
        }
    }

    /// Bytes that wait to be taken before the peer is held back.
    private static let maxWaiting = 16 << 20

    init(_ link: BulkLink, frames: SpareFrames) { (self.link, self.frames) = (link, frames) }

    var isOver: Bool { state.withLock { $0.hasEnded } }

    /// Opens a stream with a question.
    ///
    /// - Throws: `LostLink` when it has ended.
    func ask(_ request: BulkRequest) throws -> UInt32 {
        let stream: UInt32? = state.withLock { state in
            guard !state.hasEnded else { return nil }
            state.lastStream &+= 1
            state.streams[state.lastStream] = []
            return state.lastStream
        }
        guard let stream else { throw LostLink() }
        // Requests are short: whether the network takes the next is no question. A link that ended says so.
        link.send(.control, stream: stream, WireBulk.encode(request)) { [weak self] in
            if case .failure = $0 { self?.end() }
        }
        return stream
    }

    /// The next part of an answer; nil when the link ended, or brought nothing at all for so long: a
    /// slow one brings the parts of other answers meanwhile.
    func next(of stream: UInt32, within span: Duration) -> Part? {
        let begin = ContinuousClock.now
        while true {
            let left = state.withLock { state in
                span - (ContinuousClock.now - max(begin, state.lastHeard))
            }
            guard left > .zero else { return nil }
            let part = state.wait(atMost: left) { state -> Part?? in
                guard state.streams[stream]?.isEmpty != true else { return state.hasEnded ? .some(nil) : nil }
                guard let part = state.streams[stream]?.first else { return .some(nil) }
                state.streams[stream]?.removeFirst()
                if case .data(let bytes) = part, state.took(bytes.count) { link.setReading(true) }
                return part
            }
            if let part { return part }
        }
    }

    /// What still comes of a stream is dropped.
    func forget(_ stream: UInt32) {
        state.withLock { state in
            state.outstanding[stream] = nil
            let dropped = (state.streams.removeValue(forKey: stream) ?? []).reduce(0) { sum, part in
                if case .data(let bytes) = part { sum + bytes.count } else { sum }
            }
            if state.took(dropped) { link.setReading(true) }
        }
    }

    /// Who waits for an answer gets none any more.
    func close() {
        end()
        link.close()
    }

    // MARK: From the link

    func received(_ kind: FrameKind, stream: UInt32, _ payload: UnsafeRawBufferPointer) {
        let part: Part
        switch kind {
        case .data: part = .data(frames.copy(payload))
        case .control:
            guard let reply = try? WireBulk.reply([UInt8](payload)) else {
                return link.close()
            }
            part = .reply(reply)
        default: return
        }
        let wakesReaders = state.withLock { state in
            state.lastHeard = .now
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

    private func end() { state.change { $0.hasEnded = true } }
}

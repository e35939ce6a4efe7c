public import Cluster
import NIOCore
import Synchronization

// Bulk bytes: blobs, outputs, scene ranges. They have connections of their own, so that a heartbeat is never
// behind a gigabyte. A message in a control frame opens a stream, the bytes follow raw in data frames, and
// the sender pauses when the network does not keep up.

/// Who takes the frames of a bulk link. Called on the link's event loop, one call at a time; it must not
/// block.
public protocol BulkReceiver: AnyObject, Sendable {
    /// A frame; `kind` is control or data. The bytes live for the length of the call.
    func received(_ kind: FrameKind, stream: UInt32, _ payload: UnsafeRawBufferPointer)
    /// Whether the network takes more bytes for now.
    func writabilityChanged(_ isWritable: Bool)
    /// Nothing more comes or goes.
    func ended(_ loss: LinkLoss)
}

/// The link ended before the bytes were sent.
public struct LinkEnded: Error, Equatable, Sendable, CustomStringConvertible {
    public init() {}

    public var description: String { "lost the connection to the node; ask another one" }
}

/// A link for bulk bytes, usable from any thread.
public final class BulkLink: Sendable {
    /// Told on the link's event loop when its next frame may come; it must not block.
    public typealias Sender = @Sendable (Result<Void, LinkEnded>) -> Void

    /// Who is at the other end.
    public let peer: LinkPeer
    /// Where we see the peer.
    public let seenAt: Address
    /// The number of the dial that made it; nil if the peer called.
    public let dial: UInt64?
    private let connection: Connection
    /// Senders that pause.
    private let waiting = Mutex<[Sender]>([])

    init(_ connection: Connection, _ session: LinkSession, seenAt: Address, dial: UInt64?) {
        self.connection = connection
        self.seenAt = seenAt
        self.dial = dial
        peer = session.peer
    }

    /// Sends one frame, and returns when the next one may come: at once, or after the network took what
    /// waits.
    ///
    /// - Parameters:
    ///   - kind: control (at most 1 MiB) or data (at most 256 KiB).
    ///   - stream: what the frame belongs to; chosen by whoever opens the stream.
    /// - Throws: `LinkEnded`.
    public func send(_ kind: FrameKind, stream: UInt32, _ payload: [UInt8]) async throws {
        try await withCheckedThrowingContinuation { continuation in
            send(kind, stream: stream, payload) { continuation.resume(with: $0) }
        }
    }

    /// The same for threads: each task between them and the event loop would wake one more.
    public func send(_ kind: FrameKind, stream: UInt32, _ payload: [UInt8], then sender: @escaping Sender) {
        precondition(payload.count <= kind.payloadLimit, "a \(kind) frame of \(payload.count) bytes")
        connection.loop.execute { self.sendNow(kind, stream, payload, sender) }
    }

    private func sendNow(_ kind: FrameKind, _ stream: UInt32, _ payload: [UInt8], _ sender: @escaping Sender)
    {
        guard connection.send(kind, stream: stream, payload, whenSent: { self.release() }) else {
            return sender(.failure(LinkEnded()))
        }
        if connection.waitingBytes < connection.limits.highWatermark {
            sender(.success(()))
        } else {
            waiting.withLock { $0.append(sender) }
        }
    }

    private func release() {
        guard connection.waitingBytes <= connection.limits.lowWatermark else { return }
        for sender in takeWaiting() { sender(.success(())) }
    }

    /// Seconds, since the link began, while bytes for the peer were on their way or waited for the network,
    /// neither for the peer to read nor for this process (0 where the system keeps no account), and whether
    /// some wait now. Nil when the link has ended.
    public func sending() async -> (heldByNetwork: Double, isWaiting: Bool)? {
        let connection = connection
        let answer = connection.loop.flatSubmit {
            connection.sendingTimes().map { ($0, connection.waitingBytes > 0) }
        }
        do {
            let (times, isWaiting) = try await answer.get()
            return (times.heldByNetwork, isWaiting || times.hasUnsent)
        } catch {
            return nil
        }
    }

    /// Stops or resumes taking bytes from the peer, which pauses in turn.
    public func setReading(_ isReading: Bool) {
        connection.loop.execute { self.connection.setReading(isReading) }
    }

    /// Says goodbye and ends the link, after what was sent before.
    public func close() {
        connection.loop.execute { self.connection.leave(.done, as: .closedHere) }
    }

    /// On the connection's event loop.
    func ended() {
        for sender in takeWaiting() { sender(.failure(LinkEnded())) }
    }

    private func takeWaiting() -> [Sender] {
        waiting.withLock { waiting in
            defer { waiting = [] }
            return waiting
        }
    }
}

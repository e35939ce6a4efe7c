public import Cluster
import NIOCore
import Synchronization

// Bulk links carry blobs, outputs and byte ranges of scenes between nodes. They are separate connections, so
// that large transfers never delay a heartbeat. A control frame opens a stream, data frames carry its bytes,
// and the sender pauses when the network does not keep up.

/// Receives the frames of a bulk link. Its methods run serially on the link's event loop and must not block.
public protocol BulkReceiver: AnyObject, Sendable {
    /// Delivers a control or data frame. The payload is valid only during the call.
    func received(_ kind: FrameKind, stream: UInt32, _ payload: UnsafeRawBufferPointer)
    /// Reports whether the connection currently accepts more bytes.
    func writabilityChanged(_ isWritable: Bool)
    /// Reports that the link has closed.
    func ended(_ loss: LinkLoss)
}

/// The link ended before the bytes were sent.
public struct LinkEnded: Error, Equatable, Sendable, CustomStringConvertible {
    public init() {}

    public var description: String { "lost the connection to the node; use another node" }
}

/// A link for bulk bytes, usable from any thread.
public final class BulkLink: Sendable {
    /// A callback that runs on the link's event loop when the next frame may be sent. It must not block.
    public typealias SendCompletion = @Sendable (Result<Void, LinkEnded>) -> Void

    /// The node at the other end.
    public let peer: LinkPeer
    /// The remote address of the connection.
    public let seenAt: Address
    /// The number of the connection attempt, or nil for an incoming connection.
    public let dial: UInt64?
    /// Whether this node answers the requests on the link. Otherwise it makes them.
    public let isServedHere: Bool
    /// The features that both nodes have.
    public let features: UInt32
    private let connection: Connection
    /// The senders that are paused by back-pressure.
    private let waiting = Mutex<[SendCompletion]>([])

    init(_ connection: Connection, _ session: LinkSession, seenAt: Address, dial: UInt64?) {
        self.connection = connection
        self.seenAt = seenAt
        self.dial = dial
        peer = session.peer
        features = session.features
        isServedHere = session.isCaller == (session.purpose == .reverseBulk)
    }

    /// Sends one frame, and returns once the send buffer can take the next one.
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

    /// Sends one frame with a callback. Threads use this form, because a Swift task would wake one more
    /// thread.
    public func send(
        _ kind: FrameKind, stream: UInt32, _ payload: [UInt8], then completion: @escaping SendCompletion
    ) {
        precondition(payload.count <= kind.payloadLimit, "a \(kind) frame of \(payload.count) bytes")
        connection.loop.execute { self.sendNow(kind, stream, payload, completion) }
    }

    private func sendNow(
        _ kind: FrameKind, _ stream: UInt32, _ payload: [UInt8], _ completion: @escaping SendCompletion
    ) {
        guard connection.send(kind, stream: stream, payload, whenSent: { self.resumeSenders() }) else {
            return completion(.failure(LinkEnded()))
        }
        if connection.waitingBytes < connection.limits.highWatermark {
            completion(.success(()))
        } else {
            waiting.withLock { $0.append(completion) }
        }
    }

    private func resumeSenders() {
        guard connection.waitingBytes <= connection.limits.lowWatermark else { return }
        for sender in takeWaiting() { sender(.success(())) }
    }

    /// Returns the total seconds for which the network, rather than the peer or this process, limited sending
    /// (0 if the kernel does not track it), and whether bytes are waiting now. Returns nil if the link has
    /// ended.
    public func sendStatistics() async -> (networkLimitedSeconds: Double, isWaiting: Bool)? {
        let connection = connection
        let answer = connection.loop.flatSubmit {
            connection.tcpStatistics().map { ($0, connection.waitingBytes > 0) }
        }
        do {
            let (times, isWaiting) = try await answer.get()
            return (times.networkLimitedSeconds, isWaiting || times.hasUnsent)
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

    /// Fails the paused senders. It runs on the connection's event loop.
    func ended() {
        for sender in takeWaiting() { sender(.failure(LinkEnded())) }
    }

    private func takeWaiting() -> [SendCompletion] {
        waiting.withLock { waiting in
            defer { waiting = [] }
            return waiting
        }
    }
}

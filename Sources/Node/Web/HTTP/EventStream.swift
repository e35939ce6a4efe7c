import Cluster
import Foundation
import HTTPTypes
import Hummingbird
import NodeState
import Synchronization
import Threads

/// One subscriber to a stream of server-sent events, with its queue of pending writes and the task that sends
/// them.
final class EventClient: Sendable {
    let stream: AsyncStream<ByteBuffer>
    private let continuation: AsyncStream<ByteBuffer>.Continuation
    private let writing = Mutex<Task<Void, any Error>?>(nil)
    /// The callbacks to run on disconnect; nil once the client has disconnected.
    private let endHandlers = Mutex<[@Sendable () -> Void]?>([])

    /// The maximum number of queued writes per client.
    static let maxWaiting = 64

    init() {
        (stream, continuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingOldest(Self.maxWaiting))
        continuation.onTermination = { [weak self] _ in
            let endHandlers = self?.endHandlers.withLock { $0.take() }
            for handler in endHandlers ?? [] { handler() }
        }
    }

    /// Calls back when the client is gone.
    func onEnd(_ handler: @escaping @Sendable () -> Void) {
        let isGone = endHandlers.withLock { endHandlers in
            endHandlers?.append(handler)
            return endHandlers == nil
        }
        if isGone { handler() }
    }

    /// Ends the stream after the queued writes.
    func finish() { continuation.finish() }

    /// Queues bytes. A client whose queue is full is disconnected, even if its connection is blocked.
    func publish(_ bytes: ByteBuffer) {
        guard case .dropped = continuation.yield(bytes) else { return }
        continuation.finish()
        writing.withLock { $0 }?.cancel()
    }

    /// Writes the queued bytes until the stream ends or the client is disconnected.
    func write(to writer: any ResponseBodyWriter) async throws {
        nonisolated(unsafe) var writer = writer
        let task = Task { [stream] in
            for await bytes in stream { try await writer.write(bytes) }
            try await writer.finish(nil)
        }
        writing.withLock { $0 = task }
        defer { continuation.finish() }
        try await withTaskCancellationHandler {
            try await task.value
        } onCancel: {
            task.cancel()
        }
    }
}

/// Broadcasts events to many clients, encoding each event once. A client whose queue overflows is
/// disconnected, and reconnects with `Last-Event-ID`.
///
/// Writing to thousands of clients is costly, so with many clients events are batched for half a second.
final class EventBroadcaster: Sendable {
    private struct State {
        var clients: [UInt64: EventClient] = [:]
        var lastClientNumber: UInt64 = 0
        var isFinished = false
        /// The batch that the next write sends.
        var batch: ByteBuffer?
    }

    /// Events are batched from this number of clients on.
    static let batchingThreshold = 200
    private static let batchInterval = Duration.milliseconds(500)

    private let state = Mutex(State())
    /// Held until a write is queued for all clients, so that the next write cannot overtake it.
    private let sendLock = Mutex(())
    private let clock: NodeClock

    init(clock: NodeClock) { self.clock = clock }

    var count: Int { state.withLock { $0.clients.count } }

    /// Adds a client and sends it `firstBytes`. One client may join several broadcasters.
    func join(_ firstBytes: ByteBuffer?, as client: EventClient = EventClient()) -> EventClient {
        sendBatch()
        let number: UInt64? = state.withLock { state in
            guard !state.isFinished else { return nil }
            state.lastClientNumber += 1
            state.clients[state.lastClientNumber] = client
            return state.lastClientNumber
        }
        guard let number else {
            client.finish()
            return client
        }
        client.onEnd { [weak self] in self?.state.withLock { $0.clients[number] = nil } }
        if let firstBytes { client.publish(firstBytes) }
        return client
    }

    /// Sends bytes to all clients, or adds them to the current batch.
    func publish(_ bytes: ByteBuffer) {
        // The result is nil if there are too few clients for batching.
        let startsBatch: Bool? = state.withLock { state in
            if state.batch != nil {
                state.batch?.writeImmutableBuffer(bytes)
                return false
            }
            guard state.clients.count >= Self.batchingThreshold else { return nil }
            state.batch = bytes
            return true
        }
        guard let startsBatch else { return sendLock.withLock { _ in send(bytes) } }
        guard startsBatch else { return }
        Task {
            try await clock.sleep(for: Self.batchInterval)
            self.sendBatch()
        }
    }

    private func sendBatch() {
        sendLock.withLock { _ in
            let bytes = state.withLock { $0.batch.take() }
            if let bytes { send(bytes) }
        }
    }

    private func send(_ bytes: ByteBuffer) {
        for client in state.withLock({ Array($0.clients.values) }) { client.publish(bytes) }
    }

    /// Ends all streams; later clients are turned away.
    func finish() {
        sendBatch()
        let clients = state.withLock { state in
            state.isFinished = true
            return Array(state.clients.values)
        }
        for client in clients { client.finish() }
    }
}

/// Server-sent events as bytes (HTML standard, section 9.2).
enum ServerSentEvent {
    /// A comment line that keeps the connection alive.
    static let heartbeat = ByteBuffer(string: ": alive\n\n")

    /// Encodes one event. An event that contains NaN is skipped, since the next one has a better value.
    static func text(id: LiveEventID, name: String, data: some Encodable) -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        guard let bytes = try? encoder.encode(data) else { return "" }
        return "id: \(id)\nevent: \(name)\ndata: \(String(decoding: bytes, as: UTF8.self))\n\n"
    }

    static func text(_ event: LiveEvent, of job: JobID? = nil) -> String {
        text(id: event.id, name: event.what.name, data: Fields(event: event, job: job))
    }

    /// Encodes an event's payload, time and job as one JSON object.
    struct Fields: Encodable {
        private enum CodingKeys: CodingKey { case time, job }

        let event: LiveEvent
        let job: JobID?

        func encode(to encoder: any Encoder) throws {
            try event.what.encode(to: encoder)
            var keys = encoder.container(keyedBy: CodingKeys.self)
            try keys.encode(event.time, forKey: .time)
            try keys.encodeIfPresent(job.map { "\($0)" }, forKey: .job)
        }
    }

    /// Returns the HTTP response that streams a client's events.
    static func response(_ client: EventClient) -> Response {
        Response(
            status: .ok,
            headers: [
                .contentType: "text/event-stream", .cacheControl: "no-store",
                HTTPField.Name("X-Accel-Buffering")!: "no",
            ],
            body: ResponseBody { writer in try await client.write(to: writer) })
    }
}

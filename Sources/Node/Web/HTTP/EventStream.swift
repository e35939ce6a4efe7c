import Cluster
import Foundation
import HTTPTypes
import Hummingbird
import NodeRuntime
import Synchronization

/// One client of a stream of events: what waits for it, and the task that writes to it.
final class EventClient: Sendable {
    let stream: AsyncStream<ByteBuffer>
    private let continuation: AsyncStream<ByteBuffer>.Continuation
    private let writing = Mutex<Task<Void, any Error>?>(nil)
    /// Who wants to know when the client is gone; nil: it is.
    private let farewells = Mutex<[@Sendable () -> Void]?>([])

    /// Writes that wait for one client at most.
    static let maxWaiting = 64

    init() {
        (stream, continuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingOldest(Self.maxWaiting))
        continuation.onTermination = { [weak self] _ in
            let farewells = self?.farewells.withLock { farewells in
                defer { farewells = nil }
                return farewells ?? []
            }
            for farewell in farewells ?? [] { farewell() }
        }
    }

    /// Calls back when the client is gone.
    func onEnd(_ farewell: @escaping @Sendable () -> Void) {
        let isGone = farewells.withLock { farewells in
            farewells?.append(farewell)
            return farewells == nil
        }
        if isGone { farewell() }
    }

    /// Ends its stream when it has read what waits.
    func finish() { continuation.finish() }

    /// Hands over bytes; a client whose queue is full is cut, though its connection may take nothing.
    func tell(_ bytes: ByteBuffer) {
        guard case .dropped = continuation.yield(bytes) else { return }
        continuation.finish()
        writing.withLock { $0 }?.cancel()
    }

    /// Writes what comes until the stream ends or the client is cut.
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

/// One stream of events for many browsers: what is told is made into bytes once and handed to all. A client
/// that takes nothing for so long that its queue is full is cut; it comes back with `Last-Event-ID`.
///
/// A write to each of thousands of clients is costly, so with a crowd the events of half a second go out
/// together.
final class EventFan: Sendable {
    private struct State {
        var clients: [UInt64: EventClient] = [:]
        var next: UInt64 = 0
        var isOver = false
        /// What a crowd is told with the next write.
        var gathered: ByteBuffer?
    }

    /// So many clients are a crowd.
    static let crowd = 200
    private static let gathering = Duration.milliseconds(500)

    private let state = Mutex(State())
    /// Held until all clients have a write, so that the next one does not overtake it.
    private let turn = Mutex(())

    var count: Int { state.withLock { $0.clients.count } }

    /// Adds a client, who may listen to several streams; `begin` is what it is sent first.
    func join(_ begin: ByteBuffer?, as client: EventClient = EventClient()) -> EventClient {
        sendGathered()
        let number: UInt64? = state.withLock { state in
            guard !state.isOver else { return nil }
            state.next += 1
            state.clients[state.next] = client
            return state.next
        }
        guard let number else {
            client.finish()
            return client
        }
        client.onEnd { [weak self] in self?.state.withLock { $0.clients[number] = nil } }
        if let begin { client.tell(begin) }
        return client
    }

    /// Hands bytes to all clients, to a crowd in a moment.
    func tell(_ bytes: ByteBuffer) {
        let isFirst: Bool? = state.withLock { state in
            if state.gathered != nil {
                state.gathered?.writeImmutableBuffer(bytes)
                return false
            }
            guard state.clients.count >= Self.crowd else { return nil }
            state.gathered = bytes
            return true
        }
        guard let isFirst else { return turn.withLock { _ in send(bytes) } }
        guard isFirst else { return }
        Task {
            try await Task.sleep(for: Self.gathering)
            self.sendGathered()
        }
    }

    private func sendGathered() {
        turn.withLock { _ in
            let bytes = state.withLock { state in
                defer { state.gathered = nil }
                return state.gathered
            }
            if let bytes { send(bytes) }
        }
    }

    private func send(_ bytes: ByteBuffer) {
        for client in state.withLock({ Array($0.clients.values) }) { client.tell(bytes) }
    }

    /// Ends all streams; later clients are turned away.
    func finish() {
        sendGathered()
        let clients = state.withLock { state in
            state.isOver = true
            return Array(state.clients.values)
        }
        for client in clients { client.finish() }
    }
}

/// Server-sent events as bytes (HTML standard, section 9.2).
enum ServerSentEvent {
    /// Says that the stream lives.
    static let heartbeat = ByteBuffer(string: ": alive\n\n")

    /// One event; nothing when a figure of it is no number, for the next one has a better figure.
    static func text(id: LiveEventID, name: String, data: some Encodable) -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        guard let bytes = try? encoder.encode(data) else { return "" }
        return "id: \(id)\nevent: \(name)\ndata: \(String(decoding: bytes, as: UTF8.self))\n\n"
    }

    /// - Parameter job: the one to which it happened.
    static func text(_ event: LiveEvent, of job: JobID? = nil) -> String {
        text(id: event.id, name: event.what.name, data: Fields(event: event, job: job))
    }

    /// What happened, when and to which job, as one object.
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

    /// The answer that carries a stream.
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

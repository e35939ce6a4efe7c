import Synchronization

/// Who listens to news on this node.
final class Listeners<News: Sendable>: Sendable {
    private struct Listener {
        let isWanted: @Sendable (News) -> Bool
        let stream: AsyncStream<News>.Continuation
    }

    private struct State {
        var listeners: [UInt64: Listener] = [:]
        var next: UInt64 = 0
    }

    private let state = Mutex(State())

    /// The news from now on, until the task that reads them ends. Who is slow misses the oldest.
    func news(where isWanted: @escaping @Sendable (News) -> Bool = { _ in true }) -> AsyncStream<News> {
        AsyncStream(bufferingPolicy: .bufferingNewest(256)) { continuation in
            let number = state.withLock { state in
                state.next += 1
                state.listeners[state.next] = Listener(isWanted: isWanted, stream: continuation)
                return state.next
            }
            continuation.onTermination = { [weak self] _ in
                self?.state.withLock { $0.listeners[number] = nil }
            }
        }
    }

    func tell(_ news: News) {
        for listener in state.withLock({ Array($0.listeners.values) }) where listener.isWanted(news) {
            listener.stream.yield(news)
        }
    }
}

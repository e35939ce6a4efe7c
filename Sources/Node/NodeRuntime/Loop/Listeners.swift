import Synchronization

/// Broadcasts events to subscribers within this process.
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

    /// Subscribes to future events until the reading task ends. A slow reader loses the oldest ones.
    func subscribe(where isWanted: @escaping @Sendable (News) -> Bool = { _ in true }) -> AsyncStream<News> {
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

    func publish(_ news: News) {
        for listener in state.withLock({ Array($0.listeners.values) }) where listener.isWanted(news) {
            listener.stream.yield(news)
        }
    }
}

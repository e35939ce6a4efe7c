import Glibc
import Threads

/// The requests of this process to each host, held to its `HostLimit`.
final class HostRequests: Sendable {
    static let shared = HostRequests()
    /// Requests that a host gets at a time, unless a setting says otherwise.
    static let usualLimit = 32

    private struct Host {
        var limit = HostLimit(usualLimit)
        var underWay = 0
        /// Threads that wait and have a reader behind them: what is fetched ahead comes after.
        var urgent = 0
    }

    private struct State {
        var hosts: [String: Host] = [:]
        /// The host of each thread whose request is counted: what it leads to on the way does not count
        /// again.
        var asking: [pthread_t: String] = [:]

        subscript(host: String) -> Host {
            get { hosts[host] ?? Host() }
            set { hosts[host] = newValue }
        }
    }

    private let state = Monitor(State())

    /// Sets the most requests that a host gets at a time.
    func limit(_ host: String, to maximum: Int) {
        state.change { $0[host].limit = HostLimit(max(1, maximum)) }
    }

    func limit(of host: String) -> HostLimit { state.withLock { $0[host].limit } }

    /// Runs `body`, which asks `host` for something, as soon as it has fewer requests than it may.
    ///
    /// - Parameter isUrgent: whether it comes before all that is fetched ahead.
    func asking<T>(_ host: String, isUrgent: Bool, _ body: () throws -> T) rethrows -> T {
        let thread = pthread_self()
        guard state.withLock({ $0.asking[thread] == nil }) else { return try body() }
        if isUrgent { state.withLock { $0[host].urgent += 1 } }
        state.wait { state -> Void? in
            let own = state[host]
            guard own.underWay < own.limit.current, isUrgent || own.urgent == 0 else { return nil }
            state[host].underWay += 1
            state.asking[thread] = host
            return ()
        }
        if isUrgent { state.change { $0[host].urgent -= 1 } }
        defer {
            state.change { state in
                state[host].underWay -= 1
                state[host].limit.answered()
                state.asking[thread] = nil
            }
        }
        return try body()
    }

    /// The host of this thread's request has answered 429 or 503, and is going to be asked again. Returns
    /// when the lower limit has room for that.
    func refused() {
        let thread = pthread_self()
        let host = state.change { state -> String? in
            guard let host = state.asking[thread] else { return nil }
            let underWay = state[host].underWay
            state[host].limit.refused(underWay: underWay)
            state[host].underWay -= 1
            state[host].urgent += 1
            return host
        }
        guard let host else { return }
        // Not for ever: those who have the room may be waiting for this thread's answer.
        let hasRoom = state.wait(atMost: .seconds(20)) { state -> Bool? in
            guard state[host].underWay < state[host].limit.current else { return nil }
            state[host].underWay += 1
            return true
        }
        state.change { state in
            state[host].urgent -= 1
            if hasRoom == nil { state[host].underWay += 1 }
        }
    }
}

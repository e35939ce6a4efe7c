import Glibc
import Threads

/// Keeps the concurrent requests of this process to each host within its `HostLimit`.
final class HostRequests: Sendable {
    static let shared = HostRequests()
    /// The default number of concurrent requests to a host.
    static let defaultLimit = 32

    private struct Host {
        var limit = HostLimit(defaultLimit)
        var inFlight = 0
        /// The number of waiting requests that block a reader. They take priority over prefetching.
        var urgentWaiters = 0
    }

    private struct State {
        var hosts: [String: Host] = [:]
        /// The host for which each thread holds a slot, so that nested requests do not take another.
        var slots: [pthread_t: String] = [:]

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

    /// Waits for a free slot of `host`, and runs `body`, which sends the request.
    ///
    /// - Parameter isUrgent: whether the request takes priority over prefetching.
    func withSlot<T>(_ host: String, isUrgent: Bool, _ body: () throws -> T) rethrows -> T {
        let thread = pthread_self()
        guard state.withLock({ $0.slots[thread] == nil }) else { return try body() }
        if isUrgent { state.withLock { $0[host].urgentWaiters += 1 } }
        let hasSlot: Void? = state.waitUnlessStopped { state -> Void? in
            let entry = state[host]
            guard entry.inFlight < entry.limit.current, isUrgent || entry.urgentWaiters == 0 else {
                return nil
            }
            state[host].inFlight += 1
            state.slots[thread] = host
            return ()
        }
        if isUrgent { state.change { $0[host].urgentWaiters -= 1 } }
        // The request of an inquiry that has ended fails without being sent.
        guard hasSlot != nil else { return try body() }
        defer {
            state.change { state in
                state[host].inFlight -= 1
                state[host].limit.recordResponse()
                state.slots[thread] = nil
            }
        }
        return try body()
    }

    /// Lowers the host's limit after it has answered this thread's request with 429 or 503, and waits until
    /// the new limit allows the retry.
    func backOff() {
        let thread = pthread_self()
        let host = state.change { state -> String? in
            guard let host = state.slots[thread] else { return nil }
            let inFlight = state[host].inFlight
            state[host].limit.recordThrottling(inFlight: inFlight)
            state[host].inFlight -= 1
            state[host].urgentWaiters += 1
            return host
        }
        guard let host else { return }
        // The wait is limited, because the threads with the slots may be waiting for this thread's response.
        let gotSlot = state.wait(atMost: .seconds(20)) { state -> Bool? in
            guard state[host].inFlight < state[host].limit.current else { return nil }
            state[host].inFlight += 1
            return true
        }
        state.change { state in
            state[host].urgentWaiters -= 1
            if gotSlot == nil { state[host].inFlight += 1 }
        }
    }
}

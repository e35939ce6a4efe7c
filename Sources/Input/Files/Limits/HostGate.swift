import Basics
import HTTP
import Threads

/// A circuit breaker for errors that affect a whole host, such as a bad certificate or a missing login. A
/// host gets one request at a time until one succeeds, so a job does not repeat the same failure a thousand
/// times.
final class HostGate: Sendable {
    static let shared = HostGate()

    /// Describes a failed request.
    struct Refusal: Error {
        let reason: String
        let remedy: String?
        let failure: ReadFailure
        /// After this many such failures, requests for the host's other files fail at once. nil means never.
        var failureThreshold: Int?
        /// The kind of fault for the retry policy, or nil if a retry cannot help.
        var fault: RetryPolicy.Fault?
        var retryAfter: Double?
        /// The network error, if no response arrived.
        var error: HTTPError?
        /// The error code of an object store.
        var code: String?
        var isRateLimit = false
    }

    /// A host, with a hash of the credentials that are sent to it.
    struct HostKey: Hashable {
        let host: String
        let credentials: Int
    }

    private struct State {
        var isHostUsable = false
        var isProbing = false
        var refusalCount = 0
        var recentRefusal: (refusal: Refusal, time: ContinuousClock.Instant)?
    }

    private let states = Monitor(BoundedCache<HostKey, State>(limit: 1000))

    /// Sends a request with `body`, or repeats the error for 3 seconds after a host reached its threshold.
    func withAdmission<T>(_ key: HostKey, _ body: () throws(Refusal) -> T) throws(Refusal) -> T {
        // The timeout keeps a slow response from delaying other files for long.
        let state = states.wait(atMost: .seconds(2)) { states -> State? in
            var state = states[key] ?? State()
            guard state.isHostUsable || !state.isProbing else { return nil }
            if let last = state.recentRefusal, last.time < .now - .seconds(3) { state.recentRefusal = nil }
            state.isProbing = !state.isHostUsable && state.recentRefusal == nil
            states[key] = state
            return state
        }
        if let last = state?.recentRefusal { throw last.refusal }
        do {
            let answer = try body()
            if state?.isHostUsable != true { states.change { $0[key] = State(isHostUsable: true) } }
            return answer
        } catch {
            states.change { states in
                let before = states[key] ?? State()
                // A host that has served some files may still require a login for others.
                guard let threshold = error.failureThreshold, threshold == 1 || !before.isHostUsable else {
                    states[key] = State(isHostUsable: true)
                    return
                }
                states[key] = State(
                    refusalCount: before.refusalCount + 1,
                    recentRefusal: before.refusalCount + 1 < threshold ? nil : (error, .now))
            }
            throw error
        }
    }
}

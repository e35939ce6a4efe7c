import Threads

/// Counts the attempts of one request, and applies a `RetryPolicy` to them. While it exists, the current
/// inquiry waits for the host.
public struct Retries: Sendable {
    /// The number of attempts that have failed.
    public private(set) var failures = 0
    private var firstFailure: ContinuousClock.Instant?
    private let host: String
    private let policy: RetryPolicy
    private let outages: HostOutages
    private let wait: Inquiry.OpenWait?

    /// - Parameter host: the name of a server or a bucket, as messages show it.
    public init(host: String, policy: RetryPolicy = RetryPolicy(), outages: HostOutages = .shared) {
        self.host = host
        self.policy = policy
        self.outages = outages
        wait = Inquiry.OpenWait(.read(source: host))
    }

    /// Records that the host has given a final response.
    public func answered(at now: ContinuousClock.Instant = .now) { outages.recordAnswer(of: host, at: now) }

    /// Classifies an error, or returns nil if a retry cannot fix it. A failed TLS handshake is retried if the
    /// host has responded before, because it may be restarting.
    public func fault(of error: HTTPError) -> RetryPolicy.Fault? {
        error.kind == .unencrypted && outages.hasAnswered(host) ? .noConnection : RetryPolicy.Fault(error)
    }

    /// Records a failure. Returns the seconds before the next attempt, or nil if there is none.
    ///
    /// - Parameter requested: the pause that the server has asked for.
    public mutating func pause(
        after fault: RetryPolicy.Fault, reason: String, requested: Double? = nil,
        at now: ContinuousClock.Instant = .now
    ) -> Double? {
        let first = firstFailure ?? now
        firstFailure = first
        failures += 1
        wait?.change(to: .retry(host: host, reason: reason))
        let left = outages.recordFailure(of: host, fault, during: first...now, policy)
        let pause = policy.pause(afterAttempt: failures, fault, secondsLeft: left, requested: requested ?? 0)
        if let pause, left > 0, now - first + .seconds(pause) > .seconds(2) || fault == .timeout {
            outages.showWait(for: host, reason: reason, secondsLeft: max(left, pause), at: now)
        }
        return pause
    }
}

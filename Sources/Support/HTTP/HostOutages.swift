import Synchronization
import Threads

/// Tracks which hosts have answered and since when they fail. All requests to a host share one deadline, so
/// that a job of a thousand files does not wait a thousand times for a server that is gone.
public final class HostOutages: Sendable {
    /// The hosts of this process.
    public static let shared = HostOutages()

    private struct Host {
        var lastAnswer: ContinuousClock.Instant?
        /// The first and the latest of the failures since the last answer.
        var outage: ClosedRange<ContinuousClock.Instant>?
        /// The time when a request last ran out of retries, for each kind of fault.
        var gaveUp: [RetryPolicy.Fault: ContinuousClock.Instant] = [:]
        /// Whether the latest failure since the last answer was a timeout.
        var isSilent = false
        var lastNotice: ContinuousClock.Instant?
    }

    /// Failures that lie further apart belong to different outages.
    private static let maxGap = Duration.seconds(120)
    private let hosts = SharedCache<String, Host>(limit: 10_000)
    private let observer = Mutex<(@Sendable (String) -> Void)?>(nil)

    /// Sets the function that shows waits to the user. It gets a message every ten seconds for each host.
    public func observe(_ show: (@Sendable (String) -> Void)?) { observer.withLock { $0 = show } }

    /// Returns whether the last request to a host has timed out.
    public func isSilent(_ name: String) -> Bool { hosts[name]?.isSilent == true }

    func hasAnswered(_ name: String) -> Bool { hosts[name]?.lastAnswer != nil }

    func recordAnswer(of name: String, at now: ContinuousClock.Instant) {
        hosts.withLock { hosts in
            var host = hosts[name]?.lastAnswer == nil ? Host() : hosts[name] ?? Host()
            host.lastAnswer = now
            (host.outage, host.isSilent) = (nil, false)
            // Other faults may concern single files, so a response for another file does not clear them.
            host.gaveUp[.noConnection] = nil
            host.gaveUp[.unknownHost] = nil
            hosts[name] = host
        }
    }

    /// Returns the seconds that remain for a request whose attempts have failed during `span`.
    func recordFailure(
        of name: String, _ fault: RetryPolicy.Fault, during span: ClosedRange<ContinuousClock.Instant>,
        _ policy: RetryPolicy
    ) -> Double {
        hosts.withLock { hosts in
            var host = hosts[name] ?? Host()
            defer { hosts[name] = host }
            let now = span.upperBound
            let start =
                host.outage.flatMap { now - $0.upperBound < Self.maxGap ? min(now, $0.lowerBound) : nil }
                ?? now
            (host.outage, host.isSilent) = (start...now, fault == .timeout)
            if let time = host.gaveUp[fault], now - time < .seconds(policy.seconds) { return 0 }
            let waited = (now - min(start, span.lowerBound)) / .seconds(1)
            let left = policy.timeLimit(for: fault, hostHasAnswered: host.lastAnswer != nil) - waited
            if left <= 0 { host.gaveUp[fault] = now }
            return left
        }
    }

    func showWait(for name: String, reason: String, secondsLeft: Double, at now: ContinuousClock.Instant) {
        let isDue = hosts.withLock { hosts in
            if let last = hosts[name]?.lastNotice, now - last < .seconds(10) { return false }
            hosts[name]?.lastNotice = now
            return true
        }
        guard isDue, let show = observer.withLock({ $0 }) else { return }
        show("waiting for \(name): \(reason); retrying for another \(Int(secondsLeft.rounded(.up))) s")
    }
}

import Foundation
import Synchronization

/// Decides for how long a failed request is repeated, and how long the pauses are (Servers.md).
public struct RetryPolicy: Sendable {
    /// A kind of failure that may be temporary.
    public enum Fault: Hashable, Sendable {
        case unknownHost, noConnection, timeout, interrupted, busy
        /// A catalogue search fails inside the server, which the query itself may cause.
        case failedQuery
        /// The host refuses credentials that it has accepted before.
        case refused
        /// The host refuses a signed URL. The signature may have expired, and then only a new one helps.
        case refusedSignature

        /// Returns nil for an error that a retry cannot fix.
        public init?(_ error: HTTPError) {
            switch error.kind {
            case .unknownName: self = .unknownHost
            case .unreachable: self = .noConnection
            case .timedOut: self = .timeout
            case .broken, .other: self = .interrupted
            case .badAddress, .untrusted, .unencrypted, .proxy, .tooLong: return nil
            }
        }
    }

    /// The environment variable that sets `seconds`.
    public static let variable = "ARBUTUS_WORK_RETRY_SECONDS"
    /// Describes the valid values of `seconds` for messages.
    public static let validSeconds = "a number of seconds from 0 to 86400"
    private static let configured = Mutex(ProcessInfo.processInfo.environment[variable].flatMap(parse) ?? 300)
    /// A connection that the server has just closed fails once, so even a hopeless host gets this many
    /// attempts.
    private static let minAttempts = 3
    private static let maxPause = 10.0

    /// How long to wait for a host that has answered before.
    public var seconds = configured.withLock { $0 }
    /// Limits the attempts of a caller that has another way to continue.
    public var maxAttempts = Int.max
    /// The first pause in seconds. Each further pause is twice as long.
    public var firstPause = 0.25

    /// Creates the policy of this process.
    public init() {}

    /// Returns nil for a text that is no valid value of `seconds`.
    public static func parse(_ text: String) -> Double? {
        Double(text).flatMap { (0...86_400).contains($0) ? $0 : nil }
    }

    /// Sets `seconds` for this process and its children. Call it before other threads run.
    public static func configure(seconds: Double) {
        configured.withLock { $0 = seconds }
        setenv(variable, "\(seconds)", 1)
    }

    /// Returns the seconds after which a fault counts as permanent. A host that has never answered gets
    /// little time, because its name is probably mistyped.
    func timeLimit(for fault: Fault, hostHasAnswered: Bool) -> Double {
        let limit: Double =
            switch fault {
            case .unknownHost: hostHasAnswered ? seconds : 1
            case .noConnection, .timeout, .interrupted: hostHasAnswered ? seconds : 7
            case .busy, .refused: hostHasAnswered ? seconds : 45
            case .failedQuery: 15
            case .refusedSignature: 10
            }
        return min(seconds, limit)
    }

    /// Returns the pause after a failed attempt, or nil if that was the last one.
    ///
    /// - Parameter requested: the pause that the server has asked for.
    func pause(afterAttempt attempt: Int, _ fault: Fault, secondsLeft: Double, requested: Double) -> Double? {
        let isGuaranteed = attempt < Self.minAttempts && fault != .timeout
        guard attempt < maxAttempts, secondsLeft > 0 || isGuaranteed, requested <= seconds else { return nil }
        // The jitter keeps requests that failed together from returning together.
        let backoff = min(Self.maxPause, firstPause * pow(2, Double(attempt - 1))) * .random(in: 0.75...1.25)
        return max(requested * .random(in: 1...1.25), min(backoff, max(firstPause, secondsLeft)))
    }
}

/// An adaptive limit on the concurrent requests to a host. It drops by one for each throttled request, so
/// that it settles at what the host accepts, and slowly rises again to the configured maximum.
struct HostLimit: Equatable, Sendable {
    /// The limit rises after this many rounds of `current` responses. Raising it too far costs a retry delay.
    static let roundsBeforeIncrease = 8

    /// The configured limit.
    let maximum: Int
    private(set) var current: Int
    /// The number of responses since the limit last changed.
    private var responseCount = 0

    init(_ maximum: Int) {
        self.maximum = maximum
        current = maximum
    }

    /// Lowers the limit after the host has throttled a request.
    ///
    /// - Parameter inFlight: the number of requests in flight, including the throttled one.
    mutating func recordThrottling(inFlight: Int) {
        current = max(1, min(current, 2 * inFlight) - 1)
        responseCount = 0
    }

    /// Records that the host has answered a request.
    mutating func recordResponse() {
        responseCount += 1
        if responseCount >= Self.roundsBeforeIncrease * current {
            current = min(maximum, current + 1)
            responseCount = 0
        }
    }
}

import Cluster
import Synchronization

/// What transfers to this node get beside each other, as they go: the protocol weighs by it whether a range
/// is worth its way (Stealing.md, What a victim gives).
final class LinkMeter: Sendable {
    /// Transfers of fewer bytes say more of the delay than of the speed.
    static let minBytes = 64 << 10
    /// The newest transfer's share of the average.
    private static let newShare = 0.2
    private static let minChange = 0.05
    /// Without news the protocol takes the link to be idle, so even the same is told so often.
    private static let longestSilence = Span.milliseconds(400)

    private let state = Mutex(State())
    private let clock = MonotonicClock()
    private let tell: @Sendable (LinkMeasure) -> Void

    /// - Parameter tell: takes a measure that differs from the last one told, or that is due; from any
    ///   thread.
    init(tell: @escaping @Sendable (LinkMeasure) -> Void) { self.tell = tell }

    /// A question was answered.
    ///
    /// - Parameters:
    ///   - firstAfter: from the question to its answer's first word.
    ///   - bytes: that followed, and how long they took.
    func answered(firstAfter: Duration, bytes: Int, in span: Duration) {
        let now = clock.now
        if let news = state.withLock({ $0.answered(firstAfter / .seconds(1), bytes, span / .seconds(1), now) }
        ) {
            tell(news)
        }
    }

    private struct State {
        private var speed = 0.0
        private var delay = 0.0
        private var told: (link: LinkMeasure, at: Instant)?

        /// - Returns: what is to be told.
        mutating func answered(
            _ firstAfter: Double, _ bytes: Int, _ seconds: Double, _ now: Instant
        ) -> LinkMeasure? {
            delay = delay == 0 ? firstAfter : min(firstAfter, Self.average(delay, firstAfter))
            if bytes >= LinkMeter.minBytes {
                let rate = Double(bytes) / max(1e-6, seconds)
                speed = speed == 0 ? rate : Self.average(speed, rate)
            }
            guard speed > 0 else { return nil }
            let measure = LinkMeasure(roundTrip: .seconds(max(0, min(10, delay))), bytesPerSecond: speed)
            if let told, now - told.at < LinkMeter.longestSilence,
                abs(told.link.bytesPerSecond - speed) < LinkMeter.minChange * speed
            {
                return nil
            }
            told = (measure, now)
            return measure
        }

        private static func average(_ before: Double, _ new: Double) -> Double {
            before * (1 - LinkMeter.newShare) + new * LinkMeter.newShare
        }
    }
}

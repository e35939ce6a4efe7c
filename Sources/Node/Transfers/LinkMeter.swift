package import Cluster
import NodeState
import Synchronization
package import Threads

/// Estimates the latency and the throughput of each concurrent download from peers. Work stealing uses them
/// to decide whether tasks are worth transferring their inputs (Stealing.md, What a victim gives).
package final class LinkMeter: Sendable {
    /// Smaller transfers reflect latency rather than throughput.
    static let minBytes = 64 << 10
    /// The weight of the latest transfer in the moving average.
    private static let smoothingWeight = 0.2
    /// A change of the speed by this fraction is reported at once.
    private static let minChange = 0.05
    /// An unchanged estimate is repeated at this interval, or the protocol would consider the link idle.
    private static let reportInterval = Span.milliseconds(400)

    private let state = Mutex(State())
    private let clock: NodeClock
    private let report: @Sendable (LinkMeasure) -> Void

    /// - Parameter report: receives each changed or repeated estimate, on any thread.
    package init(clock: NodeClock, report: @escaping @Sendable (LinkMeasure) -> Void) {
        self.clock = clock
        self.report = report
    }

    /// Records a response with its time to the first byte, its size and its total duration.
    func answered(firstAfter: Duration, bytes: Int, in span: Duration) {
        let now = clock.protocolTime
        if let estimate = state.withLock({
            $0.answered(firstAfter / .seconds(1), bytes, span / .seconds(1), now)
        }
        ) {
            report(estimate)
        }
    }

    private struct State {
        private var speed = 0.0
        private var delay = 0.0
        private var lastReport: (link: LinkMeasure, at: Instant)?

        /// Updates the averages, and returns an estimate if one is to be reported.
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
            if let lastReport, now - lastReport.at < LinkMeter.reportInterval,
                abs(lastReport.link.bytesPerSecond - speed) < LinkMeter.minChange * speed
            {
                return nil
            }
            lastReport = (measure, now)
            return measure
        }

        private static func average(_ before: Double, _ new: Double) -> Double {
            before * (1 - LinkMeter.smoothingWeight) + new * LinkMeter.smoothingWeight
        }
    }
}

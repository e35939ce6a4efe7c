import API
import Dispatch
import Files
import Synchronization
import Threads
import Transfers

/// Samples the CPU use and the network rates of a node, and keeps the last five minutes for the cluster page.
final class ActivityLog: Sendable {
    /// The totals of the process at one moment.
    struct Totals {
        var time: NodeClock.Instant
        var cpuSeconds = TaskMeter.processSeconds
        var received = 0
        var sent = 0
    }

    private static let interval = 5.0
    private static let maxSamples = 60
    private let state: Mutex<(last: Totals, activity: NodeFacts.Activity)>

    init(from start: Totals) {
        state = Mutex((start, NodeFacts.Activity(interval: Self.interval)))
    }

    var activity: NodeFacts.Activity { state.withLock { $0.activity } }

    /// Takes samples for as long as the log exists.
    func follow(_ tally: NodeCounters, clock: NodeClock) {
        clock.after(.seconds(Self.interval)) { [weak self] in
            let counts = tally.counts
            self?.add(
                Totals(
                    time: clock.now, received: counts.bytesIn + Downloads.bytesReceived, sent: counts.bytesOut
                ))
            self?.follow(tally, clock: clock)
        }
    }

    func add(_ now: Totals) {
        state.withLock { state in
            let last = exchange(&state.last, with: now)
            let seconds = max(1e-3, (now.time - last.time) / .seconds(1))
            func append<Value>(_ value: Value, to list: inout [Value]) {
                list = list.suffix(Self.maxSamples - 1) + [value]
            }
            append(
                ((now.cpuSeconds - last.cpuSeconds) / seconds * 100).rounded() / 100, to: &state.activity.cpu)
            append(Int(Double(now.received - last.received) / seconds), to: &state.activity.received)
            append(Int(Double(now.sent - last.sent) / seconds), to: &state.activity.sent)
        }
    }
}

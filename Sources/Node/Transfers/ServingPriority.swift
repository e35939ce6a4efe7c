import Cluster
import Foundation
import Synchronization
package import Threads

/// Pauses a node's own tasks while serving scenes to other nodes can use all of its CPU time.
///
/// Sending the inputs of a task costs less than rendering it, so serving should come first. Thread priorities
/// achieve that only when threads compete for a core, and not under the CPU quota of a container. The node
/// therefore tries a pause, and keeps it for as long as its CPU use does not drop.
package final class ServingPriority: Sendable {
    /// Decides whether tasks pause, from the CPU time of the process and the bytes that it has served.
    struct Rule {
        private static let window = 0.5
        private static let retrySeconds = 4.0...60

        private var last = (time: 0.0, cpu: 0.0, served: 0)
        /// The CPU use before the pause, or nil while tasks run.
        private var fullRate: Double?
        private var retry = (time: 0.0, after: retrySeconds.lowerBound)

        mutating func pauses(at time: Double, cpu: Double, served: Int) -> Bool {
            guard time - last.time >= Self.window else { return fullRate != nil }
            let before = exchange(&last, with: (time, cpu, served))
            let rate = (cpu - before.cpu) / (time - before.time)
            // Serving matters if its estimated CPU cost exceeds a quarter of the CPU time used in this
            // window.
            let servesMuch = Double(served - before.served) * WorkCost.perByte > (cpu - before.cpu) / 4
            if let full = fullRate {
                if servesMuch, rate > 0.7 * full {
                    retry.after = Self.retrySeconds.lowerBound
                } else {
                    fullRate = nil
                    retry = (time + retry.after, min(2 * retry.after, Self.retrySeconds.upperBound))
                }
            } else if servesMuch, time >= retry.time {
                fullRate = rate
            }
            return fullRate != nil
        }
    }

    private let clock: NodeClock
    private let start: NodeClock.Instant
    private let rule = Mutex(Rule())
    private let served: @Sendable () -> Int

    /// - Parameter served: returns the bytes of scenes that this node has sent so far.
    package init(clock: NodeClock, served: @escaping @Sendable () -> Int) {
        self.clock = clock
        self.served = served
        start = clock.now
    }

    /// Pauses a task between two steps, if necessary. It returns after a second at most, so that the task
    /// does not count as stuck.
    package func giveWay() {
        for _ in 0..<4 {
            let time = (clock.now - start) / .seconds(1)
            let bytes = served()
            guard bytes > 0,
                rule.withLock({ $0.pauses(at: time, cpu: TaskMeter.processSeconds, served: bytes) })
            else { return }
            clock.block(for: .seconds(0.25))
        }
    }
}

package import Cluster
package import Threads

/// Adds up how long a job has been in each phase, as far as this node has heard.
package struct PhaseTimes: Sendable {
    private var current: (phase: JobPhase, since: NodeClock.Instant)
    private var totals: [JobPhase: Duration] = [:]

    package init(since: NodeClock.Instant) { current = (.accepted, since) }

    package mutating func enter(_ phase: JobPhase, at now: NodeClock.Instant) {
        totals[current.phase] = total(of: current.phase, at: now)
        current = (phase, now)
    }

    package func total(of phase: JobPhase, at now: NodeClock.Instant) -> Duration {
        totals[phase, default: .zero] + (phase == current.phase ? now - current.since : .zero)
    }
}

package import Cluster

/// Adds up how long a job has been in each phase, as far as this node has heard.
package struct PhaseTimes: Sendable {
    private var current = (phase: JobPhase.accepted, since: ContinuousClock.now)
    private var totals: [JobPhase: Duration] = [:]

    package init() {}

    package mutating func enter(_ phase: JobPhase) {
        totals[current.phase] = self[current.phase]
        current = (phase, .now)
    }

    package subscript(phase: JobPhase) -> Duration {
        totals[phase, default: .zero] + (phase == current.phase ? .now - current.since : .zero)
    }
}

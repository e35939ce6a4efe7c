import Cluster

/// Adds up how long a job has been in each phase, as far as this node has heard.
struct PhaseTimes {
    private var current = (phase: JobPhase.accepted, since: ContinuousClock.now)
    private var totals: [JobPhase: Duration] = [:]

    mutating func enter(_ phase: JobPhase) {
        totals[current.phase] = self[current.phase]
        current = (phase, .now)
    }

    subscript(phase: JobPhase) -> Duration {
        totals[phase, default: .zero] + (phase == current.phase ? .now - current.since : .zero)
    }
}

// The coordinator keeps the needs that it awaits, and shows them as the reason of the job.

extension Coordinator {
    /// The needs that planning waits for, if any.
    var awaited: AwaitedNeeds? {
        get { if case .planning(_, _, let awaited) = phase { awaited } else { nil } }
        set {
            guard case .planning(let inherited, let engine, _) = phase else { return }
            phase = .planning(inherited, engine: engine, awaited: newValue)
        }
    }

    /// Whether the job waits for other jobs before it can be planned.
    public var awaitsNeeds: Bool { awaited != nil }

    mutating func waits(for reason: JobReason, _ now: Instant) -> [JobAction] {
        let shown = header.termState.reason
        let isEarly = awaited?.lastReport.map { now - $0 < AwaitedNeeds.interval } == true
        guard reason.forHeader != shown, !(isEarly && reason.code.isProgress && shown.code.isProgress) else {
            return []
        }
        awaited?.lastReport = now
        return planWaits(reason, run: header.state.run)
    }

    mutating func planAgain(with met: [JobHeader]) -> [JobAction] {
        guard case .planning(_, let engine, let awaited) = phase else { return [] }
        self.awaited = nil
        let (run, isIsolated) = (header.state.run, header.termState.deaths.isolates(.planning))
        return (awaited?.lastReport == nil ? [] : planWaits(.none, run: run))
            + [.plan(job, run, fingerprint: engine, isolated: isIsolated, met: met)]
    }
}

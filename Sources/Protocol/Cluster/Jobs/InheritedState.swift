/// What a run begins with: what earlier terms and runs of the job left to it (Jobs.md, Runs and their state).
struct InheritedState: Sendable {
    /// The plan of an earlier run.
    struct FormerPlan: Sendable {
        let digest: Digest
        let fingerprint: Digest?
    }

    /// Another coordinator, or an earlier run, had the plan before: nodes may be at work on it.
    var isInherited = false
    /// The results so far, when the plan stays and its content is here.
    var results: PlanResults?
    var speeds = Speeds()
    /// The plan of the partial run before this one, in case its sources give no new one.
    var formerPlan: FormerPlan?
    /// Since when the content of an inherited plan is looked for.
    var planMissing: Instant?
}

extension InheritedState {
    /// What `work` leaves.
    init(of work: Work) {
        self.init(isInherited: true, results: work.results, speeds: work.scheduler.speeds)
    }
}

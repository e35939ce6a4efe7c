/// The plan, results and speed measurements that a run of a job inherits from earlier runs and coordinators
/// (Jobs.md, Runs and their state).
struct InheritedState: Sendable {
    /// The plan of an earlier run.
    struct FormerPlan: Sendable {
        let digest: Digest
        let fingerprint: Digest?
    }

    /// Whether an earlier coordinator or run used the plan, so that nodes may still be working on it.
    var isInherited = false
    /// The results so far, if the plan is kept and available on this node.
    @Indirect var results: PlanResults?
    var speeds = Speeds()
    /// The plan of the previous, partial run, as a fallback if planning fails.
    var formerPlan: FormerPlan?
    /// The time since which this node has been waiting for an inherited plan.
    var planMissing: Instant?
}

extension InheritedState {
    /// Takes the results and speeds of `work`.
    init(of work: ActiveRun) {
        self.init(isInherited: true, results: work.results, speeds: work.scheduler.speeds)
    }
}

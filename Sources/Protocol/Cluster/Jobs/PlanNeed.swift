/// Another job without which a job cannot be planned.
public enum PlanNeed: Equatable, Sendable {
    /// This job must have ended, and its files must be online.
    case result(JobID)
    case stage(PlannedStage)
}

/// A child job that measures numbers for the plan of its parent.
public struct PlannedStage: Equatable, Sendable {
    public let origin: ChildOrigin
    /// The request with which this node would start it.
    public let request: Digest
    let taskCount: Int
    /// The number of the job's last stage.
    let last: Int

    public init(_ origin: ChildOrigin, request: Digest, taskCount: Int, last: Int) {
        self.origin = origin
        self.request = request
        self.taskCount = taskCount
        self.last = last
    }

    /// - Parameter done: the number of finished tasks, which only nodes with the stage's record know.
    func progress(done: Int?) -> JobReason {
        let text = "measuring the area" + (last > 1 ? " (stage \(origin.number) of \(last))" : "")
        return JobReason(
            text + (done.map { ": \($0) of \(taskCount) tasks" } ?? ""), code: .measuringArea,
            tally: done.map { JobReason.Tally($0, of: taskCount) })
    }
}

/// The needs that a coordinator awaits.
struct AwaitedNeeds: Sendable {
    /// A stage is prepared again, and its progress is published, at most this often.
    static let interval = Span.seconds(1)

    let needs: [PlanNeed]
    var lastReport: Instant?
    /// The stage that is being prepared, and when that is repeated unless it has started.
    var preparing: (stage: JobID, again: Instant)?

    var hasStage: Bool { needs.contains { if case .stage = $0 { true } else { false } } }
}

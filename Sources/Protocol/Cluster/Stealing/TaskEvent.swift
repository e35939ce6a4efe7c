/// Something that has happened to the tasks of a run, as its coordinator learned it. Progress, timelines and
/// histories are made of these events. No decision of the protocol depends on them.
public enum TaskEvent: Equatable, Sendable {
    /// The run has this many tasks. For a mosaic in sheets they render the overview, after the last sheet.
    case planned(count: Int)
    /// These results come from an earlier run or coordinator. A result is named again once more is known.
    case inherited([InheritedResult])
    /// A node sent its first heartbeat, or the first since it was silent.
    case joined(NodeID, slots: Int)
    /// A node's heartbeats stopped, so it no longer claims or runs any task.
    case fellSilent(NodeID)
    case claimed(TaskSet, by: NodeID)
    case released(TaskSet, by: NodeID)
    case stolen(TaskSet, from: NodeID, by: NodeID)
    /// A heartbeat lists the task as running. A task that ends between two heartbeats only finishes.
    case started(TaskID, on: NodeID, isCopy: Bool)
    /// The task no longer runs on the node. This also follows its result.
    case stopped(TaskID, on: NodeID)
    /// The first result of a task arrived. `took` is nil if the node had it in its cache.
    case finished(TaskID, on: NodeID, took: Span?)
    /// One attempt failed. The task is tried elsewhere, unless `waits` or `givenUp` follows.
    case failed(TaskID, on: NodeID, JobReason)
    /// The task waits for its input.
    case waits(TaskID, JobReason)
    /// These waiting tasks are tried again.
    case retried(TaskSet)
    case givenUp(TaskID, JobReason)
    /// These tasks no longer count as waiting, retried or given up.
    case recovered(TaskSet)
}

/// A result that was not computed in the present run under its present coordinator.
public struct InheritedResult: Equatable, Sendable {
    public let task: TaskID
    /// The node that computed the result, or else one that stores it.
    public let node: NodeID?
    public let took: Span?

    public init(task: TaskID, node: NodeID?, took: Span?) {
        self.task = task
        self.node = node
        self.took = took
    }
}

/// The task events of one step of a coordinator, in their order.
public struct TaskReport: Equatable, Sendable {
    public let job: JobID
    public let run: RunID
    public let plan: Digest
    public let events: [TaskEvent]

    public init(job: JobID, run: RunID, plan: Digest, events: [TaskEvent]) {
        self.job = job
        self.run = run
        self.plan = plan
        self.events = events
    }
}

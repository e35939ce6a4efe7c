import Cluster

/// A snapshot of the state of every task of a job, for progress displays.
public struct TaskStates: Codable, Equatable, Sendable {
    /// The state of one task. `node` is an index into `nodes`, and it or `seconds` is -1 if unknown.
    public struct State: Codable, Equatable, Sendable {
        public let state: String
        public let node: Int
        public let attempts: Int
        public let seconds: Double
    }

    /// The id of the latest event that the snapshot reflects.
    public let last: LiveEventID
    public let progress: JobProgress
    public let nodes: [String]
    /// The tasks in the order of the plan.
    public let tasks: [State]

    package init(_ trace: JobTrace, _ last: LiveEventID) {
        self.last = last
        progress = trace.progress()
        let running = Set(trace.shares.values.flatMap(\.running))
        let claimed = trace.shares.values.reduce(TaskSet()) { $0.union($1.claimed) }
        let ids = Set(trace.tasks.compactMap(\.node)).sorted()
        nodes = ids.map { "\($0)" }
        let positions = Dictionary(uniqueKeysWithValues: ids.enumerated().map { ($1, $0) })
        tasks = trace.tasks.prefix(trace.count).enumerated().map { index, task in
            let id = TaskID(index)
            let state =
                if trace.done.contains(id) { "done" } else if trace.givenUp.contains(id) {
                    "failed"
                } else if !trace.header.isLive { "waiting" } else if running.contains(id) {
                    "running"
                } else if claimed.contains(id) {
                    "queued"
                } else { "waiting" }
            return State(
                state: state, node: task.node.flatMap { positions[$0] } ?? -1, attempts: task.attempts,
                seconds: task.seconds.map { ($0 * 100).rounded() / 100 } ?? -1)
        }
    }
}

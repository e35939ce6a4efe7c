/// Records which node computed a task, and how long that took.
public struct TaskExecution: Hashable, Sendable {
    /// The node that computed the task.
    public let node: NodeID
    public let took: Span

    public init(node: NodeID, took: Span) {
        self.node = node
        self.took = took
    }
}

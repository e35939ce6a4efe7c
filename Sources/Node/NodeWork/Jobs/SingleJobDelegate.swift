public import Engine

/// The delegate of a node that a command embeds to run a single job. Nodes share the tasks as usual, but the
/// coordinator's delegate plans the job and writes its outputs (Jobs.md, Processes that work together).
public protocol SingleJobDelegate: Sendable {
    /// Makes the plan. May block.
    ///
    /// - Parameter isWanted: returns false once the node shuts down.
    /// - Throws: if the job ends before any task runs. The command has then handled that outcome.
    func plan(fingerprint: String, isWanted: @escaping @Sendable () -> Bool) throws -> JobContent

    /// Reports that a task has ended on this node.
    func taskEnded(_ number: Int, _ outcome: TaskPool.Outcome)

    /// Writes the outputs from the stored task results and ends the job, without notifying the nodes.
    func finish(_ job: RenderPlan)
}

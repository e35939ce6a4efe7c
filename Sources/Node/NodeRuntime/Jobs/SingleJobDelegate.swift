public import Engine
import Raster

/// A command that runs a node for one job of its own. The nodes share the tasks as ever; the command plans
/// the job and writes its outputs, at whichever node coordinates (Jobs.md, Processes that work together).
public protocol JobOwner: Sendable {
    /// Makes the plan. May block.
    ///
    /// - Parameter isWanted: false when the node ends.
    /// - Throws: when the job ends without a task; the command has seen to that end.
    func plan(fingerprint: String, isWanted: @escaping @Sendable () -> Bool) throws -> JobContent

    /// A task ended on this node.
    func taskEnded(_ number: Int, _ outcome: TaskPool.Outcome)

    /// Writes the outputs of the results in the store, and ends the job. The nodes hear no more of it.
    func finish(_ job: RenderPlan)
}

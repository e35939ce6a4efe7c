/// Reports the progress of planning a job, as a count of scenes or files.
public struct PlanningProgress: Codable, Hashable, Sendable, CustomStringConvertible {
    /// The steps of planning, in order.
    public enum Step: Codable, Sendable { case finding, opening, checking }

    public let step: Step
    public let done: Int
    public let total: Int

    public var description: String {
        switch step {
        case .finding: "found \(done) of \(total) scenes"
        case .opening: "opened \(done) of \(total) files"
        case .checking: "checked \(done) of \(total) scenes"
        }
    }
}

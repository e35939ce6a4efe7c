/// Counts the jobs of a job table by state. The counts are updated incrementally, so reading them is cheap.
public struct JobCounts: Equatable, Sendable {
    /// Jobs by their state, without deleted ones.
    public private(set) var running = 0
    public private(set) var complete = 0
    public private(set) var partial = 0
    public private(set) var failed = 0
    public private(set) var cancelled = 0
    /// Running jobs by what they wait for: `turn` (admission or slots), `room` (disk space), `memory`,
    /// `input`, `engine` or `plan`.
    public private(set) var waiting: [String: Int] = [:]
    /// The number of running jobs of each user who has any.
    private(set) var runningByOwner: [String: Int] = [:]
    /// The number of ended jobs with outputs, by their list of replica nodes.
    public private(set) var jobsByReplicaNodes: [[NodeID]: Int] = [:]

    /// Adds a header to the counts if `change` is 1, and removes it if `change` is -1.
    mutating func add(_ header: JobHeader, _ change: Int) {
        guard !header.isDeleted else { return }
        guard !header.isLive else {
            running += change
            let owned = runningByOwner[header.owner, default: 0] + change
            runningByOwner[header.owner] = owned == 0 ? nil : owned
            if let cause = Self.wait(of: header.termState) { waiting[cause, default: 0] += change }
            return
        }
        switch header.state.outcome {
        case .complete: complete += header.origin?.kind == .partition ? 0 : change
        case .partial(_, .some): partial += change
        case .partial: failed += change
        case .cancelled, .running: cancelled += change
        }
        guard header.state.outcome.outputs != nil else { return }
        let count = jobsByReplicaNodes[header.outputReplicas, default: 0] + change
        jobsByReplicaNodes[header.outputReplicas] = count == 0 ? nil : count
    }

    private static let causes: [JobReason.Code: String] = [
        .noMemory: "memory", .waitingForMemory: "memory", .waitingForRead: "input", .waitingForTurn: "turn",
        .waitingForConnection: "input", .waitingForLink: "input",
    ]

    private static func wait(of termState: TermState) -> String? {
        if let cause = causes[termState.reason.code] { return cause }
        return switch termState.phase {
        case .accepted: "turn"
        case .waitingForRoom: "room"
        case .waitingForInput: "input"
        case .waitingForEngine: "engine"
        case .waitingForPlan: "plan"
        case .planning: termState.reason.code.isWait ? "input" : nil
        case .running, .assembling, .ended: nil
        }
    }
}

/// How the jobs of a book stand, counted as they change: a look at it costs the same for any number of jobs.
public struct JobCounts: Equatable, Sendable {
    /// Jobs by their state, without deleted ones.
    public private(set) var running = 0
    public private(set) var complete = 0
    public private(set) var partial = 0
    public private(set) var failed = 0
    public private(set) var cancelled = 0
    /// Running jobs by what they wait for: `turn`, `room`, `memory`, `input`, `engine` or `plan`.
    public private(set) var waiting: [String: Int] = [:]
    /// Ended jobs with outputs, by the nodes that hold these.
    private var holders: [[NodeID]: Int] = [:]

    /// Counts a header, or with -1 takes it out again.
    mutating func add(_ header: JobHeader, _ change: Int) {
        guard !header.isDeleted else { return }
        guard !header.isLive else {
            running += change
            if let cause = Self.wait(of: header.reign) { waiting[cause, default: 0] += change }
            return
        }
        switch header.state.manifest {
        case .complete: complete += header.sheet?.isPartition == true ? 0 : change
        case .partial(_, .some): partial += change
        case .partial: failed += change
        case .cancelled, .running: cancelled += change
        }
        guard header.state.manifest.outputs != nil else { return }
        let count = holders[header.outputHolders, default: 0] + change
        holders[header.outputHolders] = count == 0 ? nil : count
    }

    private static let causes: [JobReason.Code: String] = [
        .noMemory: "memory", .waitingForMemory: "memory", .waitingForRead: "input", .waitingForTurn: "turn",
    ]

    private static func wait(of reign: Reign) -> String? {
        if let cause = causes[reign.reason.code] { return cause }
        return switch reign.phase {
        case .accepted: "turn"
        case .waitingForRoom: "room"
        case .waitingForInput: "input"
        case .waitingForEngine: "engine"
        case .waitingForPlan: "plan"
        case .planning: reign.reason.code.isWait ? "input" : nil
        case .running, .assembling, .ended: nil
        }
    }

    /// How many mosaics have no copy, one copy, and more on nodes that may answer. Each sheet counts.
    public func mosaicsByCopies(in view: PeerView) -> [Int] {
        var counts = [0, 0, 0]
        for (nodes, count) in holders { counts[min(2, nodes.count(where: view.mayAnswer))] += count }
        return counts
    }
}

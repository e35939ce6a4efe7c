public import API
public import Cluster

/// How a job stands.
public enum JobState: String, Codable, Sendable {
    case running
    case complete
    /// It ended, and its outputs lack some tasks.
    case partial
    /// It ended without outputs.
    case failed
    case cancelled
}

/// A job as the asked node sees it.
public struct JobView: Equatable, Sendable {
    /// The protocol's word, for this module alone.
    let header: JobHeader

    init(_ header: JobHeader) { self.header = header }

    public var id: JobID { header.id }
    /// For people.
    public var title: String { header.title }
    /// The name of the token that submitted it; nil without one.
    public var owner: String? { header.owner.isEmpty ? nil : header.owner }
    /// How it stands.
    public var state: JobState { header.jobState }
    /// What happens now.
    public var phase: JobPhase { header.reign.phase }
    /// Why the job stands so, or what it waits for, as a sentence; empty when all is well.
    public var reason: String { header.reason.text }
    /// The code and the values of that.
    public var cause: CauseReport? { CauseReport(header.reason) }
    /// From 1; each resume begins the next.
    public var run: UInt32 { header.state.run.number }
    /// The node that coordinates it.
    public var coordinator: NodeID { header.term.node }
    /// Nodes that have the job's record besides the coordinator.
    public var keepers: [NodeID] { header.reign.keepers }
    /// Nodes that hold the outputs.
    public var holders: [NodeID] { outputs == nil ? [] : header.outputHolders }
    /// Nodes that may have the plan, the likeliest first.
    var planHolders: [NodeID] {
        header.outputHolders + ([coordinator] + keepers).filter { !header.outputHolders.contains($0) }
    }
    /// The share of its sheets that have ended, while it waits for them; nil for other jobs.
    public var sheetShare: Double? {
        header.waitsForSheets ? header.reign.sheets.map { Double($0.ended) / Double($0.count) } : nil
    }
    /// Names the outputs by their content; nil while there are none.
    public var outputs: Digest? { header.state.manifest.outputs }

    /// Why there are no outputs, and what to do; for a job that has none.
    public var lackOfOutputs: String {
        state == .running
            ? "job \(id) has no outputs yet; wait for it to complete"
            : "job \(id) is \(state.rawValue) and has no outputs; to continue it, run arbutus resume \(id)"
    }
}

extension JobHeader {
    /// The header in a user's words.
    var jobState: JobState {
        // A partial result of an earlier term does not end the run.
        if isLive { return .running }
        return switch state.manifest {
        case .running: .running
        case .cancelled: .cancelled
        case .complete: .complete
        case .partial(_, let outputs): outputs == nil ? .failed : .partial
        }
    }
}

extension CauseReport {
    /// Nil when all is well.
    init?(_ reason: JobReason) {
        guard !reason.isEmpty else { return nil }
        self.init(
            code: reason.code.rawValue, count: reason.tally?.count, total: reason.tally?.total,
            nodes: reason.nodes.isEmpty ? nil : reason.nodes.map { "\($0)" }, file: reason.file)
    }
}

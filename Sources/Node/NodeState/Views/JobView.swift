public import API
public import Cluster

/// The state of a job as users see it.
public enum JobState: String, Codable, Sendable {
    case running
    case complete
    /// The job ended, and its outputs lack some tasks.
    case partial
    /// The job ended without outputs.
    case failed
    case cancelled
}

/// A read-only view of a job, as known to the queried node.
public struct JobView: Equatable, Sendable {
    /// The cluster protocol's record of the job.
    package let header: JobHeader

    package init(_ header: JobHeader) { self.header = header }

    public var id: JobID { header.id }
    /// The title that is shown to users.
    public var title: String { header.title }
    /// The name of the token that submitted it; nil without one.
    public var owner: String? { header.owner.isEmpty ? nil : header.owner }
    /// Whether the job is running, or how it ended.
    public var state: JobState { header.jobState }
    /// The current phase, such as planning or assembling.
    public var phase: JobPhase { header.termState.phase }
    /// A message that explains the job's state or what it waits for. It is empty if all is well.
    public var reason: String { header.reason.text }
    /// The machine-readable form of `reason`.
    public var cause: CauseReport? { CauseReport(header.reason) }
    /// The number of the run, which starts at 1 and increases with each resume.
    public var run: UInt32 { header.state.run.number }
    /// The node that coordinates it.
    public var coordinator: NodeID { header.term.node }
    /// Nodes that have the job's record besides the coordinator.
    public var recordReplicas: [NodeID] { header.termState.recordReplicas }
    /// Nodes that hold the outputs.
    public var outputReplicas: [NodeID] { outputs == nil ? [] : header.outputReplicas }
    /// Nodes that may have the plan, the likeliest first.
    package var planProviders: [NodeID] {
        header.outputReplicas
            + ([coordinator] + recordReplicas).filter { !header.outputReplicas.contains($0) }
    }
    /// The fraction of the job's sheets that have ended, or nil unless the job is waiting for sheets.
    public var sheetFraction: Double? {
        header.waitsForSheets ? header.termState.sheets.map { Double($0.ended) / Double($0.count) } : nil
    }
    /// The digest that identifies the outputs, or nil while there are none.
    public var outputs: Digest? { header.state.outcome.outputs }

    /// The error message for a job without outputs, which says why there are none and what to do.
    public var lackOfOutputs: String {
        state == .running
            ? "job \(id) has no outputs yet; wait for it to complete"
            : "job \(id) is \(state.rawValue) and has no outputs; to continue it, run arbutus resume \(id)"
    }
}

extension JobHeader {
    /// The state of the job as users see it.
    package var jobState: JobState {
        // A partial result from an earlier coordinator does not end the run.
        if isLive { return .running }
        return switch state.outcome {
        case .running: .running
        case .cancelled: .cancelled
        case .complete: .complete
        case .partial(_, let outputs): outputs == nil ? .failed : .partial
        }
    }
}

extension CauseReport {
    /// Returns nil for an empty reason.
    init?(_ reason: JobReason) {
        guard !reason.isEmpty else { return nil }
        self.init(
            code: reason.code.rawValue, count: reason.tally?.count, total: reason.tally?.total,
            nodes: reason.nodes.isEmpty ? nil : reason.nodes.map { "\($0)" }, file: reason.file)
    }
}

public import Cluster
import SwiftProtobuf

#if canImport(FoundationEssentials)
    internal import FoundationEssentials
#else
    internal import Foundation
#endif

/// A user's command that one node forwards to another. The reply is data or an error message.
public enum PeerInstruction: Hashable, Sendable {
    /// Hand over all work and leave the cluster, or cancel that drain.
    case drain(DrainOrder)
    /// List the tasks of the job that the node rendered.
    case made(JobID)
    /// Render a task again, bypassing stored results, and return its digest.
    case render(JobID, plan: Digest, TaskID)
    /// Verify and repair the replica of a job's outputs, and report its state.
    case check(JobID)
}

extension ProtoInstruction {
    init(_ instruction: PeerInstruction) {
        self.init()
        does =
            switch instruction {
            case .drain(.begin(let forced)): .drain(forced)
            case .drain(.cancel): .stay(true)
            case .made(let job): .made(Data(job))
            case .check(let job): .check(Data(job))
            case .render(let job, let plan, let task):
                .render(
                    .with {
                        $0.job = Data(job)
                        $0.plan = Data(plan)
                        $0.task = UInt32(clamping: task.index)
                    })
            }
    }

    /// Decodes and validates the instruction.
    func instruction() throws(WireError) -> PeerInstruction {
        switch try Field.requiredCase(does, "instruction") {
        case .drain(let forced): return .drain(.begin(forced: forced))
        case .stay: return .drain(.cancel)
        case .made(let job): return .made(try Field.job(job, "made"))
        case .check(let job): return .check(try Field.job(job, "check"))
        case .render(let rendering):
            return .render(
                try Field.job(rendering.job, "render.job"),
                plan: try Field.digest(rendering.plan, "render.plan"),
                try Field.task(rendering.task, "render.task"))
        }
    }
}

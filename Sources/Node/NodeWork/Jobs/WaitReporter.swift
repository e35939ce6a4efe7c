import Cluster
import Foundation
import Platform
import Threads

/// Tells the protocol when the work on a job is blocked, or crashes a child process.
struct WaitReporter: Sendable {
    let resources: NodeResources
    let registry: JobRegistry
    let records: JobRecordWriter
    let post: @Sendable (JobEvent) -> Void

    /// Waits for pending journal writes, so that a restart after a crash knows which phase was running.
    func awaitJournal(of job: JobID) { records.queue(of: job).sync {} }

    /// Runs a phase of a job, and reports its waits.
    func observed<Value>(_ job: JobID, _ run: RunID, _ body: () throws -> Value) rethrows -> Value {
        awaitJournal(of: job)
        return try Waits.observing(
            job: registry[job]?.stop,
            { [self] in post(.planWaits(job, run, reason: reason(for: $0))) }, during: body)
    }

    /// Converts a wait to the reason that users see. The reason is empty if `wait` is nil.
    func reason(for wait: Wait?) -> JobReason {
        guard let wait else { return .none }
        return switch wait {
        case .read:
            JobReason(
                "\(wait) by node \(resources.localID)", code: .waitingForRead, nodes: [resources.localID])
        case .retry, .function, .turn: JobReason("\(wait)", code: .waitingForRead, nodes: [resources.localID])
        case .connection: JobReason("\(wait)", code: .waitingForConnection)
        case .memory(let bytes, let purpose):
            JobReason(
                "waiting for memory on node \(resources.localID): \(purpose) needs "
                    + "\(bytes / 1_000_000 + 1) MB more, and other work is using the limit of "
                    + "\(resources.limits.memory / 1_000_000) MB",
                code: .waitingForMemory, nodes: [resources.localID])
        }
    }

    /// Fails a job whose child process has died. A machine that is going down may kill the child first, so
    /// the node has to outlive it for a moment.
    func report(_ death: ChildDeath, while work: String, as event: @escaping @Sendable (String) -> JobEvent) {
        let reason =
            "nodes died while \(work), and a separate process then crashed too (\(death)); look for a "
            + "damaged or very large input. To try the job without a cluster, use: arbutus run"
        resources.clock.after(.seconds(2)) { [self] in
            if !registry.isClosing.isSet { post(event(reason)) }
        }
    }
}

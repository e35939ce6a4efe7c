import Cluster
import Foundation
import Platform
import Synchronization
import Threads

/// Reports to the cluster protocol when planning or assembly is blocked, or crashes a child process.
extension JobShell {
    /// The plans of the jobs that have not ended.
    var livePlans: [JobID: Digest] {
        let jobs = state.withLock { Array($0.keys) }
        return formerPlans.withLock { plans in jobs.reduce(into: [:]) { $0[$1] = plans[$1] } }
    }

    /// Runs a phase of a job, and reports its waits.
    func observed<Value>(_ job: JobID, _ run: RunID, _ body: () throws -> Value) rethrows -> Value {
        // Wait for pending journal writes, so that a restart after a crash knows which phase was running.
        disk(of: job).sync {}
        return try Waits.observing(
            job: state.withLock { $0[job]?.stop },
            { [self] in postEvent(.planWaits(job, run, reason: reason(for: $0))) }, during: body)
    }

    /// Converts a wait to the reason that users see. The reason is empty if `wait` is nil.
    func reason(for wait: Wait?) -> JobReason {
        switch wait {
        case nil: .none
        case .read(let source):
            JobReason(
                "waiting for \(source), which does not answer a read by node \(dependencies.localID)",
                code: .waitingForRead, nodes: [dependencies.localID])
        case .memory(let bytes, let purpose):
            JobReason(
                "waiting for memory on node \(dependencies.localID): \(purpose) needs "
                    + "\(bytes / 1_000_000 + 1) MB more, and other work is using the limit of "
                    + "\(dependencies.limits.memory / 1_000_000) MB",
                code: .waitingForMemory, nodes: [dependencies.localID])
        }
    }

    /// Fails a job whose child process has died. A machine that is going down may kill the child first, so
    /// the node has to outlive it for a moment.
    func report(_ death: ChildDeath, while work: String, as event: @escaping @Sendable (String) -> JobEvent) {
        let reason =
            "two nodes died while \(work), and a separate process then crashed too (\(death)); look for a "
            + "damaged or very large input. To try the job without a cluster, use: arbutus run"
        DispatchQueue.global().asyncAfter(deadline: .now() + 2) { [self] in
            if !isClosing.isSet { postEvent(event(reason)) }
        }
    }
}

import Cluster
import Engine
import Foundation
import Synchronization
import Threads

// Tells the protocol when planning or assembly waits, and when it kills a child process.

extension JobShell {
    /// The plans of the jobs that have not ended.
    var livePlans: [JobID: Digest] {
        let jobs = state.withLock { Array($0.keys) }
        return formerPlans.withLock { plans in jobs.reduce(into: [:]) { $0[$1] = plans[$1] } }
    }

    /// Runs a phase of a job, and reports its waits.
    func observed<Value>(_ job: JobID, _ run: RunID, _ body: () throws -> Value) rethrows -> Value {
        // If the phase kills this process, the next one has to find it named in the journal.
        disk(of: job).sync {}
        return try Waits.observing(
            job: state.withLock { $0[job]?.stop },
            { [self] in answer(.planWaits(job, run, reason: reason(for: $0))) }, during: body)
    }

    /// Returns an empty reason for nil.
    func reason(for wait: Wait?) -> JobReason {
        switch wait {
        case nil: .none
        case .read(let source):
            JobReason(
                "waiting for \(source), which does not answer a read of node \(parts.own)",
                code: .waitingForRead, nodes: [parts.own])
        case .memory(let bytes, let purpose):
            JobReason(
                "waiting for memory on node \(parts.own): \(purpose) needs \(bytes / 1_000_000 + 1) MB more, "
                    + "and other work is using the limit of \(parts.limits.memory / 1_000_000) MB",
                code: .waitingForMemory, nodes: [parts.own])
        }
    }

    /// Fails a job whose child process has died. A machine that is going down may kill the child first, so
    /// the node has to outlive it for a moment.
    func report(_ death: ChildDeath, while work: String, as event: @escaping @Sendable (String) -> JobEvent) {
        let reason =
            "two nodes died while \(work), and then so did a separate process (\(death)); "
            + "look for a damaged or very large input, and try the job with arbutus run"
        DispatchQueue.global().asyncAfter(deadline: .now() + 2) { [self] in
            if !isClosing.isSet { answer(event(reason)) }
        }
    }
}

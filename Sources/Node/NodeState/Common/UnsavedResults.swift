package import Cluster
import Synchronization

/// Collects the digests of results for one write to the journal, because a transaction for each costs more
/// than a small task's transfer. Nothing waits for them: after a crash, the nodes with the results report
/// them again.
package final class UnsavedResults: Sendable {
    /// A digest is written after this many seconds, or with the next header of its job.
    package static let maxSeconds = 1.0

    private let results = Mutex<[JobID: [Digest: [TaskResult]]]>([:])

    package init() {}

    package var jobs: [JobID] { results.withLock { Array($0.keys) } }

    /// Returns whether these are the job's only unsaved results, so that a write must be scheduled.
    package func add(_ new: [TaskResult], of job: JobID, plan: Digest) -> Bool {
        results.withLock { results in
            defer { results[job, default: [:]][plan, default: []] += new }
            return results[job] == nil
        }
    }

    /// Removes and returns a job's results, by plan.
    package func take(_ job: JobID) -> [Digest: [TaskResult]] {
        results.withLock { $0.removeValue(forKey: job) } ?? [:]
    }
}

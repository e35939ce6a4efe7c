package import Cluster
import Foundation
package import Journals
package import Logging
package import NodeDisk
import NodeState
import Synchronization
package import Threads

/// Records which tasks this node computed, so that `verify` can recompute them on other nodes. Entries reach
/// the journal within a second, and a crash only leaves some tasks unattributed.
package final class ComputedTaskLog: Sendable {
    private struct ComputedTasks {
        var plan: Digest
        var tasks = TaskSet()
    }

    private struct State {
        /// The entries that are not in the journal yet.
        var changed: [JobID: ComputedTasks] = [:]
        var isWriteScheduled = false
    }

    private let journal: Journal
    private let disks: DiskMonitor
    private let clock: NodeClock
    private let logger: Logger
    private let queue = WorkQueue("task log writes")
    private let state = Mutex(State())

    package init(journal: Journal, disks: DiskMonitor, clock: NodeClock, logger: Logger) {
        self.journal = journal
        self.disks = disks
        self.clock = clock
        self.logger = logger
    }

    /// Records a finished task, and ignores all other events.
    package func note(_ event: JobEvent) {
        guard case .finished(let job, let plan, let result) = event else { return }
        queue.async { [self] in
            state.withLock { state in
                var entry = computedTasks(job, state) ?? ComputedTasks(plan: plan)
                if entry.plan != plan { entry = ComputedTasks(plan: plan) }
                entry.tasks.insert(result.task)
                state.changed[job] = entry
                guard !state.isWriteScheduled else { return }
                state.isWriteScheduled = true
                clock.after(.seconds(1), on: queue) { self.write() }
            }
        }
    }

    /// Returns the tasks of the job's latest plan that this node computed.
    package func tasks(of job: JobID) -> TaskSet {
        queue.sync { state.withLock { computedTasks(job, $0)?.tasks ?? TaskSet() } }
    }

    package func forget(_ job: JobID) {
        queue.async { [self] in
            state.withLock { $0.changed[job] = nil }
            do { try journal.removeValue(Self.name(job)) } catch { logger.warning("\(error)") }
        }
    }

    /// Writes the pending entries to the journal.
    package func flush() { queue.sync { write() } }

    private func computedTasks(_ job: JobID, _ state: State) -> ComputedTasks? {
        if let computed = state.changed[job] { return computed }
        do {
            guard let bytes = try journal.value(Self.name(job)), bytes.count >= 32,
                let tasks = TaskSet(decoding: Array(bytes[32...]), count: JobPlan.maxTasks)
            else { return nil }
            return ComputedTasks(plan: Digest(bytes: Array(bytes[..<32])), tasks: tasks)
        } catch {
            logger.warning("\(error)")
            return nil
        }
    }

    private func write() {
        state.withLock { state in
            state.isWriteScheduled = false
            for (job, computed) in state.changed {
                do {
                    try journal.setValue(Self.name(job), computed.plan.bytes + computed.tasks.encoded)
                    state.changed[job] = nil
                } catch {
                    if !disks.noteJournalFailure(error) {
                        logger.warning("cannot record which nodes computed the tasks of job \(job): \(error)")
                    }
                }
            }
        }
    }

    /// Returns the journal key of a job's entry, which holds the plan's 32-byte digest and then the tasks.
    static func name(_ job: JobID) -> String { "made-\(job)" }
}

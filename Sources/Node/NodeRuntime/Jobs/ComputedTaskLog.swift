import Cluster
import Foundation
import Journals
import Logging
import Synchronization

/// Which tasks of a job ended on this node's workers: `verify` has them made again elsewhere. In the journal,
/// at most a second late; what a crash loses is a task of which nobody knows the maker.
final class MadeLog: Sendable {
    private struct Made {
        var plan: Digest
        var tasks = TaskSet()
    }

    private struct State {
        var made: [JobID: Made] = [:]
        var changed: Set<JobID> = []
        var isDue = false
    }

    private let journal: Journal
    private let room: RoomWatch
    private let logger: Logger
    private let queue = DispatchQueue(label: "arbutus made")
    private let state = Mutex(State())

    init(journal: Journal, room: RoomWatch, logger: Logger) {
        (self.journal, self.room, self.logger) = (journal, room, logger)
    }

    /// The shell told the protocol something.
    func note(_ event: JobEvent) {
        guard case .finished(let job, let plan, let result) = event else { return }
        queue.async { [self] in
            state.withLock { state in
                var now = known(job, state) ?? Made(plan: plan)
                if now.plan != plan { now = Made(plan: plan) }
                now.tasks.insert(result.task)
                state.made[job] = now
                state.changed.insert(job)
                guard !state.isDue else { return }
                state.isDue = true
                queue.asyncAfter(deadline: .now() + 1) { self.write() }
            }
        }
    }

    /// The tasks of the job's last plan here.
    func tasks(of job: JobID) -> TaskSet {
        queue.sync { state.withLock { known(job, $0)?.tasks ?? TaskSet() } }
    }

    /// The job was deleted.
    func forget(_ job: JobID) {
        queue.async { [self] in
            state.withLock { state in
                state.made[job] = nil
                state.changed.remove(job)
            }
            do { try journal.removeValue(Self.name(job)) } catch { logger.warning("\(error)") }
        }
    }

    /// Writes what is not in the journal yet.
    func flush() { queue.sync { write() } }

    private func known(_ job: JobID, _ state: State) -> Made? {
        if let made = state.made[job] { return made }
        do {
            guard let bytes = try journal.value(Self.name(job)), bytes.count >= 32,
                let tasks = TaskSet(decoding: Array(bytes[32...]), count: JobPlan.maxTasks)
            else { return nil }
            return Made(plan: Digest(bytes: Array(bytes[..<32])), tasks: tasks)
        } catch {
            logger.warning("\(error)")
            return nil
        }
    }

    private func write() {
        state.withLock { state in
            state.isDue = false
            for job in state.changed.sorted() {
                guard let made = state.made[job] else { continue }
                do {
                    try journal.setValue(Self.name(job), made.plan.bytes + made.tasks.encoded)
                } catch {
                    if !room.explains(error) {
                        logger.warning("cannot record which nodes computed the tasks of job \(job): \(error)")
                    }
                }
            }
            state.changed = []
            // Those of ended jobs are read again when somebody asks.
            if state.made.count > 64 { state.made = [:] }
        }
    }

    static func name(_ job: JobID) -> String { "made-\(job)" }
}

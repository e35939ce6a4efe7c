import Blobs
package import Cluster
import NodeState

/// Records the running tasks on disk, so that after a crash the node knows which tasks may have caused it
/// (Stealing.md, Failures).
package struct TaskCrashLog: Sendable {
    /// Identifies a task, and gives the name of its marker file.
    package struct Name: Hashable {
        let job: JobID
        let plan: Digest
        let task: TaskID

        var text: String { "\(job)-\(plan.hash)-\(task.index)" }

        package init(_ job: JobID, _ plan: Digest, _ task: TaskID) {
            self.job = job
            self.plan = plan
            self.task = task
        }

        /// Parses a file name, or returns nil for an unrelated file.
        init?(_ text: String) {
            let parts = text.split(separator: "-", omittingEmptySubsequences: false)
            guard parts.count == 3, let job = JobID(String(parts[0])),
                let plan = ContentHash(hexadecimal: String(parts[1])), let task = Int(parts[2]),
                (0..<JobPlan.maxTasks).contains(task)
            else { return nil }
            self.init(job, Digest(plan), TaskID(task))
        }
    }

    /// The number of crashes during each task of one plan.
    package struct Crashes: Equatable {
        package let job: JobID
        package let plan: Digest
        package var tasks: [TaskID: Int]
    }

    private let running: MarkerFolder
    private let deaths: MarkerFolder

    package init(folder: String) {
        running = MarkerFolder("\(folder)/at-work")
        deaths = MarkerFolder("\(folder)/died")
    }

    /// Marks a task as running.
    package func begin(_ name: Name) { running.mark(name.text) }

    /// Removes a task's marker, whatever its outcome.
    package func end(_ name: Name) { running.remove(name.text) }

    /// Counts each marker left from before this start as a crash, and returns all crashes by job and plan.
    package func count() -> [Crashes] {
        for name in running.files.compactMap({ Name($0.name) }) {
            deaths.mark(name.text, adding: 1)
            end(name)
        }
        var crashes: [Crashes] = []
        for file in deaths.files.sorted(by: { $0.name < $1.name }) where file.count > 0 {
            guard let name = Name(file.name) else { continue }
            if crashes.last?.job != name.job || crashes.last?.plan != name.plan {
                crashes.append(Crashes(job: name.job, plan: name.plan, tasks: [:]))
            }
            crashes[crashes.count - 1].tasks[name.task] = file.count
        }
        return crashes
    }

    /// Removes the crash counts of an ended job.
    package func forget(_ job: JobID) {
        for file in deaths.files where Name(file.name)?.job == job { deaths.remove(file.name) }
    }
}

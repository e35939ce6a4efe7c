import Blobs
package import Cluster
import Foundation
import NodeState

/// Records the running tasks on disk, so that after a crash the node knows which tasks may have caused it
/// (Stealing.md, Failures). A running task has an empty marker file, and each crash adds a byte to another.
///
/// The files are not synced: the page cache survives a crash, and a power cut is not a task's fault.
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

    private let runningFolder: String
    private let crashFolder: String

    package init(folder: String) throws {
        runningFolder = "\(folder)/at-work"
        crashFolder = "\(folder)/died"
        for path in [runningFolder, crashFolder] {
            do {
                try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
            } catch {
                throw RuntimeError(
                    "cannot create the folder \(path): \(error.localizedDescription); check the "
                        + "disk of the data folder")
            }
        }
    }

    /// Marks a task as running. The task proceeds even if the marker cannot be written.
    package func begin(_ name: Name) {
        let file = open("\(runningFolder)/\(name.text)", O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        if file >= 0 { close(file) }
    }

    /// Removes a task's marker, whatever its outcome.
    package func end(_ name: Name) { unlink("\(runningFolder)/\(name.text)") }

    /// Counts each marker left from before this start as a crash, and returns all crashes by job and plan.
    package func count() -> [Crashes] {
        for name in names(in: runningFolder) {
            let file = open("\(crashFolder)/\(name.text)", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
            if file >= 0 {
                var mark: UInt8 = 1
                write(file, &mark, 1)
                close(file)
            }
            end(name)
        }
        var crashes: [Crashes] = []
        for name in names(in: crashFolder) {
            var info = stat()
            guard stat("\(crashFolder)/\(name.text)", &info) == 0, info.st_size > 0 else { continue }
            let crashCount = Int(info.st_size)
            if let index = crashes.firstIndex(where: { $0.job == name.job && $0.plan == name.plan }) {
                crashes[index].tasks[name.task] = crashCount
            } else {
                crashes.append(Crashes(job: name.job, plan: name.plan, tasks: [name.task: crashCount]))
            }
        }
        return crashes
    }

    /// Removes the crash counts of an ended job.
    package func forget(_ job: JobID) {
        for name in names(in: crashFolder) where name.job == job { unlink("\(crashFolder)/\(name.text)") }
    }

    private func names(in folder: String) -> [Name] {
        guard let found = try? FileManager.default.contentsOfDirectory(atPath: folder)
        else { return [] }
        return found.sorted().compactMap(Name.init)
    }
}

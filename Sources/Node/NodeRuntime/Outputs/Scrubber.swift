import API
import Blobs
import Cluster
import Foundation
import Journals
import Logging
import NodeDisk
import NodeState
import Synchronization
import Threads
import Transfers

/// Schedules integrity checks of this node's mosaics. They run slowly in the background, and immediately on
/// request or when damage is suspected (Jobs.md, Damaged copies).
final class Scrubber: Sendable {
    /// The totals of all checks since the node started.
    struct Findings {
        var bytes = 0
        var repaired = 0
        var unrepaired = 0
    }

    private struct State {
        var isStopped = false
        /// Jobs whose check somebody has asked for, and that have no result yet.
        var requested: Set<JobID> = []
        var results: [JobID: (copy: CheckedCopy, at: ContinuousClock.Instant)] = [:]
        var findings = Findings()
    }

    /// The read rate of background checks, in bytes per second.
    private static let rate = 10e6
    /// The initial delay lets the node find other replica nodes before it repairs anything.
    private static let firstPause = Duration.seconds(10)
    /// The pause between rounds is nine times the last round's duration, and at least this long.
    private static let shortestPause = Duration.seconds(600)
    /// A result is kept this long for the requester to collect.
    private static let resultLife = Duration.seconds(3)
    /// The journal key for the job at which a round resumes after a restart.
    private static let cursor = "checked"

    private let shell: JobShell
    private let header: @Sendable (JobID) -> JobHeader?
    private let state = Monitor(State())
    private let urgent = TransferQueue(atOnce: 1)
    private let running = DispatchGroup()

    /// - Parameter header: looks a job up; may block.
    init(_ shell: JobShell, header: @escaping @Sendable (JobID) -> JobHeader?) {
        (self.shell, self.header) = (shell, header)
    }

    var findings: Findings { state.withLock { $0.findings } }

    /// Returns the result of a check that has just ended. Otherwise it ensures that one runs, for polling.
    func status(of job: JobID) -> CheckedCopy {
        let (result, isNew) = state.withLock { state -> (CheckedCopy?, Bool) in
            state.results = state.results.filter { .now - $0.value.at < Self.resultLife }
            if let result = state.results.removeValue(forKey: job) { return (result.copy, false) }
            return (nil, state.requested.insert(job).inserted)
        }
        if isNew {
            urgent.add { [self] in
                running.enter()
                defer { running.leave() }
                let copy = check(job, isThrottled: false)
                state.withLock { state in
                    state.requested.remove(job)
                    state.results[job] = (copy, .now)
                }
            }
        }
        return result ?? CheckedCopy(node: "\(shell.dependencies.localID)", .checking)
    }

    /// Begins the rounds in the background.
    func start() {
        running.enter()
        let thread = Thread { [self] in
            // On Linux 0 is the calling thread.
            _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 10)
            var pause = Self.firstPause
            while shouldContinue(after: pause) {
                let took = ContinuousClock().measure { round() }
                pause = max(Self.shortestPause, took * 9)
            }
            running.leave()
        }
        thread.name = "arbutus checks"
        thread.stackSize = 4 << 20
        thread.start()
    }

    /// Cancels the running checks and prevents new ones.
    func stop() { state.change { $0.isStopped = true } }

    /// Waits, after `stop`, for the running checks to end. It gives up if one hangs on a disk.
    func shutDown() {
        urgent.close()
        _ = running.wait(timeout: .now() + 5)
    }

    /// Runs one round: a quick search for missing files in all mosaics, and then a full read of each.
    func round() {
        let (store, journal) = (shell.dependencies.outputs, shell.dependencies.journal)
        let owned = store.references().sorted { $0.key < $1.key }
        for (job, digests) in owned
        where shouldContinue(after: .zero) && digests.contains(where: { store.manifest($0) == nil }) {
            _ = check(job, isThrottled: true)
        }
        // Without a saved cursor, a round begins with the first job.
        let last = (try? journal.value(Self.cursor)).flatMap { JobID(bytes: $0) }
        let begin = last.flatMap { last in owned.firstIndex { $0.key > last } } ?? 0
        var cursorSaved = ContinuousClock.now
        for (job, _) in owned[begin...] + owned[..<begin] {
            _ = check(job, isThrottled: true)
            guard shouldContinue(after: .milliseconds(10)) else { return }
            guard .now - cursorSaved > .seconds(60) else { continue }
            cursorSaved = .now
            try? journal.setValue(Self.cursor, job.bytes)
        }
    }

    private func check(_ job: JobID, isThrottled: Bool) -> CheckedCopy {
        guard let header = header(job), let outputs = header.files?.outputs,
            shell.dependencies.outputs.hasReference(job, outputs.hash)
        else {
            return CheckedCopy(node: "\(shell.dependencies.localID)", .unchecked, reason: "it has no replica")
        }
        let copy = OutputRepair(shell: shell, header: header, outputs: outputs).run { bytes in
            state.withLock { $0.findings.bytes += bytes }
            guard shouldContinue(after: isThrottled ? .seconds(Double(bytes) / Self.rate) : .zero) else {
                throw RuntimeError("the node is stopping")
            }
        }
        state.withLock { state in
            if copy.state == .repaired { state.findings.repaired += 1 }
            if copy.state == .damaged { state.findings.unrepaired += 1 }
        }
        return copy
    }

    /// Sleeps for `span`, and returns false if the node shuts down meanwhile.
    private func shouldContinue(after span: Duration) -> Bool {
        guard span > .zero else { return !state.withLock { $0.isStopped } }
        return state.wait(atMost: span) { $0.isStopped ? true : nil } == nil
    }
}

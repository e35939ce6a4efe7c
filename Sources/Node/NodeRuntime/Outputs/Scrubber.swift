import API
import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Logging
import Synchronization
import Threads

/// Decides when this node reads its mosaics through: slowly in the background, and at once when somebody asks
/// or suspects damage (Jobs.md, Damaged copies).
final class Scrubber: Sendable {
    /// What the checks have done since the start.
    struct Findings {
        var bytes = 0
        var repaired = 0
        var unrepaired = 0
    }

    private struct State {
        var isOver = false
        /// Jobs whose check somebody has asked for, and that have no result yet.
        var asked: Set<JobID> = []
        var results: [JobID: (copy: CheckedCopy, at: ContinuousClock.Instant)] = [:]
        var findings = Findings()
    }

    /// The background reads so many bytes a second.
    private static let rate = 10e6
    /// Other holders have to be met before anything is repaired.
    private static let firstPause = Duration.seconds(10)
    /// Between two rounds lies nine times as long as the last one took, and at least this.
    private static let shortestPause = Duration.seconds(600)
    /// A result waits so long for the one who asked.
    private static let resultLife = Duration.seconds(3)
    /// The journal's name for the job at which the round goes on after a restart.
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

    /// The result of a check that has just ended. Otherwise one begins or goes on, and the caller asks again.
    func status(of job: JobID) -> CheckedCopy {
        let (result, isNew) = state.withLock { state -> (CheckedCopy?, Bool) in
            state.results = state.results.filter { .now - $0.value.at < Self.resultLife }
            if let result = state.results.removeValue(forKey: job) { return (result.copy, false) }
            return (nil, state.asked.insert(job).inserted)
        }
        if isNew {
            urgent.add { [self] in
                running.enter()
                defer { running.leave() }
                let copy = check(job, isSlow: false)
                state.withLock { state in
                    state.asked.remove(job)
                    state.results[job] = (copy, .now)
                }
            }
        }
        return result ?? CheckedCopy(node: "\(shell.parts.own)", .checking)
    }

    /// Begins the rounds in the background.
    func start() {
        running.enter()
        let thread = Thread { [self] in
            // On Linux 0 is the calling thread.
            _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 10)
            var pause = Self.firstPause
            while goesOn(after: pause) {
                let took = ContinuousClock().measure { round() }
                pause = max(Self.shortestPause, took * 9)
            }
            running.leave()
        }
        thread.name = "arbutus checks"
        thread.stackSize = 4 << 20
        thread.start()
    }

    /// No further check begins, and those that read end.
    func stop() { state.change { $0.isOver = true } }

    /// Returns after `stop` when no check runs any more, or one hangs on a disk that does not answer.
    func shutDown() {
        urgent.close()
        _ = running.wait(timeout: .now() + 5)
    }

    /// Looks for missing files in all mosaics, which is quick, and then reads each through.
    func round() {
        let (store, journal) = (shell.parts.outputs, shell.parts.journal)
        let owned = store.owned().sorted { $0.key < $1.key }
        for (job, all) in owned
        where goesOn(after: .zero) && all.contains(where: { store.manifest($0) == nil }) {
            _ = check(job, isSlow: true)
        }
        // Without its place, a round begins with the first job.
        let last = (try? journal.value(Self.cursor)).flatMap { JobID(bytes: $0) }
        let begin = last.flatMap { last in owned.firstIndex { $0.key > last } } ?? 0
        var noted = ContinuousClock.now
        for (job, _) in owned[begin...] + owned[..<begin] {
            _ = check(job, isSlow: true)
            guard goesOn(after: .milliseconds(10)) else { return }
            guard .now - noted > .seconds(60) else { continue }
            noted = .now
            try? journal.setValue(Self.cursor, job.bytes)
        }
    }

    private func check(_ job: JobID, isSlow: Bool) -> CheckedCopy {
        guard let header = header(job), let outputs = header.files?.outputs,
            shell.parts.outputs.owns(job, outputs.hash)
        else { return CheckedCopy(node: "\(shell.parts.own)", .unchecked, reason: "it has no copy") }
        let copy = OutputRepair(shell: shell, header: header, outputs: outputs).run { bytes in
            state.withLock { $0.findings.bytes += bytes }
            guard goesOn(after: isSlow ? .seconds(Double(bytes) / Self.rate) : .zero) else {
                throw RuntimeError("the node is stopping")
            }
        }
        state.withLock { state in
            if copy.state == .repaired { state.findings.repaired += 1 }
            if copy.state == .damaged { state.findings.unrepaired += 1 }
        }
        return copy
    }

    /// Waits; false when the node ends meanwhile.
    private func goesOn(after span: Duration) -> Bool {
        guard span > .zero else { return !state.withLock { $0.isOver } }
        return state.wait(atMost: span) { $0.isOver ? true : nil } == nil
    }
}

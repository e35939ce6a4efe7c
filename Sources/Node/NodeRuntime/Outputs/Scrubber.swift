import API
import Blobs
import Cluster
import Foundation
import Journals
import Logging
import NodeDisk
import NodeState
import NodeWork
import Synchronization
import Threads
import Transfers

/// Schedules integrity checks of this node's mosaics. They run slowly in the background, and immediately on
/// request or when damage is suspected (Replicas.md, Damaged copies).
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
        var results: [JobID: (copy: CheckedCopy, at: NodeClock.Instant)] = [:]
        /// The questions of other nodes that are being answered, by job and asker.
        var questions: [JobID: [NodeID: ReplicaQuestion]] = [:]
        /// Until when each replica that was read for such a question counts as intact.
        var verified: [Digest: NodeClock.Instant] = [:]
        /// The files in which a read has met damage, and whose check has not ended.
        var suspects: Set<ContentHash> = []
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
    /// A large replica takes longer to read than a round of `TrimQueue` lasts. Its questions are answered
    /// from one reading for ten times as long as that took, and at most for this long.
    private static let verificationLife = Duration.seconds(300)
    /// The journal key for the job at which a round resumes after a restart.
    private static let cursor = "checked"

    private let resources: NodeResources
    private let registry: JobRegistry
    private let contents: JobContents
    private let post: @Sendable (JobEvent) -> Void
    private let table: @Sendable () -> JobTable?
    private let state = Monitor(State())
    private let urgent = TransferQueue("replica checks", atOnce: 1)
    /// A draining node may ask about thousands of jobs, which must not delay a repair.
    private let confirmations = TransferQueue("replica confirmations", atOnce: 2)
    private let running = DispatchGroup()

    /// - Parameter table: returns the job table; may block.
    init(_ shell: JobShell, table: @escaping @Sendable () -> JobTable?) {
        resources = shell.resources
        registry = shell.registry
        contents = shell.contents
        post = shell.post
        self.table = table
        resources.outputs.onDamage { [weak self] in self?.suspect($0) }
    }

    var findings: Findings { state.withLock { $0.findings } }

    /// Returns the result of a check that has just ended. Otherwise it ensures that one runs, for polling.
    func status(of job: JobID) -> CheckedCopy {
        let (result, isNew) = state.withLock { state -> (CheckedCopy?, Bool) in
            state.results = state.results.filter { resources.clock.now - $0.value.at < Self.resultLife }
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
                    state.results[job] = (copy, resources.clock.now)
                }
            }
        }
        return result ?? CheckedCopy(node: "\(resources.localID)", .checking)
    }

    /// Checks and repairs the replicas with a file in which a read has met damage.
    private func suspect(_ file: ContentHash) {
        guard state.withLock({ $0.suspects.insert(file).inserted }) else { return }
        urgent.add { [self] in
            running.enter()
            defer { running.leave() }
            state.withLock { $0.verified = [:] }
            for job in resources.outputs.jobs(with: file) { _ = check(job, isThrottled: false) }
            state.withLock { _ = $0.suspects.remove(file) }
        }
    }

    /// Reads the local replica for a node that wants to rely on it, and tells the protocol if it is intact.
    func check(_ question: ReplicaQuestion, about job: JobID) {
        let (isNew, isVerified) = state.withLock { state in
            state.verified = state.verified.filter { resources.clock.now < $0.value }
            let isNew =
                state.questions[job, default: [:]].updateValue(question, forKey: question.asker) == nil
            guard case .trim = question.purpose else { return (isNew, false) }
            return (isNew, state.verified[question.name] != nil)
        }
        guard isNew else { return }
        confirmations.add { [self] in
            let store = resources.outputs
            var isIntact =
                isVerified && store.manifest(question.name.hash) != nil
                && store.hasReference(job, question.name.hash)
            if !isIntact {
                running.enter()
                defer { running.leave() }
                let began = resources.clock.now
                isIntact = [.whole, .repaired].contains(check(job, isThrottled: false).state)
                let now = resources.clock.now
                if isIntact, case .trim = question.purpose {
                    let life = min(Self.verificationLife, (now - began) * 10)
                    state.withLock { $0.verified[question.name] = now + life }
                }
            }
            let latest = state.withLock { state in
                defer { if state.questions[job]?.isEmpty == true { state.questions[job] = nil } }
                return state.questions[job]?.removeValue(forKey: question.asker)
            }
            guard isIntact, let latest, latest.name == question.name else { return }
            post(.outputsChecked(job, latest))
        }
    }

    /// Begins the rounds in the background.
    func start() {
        running.enter()
        let thread = Thread { [self] in
            // On Linux 0 is the calling thread.
            _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 10)
            var pause = Self.firstPause
            while shouldContinue(after: pause) {
                let began = resources.clock.now
                round()
                pause = max(Self.shortestPause, (resources.clock.now - began) * 9)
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
        confirmations.close()
        _ = running.wait(timeout: .now() + 5)
    }

    /// Runs one round: a quick search for missing files in all mosaics, and then a full read of each.
    func round() {
        let store = resources.outputs
        let journal = resources.journal
        let owned = store.references().sorted { $0.key < $1.key }
        for (job, digests) in owned
        where shouldContinue(after: .zero) && digests.contains(where: { store.manifest($0) == nil }) {
            _ = check(job, isThrottled: true)
        }
        // A node that shares the folder may have deleted a replica for which this node is listed too.
        let referenced = Set(owned.map(\.key))
        for header in table()?.headers ?? []
        where header.files?.outputs != nil && header.outputReplicas.contains(resources.localID)
            && !referenced.contains(header.id)
        {
            _ = check(header.id, isThrottled: true)
        }
        // Without a saved cursor, a round begins with the first job.
        let last = (try? journal.value(Self.cursor)).flatMap { JobID(bytes: $0) }
        let begin = last.flatMap { last in owned.firstIndex { $0.key > last } } ?? 0
        var cursorSaved = resources.clock.now
        for (job, _) in owned[begin...] + owned[..<begin] {
            _ = check(job, isThrottled: true)
            guard shouldContinue(after: .milliseconds(10)) else { return }
            guard resources.clock.now - cursorSaved > .seconds(60) else { continue }
            cursorSaved = resources.clock.now
            try? journal.setValue(Self.cursor, job.bytes)
        }
    }

    private func check(_ job: JobID, isThrottled: Bool) -> CheckedCopy {
        let node = "\(resources.localID)"
        let store = resources.outputs
        if case let folder = resources.disks.disks.mosaics, folder == .hung || folder == .missing {
            return CheckedCopy(node: node, .unchecked, reason: "its folder of mosaics is \(folder)")
        }
        guard let header = table()?[job], let outputs = header.files?.outputs else {
            return CheckedCopy(node: node, .unchecked, reason: "it has no replica")
        }
        // A replica whose reference is gone too cannot be repaired, and must no longer be counted.
        let isListed = header.outputReplicas.contains(resources.localID)
        guard store.hasReference(job, outputs.hash) else {
            if isListed, (try? store.checkIsThere()) != nil {
                post(.outputsLost(job, outputs: outputs))
            }
            return CheckedCopy(node: node, .unchecked, reason: "it has no replica")
        }
        let repair = OutputRepair(
            resources: resources, registry: registry, contents: contents, post: post, header: header,
            outputs: outputs)
        let copy = repair.run { bytes in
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
        return resources.clock.wait(on: state, atMost: span) { $0.isStopped ? true : nil } == nil
    }
}

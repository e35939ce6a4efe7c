package import Blobs
package import Cluster
import Foundation
import Journals
package import Logging
import Synchronization
package import Threads

/// Watches the folders of a node, and reports and logs each change of their states (Replicas.md, Disks). Each
/// folder is probed on a thread of its own, so a hung disk blocks nothing else.
package final class DiskMonitor: Sendable {
    /// What the node announces to its peers.
    package struct Report: Equatable, Sendable {
        package var disks: DiskStates
        /// The free space of the fuller one of the disks with the journal and the mosaics.
        package var freeBytes: Int

        package init(disks: DiskStates, freeBytes: Int) {
            self.disks = disks
            self.freeBytes = freeBytes
        }
    }

    private struct State {
        var health: [DiskFolder: FolderHealth] = [:]
        var freeBytes: [DiskFolder: Int] = [:]
        var reported: Report
        var isStopped = false
    }

    private let probes: [DiskFolder: FolderProbe]
    private let store: BlobStore
    private let clock: NodeClock
    private let logger: Logger
    private let report: @Sendable (Report) -> Void
    private let replaced: @Sendable (DiskFolder) -> Void
    private let state: Mutex<State>
    private let tickQueue = DispatchQueue(label: "arbutus disks")
    private let probeQueues = Dictionary(
        uniqueKeysWithValues: DiskFolder.allCases.map { ($0, DispatchQueue(label: "arbutus probe \($0)")) })
    private let running = DispatchGroup()

    /// - Parameters:
    ///   - store: the cache, which is emptied when a disk is full.
    ///   - report: receives each change, before anything else reacts to it. It must not block.
    ///   - replaced: is called when a folder may have other files than before, and before it counts as ok.
    package init(
        probes: [DiskFolder: FolderProbe], store: BlobStore, first: Report, clock: NodeClock, logger: Logger,
        report: @escaping @Sendable (Report) -> Void, replaced: @escaping @Sendable (DiskFolder) -> Void
    ) {
        self.probes = probes
        self.store = store
        self.clock = clock
        self.logger = logger
        self.report = report
        self.replaced = replaced
        state = Mutex(State(reported: first))
    }

    /// The present states of the folders.
    package var disks: DiskStates { state.withLock { $0.reported.disks } }

    /// Begins to probe.
    ///
    /// - Parameter probesWhenOK: false for a short-lived node, which probes only after an operation has
    ///   failed.
    package func start(probesWhenOK: Bool) {
        let ticks = ticksToNextEvent
        clock.after(.seconds(ticks), on: tickQueue) { [weak self] in
            guard let self, !state.withLock({ $0.isStopped }) else { return }
            for _ in 0..<min(ticks, ticksToNextEvent) { tick(probesWhenOK: probesWhenOK) }
            start(probesWhenOK: probesWhenOK)
        }
    }

    /// The length of the next pause. It is limited, because a real operation may fail meanwhile.
    private var ticksToNextEvent: Int {
        min(
            FolderHealth.probeInterval, state.withLock { $0.health.values.map(\.ticksToNextEvent).min() ?? 1 }
        )
    }

    /// Stops probing, and waits briefly for the running probes.
    package func shutDown() {
        state.withLock { $0.isStopped = true }
        _ = running.wait(timeout: .now() + 2)
    }

    /// Lets a second pass.
    func tick(probesWhenOK: Bool = true) {
        for (folder, probe) in probes {
            let reason =
                "\(probe.path) has not answered for \(FolderHealth.hangTimeout) s; check its disk or share"
            if change(folder, because: reason, { $0.tick(probesWhenOK: probesWhenOK) }) {
                begin(probe, of: folder)
            }
        }
    }

    /// Returns when the running probes have ended.
    func waitForProbes() { running.wait() }

    /// Records the error of a real operation in a folder, and returns whether it shows a fault of the disk.
    /// Only the start and the end of a fault are logged, not each failed operation.
    @discardableResult
    package func noteFailure(_ error: any Error, in folder: DiskFolder) -> Bool {
        guard let probe = probes[folder] else { return false }
        guard let found = probe.state(after: error) else {
            if change(folder, because: "", { $0.beginProbe() }) { begin(probe, of: folder) }
            return false
        }
        let isOverQuota = "\(error)".contains(String(cString: strerror(EDQUOT)))
        change(folder, because: "\(error)") { $0.failed(found, isOverQuota: isOverQuota) }
        return true
    }

    /// Does what `noteFailure` does if the error is one of the journal.
    @discardableResult
    package func noteJournalFailure(_ error: any Error) -> Bool {
        error is JournalError && noteFailure(error, in: .journal)
    }

    /// Records that a result could not be stored. The node takes no tasks for a while whatever the cause, or
    /// it would compute the same task again and again.
    package func noteCacheFailure(_ reason: String) {
        let error = StoreError(reason)
        guard !noteFailure(error, in: .cache) else { return }
        change(.cache, because: reason) {
            $0.failed(BlobStore.exists(in: store.folder) ? .failing : .missing)
        }
    }

    private func begin(_ probe: FolderProbe, of folder: DiskFolder) {
        probeQueues[folder]?.async(group: running) { [self] in
            guard !state.withLock({ $0.isStopped }) else { return }
            let before = disks
            do {
                let finding = try probe.run()
                let isOtherFolder = finding.folderID.map { $0 != before.folderID } ?? false
                if finding.wasRecreated {
                    logger.notice("the cache \(probe.path) was deleted; created it again")
                }
                if finding.wasRecreated || isOtherFolder || before[folder] == .missing { replaced(folder) }
                let isFull = before[folder] == .full && !probe.hasSpace()
                let free = folder == .cache ? nil : DiskSpace.free(probe.path)
                change(folder, because: "", folderID: finding.folderID, freeBytes: free) {
                    $0.probed(isFull ? .full : .ok)
                }
            } catch {
                let found =
                    FolderProbe.isInconclusive(error) ? before[folder] : probe.state(after: error) ?? .failing
                change(folder, because: "\(error)") { $0.probed(found) }
            }
        }
    }

    /// Applies an event to a folder's health, and reports and logs the change that follows.
    @discardableResult
    private func change<Result: Sendable>(
        _ folder: DiskFolder, because reason: String, folderID: UInt64? = nil, freeBytes: Int? = nil,
        _ event: (inout FolderHealth) -> Result
    ) -> Result {
        var health = FolderHealth()
        var old = health
        var wasFull = false
        let result = state.withLock { state in
            old = state.health[folder] ?? FolderHealth()
            health = old
            let result = event(&health)
            guard !state.isStopped else {
                health = old
                return result
            }
            state.health[folder] = health
            state.freeBytes[folder] = freeBytes ?? state.freeBytes[folder]
            var new = state.reported
            wasFull = DiskFolder.allCases.contains { $0 != folder && new.disks[$0] == .full }
            new.disks[folder] = health.state
            new.disks.folderID = folderID ?? new.disks.folderID
            // Each report is gossiped to all nodes, so free space must have changed by an eighth.
            if state.freeBytes.count == 2, let free = state.freeBytes.values.min(),
                abs(free - new.freeBytes) > new.freeBytes / 8
            {
                new.freeBytes = free
            }
            // Reporting under the lock keeps the reports in order.
            if new != state.reported { report(new) }
            state.reported = new
            return result
        }
        if health.state != old.state {
            log(folder, from: old, to: health.state, reason, isAnotherFull: wasFull)
        }
        return result
    }

    /// Folders on one disk fill up together, so only the first and the last of them are logged.
    private func log(
        _ folder: DiskFolder, from old: FolderHealth, to new: DiskState, _ reason: String, isAnotherFull: Bool
    ) {
        let metadata: Logger.Metadata = ["folder": "\(folder)"]
        switch new {
        case .ok where old.state == .full:
            guard !isAnotherFull else { return }
            logger.info("the disk has free space again. Failed writes: \(old.failures)", metadata: metadata)
        case .ok:
            logger.notice("disk ok again: \(probes[folder]?.path ?? "") can be used", metadata: metadata)
        case .full:
            guard !isAnotherFull else { return }
            let freed = disks.cache.keepsData ? store.removeDownloads() + store.collect(everything: true) : 0
            logger.warning(
                """
                disk full: \(reason). Freed \(freed >> 20) MB that no running job needs; this node accepts \
                no work until some MB are free
                """, metadata: metadata)
        case .failing, .hung, .missing:
            logger.warning(
                "disk \(new): \(reason). This node accepts no work until the folder is available again",
                metadata: metadata)
        }
    }
}

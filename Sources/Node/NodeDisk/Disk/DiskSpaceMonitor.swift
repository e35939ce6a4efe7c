package import Blobs
import Foundation
import Journals
package import Logging
import Synchronization

/// Monitors the free disk space for task results and outputs. A full disk does not count as a task failure.
/// Instead, the node accepts no work or role until space is available (Jobs.md, No room).
package final class DiskSpaceMonitor: Sendable {
    /// Work resumes at this many free bytes, or at a quarter of the disk if that is less.
    private static let minFreeBytes = 32 << 20

    private let store: BlobStore
    private let isEnough: @Sendable () -> Bool
    private let report: @Sendable (Bool) -> Void
    private let logger: Logger
    private let queue = DispatchQueue(label: "arbutus room")
    private let pause: Duration
    private let state = Mutex(State())

    private struct State {
        var isFull = false
        /// The number of failed writes since the disk became full.
        var failures = 0
        var isStopped = false
    }

    /// - Parameters:
    ///   - pause: the polling interval.
    ///   - isEnough: returns whether all of the node's disks have enough free space.
    ///   - report: is called with false when space runs out and with true when it returns, before any other
    ///     reaction.
    package init(
        store: BlobStore, pause: Duration = .seconds(5), logger: Logger,
        isEnough: @escaping @Sendable () -> Bool,
        report: @escaping @Sendable (Bool) -> Void
    ) {
        (self.store, self.pause, self.logger) = (store, pause, logger)
        (self.isEnough, self.report) = (isEnough, report)
    }

    /// Returns whether a folder's disk has enough free space.
    package static func isEnough(_ folder: String) -> Bool {
        var info = statvfs()
        guard statvfs(folder, &info) == 0 else { return false }
        let block = UInt64(info.f_frsize)
        return UInt64(info.f_bavail) * block >= min(UInt64(minFreeBytes), UInt64(info.f_blocks) * block / 4)
    }

    /// Returns the free space of the fullest of the folders' disks.
    package static func freeBytes(in folders: [String]) -> Int {
        folders.map { folder in
            var info = statvfs()
            return statvfs(folder, &info) == 0
                ? Int(clamping: UInt64(info.f_bavail) * UInt64(info.f_frsize)) : 0
        }.min() ?? 0
    }

    /// Reports the free space whenever it has changed by an eighth, because each report is gossiped to all
    /// nodes.
    package func followFreeBytes(
        in folders: [String], from last: Int, report: @escaping @Sendable (Int) -> Void
    ) {
        queue.asyncAfter(deadline: .now() + pause / .seconds(1)) { [weak self] in
            guard let self, !state.withLock({ $0.isStopped }) else { return }
            let free = Self.freeBytes(in: folders)
            let hasChanged = abs(free - last) > last / 8
            if hasChanged { report(free) }
            followFreeBytes(in: folders, from: hasChanged ? free : last, report: report)
        }
    }

    /// Returns whether a write failed because the journal's disk is full, and if so records that state. Only
    /// its start and end are logged, not each failed write.
    @discardableResult
    package func noteIfDiskFull(_ error: any Error) -> Bool {
        guard let error = error as? JournalError, error.isFull else { return false }
        noteNoSpace("\(error)")
        return true
    }

    /// Records that a write found no space, and deletes the cached data that no running job needs.
    ///
    /// - Parameter isFull: false if the disk is missing rather than full.
    package func noteNoSpace(_ reason: String, isFull: Bool = true) {
        let hasBecomeFull = state.withLock { state in
            guard !state.isStopped else { return false }
            state.failures += 1
            guard !state.isFull else { return false }
            state.isFull = true
            // Reporting under the lock lets later callers rely on the report having been made.
            report(false)
            return true
        }
        guard hasBecomeFull else { return }
        defer { schedulePoll() }
        guard isFull else {
            return logger.warning("\(reason). This node accepts no work until the folder is available again")
        }
        let freed = store.removeDownloads() + store.collect(everything: true)
        logger.warning(
            """
            disk full: \(reason). Freed \(freed >> 20) MB that no running job needs; this node accepts no \
            work until some MB are free
            """)
    }

    package func shutDown() { state.withLock { $0.isStopped = true } }

    private func schedulePoll() {
        queue.asyncAfter(deadline: .now() + pause / .seconds(1)) { [weak self] in self?.poll() }
    }

    private func poll() {
        guard isEnough() else {
            if !state.withLock({ $0.isStopped }) { schedulePoll() }
            return
        }
        let failures = state.withLock { state -> Int? in
            guard state.isFull, !state.isStopped else { return nil }
            state.isFull = false
            report(true)
            defer { state.failures = 0 }
            return state.failures
        }
        if let failures {
            logger.info("the disk has free space again; this node accepts work. Failed writes: \(failures)")
        }
    }
}

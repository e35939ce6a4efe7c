import Blobs
import Foundation
import Journals
import Logging
import Synchronization

/// Whether this node's disks have room for blobs and outputs. A full disk is the node's state and no task's
/// failure: it takes no work and no role until there is room again (Jobs.md, No room).
package final class RoomWatch: Sendable {
    /// Free bytes with which there is room again; on a small disk a quarter of it does.
    private static let least = 32 << 20

    private let store: BlobStore
    private let isEnough: @Sendable () -> Bool
    private let tell: @Sendable (Bool) -> Void
    private let logger: Logger
    private let queue = DispatchQueue(label: "arbutus room")
    private let pause: Duration
    private let state = Mutex(State())

    private struct State {
        var isFull = false
        /// What found no room since that was said.
        var failures = 0
        var isOver = false
    }

    /// - Parameters:
    ///   - pause: between two looks at a full disk.
    ///   - isEnough: whether each of the node's disks has room.
    ///   - tell: takes the news that the room is gone (false) or back (true), before anything else follows
    ///     from it.
    init(
        store: BlobStore, pause: Duration = .seconds(5), logger: Logger,
        isEnough: @escaping @Sendable () -> Bool,
        tell: @escaping @Sendable (Bool) -> Void
    ) {
        (self.store, self.pause, self.logger) = (store, pause, logger)
        (self.isEnough, self.tell) = (isEnough, tell)
    }

    /// Whether the disk of a folder has room.
    package static func isEnough(_ folder: String) -> Bool {
        var facts = statvfs()
        guard statvfs(folder, &facts) == 0 else { return false }
        let block = UInt64(facts.f_frsize)
        return UInt64(facts.f_bavail) * block >= min(UInt64(least), UInt64(facts.f_blocks) * block / 4)
    }

    /// Returns the free space of the fullest of the folders' disks.
    static func freeBytes(in folders: [String]) -> Int {
        folders.map { folder in
            var facts = statvfs()
            return statvfs(folder, &facts) == 0
                ? Int(clamping: UInt64(facts.f_bavail) * UInt64(facts.f_frsize)) : 0
        }.min() ?? 0
    }

    /// Reports the free space whenever it has changed by an eighth, because each report is gossiped to all
    /// nodes.
    func followFreeBytes(in folders: [String], from last: Int, report: @escaping @Sendable (Int) -> Void) {
        queue.asyncAfter(deadline: .now() + pause / .seconds(1)) { [weak self] in
            guard let self, !state.withLock({ $0.isOver }) else { return }
            let free = Self.freeBytes(in: folders)
            let hasChanged = abs(free - last) > last / 8
            if hasChanged { report(free) }
            followFreeBytes(in: folders, from: hasChanged ? free : last, report: report)
        }
    }

    /// Whether a write failed because the journal's disk is full. That is the node's state: it is said when
    /// it begins and when it ends, and not for each write.
    @discardableResult
    func explains(_ error: any Error) -> Bool {
        guard let error = error as? JournalError, error.isFull else { return false }
        lost("\(error)")
        return true
    }

    /// Something found no room. What no live job needs is forgotten at once.
    ///
    /// - Parameter isFull: false: the disk is not there at all.
    func lost(_ reason: String, isFull: Bool = true) {
        let isNews = state.withLock { state in
            guard !state.isOver else { return false }
            state.failures += 1
            guard !state.isFull else { return false }
            state.isFull = true
            // Whoever finds that it is known already may rely on it that it was told.
            tell(false)
            return true
        }
        guard isNews else { return }
        defer { lookAgain() }
        guard isFull else {
            return logger.warning("\(reason). This node accepts no work until it is back")
        }
        let freed = store.removeDownloads() + store.collect(everything: true)
        logger.warning(
            """
            disk full: \(reason). Freed \(freed >> 20) MB that no running job needs; this node accepts no \
            work until some MB are free
            """)
    }

    /// Nothing is told any more.
    func shutDown() { state.withLock { $0.isOver = true } }

    private func lookAgain() {
        queue.asyncAfter(deadline: .now() + pause / .seconds(1)) { [weak self] in self?.look() }
    }

    private func look() {
        guard isEnough() else {
            if !state.withLock({ $0.isOver }) { lookAgain() }
            return
        }
        let failures = state.withLock { state -> Int? in
            guard state.isFull, !state.isOver else { return nil }
            state.isFull = false
            tell(true)
            defer { state.failures = 0 }
            return state.failures
        }
        if let failures {
            logger.info("the disk has free space again; this node accepts work. Failed writes: \(failures)")
        }
    }
}

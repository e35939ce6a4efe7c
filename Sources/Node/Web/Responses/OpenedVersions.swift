import Cluster
import Synchronization
import Threads

/// Remembers which version of a named file each client has opened. Many clients follow the redirect anew for
/// each byte range and check no ETag, so they would mix two versions (Names.md, Files).
final class OpenedVersions: Sendable {
    /// When the recent entries reach this count, they replace the older ones.
    private static let maxRecent = 50_000

    /// A client that has not read a file for this long begins anew.
    private static let maxPause = Duration.seconds(6 * 3600)

    private typealias Entries = [Int: (version: JobID, read: NodeClock.Instant)]
    private let entries = Mutex((recent: Entries(), older: Entries()))

    /// Returns the version that a client reads.
    ///
    /// - Parameters:
    ///   - reader: the client's address and program, and the path of the file.
    ///   - isOpening: whether the client begins to read the file, and so gets the current version.
    func version(for reader: [String], current: JobID, isOpening: Bool, now: NodeClock.Instant) -> JobID {
        let key = reader.hashValue
        return entries.withLock { entries in
            let last = isOpening ? nil : entries.recent[key] ?? entries.older[key]
            let version = last.flatMap { now - $0.read < Self.maxPause ? $0.version : nil } ?? current
            if entries.recent.count >= Self.maxRecent { entries = ([:], entries.recent) }
            entries.recent[key] = (version, now)
            return version
        }
    }
}

import Cluster
import Synchronization

/// Remembers which version of a named file each client has opened. Many clients follow the redirect anew for each byte
/// range and check no ETag, so they would mix two versions (Names.md, Files).
final class OpenedVersions: Sendable {
    /// When the recent entries reach this count, they replace the older ones.
    private static let maxRecent = 50_000

    private let entries = Mutex((recent: [Int: JobID](), older: [Int: JobID]()))

    /// Returns the version that a client reads.
    ///
    /// - Parameters:
    ///   - reader: the client's address and program, and the path of the file.
    ///   - isOpening: whether the client begins to read the file, and so gets the current version.
    func version(for reader: [String], current: JobID, isOpening: Bool) -> JobID {
        let key = reader.hashValue
        return entries.withLock { entries in
            let version = isOpening ? current : entries.recent[key] ?? entries.older[key] ?? current
            if entries.recent.count >= Self.maxRecent { entries = ([:], entries.recent) }
            entries.recent[key] = version
            return version
        }
    }
}

import Cluster
import Synchronization
import Threads

/// Remembers which version of a named file each client has opened. Many clients follow the redirect anew for
/// each byte range and check no ETag, so they would mix two versions (Names.md, Files).
final class OpenedVersions: Sendable {
    private let versions: SharedCache<Int, JobID>

    /// A client that has not read a file for six hours begins anew.
    init(clock: NodeClock) {
        versions = SharedCache(limit: 100_000, maxAge: .seconds(6 * 3600), clock: clock)
    }

    /// Returns the version that a client reads.
    ///
    /// - Parameters:
    ///   - reader: the client's address and program, and the path of the file.
    ///   - isOpening: whether the client begins to read the file, and so gets the current version.
    func version(for reader: [String], current: JobID, isOpening: Bool) -> JobID {
        let key = reader.hashValue
        return versions.withLock { versions in
            let version = isOpening ? current : versions[key] ?? current
            versions[key] = version
            return version
        }
    }
}

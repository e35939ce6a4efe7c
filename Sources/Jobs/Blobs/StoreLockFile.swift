import Foundation

/// A lock file in `STORE/live` that tells other processes that a blob store is in use. The lock (flock(2))
/// ends with this object or its process, however that dies. Blobs that the process uses are newer than the
/// file, so eviction can spare them.
final class StoreLockFile: Sendable {
    private let path: String
    private let file: Int32

    /// Returns nil if the file cannot be created or locked. Other processes are then not informed.
    init?(in store: String) {
        mkdir(Self.folder(store), 0o755)
        path = "\(Self.folder(store))/\(getpid()).\(UInt32.random(in: 0 ... .max))"
        file = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o644)
        guard file >= 0 else { return nil }
        // `deinit` runs also where nil is returned.
        guard flock(file, LOCK_EX) == 0 else { return nil }
    }

    deinit {
        guard file >= 0 else { return }
        unlink(path)
        close(file)
    }

    /// Returns the time of the oldest active lock file in seconds since 1970, or nil if there is none.
    /// Removes the lock files of dead processes.
    ///
    /// - Parameter excluded: the caller's lock file, which does not count.
    static func oldest(in store: String, besides excluded: StoreLockFile?) -> Double? {
        let root = folder(store)
        let names = (try? FileManager.default.contentsOfDirectory(atPath: root)) ?? []
        var dates: [Double] = []
        for name in names where excluded?.path != "\(root)/\(name)" {
            // Network file systems lock only files that are open for writing.
            let file = open("\(root)/\(name)", O_RDWR | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC)
            guard file >= 0 else { continue }
            defer { close(file) }
            var status = stat()
            guard fstat(file, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { continue }
            if flock(file, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK {
                dates.append(status.st_mtim.inSeconds)
            } else if Date().timeIntervalSince1970 - status.st_mtim.inSeconds > graceSeconds {
                unlink("\(root)/\(name)")
            }
        }
        return dates.min()
    }

    /// An unlocked file is kept for this long, because its process may be about to lock it.
    private static let graceSeconds = 10.0

    private static func folder(_ store: String) -> String { store + "/live" }
}

extension timespec {
    var inSeconds: Double { Double(tv_sec) + Double(tv_nsec) / 1e9 }
}

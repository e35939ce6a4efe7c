import Foundation

/// Tells other processes that one is at work with a store: a file in `STORE/live`, locked (flock(2)) as long
/// as this object lives, so that the mark ends with its process, however that dies. What the process uses
/// bears a later date than the mark, so whoever clears the store knows what to leave alone.
final class LiveMark: Sendable {
    private let path: String
    private let file: Int32

    /// nil when the disk takes no more files, or the file system knows no locks: then nobody is told.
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

    /// When the first of the processes at work with the store began, in seconds since 1970; nil when there is
    /// none. Removes the marks of dead ones.
    ///
    /// - Parameter own: the caller's own mark, which does not count.
    static func oldest(in store: String, besides own: LiveMark?) -> Double? {
        let root = folder(store)
        let names = (try? FileManager.default.contentsOfDirectory(atPath: root)) ?? []
        var dates: [Double] = []
        for name in names where own?.path != "\(root)/\(name)" {
            // For writing: network drives lock no file that is only read.
            let file = open("\(root)/\(name)", O_RDWR | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC)
            guard file >= 0 else { continue }
            defer { close(file) }
            var facts = stat()
            guard fstat(file, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG else { continue }
            if flock(file, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK {
                dates.append(facts.st_mtim.inSeconds)
            } else if Date().timeIntervalSince1970 - facts.st_mtim.inSeconds > youth {
                unlink("\(root)/\(name)")
            }
        }
        return dates.min()
    }

    /// Seconds in which a mark that is not locked yet may become so.
    private static let youth = 10.0

    private static func folder(_ store: String) -> String { store + "/live" }
}

extension timespec {
    /// As a number of seconds.
    var inSeconds: Double { Double(tv_sec) + Double(tv_nsec) / 1e9 }
}

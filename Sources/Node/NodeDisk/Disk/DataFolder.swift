import Foundation
import Synchronization

/// A node's folder: journal, key, blob store. It is open to the node's user alone. One process uses it at a
/// time; the lock ends with the process, however that dies.
final class DataFolder: Sendable {
    let path: String
    /// Other users of the machine could enter the folder until now.
    let wasOpen: Bool
    private let lock: Int32
    private let isReleased = Atomic(false)

    /// Makes the folder and locks it.
    ///
    /// - Parameters:
    ///   - patience: how long to wait for a process that is shutting down (Members.md).
    ///   - isTemporary: it was made for this process alone, and needs no lock.
    ///   - say: told once, in a sentence, that it waits.
    /// - Throws: `RuntimeError` when another process keeps the folder, or it cannot be made.
    init(
        _ path: String, timeout: Duration = .seconds(30), isTemporary: Bool = false,
        say: (String) -> Void = { _ in }
    ) throws {
        self.path = path
        do {
            try FileManager.default.createDirectory(
                atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        } catch {
            throw RuntimeError(
                "cannot create the data folder \(path): \(error.localizedDescription); choose another with "
                    + "node.data")
        }
        wasOpen = Self.closeToOthers(path, say)
        lock = open(path + "/lock", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard lock >= 0 else {
            throw RuntimeError(
                "cannot write to the data folder \(path): \(String(cString: strerror(errno))); choose "
                    + "another with node.data")
        }
        let end = ContinuousClock.now + timeout
        var isWaiting = false
        while !isTemporary, flock(lock, LOCK_EX | LOCK_NB) != 0 {
            guard errno == EWOULDBLOCK || errno == EINTR else {
                let error = RuntimeError(Self.lackOfLocks(path, errno))
                close(lock)
                throw error
            }
            guard .now < end else {
                close(lock)
                throw RuntimeError(
                    "another node uses the data folder \(path); stop it, or choose another folder with "
                        + "node.data"
                )
            }
            if !isWaiting {
                say(
                    "another node uses the data folder \(path); waiting up to "
                        + "\(timeout.components.seconds) s for it to exit")
                isWaiting = true
            }
            Thread.sleep(forTimeInterval: 0.1)
        }
    }

    /// What to say when a file system refuses every lock, as Lustre and NFS may.
    static func lackOfLocks(_ path: String, _ code: Int32) -> String {
        "cannot lock the data folder \(path): \(String(cString: strerror(code))). Its file system has no "
            + "locks, which the journal needs; choose a folder on a local disk with node.data"
    }

    /// Takes away what other users may do in the folder, unless that would shut them out of more than this
    /// node's files. Those with keys have modes of their own.
    ///
    /// - Returns: whether others could enter it.
    private static func closeToOthers(_ path: String, _ say: (String) -> Void) -> Bool {
        var facts = stat()
        guard stat(path, &facts) == 0, facts.st_mode & 0o077 != 0 else { return false }
        let wasOpen = facts.st_mode & 0o011 != 0
        let other = otherFolder(in: path)
        if other != nil || facts.st_mode & S_ISVTX != 0 {
            say(
                "other users can open the data folder \(path), which is not this node's alone"
                    + (other.map { ": it holds \($0)" } ?? "") + "; give node.data a folder of its own")
        } else if chmod(path, facts.st_mode & 0o700) != 0 {
            say(
                "other users can open the data folder \(path), and this user may not change that; run: "
                    + "chmod 700 \(path)")
        }
        return wasOpen
    }

    /// The first folder in it that no node made; hidden ones belong to the user whose home it is.
    private static func otherFolder(in path: String) -> String? {
        let own: Set = ["at-work", "died", "entries", "lost+found", "mosaics", "store", "verify"]
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: path) else { return nil }
        return names.sorted().first { name in
            var facts = stat()
            return !name.hasPrefix(".") && !own.contains(name) && lstat("\(path)/\(name)", &facts) == 0
                && facts.st_mode & S_IFMT == S_IFDIR
        }
    }

    /// Gives the folder free. A second call does nothing: the descriptor may be another file's by then.
    func release() {
        if !isReleased.exchange(true, ordering: .relaxed) { close(lock) }
    }

    /// A file or folder in it.
    func path(_ name: String) -> String { "\(path)/\(name)" }
}

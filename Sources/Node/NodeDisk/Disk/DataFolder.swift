import Foundation
import NodeState
import Synchronization
package import Threads

/// The folder with a node's journal, key and blob store, accessible only to the node's user. A lock limits it
/// to one process, and is released however that process ends. A new process waits 30 s for the lock, because
/// a shutdown may take that long.
package final class DataFolder: Sendable {
    let path: String
    /// Whether other users of the machine had access to the folder before this start.
    package let wasOpen: Bool
    private let lock: Int32
    private let isReleased = Atomic(false)

    /// Makes the folder and locks it.
    ///
    /// - Parameters:
    ///   - timeout: how long to wait for a process that is shutting down (Members.md).
    ///   - isTemporary: whether the folder is private to this process, and needs no lock.
    ///   - say: receives notices for the operator.
    /// - Throws: `RuntimeError` when another process keeps the folder, or it cannot be made.
    package init(
        _ path: String, clock: NodeClock, timeout: Duration = .seconds(30), isTemporary: Bool = false,
        say: (String) -> Void = { _ in }
    ) throws {
        self.path = path
        do {
            try FileManager.default.createDirectory(
                atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        } catch {
            throw RuntimeError(
                "cannot create the data folder \(path): \(error.localizedDescription); set node.data to "
                    + "another folder")
        }
        wasOpen = Self.closeToOthers(path, say)
        lock = open(path + "/lock", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard lock >= 0 else {
            throw RuntimeError(
                "cannot write to the data folder \(path): \(String(cString: strerror(errno))); set "
                    + "node.data to another folder")
        }
        let end = clock.now + timeout
        var isWaiting = false
        while !isTemporary, flock(lock, LOCK_EX | LOCK_NB) != 0 {
            guard errno == EWOULDBLOCK || errno == EINTR else {
                let error = RuntimeError(Self.lackOfLocks(path, errno))
                close(lock)
                throw error
            }
            guard clock.now < end else {
                close(lock)
                throw RuntimeError(
                    "another node uses the data folder \(path); stop that node, or set node.data to another "
                        + "folder"
                )
            }
            if !isWaiting {
                say(
                    "another node uses the data folder \(path); waiting up to "
                        + "\(timeout.components.seconds) s for it to exit")
                isWaiting = true
            }
            clock.block(for: .seconds(0.1))
        }
    }

    /// Returns the error message for when a file system refuses every lock, as Lustre and NFS may.
    package static func lackOfLocks(_ path: String, _ code: Int32) -> String {
        "cannot lock the data folder \(path): \(String(cString: strerror(code))). Its file system has no "
            + "locks, which the journal needs; set node.data to a folder on a local disk"
    }

    /// Revokes other users' access to the folder, unless it holds more than this node's files. Key files have
    /// their own permissions.
    ///
    /// - Returns: whether others could enter it.
    private static func closeToOthers(_ path: String, _ say: (String) -> Void) -> Bool {
        var info = stat()
        guard stat(path, &info) == 0, info.st_mode & 0o077 != 0 else { return false }
        let wasOpen = info.st_mode & 0o011 != 0
        let other = otherFolder(in: path)
        if other != nil || info.st_mode & S_ISVTX != 0 {
            say(
                "other users can open the data folder \(path), which is shared with other programs"
                    + (other.map { ": it holds \($0)" } ?? "") + "; set node.data to a dedicated folder")
        } else if chmod(path, info.st_mode & 0o700) != 0 {
            say(
                "other users can open the data folder \(path), and this user may not change its "
                    + "permissions; as the folder's owner or root, run: chmod 700 \(path)")
        }
        return wasOpen
    }

    /// Returns the first subfolder that no node created. Hidden ones, as in a home folder, are ignored.
    private static func otherFolder(in path: String) -> String? {
        let nodeFolders: Set = ["at-work", "died", "entries", "lost+found", "mosaics", "store", "verify"]
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: path) else { return nil }
        return names.sorted().first { name in
            var info = stat()
            return !name.hasPrefix(".") && !nodeFolders.contains(name)
                && lstat("\(path)/\(name)", &info) == 0
                && info.st_mode & S_IFMT == S_IFDIR
        }
    }

    /// Releases the lock. A second call does nothing: the descriptor may be another file's by then.
    package func release() {
        if !isReleased.exchange(true, ordering: .relaxed) { close(lock) }
    }

    package func path(_ name: String) -> String { "\(path)/\(name)" }
}

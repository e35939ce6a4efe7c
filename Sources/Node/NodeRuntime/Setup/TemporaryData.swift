import Foundation
import NodeState
import Platform

/// A private, temporary data folder on a local disk, for a node that keeps no state after it exits.
public struct TemporaryData: Sendable {
    public let path: String

    /// Creates the folder in the first writable location with file locks, which the journal needs.
    ///
    /// - Throws: `RuntimeError` when no folder can be written.
    public init() throws {
        let environment = ProcessInfo.processInfo.environment
        let named = ["SLURM_TMPDIR", "TMPDIR"].compactMap { environment[$0] }.filter { $0.hasPrefix("/") }
        let folders = named + (MemoryFolders.contains("/tmp") ? ["/var/tmp"] : []) + ["/tmp", "/dev/shm"]
        for folder in folders.filter({ FolderLock.refusal(at: $0) == nil }) + folders {
            let path = "\(folder)/arbutus-node-\(String(UInt64.random(in: 0 ... .max), radix: 16))"
            guard mkdir(path, 0o700) == 0 else { continue }
            self.path = path
            return
        }
        throw RuntimeError(
            "cannot create a folder in \(folders.joined(separator: ", ")); set TMPDIR to a writable one"
        )
    }

    /// Removes the folder. Anything that remains is left to the system's cleanup of temporary files.
    public func remove() { try? FileManager.default.removeItem(atPath: path) }
}

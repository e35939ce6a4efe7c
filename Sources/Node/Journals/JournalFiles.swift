import Foundation

/// Restricts the permissions of a journal's files. They hold the cluster's keys, so only their owner may read
/// them. SQLite gives its auxiliary files the mode of the main file.
struct JournalFiles {
    let path: String

    /// Creates an empty journal if there is none. Removes other users' access to existing files, including
    /// damaged journals that were set aside, because earlier releases left them readable.
    ///
    /// - Returns: files that others could read until now, or still can: a file of another user keeps its
    ///   mode.
    func restrictPermissions() -> [String] {
        let new = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        // If the file cannot be created, SQLite reports the reason later.
        if new >= 0 { _ = Foundation.close(new) }
        let url = URL(filePath: path)
        let folder = url.deletingLastPathComponent().path
        guard let all = try? FileManager.default.contentsOfDirectory(atPath: folder) else { return [] }
        return all.sorted().filter { $0.hasPrefix(url.lastPathComponent) }.map { "\(folder)/\($0)" }.filter {
            var status = stat()
            guard lstat($0, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_mode & 0o077 != 0
            else {
                return false
            }
            chmod($0, status.st_mode & 0o700)
            return status.st_mode & 0o044 != 0
        }
    }
}

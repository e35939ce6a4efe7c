import Foundation

/// The files of a journal. They hold the cluster's keys, so nobody but their owner may read them. SQLite
/// gives its files beside the journal the mode of the journal.
struct JournalFiles {
    let path: String

    /// Makes an empty journal when there is none, and closes to other users what earlier versions left open,
    /// with damaged journals that were set aside.
    ///
    /// - Returns: files that others could read until now, or still can: a file of another user keeps its
    ///   mode.
    func close() -> [String] {
        let new = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        // When it cannot be made, SQLite says why.
        if new >= 0 { _ = Foundation.close(new) }
        let place = URL(filePath: path)
        let folder = place.deletingLastPathComponent().path
        guard let all = try? FileManager.default.contentsOfDirectory(atPath: folder) else { return [] }
        return all.sorted().filter { $0.hasPrefix(place.lastPathComponent) }.map { "\(folder)/\($0)" }.filter
        {
            var facts = stat()
            guard lstat($0, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG, facts.st_mode & 0o077 != 0 else {
                return false
            }
            chmod($0, facts.st_mode & 0o700)
            return facts.st_mode & 0o044 != 0
        }
    }
}

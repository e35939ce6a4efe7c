import Foundation

/// An output folder outside the node's data folder, configured with `outputs.store`. It may be on a network
/// share, and other users may read it.
package struct ExternalFolder: Sendable {
    /// The absolute path.
    package let path: String
    private let mounts: @Sendable () -> MountTable

    /// - Parameter mounts: returns the current mount table.
    package init(_ path: String, _ mounts: @escaping @Sendable () -> MountTable = { .now() }) {
        let standardized = URL(filePath: path).standardizedFileURL.path
        self.path =
            standardized.count > 1 && standardized.hasSuffix("/")
            ? String(standardized.dropLast()) : standardized
        self.mounts = mounts
    }

    /// Returns an error message if the folder is unmounted or has disappeared.
    ///
    /// - Parameter mark: an entry that this node has created in the folder, or nil before its first write.
    package func unavailableReason(mark: String?) -> String? {
        if let point = mounts().missing(above: path) {
            return "\(point) is not mounted, though /etc/fstab lists it; run: mount \(point)"
        }
        guard let mark, access("\(path)/\(mark)", F_OK) != 0 else { return nil }
        return "the mosaics that this node kept in \(path) are gone; mount that folder's disk or network "
            + "share. If the mosaics were deleted on purpose, run: mkdir -p \(path)/\(mark)"
    }

    /// A notice that the folder is empty, so that the operator can spot a missing mount.
    package var emptyNotice: String {
        var info = statvfs()
        var existing = path
        while statvfs(existing, &info) != 0, existing != "/", !existing.isEmpty {
            existing = URL(filePath: existing).deletingLastPathComponent().path
            if existing.count > 1, existing.hasSuffix("/") { existing.removeLast() }
        }
        let free = UInt64(info.f_bavail) * UInt64(info.f_frsize) / 1_000_000_000
        let state = access(path, F_OK) == 0 ? "is empty" : "does not exist yet"
        return
            "outputs.store: \(path) \(state); mosaics will use space on the disk at "
            + "\(mounts().disk(of: path)) (\(free) GB free). If the folder belongs to a network share, "
            + "mount the share and restart this node"
    }

    var isEmpty: Bool {
        let names = Result { try FileManager.default.contentsOfDirectory(atPath: path) }
        return if case .success(let names) = names { names.isEmpty } else { true }
    }

    /// Gives a file or folder the read permissions of `folder`, regardless of the umask, which is restrictive
    /// for a service.
    static func inheritReadAccess(_ item: String, as folder: String) {
        var parent = stat()
        var info = stat()
        guard stat(folder, &parent) == 0, lstat(item, &info) == 0 else { return }
        let isFolder = info.st_mode & S_IFMT == S_IFDIR
        guard isFolder || info.st_mode & S_IFMT == S_IFREG else { return }
        let mode = info.st_mode & 0o7777 | parent.st_mode & (isFolder ? 0o055 : 0o044)
        // A failure is ignored, because some network shares have no permissions.
        if mode != info.st_mode & 0o7777 { chmod(item, mode) }
    }
}

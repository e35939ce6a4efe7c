import Foundation

/// A folder for mosaics that an operator named in `outputs.store`, outside the node's own. It may lie on a
/// share, and other people may read it.
struct NamedFolder: Sendable {
    /// Absolute.
    let path: String
    private let mounts: @Sendable () -> MountTable

    /// - Parameter mounts: what is mounted when it is asked.
    init(_ path: String, _ mounts: @escaping @Sendable () -> MountTable = { .now() }) {
        let place = URL(filePath: path).standardizedFileURL.path
        self.path = place.count > 1 && place.hasSuffix("/") ? String(place.dropLast()) : place
        self.mounts = mounts
    }

    /// Why nothing may be written there now; nil: it may.
    ///
    /// - Parameter mark: lies in the folder since this node has written there; nil: it never has.
    func absence(mark: String?) -> String? {
        if let point = mounts().missing(above: path) {
            return "\(point) is not mounted, though /etc/fstab lists it; run: mount \(point)"
        }
        guard let mark, access("\(path)/\(mark)", F_OK) != 0 else { return nil }
        return "the mosaics that this node kept in \(path) are gone; mount its disk or share. If they were "
            + "deleted on purpose, run: mkdir -p \(path)/\(mark)"
    }

    /// What people are told of a folder in which nothing lies yet: they know whether that can be.
    var newness: String {
        var facts = statvfs()
        var near = path
        while statvfs(near, &facts) != 0, near != "/", !near.isEmpty {
            near = URL(filePath: near).deletingLastPathComponent().path
            if near.count > 1, near.hasSuffix("/") { near.removeLast() }
        }
        let free = UInt64(facts.f_bavail) * UInt64(facts.f_frsize) / 1_000_000_000
        let state = access(path, F_OK) == 0 ? "is empty" : "does not exist yet"
        return
            "outputs.store: \(path) \(state); mosaics will take room on the disk at "
            + "\(mounts().disk(of: path)) (\(free) GB free). If the folder belongs to a share, mount the "
            + "share and restart this node"
    }

    /// Whether there is anything in the folder.
    var isEmpty: Bool {
        let names = Result { try FileManager.default.contentsOfDirectory(atPath: path) }
        return if case .success(let names) = names { names.isEmpty } else { true }
    }

    /// Lets those read a file or folder who may read the folder that the operator made, whatever the umask of
    /// the process: a service's is narrow.
    static func share(_ item: String, as folder: String) {
        var (parent, facts) = (stat(), stat())
        guard stat(folder, &parent) == 0, lstat(item, &facts) == 0 else { return }
        let isFolder = facts.st_mode & S_IFMT == S_IFDIR
        guard isFolder || facts.st_mode & S_IFMT == S_IFREG else { return }
        let mode = facts.st_mode & 0o7777 | parent.st_mode & (isFolder ? 0o055 : 0o044)
        // A share without modes does without.
        if mode != facts.st_mode & 0o7777 { chmod(item, mode) }
    }
}

import Foundation
import Glibc

// Lets other nodes read scene files from this node's configured folders (scene roots), and from nowhere else.
// A path is opened one component at a time, and `..`, symbolic links, devices, pipes and sockets are refused.
// The checks apply to the open descriptor, so a file cannot be swapped in after them.

/// The reason why a peer may not read a path. The peer is only told that the path does not exist.
public enum SceneRefusal: Error, Equatable, Sendable, CustomStringConvertible {
    /// The path is relative or outside all roots.
    case outside(String)
    /// The path contains `.`, `..` or a symbolic link.
    case detour(String)
    /// The path does not exist.
    case absent(String)
    /// The path is a special file, a folder where a file was expected, or the reverse.
    case wrongKind(String)
    /// The file has changed since the peer began to read it.
    case changed(String)
    /// The operating system returned an error.
    case unreadable(String, reason: String)

    public var description: String {
        switch self {
        case .outside(let path):
            "\(path) is not below any of this node's scene_roots; add its folder to that setting"
        case .detour(let path): "\(path) contains `..` or a symbolic link; use the file's real path"
        case .absent(let path): "there is no \(path); check the path"
        case .wrongKind(let path): "\(path) is not a regular file or folder"
        case .changed(let path): "\(path) changed while it was read; start the job again"
        case .unreadable(let path, let reason):
            "cannot read \(path): \(reason); check its permissions and the disk"
        }
    }
}

/// The folders from which other nodes may read.
public struct SceneRoots: Sendable {
    /// The metadata of a file or folder.
    public struct Status: Equatable, Sendable {
        /// Bytes; 0 for a folder.
        public let size: Int
        /// Nanoseconds since 1970.
        public let modified: Int
        public let isFolder: Bool
        /// A hash of the file's size, nanosecond timestamps, device and inode, which changes with the file.
        public let version: UInt64
    }

    /// The absolute paths of the roots, without trailing slashes, longest first.
    public let roots: [String]

    /// The maximum number of names in a folder listing.
    public static let maxNames = 100_000
    /// The maximum number of bytes in one read.
    public static let maxBytes = 4 << 20

    /// - Parameter roots: absolute paths of folders, as the configuration lists them. They may be links
    ///   themselves.
    public init(_ roots: [String]) {
        self.roots = roots.filter { $0.hasPrefix("/") }.map { root in
            var root = root[...]
            while root.count > 1, root.hasSuffix("/") { root = root.dropLast() }
            return String(root)
        }.sorted { $0.utf8.count > $1.utf8.count }
    }

    /// Returns the metadata of a file or folder below a root.
    public func status(_ path: String) throws(SceneRefusal) -> Status {
        let file = try open(path)
        defer { close(file) }
        return try status(file, path)
    }

    /// Opens a file for reading a range, if it still has that version. The caller closes the descriptor.
    ///
    /// - Returns: the descriptor, and the number of bytes that may be read.
    public func open(_ path: String, version: UInt64, offset: Int, count: Int) throws(SceneRefusal) -> (
        descriptor: Int32, count: Int
    ) {
        let file = try open(path)
        do throws(SceneRefusal) {
            let found = try status(file, path)
            guard !found.isFolder, offset >= 0, count >= 0 else { throw .wrongKind(path) }
            guard found.version == version else { throw .changed(path) }
            return (file, max(0, min(count, Self.maxBytes, found.size - offset)))
        } catch {
            close(file)
            throw error
        }
    }

    /// Returns whether an open file still has this version.
    public func isStill(_ descriptor: Int32, version: UInt64) -> Bool {
        (try? status(descriptor, ""))?.version == version
    }

    /// Reads up to `count` bytes from `offset`, if the file still has that version.
    public func read(_ path: String, version: UInt64, offset: Int, count: Int) throws(SceneRefusal) -> [UInt8]
    {
        let (file, wanted) = try open(path, version: version, offset: offset, count: count)
        defer { close(file) }
        var failure: Int32 = 0
        let bytes = [UInt8](unsafeUninitializedCapacity: wanted) { memory, filled in
            while filled < wanted {
                let got = pread(
                    file, memory.baseAddress?.advanced(by: filled), wanted - filled, offset + filled)
                if got > 0 {
                    filled += got
                } else if got == 0 || errno != EINTR {
                    failure = got == 0 ? 0 : errno
                    return
                }
            }
        }
        guard failure == 0 else { throw refusal(path, failure) }
        return bytes
    }

    /// The names in a folder in byte order; links and special files are left out.
    public func list(_ path: String) throws(SceneRefusal) -> [String] {
        let folder = try open(path)
        guard let stream = fdopendir(folder) else {
            close(folder)
            throw .wrongKind(path)
        }
        defer { closedir(stream) }
        var names: [String] = []
        while names.count < Self.maxNames, let entry = readdir(stream) {
            let type = Int(entry.pointee.d_type)
            guard [Int(DT_REG), Int(DT_DIR), Int(DT_UNKNOWN)].contains(type) else { continue }
            let name = withUnsafePointer(to: &entry.pointee.d_name) {
                $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
            }
            if name != ".", name != ".." { names.append(name) }
        }
        return names.sorted()
    }

    // MARK: The walk

    /// Opens a file or folder below a root without following links, and returns its descriptor.
    private func open(_ path: String) throws(SceneRefusal) -> Int32 {
        guard path.hasPrefix("/"), !path.utf8.contains(0) else { throw .outside(path) }
        guard let root = roots.first(where: { $0 == "/" || path == $0 || path.hasPrefix($0 + "/") }) else {
            throw .outside(path)
        }
        let parts = path.dropFirst(root == "/" ? 0 : root.utf8.count).split(separator: "/")
        guard !parts.contains(".."), !parts.contains(".") else { throw .detour(path) }
        var at = Glibc.open(root, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard at >= 0 else { throw refusal(path, errno) }
        for (index, part) in parts.enumerated() {
            let next = try step(at, String(part), isLast: index == parts.count - 1, path)
            close(at)
            at = next
        }
        return at
    }

    /// Opens one path component, and closes `folder` on failure.
    private func step(_ folder: Int32, _ name: String, isLast: Bool, _ path: String) throws(SceneRefusal)
        -> Int32
    {
        var found = stat()
        // The type is checked first, because opening a device can have side effects.
        guard fstatat(folder, name, &found, AT_SYMLINK_NOFOLLOW) == 0 else {
            let code = errno
            close(folder)
            throw refusal(path, code)
        }
        let kind = found.st_mode & S_IFMT
        guard kind == S_IFDIR || (isLast && kind == S_IFREG) else {
            close(folder)
            throw kind == S_IFLNK ? .detour(path) : kind == S_IFREG ? .absent(path) : .wrongKind(path)
        }
        let next = openat(folder, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)
        guard next >= 0 else {
            let code = errno
            close(folder)
            throw refusal(path, code)
        }
        return next
    }

    private func status(_ file: Int32, _ path: String) throws(SceneRefusal) -> Status {
        var found = stat()
        guard fstat(file, &found) == 0 else { throw refusal(path, errno) }
        let kind = found.st_mode & S_IFMT
        guard kind == S_IFREG || kind == S_IFDIR else { throw .wrongKind(path) }
        var version: UInt64 = 0
        for part in [
            UInt64(found.st_dev), UInt64(found.st_ino), UInt64(bitPattern: Int64(found.st_size)),
            UInt64(bitPattern: Int64(found.st_mtim.tv_sec)), UInt64(bitPattern: Int64(found.st_mtim.tv_nsec)),
            UInt64(bitPattern: Int64(found.st_ctim.tv_sec)), UInt64(bitPattern: Int64(found.st_ctim.tv_nsec)),
        ] {
            version = (version ^ part) &* 0x9E37_79B9_7F4A_7C15
            version ^= version >> 29
        }
        return Status(
            size: kind == S_IFDIR ? 0 : Int(found.st_size),
            modified: found.st_mtim.tv_sec &* 1_000_000_000 &+ found.st_mtim.tv_nsec,
            isFolder: kind == S_IFDIR, version: version)
    }

    private func refusal(_ path: String, _ code: Int32) -> SceneRefusal {
        switch code {
        case ENOENT, ENOTDIR, ENAMETOOLONG: .absent(path)
        case ELOOP: .detour(path)
        default: .unreadable(path, reason: String(cString: strerror(code)))
        }
    }
}

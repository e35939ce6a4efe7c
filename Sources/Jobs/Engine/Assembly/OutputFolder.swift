import Blobs
import Foundation
import Writers

/// A job's output folder. Every file is written as `.NAME.part`, and all are renamed together at the end, so
/// that a failed job leaves nothing behind (Outputs.md, Publishing).
///
/// One job writes in a folder at a time: the folder is locked (flock(2)) as long as this object lives, so the
/// lock ends with its process, however that dies.
final class OutputFolder {
    let path: String
    private let folder: Int32
    private let bypassesCache: Bool
    /// Whether the outputs get `ChunkChecksums`, as those that a node stores do.
    private let keepsChecksums: Bool
    /// The folders that this object created, outermost first.
    private let created: [String]
    /// Whether this object holds the folder's lock, and so may write the list of temporary files.
    private var holdsLock = false
    private var temporaryFiles: [(part: String, name: String)] = []
    /// The outputs that a killed job had already renamed to their final names.
    private var published: Set<String> = []

    /// - Parameter bypassingCache: keeps large outputs out of the page cache (`OutputWriter`).
    /// - Throws: `EngineError` when the folder cannot be made or written, or another job writes in it.
    init(_ path: String, bypassingCache: Bool = false, keepingChecksums: Bool = false) throws {
        keepsChecksums = keepingChecksums
        self.path = path
        bypassesCache = bypassingCache
        var created: [String] = []
        let failure = Self.make(path, &created)
        self.created = created
        guard failure == 0 else { throw Self.writeError(path, failure) }
        folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { throw Self.writeError(path, errno) }
        // From here on `deinit` closes the folder, even after an error. File systems without locks (some
        // network drives) return EBADF or ENOLCK, and the job continues unlocked.
        let isLocked = flock(folder, LOCK_EX | LOCK_NB) == 0
        guard isLocked || errno != EWOULDBLOCK else {
            throw EngineError(
                "another job is writing to the output folder \(path); wait for it to end, or "
                    + "choose another folder with `out`")
        }
        guard access(path, W_OK) == 0 else { throw Self.writeError(path, errno) }
        holdsLock = isLocked
        if isLocked { removeLeftovers() }
    }

    /// Removes the temporary files that a killed job left behind.
    private func removeLeftovers() {
        guard let text = try? String(contentsOfFile: listPath, encoding: .utf8) else { return }
        let lines = text.split(separator: "\n").map(String.init)
        for name in lines where !name.contains("/") {
            let wasMoved = unlink(temporaryPath(of: name)) != 0
            if wasMoved, lines.last == Self.allWritten { published.insert(name) }
            unlink(backupPath(of: name))
        }
        unlink(listPath)
    }

    /// The path of a file that lists the started outputs, one per line. It identifies the leftovers of a
    /// killed job, so that cleanup touches no other files.
    private var listPath: String { temporaryPath(of: "arbutus") }
    /// The list ends with this line once all outputs are written and publishing begins.
    private static let allWritten = "/"

    /// Appends a name to the list, and throws `EngineError` if the write fails.
    private func appendToList(_ name: String) throws {
        guard holdsLock else { return }
        let file = open(listPath, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0o644)
        let line = Array("\(name)\n".utf8)
        guard file >= 0, Foundation.write(file, line, line.count) == line.count else {
            let error = Self.writeError(path, errno)
            if file >= 0 { close(file) }
            throw error
        }
        close(file)
    }

    /// Creates the folder and its ancestors, and appends the new ones to `created`.
    ///
    /// - Returns: 0, or the `errno` code. A folder that is there already is no failure.
    private static func make(_ path: String, _ created: inout [String]) -> Int32 {
        let code = add(path, &created)
        guard code == ENOENT, let slash = path.lastIndex(of: "/"), slash != path.startIndex else {
            return code
        }
        let above = make(String(path[..<slash]), &created)
        return above == 0 ? add(path, &created) : above
    }

    private static func add(_ path: String, _ created: inout [String]) -> Int32 {
        guard mkdir(path, 0o777) == 0 else { return errno == EEXIST ? 0 : errno }
        created.append(path)
        return 0
    }

    private static func writeError(_ path: String, _ code: Int32) -> EngineError {
        EngineError(
            "cannot write to the output folder \(path): \(String(cString: strerror(code))); "
                + "choose another with `out`"
        )
    }

    /// Rejects outputs that would overwrite an input file or collide with a folder.
    ///
    /// - Parameter names: the file names of the planned outputs.
    /// - Throws: `EngineError` with the file's path and the remedy.
    func check(_ names: [String], keeping sources: [String]) throws {
        let read = Set(sources.compactMap(FileIdentity.init))
        for name in names {
            var status = stat()
            guard stat("\(path)/\(name)", &status) == 0 else { continue }
            guard status.st_mode & S_IFMT != S_IFDIR else {
                throw EngineError(
                    "cannot write \(path)/\(name): a folder has that name; remove it, or choose "
                        + "another folder with `out`")
            }
            guard !read.contains(FileIdentity(status)) else {
                throw EngineError(
                    "cannot write \(path)/\(name): it is one of the files that the job reads; "
                        + "choose another folder with `out`")
            }
        }
    }

    /// Removes temporary files that were never published, and the folders made for them when they are empty.
    deinit {
        discard()
        for path in created.reversed() { rmdir(path) }
        close(folder)
    }

    /// Creates a temporary file for the output `name`, open for reading and writing. The caller closes it.
    func create(_ name: String) throws -> OutputFile {
        precondition(!name.contains("/"), "output name \(name)")
        let part = temporaryPath(of: name)
        try appendToList(name)
        // Unlinking first prevents writing through an existing link.
        unlink(part)
        let file = open(part, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0o644)
        guard file >= 0 else {
            throw EngineError(
                "cannot write \(path)/\(name): \(String(cString: strerror(errno))); choose "
                    + "another folder with `out`"
            )
        }
        temporaryFiles.append((part, name))
        return OutputFile(descriptor: file, path: "\(path)/\(name)")
    }

    /// Returns the path of an output before it is published.
    func temporaryPath(of name: String) -> String { Self.temporaryPath(of: name, in: path) }

    private static func temporaryPath(of name: String, in path: String) -> String { "\(path)/.\(name).part" }

    /// Writes a small file whole.
    func write(_ name: String, _ bytes: [UInt8]) throws -> WrittenFile {
        let file = try create(name)
        defer { close(file.descriptor) }
        try bytes.withUnsafeBytes { try file.write($0, at: 0) }
        try Self.sync(file.descriptor, name, in: path)
        let hasher = ContentHasher(withChecksums: keepsChecksums)
        bytes.withUnsafeBytes(hasher.update)
        return WrittenFile(name: name, bytes: bytes.count, digest: hasher.finish(leavingChecksumsIn: path))
    }

    /// Gives a written file a second name. Returns nil if the file system has no hard links.
    func addName(_ name: String, to file: WrittenFile) throws -> WrittenFile? {
        try appendToList(name)
        guard link(temporaryPath(of: file.name), temporaryPath(of: name)) == 0 else { return nil }
        temporaryFiles.append((temporaryPath(of: name), name))
        return WrittenFile(name: name, bytes: file.bytes, digest: file.digest)
    }

    /// A new temporary file for the output `name`, to be written from start to end.
    func stream(_ name: String) throws -> HashedOutput {
        HashedOutput(
            try create(name), name: name, in: path, bypassingCache: bypassesCache,
            withChecksums: keepsChecksums)
    }

    /// Hashes and syncs the temporary file of an output that another writer, such as GDAL, has filled.
    func seal(_ name: String) throws -> WrittenFile {
        try Self.seal(name, in: path, withChecksums: keepsChecksums) { _ in }
    }

    /// Does the same for the folder at `path`, and calls `pace` with the size of each piece that it has read.
    static func seal(_ name: String, in path: String, withChecksums: Bool, pace: (Int) throws -> Void) throws
        -> WrittenFile
    {
        let part = temporaryPath(of: name, in: path)
        let file = open(part, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else {
            throw EngineError("cannot read \(path)/\(name) after writing it; check the disk")
        }
        defer { close(file) }
        let hasher = ContentHasher(withChecksums: withChecksums)
        guard let bytes = try hasher.update(fromFile: file, pace: pace) else {
            throw EngineError(
                "cannot read \(path)/\(name) after writing it: \(String(cString: strerror(errno))); "
                    + "check the disk")
        }
        try sync(file, name, in: path)
        return WrittenFile(name: name, bytes: bytes, digest: hasher.finish(leavingChecksumsIn: path))
    }

    /// Syncs a file. Network drives may report a full disk only at this point.
    private static func sync(_ file: Int32, _ name: String, in path: String) throws {
        guard fsync(file) == 0 else {
            throw EngineError(
                "cannot write \(path)/\(name): \(String(cString: strerror(errno))); free some "
                    + "space or check the disk")
        }
    }

    /// Renames each file atomically to its final name. If one rename fails, the earlier ones are rolled back.
    ///
    /// An existing file that no earlier job wrote belongs to the user, and is kept under a backup name.
    ///
    /// - Parameter stale: an earlier job's files, which are removed so that they are not mistaken for new
    ///   outputs.
    /// - Returns: the old and new names of the user's files that were renamed.
    /// - Throws: `EngineError` with the file's path and the remedy.
    @discardableResult
    func publish(removing stale: [String] = []) throws -> [(old: String, new: String)] {
        let earlier = PreviousOutputs(in: path, published: published)
        let usersFiles = Set(temporaryFiles.map(\.name).filter { !earlier.wrote($0) })
        let leftovers = stale.filter(earlier.wrote)
        var placed: [(name: String, replaced: ReplacedFile)] = []
        defer { for (name, _) in placed { unlink(backupPath(of: name)) } }
        try appendToList(Self.allWritten)
        for (part, name) in temporaryFiles {
            placed.append((name, backUp(name, isUsersFile: usersFiles.contains(name))))
            if rename(part, "\(path)/\(name)") == 0 { continue }
            let error = renameError(name, errno)
            for (name, replaced) in placed.dropLast() { restore(name, replaced) }
            throw error
        }
        let renamed = placed.compactMap { name, replaced -> (old: String, new: String)? in
            guard usersFiles.contains(name), case .backedUp = replaced else { return nil }
            return PreviousOutputs.backUp(backupPath(of: name), named: name, in: path).map { (name, $0) }
        }
        let names = Set(temporaryFiles.map(\.name))
        for name in leftovers where !names.contains(name) { unlink("\(path)/\(name)") }
        // The renames must be durable before the job is reported as done. Some network drives cannot sync a
        // folder.
        guard fsync(folder) == 0 || errno == EINVAL else { throw Self.writeError(path, errno) }
        temporaryFiles = []
        if holdsLock { unlink(listPath) }
        return renamed
    }

    /// The state of the file that an output replaces.
    private enum ReplacedFile {
        case nothing
        /// The file is preserved under a backup name.
        case backedUp
        /// The file has no backup, as on a disk without hard links, so it cannot be restored.
        case notBackedUp
    }

    private func backUp(_ name: String, isUsersFile: Bool) -> ReplacedFile {
        unlink(backupPath(of: name))
        if link("\(path)/\(name)", backupPath(of: name)) == 0 { return .backedUp }
        if errno == ENOENT { return .nothing }
        // A folder is never moved, so publishing over it fails.
        var status = stat()
        let isFile = lstat("\(path)/\(name)", &status) == 0 && status.st_mode & S_IFMT != S_IFDIR
        return isUsersFile && isFile && rename("\(path)/\(name)", backupPath(of: name)) == 0
            ? .backedUp : .notBackedUp
    }

    private func restore(_ name: String, _ replaced: ReplacedFile) {
        switch replaced {
        case .nothing: unlink("\(path)/\(name)")
        case .backedUp: rename(backupPath(of: name), "\(path)/\(name)")
        case .notBackedUp: break
        }
    }

    private func backupPath(of name: String) -> String { "\(path)/.\(name).old" }

    private func renameError(_ name: String, _ code: Int32) -> EngineError {
        EngineError(
            "cannot write \(path)/\(name): \(String(cString: strerror(code))); choose another folder with "
                + "`out`, and run the same command again")
    }

    private func discard() {
        for (part, _) in temporaryFiles { unlink(part) }
        temporaryFiles = []
        if holdsLock { unlink(listPath) }
    }

    /// - Throws: `EngineError` if the folder's disk has too little free space.
    func checkFreeSpace(for bytes: Int) throws {
        guard freeBytes <= bytes else { return }
        throw EngineError(
            "the outputs need about \(bytes / 1_000_000 + 1) MB, but \(path) has "
                + "\(freeBytes / 1_000_000) MB free; free some space, or choose another folder with "
                + "`out`")
    }

    /// The free space that this process may use on the folder's disk, in bytes.
    private var freeBytes: Int {
        var status = statvfs()
        guard statvfs(path, &status) == 0 else { return .max }
        return Int(
            clamping: UInt64(status.f_bavail).multipliedReportingOverflow(by: UInt64(status.f_frsize))
                .partialValue)
    }
}

/// Identifies a file independently of the path that leads to it.
struct FileIdentity: Hashable {
    let device: UInt64
    let inode: UInt64

    /// Returns nil if there is no file at `path`.
    init?(_ path: String) {
        var status = stat()
        guard stat(path, &status) == 0 else { return nil }
        self.init(status)
    }

    init(_ status: stat) { (device, inode) = (UInt64(status.st_dev), UInt64(status.st_ino)) }
}

import Blobs
import Foundation
import Raster

/// The folder that gets a job's outputs: every file is written as `.NAME.part` beside its place and all
/// appear together at the end; after a failure nothing of them is left (Outputs.md, Publishing).
///
/// One job writes in a folder at a time: the folder is locked (flock(2)) as long as this object lives, so the
/// lock ends with its process, however that dies.
final class OutputFolder {
    let path: String
    private let folder: Int32
    private let bypassesCache: Bool
    /// Folders that were missing, outermost first.
    private let made: [String]
    /// Whether the folder is locked, and so `list` ours.
    private var isListed = false
    private var parts: [(part: String, name: String)] = []
    /// Outputs of a killed job that were in their places already.
    private var published: Set<String> = []

    /// - Parameter bypassingCache: the large outputs are not read again soon (`OutputWriter`).
    /// - Throws: `EngineError` when the folder cannot be made or written, or another job writes in it.
    init(_ path: String, bypassingCache: Bool = false) throws {
        self.path = path
        bypassesCache = bypassingCache
        var made: [String] = []
        let failure = Self.make(path, &made)
        self.made = made
        guard failure == 0 else { throw Self.refusal(path, failure) }
        folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { throw Self.refusal(path, errno) }
        // From here on `deinit` closes the folder, also after an error. A file system without locks (some
        // network drives) says EBADF or ENOLCK: then nobody is kept out.
        let isOurs = flock(folder, LOCK_EX | LOCK_NB) == 0
        guard isOurs || errno != EWOULDBLOCK else {
            throw EngineError(
                "another job is writing to the output folder \(path); wait for it to end, or "
                    + "choose another folder with `out`")
        }
        guard access(path, W_OK) == 0 else { throw Self.refusal(path, errno) }
        isListed = isOurs
        if isOurs { clear() }
    }

    /// Removes the temporary files of a killed job, whatever it made.
    private func clear() {
        guard let text = try? String(contentsOfFile: list, encoding: .utf8) else { return }
        let lines = text.split(separator: "\n").map(String.init)
        for name in lines where !name.contains("/") {
            let wasMoved = unlink(temporaryPath(of: name)) != 0
            if wasMoved, lines.last == Self.allWritten { published.insert(name) }
            unlink(keptPath(of: name))
        }
        unlink(list)
    }

    /// Holds the names of the outputs that the job has begun, a line each: what a killed one left is known by
    /// it, and nothing of others is touched.
    private var list: String { temporaryPath(of: "arbutus") }
    /// The last line when every output is written, and moves to its place.
    private static let allWritten = "/"

    /// - Throws: `EngineError` when the folder takes no more.
    private func note(_ name: String) throws {
        guard isListed else { return }
        let file = open(list, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0o644)
        let line = Array("\(name)\n".utf8)
        guard file >= 0, Foundation.write(file, line, line.count) == line.count else {
            let error = Self.refusal(path, errno)
            if file >= 0 { close(file) }
            throw error
        }
        close(file)
    }

    /// Makes the folder and those above it, and adds those that were missing to `made`.
    ///
    /// - Returns: 0, or the system's reason. A folder that is there already is no failure.
    private static func make(_ path: String, _ made: inout [String]) -> Int32 {
        let code = add(path, &made)
        guard code == ENOENT, let slash = path.lastIndex(of: "/"), slash != path.startIndex else {
            return code
        }
        let above = make(String(path[..<slash]), &made)
        return above == 0 ? add(path, &made) : above
    }

    private static func add(_ path: String, _ made: inout [String]) -> Int32 {
        guard mkdir(path, 0o777) == 0 else { return errno == EEXIST ? 0 : errno }
        made.append(path)
        return 0
    }

    private static func refusal(_ path: String, _ code: Int32) -> EngineError {
        EngineError(
            "cannot write to the output folder \(path): \(String(cString: strerror(code))); "
                + "choose another with `out`"
        )
    }

    /// Refuses outputs that would take the place of a file that the job reads, or that cannot take their
    /// place.
    ///
    /// - Parameter names: of the outputs to come.
    /// - Throws: `EngineError` with the file's path and the remedy.
    func check(_ names: [String], keeping sources: [String]) throws {
        let read = Set(sources.compactMap(FileIdentity.init))
        for name in names {
            var facts = stat()
            guard stat("\(path)/\(name)", &facts) == 0 else { continue }
            guard facts.st_mode & S_IFMT != S_IFDIR else {
                throw EngineError(
                    "cannot write \(path)/\(name): a folder has that name; remove it, or choose "
                        + "another folder with `out`")
            }
            guard !read.contains(FileIdentity(facts)) else {
                throw EngineError(
                    "cannot write \(path)/\(name): it is one of the files that the job reads; "
                        + "choose another folder with `out`")
            }
        }
    }

    /// Removes temporary files that were never published, and the folders made for them when they are empty.
    deinit {
        discard()
        for path in made.reversed() { rmdir(path) }
        close(folder)
    }

    /// A new temporary file for the output `name`, open for reading and writing; the caller closes it.
    func create(_ name: String) throws -> OutputFile {
        precondition(!name.contains("/"), "output name \(name)")
        let part = temporaryPath(of: name)
        try note(name)
        // A link that someone put there is not written into.
        unlink(part)
        let file = open(part, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0o644)
        guard file >= 0 else {
            throw EngineError(
                "cannot write \(path)/\(name): \(String(cString: strerror(errno))); choose "
                    + "another folder with `out`"
            )
        }
        parts.append((part, name))
        return OutputFile(descriptor: file, path: "\(path)/\(name)")
    }

    /// Where the output `name` lies until it is published.
    func temporaryPath(of name: String) -> String { "\(path)/.\(name).part" }

    /// Writes a small file whole.
    func write(_ name: String, _ bytes: [UInt8]) throws -> WrittenFile {
        let file = try create(name)
        defer { close(file.descriptor) }
        try bytes.withUnsafeBytes { try file.write($0, at: 0) }
        try bringToDisk(file.descriptor, name)
        return WrittenFile(name: name, bytes: bytes.count, digest: ContentHash(of: bytes))
    }

    /// A new temporary file for the output `name`, to be written from start to end.
    func stream(_ name: String) throws -> HashedOutput {
        HashedOutput(try create(name), name: name, bypassingCache: bypassesCache)
    }

    /// Hashes the temporary file of the output `name`, which someone else wrote, and brings it to the disk.
    func seal(_ name: String) throws -> WrittenFile {
        let part = temporaryPath(of: name)
        let file = open(part, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw EngineError("cannot read \(path)/\(name) again; check the disk") }
        defer { close(file) }
        let hasher = ContentHasher()
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 20, alignment: 4096)
        defer { buffer.deallocate() }
        var place = 0
        while true {
            let found = pread(file, buffer.baseAddress!, buffer.count, off_t(place))
            if found < 0 && errno == EINTR { continue }
            guard found >= 0 else {
                throw EngineError(
                    "cannot read \(path)/\(name) again: \(String(cString: strerror(errno))); check the disk")
            }
            guard found > 0 else { break }
            hasher.update(UnsafeRawBufferPointer(rebasing: buffer[..<found]))
            place += found
        }
        try bringToDisk(file, name)
        return WrittenFile(name: name, bytes: place, digest: hasher.finish())
    }

    /// Network drives say only now that they are full.
    private func bringToDisk(_ file: Int32, _ name: String) throws {
        guard fsync(file) == 0 else {
            throw EngineError(
                "cannot write \(path)/\(name): \(String(cString: strerror(errno))); free some "
                    + "space or check the disk")
        }
    }

    /// Puts all files in their places, each at once: whoever reads sees the old one or the new one. When one
    /// cannot take its place, all are as they were.
    ///
    /// A file in an output's place that no earlier job wrote is somebody's own, and gets another name.
    ///
    /// - Parameter stale: files of an earlier job that would lie beside the new ones as if they belonged to
    ///   them; they are removed.
    /// - Returns: the files of others that got another name, old and new.
    /// - Throws: `EngineError` with the file's path and the remedy.
    @discardableResult
    func publish(removing stale: [String] = []) throws -> [(old: String, new: String)] {
        let earlier = FormerOutputs(in: path, published: published)
        let foreign = Set(parts.map(\.name).filter { !earlier.wrote($0) })
        let leftovers = stale.filter(earlier.wrote)
        var placed: [(name: String, former: Former)] = []
        defer { for (name, _) in placed { unlink(keptPath(of: name)) } }
        try note(Self.allWritten)
        for (part, name) in parts {
            placed.append((name, keep(name, isForeign: foreign.contains(name))))
            if rename(part, "\(path)/\(name)") == 0 { continue }
            let error = blocked(name, errno)
            for (name, former) in placed.dropLast() { bringBack(name, former) }
            throw error
        }
        let renamed = placed.compactMap { name, former -> (old: String, new: String)? in
            guard foreign.contains(name), case .kept = former else { return nil }
            return FormerOutputs.spare(keptPath(of: name), named: name, in: path).map { (name, $0) }
        }
        let names = Set(parts.map(\.name))
        for name in leftovers where !names.contains(name) { unlink("\(path)/\(name)") }
        // The names are on the disk, too, before anybody hears that the job is done. Some network drives
        // cannot do that for a folder.
        guard fsync(folder) == 0 || errno == EINVAL else { throw Self.refusal(path, errno) }
        parts = []
        if isListed { unlink(list) }
        return renamed
    }

    /// What lay in an output's place.
    private enum Former {
        case nothing
        /// A file that has a second name now.
        case kept
        /// A file on a disk without hard links: once replaced it is gone.
        case unkept
    }

    private func keep(_ name: String, isForeign: Bool) -> Former {
        unlink(keptPath(of: name))
        if link("\(path)/\(name)", keptPath(of: name)) == 0 { return .kept }
        if errno == ENOENT { return .nothing }
        // A folder keeps its place, which then cannot be taken.
        var facts = stat()
        let isFile = lstat("\(path)/\(name)", &facts) == 0 && facts.st_mode & S_IFMT != S_IFDIR
        return isForeign && isFile && rename("\(path)/\(name)", keptPath(of: name)) == 0 ? .kept : .unkept
    }

    private func bringBack(_ name: String, _ former: Former) {
        switch former {
        case .nothing: unlink("\(path)/\(name)")
        case .kept: rename(keptPath(of: name), "\(path)/\(name)")
        case .unkept: break
        }
    }

    private func keptPath(of name: String) -> String { "\(path)/.\(name).old" }

    private func blocked(_ name: String, _ code: Int32) -> EngineError {
        EngineError(
            "cannot write \(path)/\(name): \(String(cString: strerror(code))); choose another folder with "
                + "`out`, and run the same command again")
    }

    private func discard() {
        for (part, _) in parts { unlink(part) }
        parts = []
        if isListed { unlink(list) }
    }

    /// - Throws: `EngineError` when the folder's disk has no room for so many bytes.
    func checkRoom(for bytes: Int) throws {
        guard freeBytes <= bytes else { return }
        throw EngineError(
            "the outputs need about \(bytes / 1_000_000 + 1) MB, but \(path) has "
                + "\(freeBytes / 1_000_000) MB free; free some space, or choose another folder with "
                + "`out`")
    }

    /// Bytes free for us on the folder's disk.
    private var freeBytes: Int {
        var facts = statvfs()
        guard statvfs(path, &facts) == 0 else { return .max }
        return Int(
            clamping: UInt64(facts.f_bavail).multipliedReportingOverflow(by: UInt64(facts.f_frsize))
                .partialValue)
    }
}

/// One file, by whatever path it is reached.
struct FileIdentity: Hashable {
    let device: UInt64
    let inode: UInt64

    /// nil when there is no file at `path`.
    init?(_ path: String) {
        var facts = stat()
        guard stat(path, &facts) == 0 else { return nil }
        self.init(facts)
    }

    init(_ facts: stat) { (device, inode) = (UInt64(facts.st_dev), UInt64(facts.st_ino)) }
}

import Foundation
import Synchronization

/// Blobs on disk under the hash of what made them, bounded in size, the ones used longest ago forgotten
/// first.
///
/// A file is the blob behind a head of 64 bytes that holds its digest. It appears under its name complete or
/// not at all (temporary file, rename), so a process killed at any moment leaves a store that can be used.
/// What a live job needs is pinned; pinned bytes stand outside the bound (Jobs.md, No room).
///
/// Several processes may share a folder: they see each other's blobs, and none removes what another that is
/// at work there has used since it began.
public final class BlobStore: Sendable {
    /// A blob's place on disk.
    public struct Entry: Hashable, Sendable {
        public let key: ContentHash
        /// BLAKE2b-256 of the blob.
        public let digest: ContentHash
        public let path: String
        /// Where the blob begins in the file.
        public static let headBytes = BlobHead.byteCount
        /// Bytes of the blob without the head.
        public let length: Int
        public let counters: TaskCounters
    }

    /// What `store size` prints.
    public struct Usage: Hashable, Codable, Sendable {
        public var blobs: Int
        /// Bytes on disk, heads included.
        public var bytes: Int
        public var limit: Int
        /// Those of the bytes that are pieces of servers' files.
        public var downloadBytes = 0
    }

    public let folder: String
    public let limit: Int
    private let state = Mutex(State())

    private struct State {
        var pinned: [ContentHash: Pin] = [:]
        /// There while something is pinned.
        var live: LiveMark?
    }

    private struct Pin {
        var count = 0
        /// The file as this process hashed it last.
        var verified: FileStamp?
    }

    /// A store that is looked at and not changed, as another user's.
    public init(reading folder: String) {
        self.folder = folder
        limit = Self.usualLimit(folder)
    }

    private static func usualLimit(_ folder: String) -> Int { min(20_000_000_000, freeBytes(folder) / 10) }

    /// Opens the store in `folder`, which is made when it is missing.
    ///
    /// - Parameter limit: bytes; nil: 20 GB or a tenth of the free disk, the smaller (Commands.md).
    /// - Throws: `StoreError` when the folder cannot be made or written.
    public init(folder: String, limit: Int? = nil) throws {
        self.folder = folder
        do {
            try FileManager.default.createDirectory(
                atPath: folder + "/tasks", withIntermediateDirectories: true)
        } catch {
            throw StoreError(
                "cannot create the cache folder \(folder): \(Self.words(errno)); choose another with `store`")
        }
        guard access(folder + "/tasks", W_OK) == 0 else {
            throw StoreError(
                "cannot write to the cache folder \(folder): \(Self.words(errno)); choose "
                    + "another with `store`")
        }
        self.limit = limit ?? Self.usualLimit(folder)
    }

    /// The blob under `key`, when it is there and whole.
    ///
    /// - Parameter verify: hash the blob and compare; one that does not match is removed. A pinned one that
    ///   this process hashed, and that nobody wrote since, is not hashed again.
    public func find(_ key: ContentHash, verify: Bool = true) -> Entry? {
        let path = path(of: key)
        // O_NONBLOCK: a pipe in a blob's place is no reason to wait.
        let file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        guard let entry = head(of: file, key: key, path: path) else {
            unlink(path)
            return nil
        }
        let known = state.withLock { $0.pinned[key]?.verified }
        let isVerified = known != nil && known == FileStamp(of: file)
        guard isVerified || !verify || digest(of: file, entry) == entry.digest else {
            unlink(path)
            return nil
        }
        if isVerified || verify { verified(key, file) } else { _ = FileStamp(marking: file) }
        return entry
    }

    /// Opens a blob for reading; the caller closes the descriptor. The blob begins at `Entry.headBytes`.
    ///
    /// - Throws: `StoreError` when it is gone.
    public func open(_ entry: Entry) throws -> Int32 {
        let file = open(entry.path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else {
            let remedy =
                errno == EMFILE || errno == ENFILE
                ? "allow one per task of the job (ulimit -Hn), and run it again"
                : "run the job again to compute it anew"
            throw StoreError("cannot read the cached result \(entry.path): \(Self.words(errno)); \(remedy)")
        }
        return file
    }

    /// Keeps `key` from being forgotten until it is unpinned as often.
    public func pin(_ key: ContentHash) {
        let isFirst = state.withLock { state in
            if state.pinned.isEmpty { state.live = LiveMark(in: folder) }
            state.pinned[key, default: Pin()].count += 1
            return state.pinned[key]?.count == 1
        }
        // Other processes leave alone what was used since the mark, and this one may get to the blob much
        // later.
        if isFirst { utimensat(AT_FDCWD, path(of: key), nil, 0) }
    }

    /// Remembers that a pinned blob's file, as it is now, is what its digest says.
    func verified(_ key: ContentHash, _ file: Int32) {
        let stamp = FileStamp(marking: file)
        state.withLock { $0.pinned[key]?.verified = stamp }
    }

    /// Takes one pin away.
    public func unpin(_ key: ContentHash) {
        state.withLock { state in
            guard let pin = state.pinned[key] else { return }
            if pin.count > 1 { state.pinned[key]?.count -= 1 } else { state.pinned[key] = nil }
            if state.pinned.isEmpty { state.live = nil }
        }
    }

    /// Takes one pin away and removes the blob: for what has no use beyond this process.
    public func forget(_ key: ContentHash) {
        unpin(key)
        remove(key)
    }

    /// Removes blobs that this process does not need, nor another that is at work here.
    public func removeUnused(_ keys: Set<ContentHash>) {
        let (pinned, own) = state.withLock { (Set($0.pinned.keys), $0.live) }
        let othersBegan = LiveMark.oldest(in: folder, besides: own) ?? .infinity
        for key in keys.subtracting(pinned) {
            var facts = stat()
            guard stat(path(of: key), &facts) == 0, facts.st_mtim.inSeconds < othersBegan else { continue }
            remove(key)
        }
    }

    /// Removes a blob.
    public func remove(_ key: ContentHash) { unlink(path(of: key)) }

    private func head(of file: Int32, key: ContentHash, path: String) -> Entry? {
        var (bytes, facts) = ([UInt8](repeating: 0, count: Entry.headBytes), stat())
        guard pread(file, &bytes, bytes.count, 0) == bytes.count, let head = BlobHead(bytes),
            fstat(file, &facts) == 0, facts.st_size == head.length + Entry.headBytes
        else { return nil }
        return Entry(key: key, digest: head.digest, path: path, length: head.length, counters: head.counters)
    }

    private func digest(of file: Int32, _ entry: Entry) -> ContentHash? {
        let hasher = ContentHasher()
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 20, alignment: 64)
        defer { buffer.deallocate() }
        var place = 0
        while place < entry.length {
            let wanted = min(buffer.count, entry.length - place)
            let found = pread(file, buffer.baseAddress!, wanted, off_t(Entry.headBytes + place))
            guard found > 0 else { return nil }
            hasher.update(UnsafeRawBufferPointer(rebasing: buffer[..<found]))
            place += found
        }
        return hasher.finish()
    }

    private func open(_ path: String, _ flags: Int32, _ mode: mode_t = 0) -> Int32 {
        Foundation.open(path, flags, mode)
    }

    func path(of key: ContentHash) -> String {
        let name = key.description
        return "\(folder)/tasks/\(name.prefix(2))/\(name)"
    }

    func failure(_ path: String, _ code: Int32) -> StoreError {
        let remedy =
            code == ENOSPC || code == EDQUOT
            ? "free some space and start again, or choose another folder with `store`"
            : code == EMFILE || code == ENFILE
                ? "raise the limit (ulimit -n), or use fewer `threads`"
                : "check the disk, or choose another folder with `store`"
        return StoreError("cannot write the cached result \(path): \(Self.words(code)); \(remedy)")
    }

    /// Whether there is a store in `folder`.
    public static func exists(in folder: String) -> Bool { access(folder + "/tasks", F_OK) == 0 }

    static func freeBytes(_ folder: String) -> Int {
        var facts = statvfs()
        guard statvfs(folder, &facts) == 0 else { return 0 }
        return Int(
            clamping: UInt64(facts.f_bavail).multipliedReportingOverflow(by: UInt64(facts.f_frsize))
                .partialValue)
    }

    static func words(_ code: Int32) -> String { String(cString: strerror(code)) }
}

extension BlobStore {
    private struct Listed {
        let path: String
        let key: ContentHash?
        let bytes: Int
        let lastUse: Double
    }

    /// Counts what lies in the store.
    public func usage() -> Usage {
        let all = list()
        let downloads = DownloadFolder(store: folder).bytes
        return Usage(
            blobs: all.count { $0.key != nil }, bytes: all.reduce(downloads) { $0 + $1.bytes }, limit: limit,
            downloadBytes: downloads)
    }

    /// Forgets the blobs used longest ago until those that nobody needs fit in the limit, and temporary files
    /// left by dead processes for over an hour. Pinned blobs are needed, and what other processes used since
    /// they began to work here. Downloads get the room that the blobs leave.
    ///
    /// - Parameter everything: forget all that nobody needs.
    /// - Returns: bytes freed.
    @discardableResult
    public func collect(everything: Bool = false) -> Int {
        let (pinned, own) = state.withLock { (Set($0.pinned.keys), $0.live) }
        let othersBegan = LiveMark.oldest(in: folder, besides: own) ?? .infinity
        let now = Date().timeIntervalSince1970
        var (free, kept, isFull) = (0, 0, false)
        for item in list().sorted(by: { $0.lastUse > $1.lastUse }) {
            if let key = item.key {
                if pinned.contains(key) || item.lastUse >= othersBegan { continue }
                if !everything && kept + item.bytes <= limit {
                    kept += item.bytes
                    continue
                }
                isFull = true
            } else if now - item.lastUse < 3600 {
                continue
            }
            // Somebody may have begun to use it since it was listed.
            var facts = stat()
            guard stat(item.path, &facts) == 0, facts.st_mtim.inSeconds < now else { continue }
            if unlink(item.path) == 0 { free += item.bytes }
        }
        // Another job of this process may come back to what it has read lately.
        let lately = everything || pinned.isEmpty ? .infinity : now - 600
        let room = everything || isFull ? 0 : limit - kept
        return free
            + DownloadFolder(store: folder).trim(to: { _ in room }, keepingSince: min(othersBegan, lately))
    }

    /// Removes all downloads, to make room for results.
    ///
    /// - Returns: bytes freed.
    public func removeDownloads() -> Int {
        DownloadFolder(store: folder).trim(to: { _ in 0 }, keepingSince: .infinity)
    }

    /// Blobs and their temporary files; files of others, whom a slip of `store` brought here, are not ours
    /// to remove.
    private func list() -> [Listed] {
        let root = folder + "/tasks"
        let manager = FileManager.default
        var found: [Listed] = []
        // A folder that vanished while it was listed holds nothing.
        for branch in ((try? manager.contentsOfDirectory(atPath: root)) ?? []).sorted() {
            for name in ((try? manager.contentsOfDirectory(atPath: "\(root)/\(branch)")) ?? [])
                .sorted()
            {
                let path = "\(root)/\(branch)/\(name)"
                var facts = stat()
                guard stat(path, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG else { continue }
                let stem =
                    name.hasPrefix(".") && name.hasSuffix(".part") ? name.dropFirst().prefix(64) : name[...]
                guard ContentHash(hexadecimal: String(stem)) != nil, stem.hasPrefix(branch) else { continue }
                found.append(
                    Listed(
                        path: path, key: ContentHash(hexadecimal: name), bytes: Int(facts.st_size),
                        lastUse: facts.st_mtim.inSeconds))
            }
        }
        return found
    }
}

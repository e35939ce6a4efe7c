import Foundation
import Synchronization

/// A disk cache of task results (blobs), keyed by the hash of their inputs. When it exceeds its size limit,
/// the least recently used blobs are evicted.
///
/// Each file has a 64-byte header with the digest, followed by the blob. It is written to a temporary file
/// and renamed, so a killed process leaves a usable store. Blobs of running jobs are pinned, and do not count
/// towards the limit (Replicas.md, Full disks).
///
/// Several processes may share a folder and see each other's blobs. None removes a blob that another active
/// process has used since it started.
public final class BlobStore: Sendable {
    /// The location and metadata of a stored blob.
    public struct Entry: Hashable, Sendable {
        public let key: ContentHash
        /// BLAKE2b-256 of the blob.
        public let digest: ContentHash
        public let path: String
        /// Where the blob begins in the file.
        public static let headBytes = BlobHead.byteCount
        /// The size of the blob without its header.
        public let length: Int
        public let counters: TaskCounters
    }

    /// The disk usage that `arbutus store size` prints.
    public struct Usage: Hashable, Codable, Sendable {
        public var blobs: Int
        /// The bytes on disk, including headers.
        public var bytes: Int
        public var limit: Int
        /// The part of `bytes` that cached downloads take.
        public var downloadBytes = 0
    }

    public let folder: String
    public let limit: Int
    private let state = Mutex(State())

    private struct State {
        var pinned: [ContentHash: Pin] = [:]
        /// The lock file, which exists while any blob is pinned.
        var lockFile: StoreLockFile?
    }

    private struct Pin {
        var count = 0
        /// The file's stamp when this process last verified its digest.
        var verified: FileStamp?
    }

    /// Opens a store for inspection only, such as that of another user.
    public init(reading folder: String) {
        self.folder = folder
        limit = Self.defaultLimit(folder)
    }

    private static func defaultLimit(_ folder: String) -> Int { min(20_000_000_000, freeBytes(folder) / 10) }

    /// Opens the store in `folder`, which is made when it is missing.
    ///
    /// - Parameter limit: the size limit in bytes. The default is 20 GB or a tenth of the free disk space,
    ///   whichever is smaller (Commands.md).
    /// - Throws: `StoreError` when the folder cannot be made or written.
    public init(folder: String, limit: Int? = nil) throws {
        self.folder = folder
        do {
            try FileManager.default.createDirectory(
                atPath: folder + "/tasks", withIntermediateDirectories: true)
        } catch {
            throw StoreError(
                "cannot create the cache folder \(folder): \(Self.errorMessage(errno)); "
                    + "choose another with `store`"
            )
        }
        guard access(folder + "/tasks", W_OK) == 0 else {
            throw StoreError(
                "cannot write to the cache folder \(folder): \(Self.errorMessage(errno)); choose "
                    + "another with `store`")
        }
        self.limit = limit ?? Self.defaultLimit(folder)
    }

    /// Returns the blob for `key` if it exists and is intact.
    ///
    /// - Parameter verify: checks the blob's digest, and removes the blob if it does not match. A pinned blob
    ///   is not hashed again if this process has verified it and its file is unchanged.
    public func find(_ key: ContentHash, verify: Bool = true) -> Entry? {
        let path = path(of: key)
        // O_NONBLOCK avoids hanging if the path is a named pipe.
        let file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        guard let entry = head(of: file, key: key, path: path) else {
            unlink(path)
            return nil
        }
        // A new stamp would look like a change to the threads that read the blob at the same time.
        if let known = state.withLock({ $0.pinned[key]?.verified }), known == FileStamp(of: file) {
            return entry
        }
        guard !verify || digest(of: file, entry) == entry.digest else {
            unlink(path)
            return nil
        }
        if verify { verified(key, file) } else { _ = FileStamp(marking: file) }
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
                ? "raise the limit (ulimit -Hn) to one open file per task, and run the job again"
                : "run the job again to recompute it"
            throw StoreError(
                "cannot read the cached result \(entry.path): \(Self.errorMessage(errno)); \(remedy)")
        }
        return file
    }

    /// Protects a blob from eviction until a matching call of `unpin`.
    public func pin(_ key: ContentHash) {
        let isFirst = state.withLock { state in
            if state.pinned.isEmpty { state.lockFile = StoreLockFile(in: folder) }
            state.pinned[key, default: Pin()].count += 1
            return state.pinned[key]?.count == 1
        }
        // Other processes spare only files newer than our lock file, and we may not read this one until much
        // later.
        if isFirst { utimensat(AT_FDCWD, path(of: key), nil, 0) }
    }

    /// Records that a pinned blob's file currently matches its digest.
    func verified(_ key: ContentHash, _ file: Int32) {
        let stamp = FileStamp(marking: file)
        state.withLock { $0.pinned[key]?.verified = stamp }
    }

    /// Takes one pin away.
    public func unpin(_ key: ContentHash) {
        state.withLock { state in
            guard let pin = state.pinned[key] else { return }
            if pin.count > 1 { state.pinned[key]?.count -= 1 } else { state.pinned[key] = nil }
            if state.pinned.isEmpty { state.lockFile = nil }
        }
    }

    /// Unpins and removes a blob that has no use beyond this process.
    public func forget(_ key: ContentHash) {
        unpin(key)
        remove(key)
    }

    /// Removes these blobs, unless this or another active process needs them.
    public func removeUnused(_ keys: Set<ContentHash>) {
        let (pinned, lockFile) = state.withLock { (Set($0.pinned.keys), $0.lockFile) }
        let otherProcessesStart = StoreLockFile.oldest(in: folder, besides: lockFile) ?? .infinity
        for key in keys.subtracting(pinned) {
            var status = stat()
            guard stat(path(of: key), &status) == 0, status.st_mtim.inSeconds < otherProcessesStart else {
                continue
            }
            remove(key)
        }
    }

    /// Removes a blob.
    public func remove(_ key: ContentHash) { unlink(path(of: key)) }

    private func head(of file: Int32, key: ContentHash, path: String) -> Entry? {
        var bytes = [UInt8](repeating: 0, count: Entry.headBytes)
        var status = stat()
        guard pread(file, &bytes, bytes.count, 0) == bytes.count, let head = BlobHead(bytes),
            fstat(file, &status) == 0, status.st_size == head.length + Entry.headBytes
        else { return nil }
        return Entry(key: key, digest: head.digest, path: path, length: head.length, counters: head.counters)
    }

    private func digest(of file: Int32, _ entry: Entry) -> ContentHash? {
        let hasher = ContentHasher()
        let length = hasher.update(fromFile: file, offset: Entry.headBytes) { _ in }
        return length == entry.length ? hasher.finish() : nil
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
        return StoreError("cannot write the cached result \(path): \(Self.errorMessage(code)); \(remedy)")
    }

    /// Whether there is a store in `folder`.
    public static func exists(in folder: String) -> Bool { access(folder + "/tasks", F_OK) == 0 }

    static func freeBytes(_ folder: String) -> Int {
        var status = statvfs()
        guard statvfs(folder, &status) == 0 else { return 0 }
        return Int(
            clamping: UInt64(status.f_bavail).multipliedReportingOverflow(by: UInt64(status.f_frsize))
                .partialValue)
    }

    static func errorMessage(_ code: Int32) -> String { String(cString: strerror(code)) }
}

extension BlobStore {
    private struct StoredFile {
        let path: String
        let key: ContentHash?
        let bytes: Int
        let lastUse: Double
    }

    /// Measures the disk usage of the store.
    public func usage() -> Usage {
        let all = list()
        let downloads = DownloadFolder(store: folder).bytes
        return Usage(
            blobs: all.count { $0.key != nil }, bytes: all.reduce(downloads) { $0 + $1.bytes }, limit: limit,
            downloadBytes: downloads)
    }

    /// Evicts the least recently used blobs until the unneeded ones fit the limit, and removes temporary
    /// files older than an hour. A blob is needed if it is pinned, or if another active process may have used
    /// it. Downloads get the space that the blobs leave.
    ///
    /// - Parameter everything: evicts all unneeded blobs and downloads.
    /// - Returns: bytes freed.
    @discardableResult
    public func collect(everything: Bool = false) -> Int {
        let (pinned, lockFile) = state.withLock { (Set($0.pinned.keys), $0.lockFile) }
        let otherProcessesStart = StoreLockFile.oldest(in: folder, besides: lockFile) ?? .infinity
        let now = Date().timeIntervalSince1970
        var freedBytes = 0
        var keptBytes = 0
        var isFull = false
        for item in list().sorted(by: { $0.lastUse > $1.lastUse }) {
            if let key = item.key {
                if pinned.contains(key) || item.lastUse >= otherProcessesStart { continue }
                if !everything && keptBytes + item.bytes <= limit {
                    keptBytes += item.bytes
                    continue
                }
                isFull = true
            } else if now - item.lastUse < 3600 {
                continue
            }
            // Somebody may have begun to use it since it was listed.
            var status = stat()
            guard stat(item.path, &status) == 0, status.st_mtim.inSeconds < now else { continue }
            if unlink(item.path) == 0 { freedBytes += item.bytes }
        }
        // Recent downloads are kept while another job of this process runs, as it may read them again.
        let recentSince = everything || pinned.isEmpty ? .infinity : now - 600
        let downloadLimit = everything || isFull ? 0 : limit - keptBytes
        return freedBytes
            + DownloadFolder(store: folder).trim(
                to: { _ in downloadLimit }, keepingSince: min(otherProcessesStart, recentSince))
    }

    /// Removes all downloads, to make room for results.
    ///
    /// - Returns: bytes freed.
    public func removeDownloads() -> Int {
        DownloadFolder(store: folder).trim(to: { _ in 0 }, keepingSince: .infinity)
    }

    /// Lists blobs and their temporary files. Other files are skipped, so that a mistyped `store` folder
    /// loses nothing.
    private func list() -> [StoredFile] {
        let root = folder + "/tasks"
        let manager = FileManager.default
        var found: [StoredFile] = []
        // A folder that vanished while it was listed holds nothing.
        for subfolder in ((try? manager.contentsOfDirectory(atPath: root)) ?? []).sorted() {
            for name in ((try? manager.contentsOfDirectory(atPath: "\(root)/\(subfolder)")) ?? [])
                .sorted()
            {
                let path = "\(root)/\(subfolder)/\(name)"
                var status = stat()
                guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { continue }
                let stem =
                    name.hasPrefix(".") && name.hasSuffix(".part") ? name.dropFirst().prefix(64) : name[...]
                guard ContentHash(hexadecimal: String(stem)) != nil, stem.hasPrefix(subfolder) else {
                    continue
                }
                found.append(
                    StoredFile(
                        path: path, key: ContentHash(hexadecimal: name), bytes: Int(status.st_size),
                        lastUse: status.st_mtim.inSeconds))
            }
        }
        return found
    }
}

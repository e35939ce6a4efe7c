import CISAL
public import Foundation
import Platform
import Synchronization

/// A disk cache of byte ranges of remote files, stored as `downloads/URL/VERSION-OFFSET-LENGTH` with URL and
/// version hashed. Each file holds the bytes and then a checksum per chunk, and only its owner can read it.
public final class DownloadFolder: Sendable {
    /// The number of bytes that one checksum covers.
    public static let chunk = 16_384

    /// One cached byte range.
    public struct Piece: Sendable {
        /// The hashed version of the remote file.
        public let version: String
        /// The byte range in the remote file.
        public let bytes: Range<Int>
        let path: String

        init?(_ name: String, in folder: String) {
            let parts = name.split(separator: "-")
            guard parts.count == 3, parts[0].count == 32, let offset = Int(parts[1]),
                let length = Int(parts[2]),
                (0..<1 << 60).contains(offset), (1..<1 << 40).contains(length)
            else { return nil }
            (version, bytes, path) = (String(parts[0]), offset..<offset + length, "\(folder)/\(name)")
        }
    }

    /// The folder of the blob store.
    public let store: String
    /// The bytes that may be written before the free space is checked again.
    private let allowance = Mutex(0)

    /// Opens the cache in a blob store's folder. Nothing is created before the first write.
    public init(store: String) { self.store = store }

    /// Hashes a URL or a version into a path component.
    public static func name(_ text: String) -> String {
        String(ContentHash(of: Array(text.utf8)).description.prefix(32))
    }

    /// Returns the name under which the pieces of one version of a file are cached.
    public static func name(of address: String, version: String) -> String { name("\(address) \(version)") }

    /// Returns the cached pieces of a remote file, in all versions.
    public func pieces(of address: String) -> [Piece] { Self.pieces(in: folder(of: address)) }

    private func folder(of address: String) -> String { "\(store)/downloads/\(Self.name(address))" }

    private static func pieces(in folder: String) -> [Piece] {
        // Another user's pieces cannot be trusted.
        var status = stat()
        guard lstat(folder, &status) == 0, status.st_mode & S_IFMT == S_IFDIR, status.st_uid == geteuid()
        else {
            return []
        }
        return ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).compactMap {
            Piece($0, in: folder)
        }
    }

    /// Stores a piece. Returns nil if it cannot be written.
    ///
    /// - Parameter version: the version, hashed by `name`.
    public func write(_ data: Data, at offset: Int, of address: String, version: String) -> Piece? {
        let folder = folder(of: address)
        guard let piece = Piece("\(version)-\(offset)-\(data.count)", in: folder), makeRoom(for: data.count)
        else { return nil }
        mkdir(store + "/downloads", 0o700)
        mkdir(folder, 0o700)
        // Two processes would write the same bytes, and a reader notices those that are missing.
        let file = open(piece.path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0o600)
        guard file >= 0 else { return nil }
        defer { close(file) }
        let isWhole = data.withUnsafeBytes { bytes in
            let sums = piece.checksums(of: bytes, at: 0)
            return Glibc.write(file, bytes.baseAddress, bytes.count) == bytes.count
                && Glibc.write(file, sums, 4 * sums.count) == 4 * sums.count
        }
        if !isWhole { piece.remove() }
        return isWhole ? piece : nil
    }

    /// A running job may exceed the store's limit, but leaves three quarters of the free space to results:
    /// pieces are trimmed to a fifth of it, and may then grow by a twentieth before the next check. On tmpfs,
    /// they are trimmed to an eighth of the memory.
    private func makeRoom(for count: Int) -> Bool {
        allowance.withLock { allowance in
            if allowance < count {
                if !BlobStore.exists(in: store), (try? BlobStore(folder: store)) == nil { return false }
                let free = BlobStore.freeBytes(store)
                let limit = MemoryFolders.contains(store) ? MachineSize.memory / 8 : .max
                // The first check skips eviction, so that a small job never has to list all pieces.
                if allowance > 0 { trim(to: { min(limit, (free + $0) / 5) }, keepingSince: .infinity) }
                allowance = max(1, min(limit / 4, (BlobStore.freeBytes(store) - Self.minFreeBytes) / 20))
            }
            guard allowance >= count else { return false }
            allowance = max(1, allowance - count)
            return true
        }
    }

    private static let minFreeBytes = 256 << 20

    // MARK: Eviction

    private var folders: [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: store + "/downloads")) ?? [])
            .filter { $0.count == 32 && $0.allSatisfy(\.isHexDigit) }.map { "\(store)/downloads/\($0)" }
    }

    private func list() -> [(piece: Piece, bytes: Int, lastUse: Double)] {
        folders.flatMap(Self.pieces).compactMap { piece in
            var status = stat()
            return lstat(piece.path, &status) == 0
                ? (piece, Int(status.st_size), status.st_mtim.inSeconds) : nil
        }
    }

    /// Bytes on the disk.
    var bytes: Int { list().reduce(0) { $0 + $1.bytes } }

    /// Removes the least recently used pieces, and returns the bytes freed.
    ///
    /// - Parameter limit: computes the allowed size from the current size.
    @discardableResult
    func trim(to limit: (Int) -> Int, keepingSince time: Double) -> Int {
        let all = list()
        let total = all.reduce(0) { $0 + $1.bytes }
        var freed = 0
        for item in all.sorted(by: { $0.lastUse < $1.lastUse })
        where total - freed > limit(total) && item.lastUse < time {
            if unlink(item.piece.path) == 0 { freed += item.bytes }
        }
        if freed > 0 { for folder in folders { rmdir(folder) } }
        return freed
    }
}

extension DownloadFolder.Piece {
    /// Fills `target`; false when the piece is gone or damaged.
    ///
    /// - Parameter offset: the position in the remote file.
    public func read(into target: UnsafeMutableRawBufferPointer, at offset: Int) -> Bool {
        let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { return false }
        defer { close(file) }
        futimens(file, nil)
        let chunk = DownloadFolder.chunk
        var done = 0
        while done < target.count {
            let position = offset - bytes.lowerBound + done
            let offsetInChunk = position % chunk
            let rest = target.count - done
            let isAligned = offsetInChunk == 0 && rest >= chunk
            let count = isAligned ? rest - rest % chunk : min(rest, chunk - offsetInChunk)
            let part = UnsafeMutableRawBufferPointer(rebasing: target[done..<done + count])
            let isIntact =
                isAligned
                ? readChunks(of: file, into: part, at: position)
                : withUnsafeTemporaryAllocation(
                    byteCount: min(chunk, bytes.count - position + offsetInChunk), alignment: 16
                ) { whole in
                    defer {
                        part.copyMemory(
                            from: UnsafeRawBufferPointer(
                                rebasing: whole[offsetInChunk..<offsetInChunk + count]))
                    }
                    return readChunks(of: file, into: whole, at: position - offsetInChunk)
                }
            guard isIntact else { return false }
            done += count
        }
        return true
    }

    /// Deletes the piece's file.
    public func remove() { unlink(path) }

    private func readChunks(of file: Int32, into target: UnsafeMutableRawBufferPointer, at position: Int)
        -> Bool
    {
        guard pread(file, target.baseAddress, target.count, position) == target.count else { return false }
        let sums = checksums(of: UnsafeRawBufferPointer(target), at: position)
        var stored = [UInt32](repeating: 0, count: sums.count)
        return pread(file, &stored, 4 * sums.count, bytes.count + position / DownloadFolder.chunk * 4) == 4
            * sums.count && stored == sums
    }

    /// The checksums are seeded with the version and offset, so that misplaced bytes count as damage.
    fileprivate func checksums(of data: UnsafeRawBufferPointer, at position: Int) -> [UInt32] {
        let seed = UInt32(version.prefix(8), radix: 16) ?? 0
        return stride(from: 0, to: data.count, by: DownloadFolder.chunk).map {
            crc32_gzip_refl(
                seed ^ UInt32(truncatingIfNeeded: bytes.lowerBound + position + $0),
                data.baseAddress?.advanced(by: $0).assumingMemoryBound(to: UInt8.self),
                UInt64(min(DownloadFolder.chunk, data.count - $0)))
        }
    }
}

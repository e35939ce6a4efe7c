import CISAL
public import Foundation
import Synchronization

/// Pieces of servers' files in a store, as `downloads/ADDRESS/VERSION-OFFSET-LENGTH` with the first two
/// hashed. A file holds the bytes, then a checksum for each chunk of them. Only their user can read them.
public final class DownloadFolder: Sendable {
    /// Bytes under one checksum.
    public static let chunk = 16_384

    /// One file of it.
    public struct Piece: Sendable {
        /// Of the server's file.
        public let version: String
        /// Where it lies in the server's file.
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

    private let store: String
    /// Bytes that may be written before the disk is looked at again.
    private let allowance = Mutex(0)

    /// Nothing is made before the first piece.
    public init(store: String) { self.store = store }

    /// An address or a version as a part of a path.
    public static func name(_ text: String) -> String {
        String(ContentHash(of: Array(text.utf8)).description.prefix(32))
    }

    /// What is kept of a file, in any version.
    public func pieces(of address: String) -> [Piece] { Self.pieces(in: folder(of: address)) }

    private func folder(of address: String) -> String { "\(store)/downloads/\(Self.name(address))" }

    private static func pieces(in folder: String) -> [Piece] {
        // Another user's pieces may hold anything.
        var facts = stat()
        guard lstat(folder, &facts) == 0, facts.st_mode & S_IFMT == S_IFDIR, facts.st_uid == geteuid() else {
            return []
        }
        return ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).compactMap {
            Piece($0, in: folder)
        }
    }

    /// nil when the disk does not take it.
    ///
    /// - Parameter version: as `name` gives it.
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

    /// A running job may pass the store's limit. It leaves three quarters of the disk's room to results.
    private func makeRoom(for count: Int) -> Bool {
        allowance.withLock { allowance in
            if allowance < count {
                if !BlobStore.exists(in: store), (try? BlobStore(folder: store)) == nil { return false }
                let free = BlobStore.freeBytes(store)
                // A job that fetches little does not wait for the list of all pieces.
                if allowance > 0 { trim(to: { (free + $0) / 5 }, keepingSince: .infinity) }
                allowance = max(1, (BlobStore.freeBytes(store) - Self.reserve) / 20)
            }
            guard allowance >= count else { return false }
            allowance = max(1, allowance - count)
            return true
        }
    }

    private static let reserve = 256 << 20

    // MARK: Tidying

    private var folders: [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: store + "/downloads")) ?? [])
            .filter { $0.count == 32 && $0.allSatisfy(\.isHexDigit) }.map { "\(store)/downloads/\($0)" }
    }

    private func list() -> [(piece: Piece, bytes: Int, lastUse: Double)] {
        folders.flatMap(Self.pieces).compactMap { piece in
            var facts = stat()
            return lstat(piece.path, &facts) == 0 ? (piece, Int(facts.st_size), facts.st_mtim.inSeconds) : nil
        }
    }

    /// Bytes on the disk.
    var bytes: Int { list().reduce(0) { $0 + $1.bytes } }

    /// Removes the pieces that were used longest ago.
    ///
    /// - Parameter limit: gets the bytes that there are.
    /// - Returns: bytes freed.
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
    /// - Parameter offset: in the server's file.
    public func read(into target: UnsafeMutableRawBufferPointer, at offset: Int) -> Bool {
        let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { return false }
        defer { close(file) }
        futimens(file, nil)
        let chunk = DownloadFolder.chunk
        var done = 0
        while done < target.count {
            let place = offset - bytes.lowerBound + done
            let (inner, rest) = (place % chunk, target.count - done)
            let isAligned = inner == 0 && rest >= chunk
            let count = isAligned ? rest - rest % chunk : min(rest, chunk - inner)
            let part = UnsafeMutableRawBufferPointer(rebasing: target[done..<done + count])
            let isGood =
                isAligned
                ? readChunks(of: file, into: part, at: place)
                : withUnsafeTemporaryAllocation(
                    byteCount: min(chunk, bytes.count - place + inner), alignment: 16
                ) { whole in
                    defer {
                        part.copyMemory(from: UnsafeRawBufferPointer(rebasing: whole[inner..<inner + count]))
                    }
                    return readChunks(of: file, into: whole, at: place - inner)
                }
            guard isGood else { return false }
            done += count
        }
        return true
    }

    /// Deletes it.
    public func remove() { unlink(path) }

    private func readChunks(of file: Int32, into target: UnsafeMutableRawBufferPointer, at place: Int) -> Bool
    {
        guard pread(file, target.baseAddress, target.count, place) == target.count else { return false }
        let sums = checksums(of: UnsafeRawBufferPointer(target), at: place)
        var stored = [UInt32](repeating: 0, count: sums.count)
        return pread(file, &stored, 4 * sums.count, bytes.count + place / DownloadFolder.chunk * 4) == 4
            * sums.count && stored == sums
    }

    /// They start from version and place, so that the right bytes in a wrong place count as damage.
    fileprivate func checksums(of data: UnsafeRawBufferPointer, at place: Int) -> [UInt32] {
        let seed = UInt32(version.prefix(8), radix: 16) ?? 0
        return stride(from: 0, to: data.count, by: DownloadFolder.chunk).map {
            crc32_gzip_refl(
                seed ^ UInt32(truncatingIfNeeded: bytes.lowerBound + place + $0),
                data.baseAddress?.advanced(by: $0).assumingMemoryBound(to: UInt8.self),
                UInt64(min(DownloadFolder.chunk, data.count - $0)))
        }
    }
}

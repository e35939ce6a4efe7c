package import Blobs
import Foundation
import NodeState
import Writers

/// Writes and hashes a file that arrives in chunks. It can resume an interrupted download.
package final class PartialFile {
    private let path: String
    private let descriptor: Int32
    private let hasher = ContentHasher(withChecksums: true)
    private let disk: OutputDisk
    /// Collects chunks, because only whole blocks can bypass the page cache.
    private let memory: DiskBuffer
    private var buffer: UnsafeMutableRawBufferPointer { memory.bytes }
    private var bufferedBytes = 0
    /// The number of bytes received so far.
    package private(set) var length = 0

    /// Opens the existing file, or creates it.
    ///
    /// - Parameter bypassingCache: for a large file that nobody reads soon, unless it is resumed.
    /// - Throws: an error if a file operation fails.
    package init(_ path: String, bypassingCache: Bool = false) throws {
        self.path = path
        descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else { throw Self.failure(path) }
        let isEmpty = lseek(descriptor, 0, SEEK_END) == 0
        disk = OutputDisk(
            OutputFile(descriptor: descriptor, path: path), bypassingCache: bypassingCache && isEmpty)
        memory = DiskBuffer(bytes: bypassingCache ? DiskBuffer.largeBytes : 1 << 18)
        guard let received = isEmpty ? 0 : hasher.update(fromFile: descriptor, pace: { _ in }) else {
            throw Self.failure(path)
        }
        length = received
    }

    deinit {
        // Bytes that cannot be written are requested again when the download resumes.
        _ = flush()
        close(descriptor)
    }

    /// Adds the next bytes.
    package func take(_ piece: UnsafeRawBufferPointer) throws {
        hasher.update(piece)
        var rest = piece[...]
        while !rest.isEmpty {
            let part = UnsafeRawBufferPointer(rebasing: rest.prefix(buffer.count - bufferedBytes))
            UnsafeMutableRawBufferPointer(rebasing: buffer[bufferedBytes...]).copyMemory(from: part)
            bufferedBytes += part.count
            length += part.count
            rest = rest.dropFirst(part.count)
            if bufferedBytes == buffer.count { try check(flush()) }
        }
    }

    /// Syncs the file to disk, leaves its checksums beside it, and returns its digest. No bytes may be added
    /// afterwards.
    package func finish() throws -> ContentHash {
        try check(flush())
        guard fsync(descriptor) == 0 else { throw Self.failure(path) }
        return hasher.finish(
            leavingChecksumsIn: String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]))
    }

    /// Writes the buffered bytes, and returns 0 or an `errno` value.
    private func flush() -> Int32 {
        guard bufferedBytes > 0 else { return 0 }
        defer { bufferedBytes = 0 }
        return disk.write(
            UnsafeRawBufferPointer(rebasing: buffer[..<bufferedBytes]), at: length - bufferedBytes)
    }

    private func check(_ code: Int32) throws { if code != 0 { throw Self.failure(path, code) } }

    private static func failure(_ path: String, _ code: Int32 = errno) -> RuntimeError {
        RuntimeError("cannot write \(path): \(String(cString: strerror(code)))")
    }
}

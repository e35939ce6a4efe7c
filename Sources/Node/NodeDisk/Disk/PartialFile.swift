package import Blobs
import Foundation
import Raster

/// A file that comes piece by piece and may have begun earlier.
package final class PartialFile {
    private let path: String
    private let descriptor: Int32
    private let hasher = ContentHasher()
    private let disk: OutputDisk
    /// Pieces are gathered here: only whole blocks go past the system's cache.
    private let memory: DiskBuffer
    private var buffer: UnsafeMutableRawBufferPointer { memory.bytes }
    private var gathered = 0
    /// Bytes that have come.
    private(set) var length = 0

    /// Opens what is there, or an empty file.
    ///
    /// - Parameter bypassingCache: for a large file that nobody reads soon, unless it has begun earlier.
    /// - Throws: the system's error, as a sentence.
    package init(_ path: String, bypassingCache: Bool = false) throws {
        self.path = path
        descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else { throw Self.failure(path) }
        let isEmpty = lseek(descriptor, 0, SEEK_END) == 0
        disk = OutputDisk(
            OutputFile(descriptor: descriptor, path: path), bypassingCache: bypassingCache && isEmpty)
        memory = DiskBuffer(bytes: bypassingCache ? DiskBuffer.largeBytes : 1 << 18)
        while !isEmpty {
            let count = pread(descriptor, buffer.baseAddress!, buffer.count, off_t(length))
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw Self.failure(path) }
            if count == 0 { return }
            hasher.update(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            length += count
        }
    }

    deinit {
        // What cannot be written is asked for again by whoever goes on.
        _ = writeGathered()
        close(descriptor)
    }

    /// Adds the next bytes.
    package func take(_ piece: UnsafeRawBufferPointer) throws {
        hasher.update(piece)
        var rest = piece[...]
        while !rest.isEmpty {
            let part = UnsafeRawBufferPointer(rebasing: rest.prefix(buffer.count - gathered))
            UnsafeMutableRawBufferPointer(rebasing: buffer[gathered...]).copyMemory(from: part)
            gathered += part.count
            length += part.count
            rest = rest.dropFirst(part.count)
            if gathered == buffer.count { try check(writeGathered()) }
        }
    }

    /// Brings everything to the disk.
    ///
    /// - Returns: its digest; nothing may follow.
    package func finish() throws -> ContentHash {
        try check(writeGathered())
        guard fsync(descriptor) == 0 else { throw Self.failure(path) }
        return hasher.finish()
    }

    /// - Returns: 0, or the system's reason.
    private func writeGathered() -> Int32 {
        guard gathered > 0 else { return 0 }
        defer { gathered = 0 }
        return disk.write(UnsafeRawBufferPointer(rebasing: buffer[..<gathered]), at: length - gathered)
    }

    private func check(_ code: Int32) throws { if code != 0 { throw Self.failure(path, code) } }

    private static func failure(_ path: String, _ code: Int32 = errno) -> RuntimeError {
        RuntimeError("cannot write \(path): \(String(cString: strerror(code)))")
    }
}

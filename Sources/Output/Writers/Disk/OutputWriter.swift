import Basics
import Foundation
import Synchronization

/// A sequential, double-buffered file writer: one buffer is filled while the other is written to disk. Every
/// byte is also passed to an observer, which can hash it.
///
/// The writer closes the file descriptor when it is released. Concurrent appends are serialised.
public final class OutputWriter: Sendable {
    /// The observer gets chunks of this size, which fit in the CPU cache. It is also the buffer size for
    /// small files, because a time series has hundreds of outputs open.
    private static let pieceBytes = 1 << 18

    /// The two buffers, and the fill level of the current one.
    private struct Buffers {
        var current = DiskBuffer(bytes: OutputWriter.pieceBytes)
        /// The previous buffer, whose write may still be in progress.
        var other: DiskBuffer?
        var filled = 0
        var byteCount = 0

        /// The part of the current buffer that receives the next chunk.
        var nextChunk: UnsafeMutableRawBufferPointer {
            UnsafeMutableRawBufferPointer(rebasing: current.bytes[filled...].prefix(OutputWriter.pieceBytes))
        }
    }

    private let observe: @Sendable (UnsafeRawBufferPointer) -> Void
    private let buffers = Mutex(Buffers())
    private let queue = DispatchQueue(label: "arbutus.output")
    /// This semaphore is held while a buffer is being written.
    private let writeSlot = DispatchSemaphore(value: 1)
    private let failure = Mutex<Int32>(0)
    private let file: OutputFile
    private let disk: OutputDisk

    /// Bytes appended so far.
    public var byteCount: Int { buffers.withLock { $0.byteCount } }

    /// - Parameters:
    ///   - file: an empty file that is open for writing. The writer closes it.
    ///   - bypassingCache: whether to use direct I/O where possible. It is cheaper and evicts nothing from
    ///     the page cache, but the file's next reader has to wait for the disk.
    ///   - observe: gets all bytes in their order, in pieces.
    public init(
        _ file: OutputFile, bypassingCache: Bool = false,
        observe: @escaping @Sendable (UnsafeRawBufferPointer) -> Void = { _ in }
    ) {
        self.file = file
        self.observe = observe
        disk = OutputDisk(file, bypassingCache: bypassingCache)
    }

    deinit { close(file.descriptor) }

    /// Appends `bytes`.
    ///
    /// - Throws: `RasterError` (disk full, quota, I/O error), perhaps only at a later call.
    public func append(_ bytes: UnsafeRawBufferPointer) throws {
        var rest = bytes
        try buffers.withLock { buffers in
            while !rest.isEmpty {
                let piece = UnsafeRawBufferPointer(rebasing: rest.prefix(buffers.nextChunk.count))
                // Hashing is slow enough to hide the wait for memory, and the copy then reads from the cache.
                observe(piece)
                buffers.nextChunk.copyMemory(from: piece)
                try advance(&buffers, by: piece.count)
                rest = UnsafeRawBufferPointer(rebasing: rest.dropFirst(piece.count))
            }
        }
    }

    /// Copies `length` bytes from `offset` of the file `source`.
    ///
    /// - Throws: `RasterError` when the source is too short or cannot be read; as `append(_:)`.
    func append(_ length: Int, from source: Int32, at offset: Int) throws {
        var done = 0
        try buffers.withLock { buffers in
            while done < length {
                let wanted = min(buffers.nextChunk.count, length - done)
                let found = pread(source, buffers.nextChunk.baseAddress!, wanted, off_t(offset + done))
                if found < 0 && errno == EINTR { continue }
                guard found > 0 else {
                    let reason =
                        found < 0
                        ? OutputFile.errorText(errno) : "\(length - done) bytes are missing at its end"
                    throw RasterError(
                        "cannot assemble \(file.path): a block cannot be read again: \(reason); "
                            + "run the job again")
                }
                observe(UnsafeRawBufferPointer(rebasing: buffers.nextChunk[..<found]))
                try advance(&buffers, by: found)
                done += found
            }
        }
    }

    /// Writes bytes beyond the appended ones, whose count must be a multiple of `DiskBuffer.largeBytes`. The
    /// observer does not get them, and nothing can be appended afterwards.
    ///
    /// - Throws: `RasterError` (disk full, quota, I/O error).
    public func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws {
        buffers.withLock { buffers in
            precondition(buffers.filled == 0, "\(buffers.filled) appended bytes are not written")
            buffers.byteCount += bytes.count
        }
        let code = disk.write(bytes, at: offset)
        if code != 0 { throw file.failure(code) }
    }

    /// Flushes and syncs the file. Nothing can be appended afterwards.
    ///
    /// - Throws: `RasterError`.
    public func finish() throws {
        try buffers.withLock { buffers in
            if buffers.filled > 0 { try send(&buffers) }
            // Free the buffers now, because the writer may live until the last output of a series is done.
            buffers = Buffers(current: DiskBuffer(bytes: 1), byteCount: buffers.byteCount)
        }
        // The last write holds the writer, and so keeps the file open, until the queue has released it.
        queue.sync {}
        try check()
        guard fsync(file.descriptor) == 0 else { throw file.failure(errno) }
    }

    private func advance(_ buffers: inout Buffers, by count: Int) throws {
        buffers.filled += count
        buffers.byteCount += count
        if buffers.filled == buffers.current.bytes.count { try send(&buffers) }
    }

    /// Waits for the previous write, starts writing the current buffer, and swaps the buffers.
    private func send(_ buffers: inout Buffers) throws {
        let buffer = buffers.current
        let length = buffers.filled
        let offset = buffers.byteCount - length
        writeSlot.wait()
        do { try check() } catch {
            writeSlot.signal()
            throw error
        }
        queue.async { [self] in
            let code = disk.write(UnsafeRawBufferPointer(rebasing: buffer.bytes[..<length]), at: offset)
            if code != 0 { failure.withLock { $0 = code } }
            writeSlot.signal()
        }
        let size = buffers.byteCount < 4 * DiskBuffer.largeBytes ? Self.pieceBytes : DiskBuffer.largeBytes
        buffers.current =
            buffers.other.flatMap { $0.bytes.count == size ? $0 : nil } ?? DiskBuffer(bytes: size)
        buffers.other = buffer
        buffers.filled = 0
    }

    private func check() throws {
        let code = failure.withLock { $0 }
        if code != 0 { throw file.failure(code) }
    }
}

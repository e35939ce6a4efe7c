import Foundation
import Synchronization

/// Writes a file from its first byte to its last, once: while one buffer goes to the disk the other is
/// filled, and every byte is shown to an observer (who hashes it) on its way.
///
/// Owns the file's descriptor and closes it at its own end. Appends come from one thread at a time; others
/// wait.
public final class OutputWriter: Sendable {
    /// Bytes that are shown to the observer at a time, while they are in the processor's cache. A small file
    /// has buffers of this size: a series has hundreds of outputs open.
    private static let pieceBytes = 1 << 18

    /// The buffer at hand, and how far it is filled.
    private struct Filling {
        var current = DiskBuffer(bytes: OutputWriter.pieceBytes)
        /// The one before, perhaps on its way to the disk.
        var other: DiskBuffer?
        var filled = 0
        var byteCount = 0

        /// Where the next piece goes.
        var room: UnsafeMutableRawBufferPointer {
            UnsafeMutableRawBufferPointer(rebasing: current.bytes[filled...].prefix(OutputWriter.pieceBytes))
        }
    }

    private let observe: @Sendable (UnsafeRawBufferPointer) -> Void
    private let filling = Mutex(Filling())
    private let queue = DispatchQueue(label: "arbutus.output")
    /// Free while no buffer is on its way to the disk.
    private let way = DispatchSemaphore(value: 1)
    private let failure = Mutex<Int32>(0)
    private let file: OutputFile
    private let disk: OutputDisk

    /// Bytes appended so far.
    public var byteCount: Int { filling.withLock { $0.byteCount } }

    /// - Parameters:
    ///   - file: empty, open for writing; its descriptor becomes the writer's.
    ///   - bypassingCache: write past the system's cache of files where the file system can: cheaper, and
    ///     whatever the file's size nothing else is driven from the cache; but who reads the file next waits
    ///     for the disk.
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
        try filling.withLock { filling in
            while !rest.isEmpty {
                let piece = rest.prefix(filling.room.count)
                filling.room.copyBytes(from: piece)
                try advance(&filling, by: piece.count)
                rest = UnsafeRawBufferPointer(rebasing: rest.dropFirst(piece.count))
            }
        }
    }

    /// Appends `length` bytes that stand at `offset` of `source`.
    ///
    /// - Throws: `RasterError` when the source is too short or cannot be read; as `append(_:)`.
    func append(_ length: Int, from source: Int32, at offset: Int) throws {
        var done = 0
        try filling.withLock { filling in
            while done < length {
                let wanted = min(filling.room.count, length - done)
                let found = pread(source, filling.room.baseAddress!, wanted, off_t(offset + done))
                if found < 0 && errno == EINTR { continue }
                guard found > 0 else {
                    let reason =
                        found < 0 ? OutputFile.words(errno) : "\(length - done) bytes are missing at its end"
                    throw RasterError(
                        "cannot assemble \(file.path): a block cannot be read again: \(reason); "
                            + "run the job again")
                }
                try advance(&filling, by: found)
                done += found
            }
        }
    }

    /// Brings all bytes to the disk. Nothing can be appended after it.
    ///
    /// - Throws: `RasterError`.
    public func finish() throws {
        try filling.withLock { filling in
            if filling.filled > 0 { try send(&filling) }
            // The writer may be kept until the last output of a series is done.
            filling = Filling(byteCount: filling.byteCount)
        }
        way.wait()
        defer { way.signal() }
        try check()
        guard fsync(file.descriptor) == 0 else { throw file.failure(errno) }
    }

    private func advance(_ filling: inout Filling, by count: Int) throws {
        observe(UnsafeRawBufferPointer(rebasing: filling.room[..<count]))
        filling.filled += count
        filling.byteCount += count
        if filling.filled == filling.current.bytes.count { try send(&filling) }
    }

    /// Sends the buffer at hand on its way as soon as the one before it has arrived, and takes up the other.
    private func send(_ filling: inout Filling) throws {
        let (buffer, length) = (filling.current, filling.filled)
        let place = filling.byteCount - length
        way.wait()
        do { try check() } catch {
            way.signal()
            throw error
        }
        queue.async { [self] in
            let code = disk.write(UnsafeRawBufferPointer(rebasing: buffer.bytes[..<length]), at: place)
            if code != 0 { failure.withLock { $0 = code } }
            way.signal()
        }
        let size = filling.byteCount < 4 * DiskBuffer.largeBytes ? Self.pieceBytes : DiskBuffer.largeBytes
        filling.current =
            filling.other.flatMap { $0.bytes.count == size ? $0 : nil } ?? DiskBuffer(bytes: size)
        filling.other = buffer
        filling.filled = 0
    }

    private func check() throws {
        let code = failure.withLock { $0 }
        if code != 0 { throw file.failure(code) }
    }
}

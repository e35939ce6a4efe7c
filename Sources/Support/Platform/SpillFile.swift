import Basics
import Foundation
import Synchronization

/// An unlinked temporary file for time series that do not fit in memory. It is created on first use, reuses
/// freed extents, and disappears with the job or the process.
package final class SpillFile: Sendable {
    private struct State {
        var descriptor: Int32 = -1
        var size = 0
        /// The offsets of the free extents, by their size.
        var spare: [Int: [Int]] = [:]
    }

    /// Bytes that a task may plan to write: half of what the disk had free when the job began.
    package let capacity: Int
    private let folder: String
    private let state = Mutex(State())

    package init(in folder: String) {
        self.folder = folder
        var disk = statvfs()
        capacity =
            statvfs(folder, &disk) == 0
            ? Int(min(0x1p50, Double(disk.f_bavail) * Double(disk.f_frsize) / 2)) : 0
    }

    deinit { state.withLock { if $0.descriptor >= 0 { close($0.descriptor) } } }

    /// Bytes of all its extents.
    var size: Int { state.withLock { $0.size } }

    /// Allocates an extent, and returns its offset.
    package func allocate(_ bytes: Int) throws -> Int {
        try state.withLock { state in
            if state.descriptor < 0 {
                let path = "\(folder)/.series-\(UUID().uuidString)"
                state.descriptor = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
                guard state.descriptor >= 0 else { throw failure(errno) }
                unlink(path)
            }
            if let known = state.spare[bytes]?.popLast() { return known }
            state.size += bytes
            return state.size - bytes
        }
    }

    package func release(_ bytes: Int, at offset: Int) {
        state.withLock { $0.spare[bytes, default: []].append(offset) }
    }

    package func write(_ bytes: UnsafeRawPointer, count: Int, at offset: Int) throws {
        try transfer(count) { file, done in pwrite(file, bytes + done, count - done, offset + done) }
    }

    package func read(into bytes: UnsafeMutableRawPointer, count: Int, at offset: Int) throws {
        try transfer(count) { file, done in pread(file, bytes + done, count - done, offset + done) }
    }

    /// Repeats a read or write until all bytes are done.
    private func transfer(_ count: Int, _ call: (_ descriptor: Int32, _ done: Int) -> Int) throws {
        let descriptor = state.withLock { $0.descriptor }
        var done = 0
        while done < count {
            let moved = call(descriptor, done)
            guard moved > 0 || moved < 0 && errno == EINTR else { throw failure(moved == 0 ? EIO : errno) }
            done += max(0, moved)
        }
    }

    private func failure(_ code: Int32) -> RasterError {
        RasterError(
            "the series does not fit in memory, and cannot be kept in \(folder): "
                + "\(String(cString: strerror(code))); free some space there, or raise `memory`")
    }
}

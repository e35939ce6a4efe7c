import CKernels
import Foundation
import Synchronization

/// Writes a file, optionally with direct I/O, which bypasses the page cache.
package final class OutputDisk: Sendable {
    /// The alignment of offsets, lengths and buffers for direct I/O (open(2), O_DIRECT). No disk has larger
    /// blocks.
    static let blockBytes = 4096
    /// The file is synced after this many bytes. A disk may hold direct writes in its own cache, and flushing
    /// a large amount (fsync(2)) blocks its readers for a second or more.
    private static let maxUnsyncedBytes = 1 << 26

    private struct State {
        var bypassesCache: Bool
        /// The bytes written with direct I/O since the last sync.
        var unsyncedBytes = 0
    }

    private let file: OutputFile
    private let state: Mutex<State>

    package init(_ file: OutputFile, bypassingCache: Bool) {
        self.file = file
        state = Mutex(State(bypassesCache: bypassingCache && arb_bypass_cache(file.descriptor, 1) == 0))
    }

    /// Writes a chunk of the file.
    ///
    /// - Returns: 0, or the `errno` code.
    package func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> Int32 {
        state.withLock { state in
            if bytes.count % Self.blockBytes != 0 { useCache(&state) }
            var code = file.put(
                bytes, at: offset, pieceBytes: state.bypassesCache ? .max : Int(ARB_CACHED_WRITE))
            if code == EINVAL && state.bypassesCache {
                // Some file systems accept `O_DIRECT` but reject the write, so fall back to the page cache.
                useCache(&state)
                code = file.put(bytes, at: offset)
            }
            return code == 0 ? writeBack(&state, bytes.count, at: offset) : code
        }
    }

    /// Flushes data early, so that little remains for the final sync.
    ///
    /// - Returns: 0, or the `errno` code.
    private func writeBack(_ state: inout State, _ count: Int, at offset: Int) -> Int32 {
        guard state.bypassesCache else {
            arb_start_write_back(file.descriptor, Int64(offset), Int64(count))
            return 0
        }
        state.unsyncedBytes += count
        guard state.unsyncedBytes >= Self.maxUnsyncedBytes else { return 0 }
        state.unsyncedBytes = 0
        return fdatasync(file.descriptor) == 0 ? 0 : errno
    }

    private func useCache(_ state: inout State) {
        guard state.bypassesCache else { return }
        _ = arb_bypass_cache(file.descriptor, 0)
        state.bypassesCache = false
    }
}

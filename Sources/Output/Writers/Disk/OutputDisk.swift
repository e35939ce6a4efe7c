import CKernels
import Foundation
import Synchronization

/// A file's way to its disk, past the system's cache of files where the file system can.
package final class OutputDisk: Sendable {
    /// What places, lengths and memory are a multiple of when a write goes past the system's cache (open(2),
    /// O_DIRECT): no disk has larger blocks.
    static let blockBytes = 4096
    /// A disk may keep what went past the system's cache in one of its own. Told to bring much of it to
    /// safety (fsync(2)) it takes a second and more, in which whoever reads from it waits: so it is told each
    /// time that this much has gathered.
    private static let maxUnsafeBytes = 1 << 26

    private struct State {
        var bypassesCache: Bool
        /// Bytes that went past the system's cache since the disk was told to bring them to safety.
        var unsafeBytes = 0
    }

    private let file: OutputFile
    private let state: Mutex<State>

    package init(_ file: OutputFile, bypassingCache: Bool) {
        self.file = file
        state = Mutex(State(bypassesCache: bypassingCache && arb_bypass_cache(file.descriptor, 1) == 0))
    }

    /// Writes the piece that comes next.
    ///
    /// - Returns: 0, or the system's reason.
    package func write(_ bytes: UnsafeRawBufferPointer, at place: Int) -> Int32 {
        state.withLock { state in
            if bytes.count % Self.blockBytes != 0 { useCache(&state) }
            var code = file.put(
                bytes, at: place, pieceBytes: state.bypassesCache ? .max : Int(ARB_CACHED_WRITE))
            if code == EINVAL && state.bypassesCache {
                // Some file systems take the flag and refuse the write.
                useCache(&state)
                code = file.put(bytes, at: place)
            }
            return code == 0 ? hurry(&state, bytes.count, at: place) : code
        }
    }

    /// Sees to it that the file's end finds little left to be written.
    ///
    /// - Returns: 0, or the system's reason.
    private func hurry(_ state: inout State, _ count: Int, at place: Int) -> Int32 {
        guard state.bypassesCache else {
            arb_start_write_back(file.descriptor, Int64(place), Int64(count))
            return 0
        }
        state.unsafeBytes += count
        guard state.unsafeBytes >= Self.maxUnsafeBytes else { return 0 }
        state.unsafeBytes = 0
        return fdatasync(file.descriptor) == 0 ? 0 : errno
    }

    private func useCache(_ state: inout State) {
        guard state.bypassesCache else { return }
        _ = arb_bypass_cache(file.descriptor, 0)
        state.bypassesCache = false
    }
}

import Foundation
import Synchronization

/// A file that holds disk space for the writes that must succeed on a full disk, such as a revocation.
final class DiskReserve: Sendable {
    private static let fullSize: off_t = 2 << 20
    /// Space is released in small pieces, because other programs may take what the journal leaves.
    private static let piece: off_t = 64 << 10

    private let path: String
    private let isComplete = Mutex(false)

    init(path: String) { self.path = path }

    /// Allocates as much of the reserve as the disk has space for.
    func refill() {
        isComplete.withLock { isComplete in
            guard !isComplete else { return }
            let file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
            guard file >= 0 else { return }
            defer { close(file) }
            var size = lseek(file, 0, SEEK_END)
            while size < Self.fullSize, posix_fallocate(file, size, Self.piece) == 0 { size += Self.piece }
            isComplete = size >= Self.fullSize
        }
    }

    /// Runs `write`, and repeats it with more and more of the reserve while it fails for lack of space.
    func spending<Value>(on write: () throws -> Value) throws -> Value {
        while true {
            do { return try write() } catch {
                guard JournalError.mayLackSpace(error), releasePiece() else { throw error }
            }
        }
    }

    private func releasePiece() -> Bool {
        isComplete.withLock { isComplete in
            isComplete = false
            var file = stat()
            return stat(path, &file) == 0 && file.st_size > 0
                && truncate(path, max(0, file.st_size - Self.piece)) == 0
        }
    }
}

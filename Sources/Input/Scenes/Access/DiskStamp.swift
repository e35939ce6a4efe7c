public import Files
import Glibc
import Threads

/// Hashes the inodes, sizes and times of some paths. Two nodes get the same stamp only if they see the very
/// same files, as on a network file system; copies have other inodes and change times.
public struct DiskStamp: Codable, Equatable, Sendable {
    public let paths: [String]
    public private(set) var value: UInt64 = 0

    /// Computes the stamp. A path outside `allowedFolders` counts as missing.
    public init(of paths: [String], within allowedFolders: SceneFence) {
        self.paths = paths
        for path in paths {
            var file = stat()
            if !allowedFolders.allows(path) || Waits.reading(path, { stat(path, &file) }) != 0 {
                file = stat()
            }
            let written = file.st_mtim
            let changed = file.st_ctim
            for number in [
                Int(truncatingIfNeeded: file.st_ino), file.st_size, written.tv_sec, written.tv_nsec,
                changed.tv_sec, changed.tv_nsec,
            ] {
                value = (value ^ UInt64(truncatingIfNeeded: number)) &* 0x9E37_79B9_7F4A_7C15 &+ 1
                value ^= value >> 29
            }
        }
    }
}

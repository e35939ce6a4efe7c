import Foundation

/// Detects changes to files and folders by hashing their inodes, sizes and modification times.
enum PathStamp {
    /// A file that changed this recently may change again with the same timestamp, so it is scanned again.
    private static let settleSeconds = 3.0
    /// The same delay for an unreadable scene. It is longer, because the scene may still be downloading, and
    /// a growing file does not change its folder's timestamp.
    private static let unreadableSettleSeconds = 600.0

    /// Returns the hash of some files and folders.
    ///
    /// - Parameter names: paths relative to `path`. The empty string is the path itself.
    static func of(_ path: String, _ names: [String]) -> UInt64 { combined(path, names).stamp }

    /// Returns the hash, or 0 if one of the paths changed recently.
    ///
    /// - Parameter isReadable: whether the scene was read without errors.
    static func ifStable(_ path: String, _ names: [String], isReadable: Bool, now: Double) -> UInt64 {
        let (stamp, changed) = combined(path, names)
        return now - changed < (isReadable ? settleSeconds : unreadableSettleSeconds) ? 0 : stamp
    }

    private static func combined(_ path: String, _ names: [String]) -> (stamp: UInt64, changed: Double) {
        var (stamp, changed): (UInt64, Double) = (1, 0)
        for name in names {
            var status = stat()
            guard lstat(name.isEmpty ? path : "\(path)/\(name)", &status) == 0 else {
                mix(0, into: &stamp)
                continue
            }
            mix(UInt64(status.st_ino), into: &stamp)
            mix(UInt64(bitPattern: Int64(status.st_size)), into: &stamp)
            let time = status.st_mtim
            mix(UInt64(bitPattern: Int64(time.tv_sec &* 1_000_000_000 &+ time.tv_nsec)), into: &stamp)
            // Copying tools can preserve mtime, but not ctime. Backups by hard links change ctime too.
            changed = max(changed, Double(status.st_ctim.tv_sec))
        }
        return (max(1, stamp), changed)
    }

    private static func mix(_ part: UInt64, into stamp: inout UInt64) {
        stamp = (stamp ^ part) &* 0x9E37_79B9_7F4A_7C15
        stamp ^= stamp >> 29
    }
}

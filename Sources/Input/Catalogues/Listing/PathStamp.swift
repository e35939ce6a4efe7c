import Foundation

/// Whether files and folders are as they were.
enum PathStamp {
    /// What changed within so many seconds may change again without another time: it is looked at once more.
    private static let restless = 3.0
    /// The same for what cannot be read: it may still be on its way, and a file that grows does not change
    /// its folder.
    private static let incomplete = 600.0

    /// A number of the sizes, times and places on the disk of some files and folders.
    ///
    /// - Parameter names: from `path` on; the empty one is the path itself.
    static func of(_ path: String, _ names: [String]) -> UInt64 { combined(path, names).stamp }

    /// The same; 0 when one of them changed just now.
    ///
    /// - Parameter isReadable: whether all is well with them.
    static func settled(_ path: String, _ names: [String], isReadable: Bool, now: Double) -> UInt64 {
        let (stamp, changed) = combined(path, names)
        return now - changed < (isReadable ? restless : incomplete) ? 0 : stamp
    }

    private static func combined(_ path: String, _ names: [String]) -> (stamp: UInt64, changed: Double) {
        var (stamp, changed): (UInt64, Double) = (1, 0)
        for name in names {
            var facts = stat()
            guard lstat(name.isEmpty ? path : "\(path)/\(name)", &facts) == 0 else {
                mix(0, into: &stamp)
                continue
            }
            mix(UInt64(facts.st_ino), into: &stamp)
            mix(UInt64(bitPattern: Int64(facts.st_size)), into: &stamp)
            let time = facts.st_mtim
            mix(UInt64(bitPattern: Int64(time.tv_sec &* 1_000_000_000 &+ time.tv_nsec)), into: &stamp)
            // Programs that copy files give them their old times, but not this one. Backups by hard links
            // change it, too.
            changed = max(changed, Double(facts.st_ctim.tv_sec))
        }
        return (max(1, stamp), changed)
    }

    private static func mix(_ part: UInt64, into stamp: inout UInt64) {
        stamp = (stamp ^ part) &* 0x9E37_79B9_7F4A_7C15
        stamp ^= stamp >> 29
    }
}

import Foundation

/// Measures the free space of disks.
package enum DiskSpace {
    /// Work resumes at this many free bytes, or at a quarter of the disk if that is less.
    private static let minFreeBytes = 32 << 20

    /// Returns whether a folder's disk has enough free space.
    package static func isEnough(_ folder: String) -> Bool {
        var info = statvfs()
        guard statvfs(folder, &info) == 0 else { return false }
        let block = UInt64(info.f_frsize)
        return UInt64(info.f_bavail) * block >= min(UInt64(minFreeBytes), UInt64(info.f_blocks) * block / 4)
    }

    /// Returns the free bytes on a folder's disk.
    @Sendable package static func free(_ folder: String) -> Int {
        var info = statvfs()
        guard statvfs(folder, &info) == 0 else { return 0 }
        return Int(clamping: UInt64(info.f_bavail) * UInt64(info.f_frsize))
    }
}

import Foundation

/// The inode, size and modification time of a file, which reveal whether it was changed or replaced.
///
/// The kernel's timestamps advance in ticks of some milliseconds, so two writes may get the same one.
/// `init(marking:)` therefore sets a time with nanosecond precision, which a later write does not repeat.
struct FileStamp: Equatable {
    private let device: UInt64
    private let inode: UInt64
    private let bytes: Int64
    private let seconds: Int
    private let nanoseconds: Int

    /// Reads the current stamp of a file. Returns nil if `fstat` fails.
    init?(of file: Int32) {
        var status = stat()
        guard fstat(file, &status) == 0 else { return nil }
        (device, inode) = (UInt64(status.st_dev), UInt64(status.st_ino))
        bytes = Int64(status.st_size)
        seconds = status.st_mtim.tv_sec
        nanoseconds = status.st_mtim.tv_nsec
    }

    /// Sets the file's time to now and reads its stamp. Returns nil if that fails or loses precision.
    init?(marking file: Int32) {
        var now = timespec()
        clock_gettime(CLOCK_REALTIME, &now)
        guard futimens(file, [now, now]) == 0, let stamp = FileStamp(of: file),
            stamp.seconds == now.tv_sec, stamp.nanoseconds == now.tv_nsec
        else { return nil }
        self = stamp
    }
}

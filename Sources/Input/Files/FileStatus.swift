import CGDAL
import CKernels
import Foundation

/// The size, modification time and type of a file, as `stat` reports them.
public struct FileStatus: Hashable, Sendable {
    /// The size in bytes.
    public let size: Int
    /// The modification time in nanoseconds since 1970; 0 when unknown.
    public let modified: Int
    public let isFolder: Bool
    /// Whether it is a pipe, a socket or a device, where a read may block for ever.
    public let isSpecial: Bool

    package init(size: Int, modified: Int, isFolder: Bool, isSpecial: Bool) {
        self.size = size
        self.modified = modified
        self.isFolder = isFolder
        self.isSpecial = isSpecial
    }

    /// Returns nil if GDAL finds nothing.
    static func of(_ path: String) -> FileStatus? {
        let found = withUnsafeTemporaryAllocation(
            byteCount: arb_file_status_bytes, alignment: MemoryLayout<Int>.alignment
        ) { buffer -> arb_file_status? in
            errno = 0
            guard VSIStatExL(path, OpaquePointer(buffer.baseAddress), 0) == 0 else {
                ReadWatch.noteSystemError(at: path)
                return nil
            }
            return arb_read_file_status(buffer.baseAddress)
        }
        guard let found else { return nil }
        let kind = found.mode & S_IFMT
        return FileStatus(
            size: Int(found.size), modified: Int(found.seconds) &* 1_000_000_000 &+ Int(found.nanoseconds),
            isFolder: kind == S_IFDIR,
            isSpecial: [S_IFIFO, S_IFSOCK, S_IFCHR].contains(kind))
    }

}

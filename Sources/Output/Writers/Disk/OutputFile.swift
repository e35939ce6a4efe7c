import Basics
import Foundation

/// Writes to a file descriptor that the caller opened, and reports failures with the path, the cause and a
/// remedy.
public struct OutputFile: Sendable {
    /// The path shown in error messages, which is the final name rather than the temporary one.
    public let path: String
    public let descriptor: Int32

    /// Wraps an open, seekable descriptor with write permission; offsets count from the file's start.
    public init(descriptor: Int32, path: String) {
        self.descriptor = descriptor
        self.path = path
    }

    /// Writes all of `bytes` at `offset`.
    ///
    /// - Throws: `RasterError` (disk full, quota, I/O error).
    public func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws {
        let code = put(bytes, at: offset)
        if code != 0 { throw failure(code) }
    }

    /// Writes all of `bytes` at `offset`, with at most `pieceBytes` per system call.
    ///
    /// - Returns: 0, or the `errno` code.
    func put(_ bytes: UnsafeRawBufferPointer, at offset: Int, pieceBytes: Int = .max) -> Int32 {
        var done = 0
        while done < bytes.count {
            let rest = min(bytes.count - done, pieceBytes)
            let written = pwrite(descriptor, bytes.baseAddress! + done, rest, off_t(offset + done))
            if written < 0 && errno == EINTR { continue }
            guard written >= 0 else { return errno }
            done += written
        }
        return 0
    }

    /// Returns the error for a write that failed with an `errno` code.
    func failure(_ code: Int32) -> RasterError {
        let remedy =
            switch code {
            case ENOSPC, EDQUOT: "free some space, or choose another folder with `out`"
            case EFBIG: "choose a folder on a file system that supports larger files"
            default: "check the disk, or choose another folder with `out`"
            }
        return RasterError("cannot write \(path): \(Self.errorText(code)); \(remedy)")
    }

    static func errorText(_ code: Int32) -> String { String(cString: strerror(code)) }
}

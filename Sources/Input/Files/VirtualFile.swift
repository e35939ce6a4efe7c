import Basics
package import CGDAL
import CKernels
import Foundation

/// Inspects, lists and reads files by local path or GDAL virtual path (`/vsizip/…`, `/vsicurl/…`,
/// `/vsis3/…`).
///
/// The optional `address` is the name of the file in error messages, because a path may contain details that
/// only this process uses.
public enum VirtualFile {
    /// What the file system tells about a path.
    public typealias Status = FileStatus

    /// Returns nil if nothing exists at the path. A subdataset has the status of its file.
    public static func status(_ path: String) -> Status? {
        try? checkedStatus(path)
    }

    /// Returns the status, and distinguishes an unreachable node from a missing file.
    ///
    /// - Throws: `RasterError` when the path is that of a peer's file and its node does not answer.
    package static func checkedStatus(_ path: String) throws -> Status? {
        let path = SubdatasetName(path)?.file ?? path
        let outcome = GDALRuntime.capturing { FileStatus.of(path) }
        if outcome.value == nil, let error = outcome.pluginError { throw error }
        return outcome.value
    }

    /// Returns the cached status of a remote file, or nil if it has not been requested yet.
    public static func cachedStatus(_ path: String) -> Status? {
        guard Location(path).isCached else { return nil }
        return Downloads.of(RemoteFile(path)).cachedMetadata.map {
            Status(size: $0.size, modified: $0.modified, isFolder: $0.isFolder, isSpecial: false)
        }
    }

    /// Returns the etag of the latest response of a web server, without sending a request.
    package static func cachedEtag(_ path: String) -> String? {
        Location(path).fileSystem == .web
            ? Downloads.of(RemoteFile(path)).cachedMetadata?.headers["etag"] : nil
    }

    /// - Throws: `RasterError` when the path is that of a pipe, a socket or a device.
    public static func refuseSpecial(_ path: String, called address: String? = nil) throws {
        guard status(path)?.isSpecial == true else { return }
        throw RasterError(
            "cannot read \((address ?? path).onOneLine): it is a pipe, a socket or a device "
                + "instead of a file; check the path, or remove it from the job")
    }

    private static let maxNames = 1_000_000

    /// Names in a folder in byte order, without `.`, `..` and macOS's `._NAME`.
    ///
    /// - Throws: `RasterError` when the path is not a folder, cannot be read, or has too many names.
    public static func list(_ folder: String, called address: String? = nil) throws -> [String] {
        let listed = GDALRuntime.capturing {
            errno = 0
            // GDAL gives the names that it got before a failure.
            defer { ReadWatch.noteSystemError(at: folder) }
            return VSIReadDirEx(folder, Int32(maxNames))
        }
        guard let names = listed.value else {
            // An empty folder gives no list, as a failure does.
            if status(folder)?.isFolder == true, listed.message == nil, systemReason(folder, R_OK) == nil {
                return []
            }
            let reason = systemReason(folder, R_OK | X_OK) ?? listed.message ?? "no such folder"
            throw listed.pluginError
                ?? RasterError(
                    "cannot list \((address ?? folder).onOneLine): \(reason.asReason); check the path")
        }
        defer { CSLDestroy(names) }
        guard CSLCount(names) < maxNames else {
            throw RasterError(
                "cannot list \((address ?? folder).onOneLine): it has a million entries or more; "
                    + "name its scenes one by one")
        }
        // macOS puts a ._NAME beside each file that it copies elsewhere.
        return StringList.strings(names).filter { !["", ".", ".."].contains($0) && !$0.hasPrefix("._") }
            .sorted()
    }

    /// The bytes of a file of at most `limit` bytes.
    ///
    /// - Throws: `RasterError` when the file is missing, unreadable, or larger.
    public static func read(_ path: String, called address: String? = nil, limit: Int) throws -> [UInt8] {
        let address = address ?? path
        if let document = try ServerFile.document(path, limit: limit) { return document }
        let file = try open(path, called: address)
        defer { GDALFileClose(file) }
        var bytes: [UInt8] = []
        while bytes.count <= limit {
            let size = min(bytes.isEmpty ? 1 << 15 : 1 << 20, limit + 1 - bytes.count)
            let read = piece(of: file, bytes: size)
            bytes += read
            if read.count < size {
                try checkEnd(of: file, path, address, after: bytes.count)
                break
            }
        }
        guard bytes.count <= limit else {
            throw RasterError(
                "cannot read \(address.onOneLine): it is larger than \(limit >> 20) MiB, the "
                    + "limit for metadata; check the file")
        }
        return bytes
    }

    /// Reads a file from its beginning to its end.
    ///
    /// - Parameters:
    ///   - count: the size of each piece but the last.
    ///   - body: gets each piece, which is gone afterwards.
    /// - Throws: `RasterError` when the file cannot be opened or read; what `body` throws.
    public static func forEachPiece(
        of path: String, called address: String? = nil, bytes count: Int,
        _ body: (UnsafeRawBufferPointer) throws -> Void
    ) throws {
        let file = try open(path, called: address)
        defer { GDALFileClose(file) }
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: count, alignment: 64)
        defer { buffer.deallocate() }
        var total = 0
        while true {
            let read = GDALFileRead(buffer.baseAddress, count, file)
            if read > 0 { try body(UnsafeRawBufferPointer(rebasing: buffer[..<read])) }
            total += read
            if read < count { return try checkEnd(of: file, path, address ?? path, after: total) }
        }
    }

    /// Checks that a read stopped at the end of the file, and not because the connection broke.
    private static func checkEnd(of file: GDALFile, _ path: String, _ address: String, after count: Int)
        throws
    {
        // GDAL does not report the end of a deflated zip member.
        guard GDALFileIsAtEnd(file) != 0 || count == status(path)?.size else {
            throw RasterError(
                "cannot read all of \(address.onOneLine): the disk or the network failed; try again",
                .unreachable)
        }
    }

    /// The first bytes of a file, fewer when it is shorter.
    ///
    /// - Throws: `RasterError` when the file cannot be opened.
    public static func start(_ path: String, called address: String? = nil, bytes count: Int) throws
        -> [UInt8]
    {
        let file = try open(path, called: address)
        defer { GDALFileClose(file) }
        let start = piece(of: file, bytes: count)
        if start.count < count {
            do { try checkEnd(of: file, path, address ?? path, after: start.count) } catch {
                ReadWatch.note(error)
            }
        }
        return start
    }

    package static func open(_ path: String, called address: String? = nil) throws -> GDALFile {
        let shown = (address ?? path).onOneLine
        if !Location(path).isVirtual {
            try refuseSpecial(path, called: address)
            guard status(path)?.isFolder != true else {
                throw RasterError(
                    "cannot read \(shown): it is a folder instead of a file; check the path")
            }
        }
        let opened = GDALRuntime.capturing {
            errno = 0
            let file = GDALFileOpen(path, "rb")
            if file == nil { ReadWatch.noteSystemError(at: path) }
            return file
        }
        guard let file = opened.value else {
            let reason = systemReason(path, R_OK) ?? opened.message ?? "no such file"
            throw opened.pluginError
                ?? RasterError("cannot read \(shown): \(reason.asReason); check the path", opened.failure)
        }
        return file
    }

    /// Returns the system's reason for denying access to a local path, or nil if it is accessible or virtual.
    private static func systemReason(_ path: String, _ mode: Int32) -> String? {
        guard !Location(path).isVirtual, access(path, mode) != 0, errno != ENOENT else { return nil }
        return String(cString: strerror(errno))
    }

    package static func piece(of file: GDALFile, bytes: Int) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: bytes) { buffer, count in
            count = GDALFileRead(buffer.baseAddress, bytes, file)
        }
    }

    /// Whether a local file ends in zeros, as an unfinished, preallocated download does. GDAL decodes such a
    /// JP2 to wrong pixels.
    ///
    /// - Throws: `RasterError` when the file cannot be opened.
    package static func endsInZeros(_ path: String) throws -> Bool {
        guard Location(fileOf: path).isOnDisk, let size = status(path)?.size, size > 0 else { return false }
        let file = try open(path)
        defer { GDALFileClose(file) }
        let count = min(64, size)
        guard GDALFileSeek(file, vsi_l_offset(size - count)) == 0 else { return false }
        return piece(of: file, bytes: count).allSatisfy { $0 == 0 }
    }

    /// Whether a file begins as TIFF and BigTIFF do, in either byte order.
    ///
    /// - Throws: `RasterError` when the file cannot be opened.
    package static func isTiff(_ path: String) throws -> Bool {
        let start = try start(path, bytes: 4)
        return [[0x49, 0x49, 42, 0], [0x49, 0x49, 43, 0], [0x4D, 0x4D, 0, 42], [0x4D, 0x4D, 0, 43]].contains(
            start)
    }

    /// Drops the cached status of a remote file, so that it is requested again.
    ///
    /// - Parameter isDamaged: whether its cached bytes are discarded, too.
    public static func forget(_ address: String, isDamaged: Bool = false) {
        GDALRuntime.start()
        ServerFile.forget(address, isDamaged: isDamaged)
    }

    /// Returns the latest etag that a web server sent for a file, or nil for other file systems.
    package static func etag(_ path: String) throws -> String? {
        Location(path).fileSystem == .web ? try Downloads.metadata(path).headers["etag"] : nil
    }
}

package import CGDAL
import CKernels
import Foundation

/// Files by path or by GDAL virtual path (`/vsizip/…`, `/vsicurl/…`, `/vsis3/…`): what is there, and small
/// ones whole.
///
/// Where a function takes an address beside the path, that is what messages call the file: a path may hold
/// the way by which this process alone reaches it.
public enum VirtualFile {
    /// What the file system tells about a path.
    public typealias Status = FileStatus

    /// nil when there is nothing at the path. One raster of several in a file has the file's status.
    public static func status(_ path: String) -> Status? {
        try? found(path)
    }

    /// The same, where a peer that cannot be reached is not one without the file.
    ///
    /// - Throws: `RasterError` when the path is that of a peer's file and its node does not answer.
    static func found(_ path: String) throws -> Status? {
        let path = SubdatasetName(path)?.file ?? path
        let asked = GDALRuntime.capturing { FileStatus.of(path) }
        if asked.value == nil, let lost = asked.carried { throw lost }
        return asked.value
    }

    /// What is known of a server's file from earlier answers; nil when it was not asked for yet.
    public static func remembered(_ path: String) -> Status? {
        guard ServerPath.isServed(path) else { return nil }
        return Downloads.of(RemoteFile(path)).known.map {
            Status(size: $0.size, modified: $0.modified, isFolder: $0.isFolder, isSpecial: false)
        }
    }

    /// - Throws: `RasterError` when the path is that of a pipe, a socket or a device.
    public static func refuseSpecial(_ path: String, called address: String? = nil) throws {
        guard status(path)?.isSpecial == true else { return }
        throw RasterError(
            "cannot read \((address ?? path).onOneLine): it is a pipe, a socket or a device "
                + "instead of a file; check the path, or remove it from the job")
    }

    /// Names in a folder in byte order, without `.`, `..` and macOS's `._NAME`; at most 100,000.
    ///
    /// - Throws: `RasterError` when the path is no folder or cannot be read.
    public static func list(_ folder: String, called address: String? = nil) throws -> [String] {
        let listed = GDALRuntime.capturing {
            errno = 0
            // GDAL gives the names that it got before a failure.
            defer { ReadWatch.noteSystemError(at: folder) }
            return VSIReadDirEx(folder, 100_000)
        }
        guard let names = listed.value else {
            // An empty folder gives no list, as a failure does.
            if status(folder)?.isFolder == true, listed.message == nil, systemReason(folder, R_OK) == nil {
                return []
            }
            let reason = systemReason(folder, R_OK | X_OK) ?? listed.message ?? "no such folder"
            throw listed.carried
                ?? RasterError(
                    "cannot list \((address ?? folder).onOneLine): \(reason.asReason); check the path")
        }
        defer { CSLDestroy(names) }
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
    ///   - count: bytes a piece; the last one is shorter.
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

    /// A broken connection is not the end of a file.
    private static func checkEnd(of file: GDALFile, _ path: String, _ address: String, after count: Int)
        throws
    {
        // Of a deflated member of a zip GDAL does not say that it is at its end.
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
        if !path.hasPrefix("/vsi") {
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
            throw opened.carried
                ?? RasterError("cannot read \(shown): \(reason.asReason); check the path", opened.failure)
        }
        return file
    }

    /// Why a path on a disk may not be used; nil when it may, and for GDAL's virtual paths.
    private static func systemReason(_ path: String, _ mode: Int32) -> String? {
        guard !path.hasPrefix("/vsi"), access(path, mode) != 0, errno != ENOENT else { return nil }
        return String(cString: strerror(errno))
    }

    package static func piece(of file: GDALFile, bytes: Int) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: bytes) { buffer, count in
            count = GDALFileRead(buffer.baseAddress, bytes, file)
        }
    }

    /// Whether the last bytes of a file on a disk are all 0: room that a download took and did not fill. GDAL
    /// decodes such a JP2 to wrong pixels.
    ///
    /// - Throws: `RasterError` when the file cannot be opened.
    static func endsEmpty(_ path: String) throws -> Bool {
        guard PeerAddress.isOnDisk(path), let size = status(path)?.size, size > 0 else { return false }
        let file = try open(path)
        defer { GDALFileClose(file) }
        let count = min(64, size)
        guard GDALFileSeek(file, vsi_l_offset(size - count)) == 0 else { return false }
        return piece(of: file, bytes: count).allSatisfy { $0 == 0 }
    }

    /// Whether a file begins as TIFF and BigTIFF do, in either byte order.
    ///
    /// - Throws: `RasterError` when the file cannot be opened.
    static func isTiff(_ path: String) throws -> Bool {
        let start = try start(path, bytes: 4)
        return [[0x49, 0x49, 42, 0], [0x49, 0x49, 43, 0], [0x4D, 0x4D, 0, 42], [0x4D, 0x4D, 0, 43]].contains(
            start)
    }

    /// Has a server asked anew for a file.
    ///
    /// - Parameter isDamaged: what is kept of it is fetched again, too.
    public static func forget(_ address: String, isDamaged: Bool = false) {
        GDALRuntime.start()
        ServerFile.forget(address, isDamaged: isDamaged)
    }

    /// The etag that a web server gave last. nil for other file systems.
    static func etag(_ path: String) throws -> String? {
        path.hasPrefix(ServerPath.web) ? try Downloads.facts(path).headers["etag"] : nil
    }
}

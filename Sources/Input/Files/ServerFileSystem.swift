import Basics
import CGDAL
import CKernels
import Foundation

/// A GDAL virtual file system for remote files, through which every driver and archive reads from our
/// download cache (`Downloads`).
package enum ServerFileSystem {
    /// While this is set, all other remote paths appear to GDAL as missing.
    @TaskLocal package static var onlyVisiblePath: String?
    /// This query is appended to each path, for drivers that need a name to end with its extension.
    @TaskLocal package static var query = ""

    fileprivate static func install() {
        for fileSystem in [Location.FileSystem.web, .cache] {
            PluginFile.install(fileSystem.prefix) { callbacks in
                callbacks.stat = { prefix, name, buffer, _ in
                    guard let buffer,
                        let metadata = ServerFileSystem.metadata(ServerFileSystem.path(prefix, name))
                    else { return -1 }
                    arb_fill_file_status(
                        UnsafeMutableRawPointer(buffer), metadata.isFolder ? 1 : 0, Int64(metadata.size),
                        Int64(metadata.modified / 1_000_000_000), 0)
                    return 0
                }
                callbacks.read_dir = { prefix, name, limit in
                    let path = ServerFileSystem.path(prefix, name)
                    let folder = Location(path).direct.path
                    guard Location(path).isCached, !Location(folder).hasInvalidBucket else { return nil }
                    guard Location(folder).store != nil else {
                        return GDALRuntime.with(NodeCredentials.options(for: folder)[...]) {
                            VSIReadDirEx(folder, limit)
                        }
                    }
                    do {
                        return StringList.copy(
                            try BucketFetch(RemoteFile(path)).names(limit: limit > 0 ? Int(limit) : .max))
                    } catch {
                        PluginFile.report(error)
                        return nil
                    }
                }
                callbacks.open = { prefix, name, mode in
                    guard let mode, strpbrk(mode, "wa+") == nil else { return nil }
                    return ServerFileSystem.open(ServerFileSystem.path(prefix, name))?.handle
                }
                // With this, GDAL asks for neighbouring blocks as one range.
                callbacks.read_multi_range = { handle, count, targets, offsets, sizes in
                    guard let targets, let offsets, let sizes else { return -1 }
                    let file = PluginFile.of(handle)
                    let before = file.position
                    defer { _ = file.seek(before, whence: SEEK_SET) }
                    return (0..<Int(count)).allSatisfy {
                        file.seek(offsets[$0], whence: SEEK_SET) == 0
                            && file.read(targets[$0], size: 1, count: sizes[$0]) == sizes[$0]
                    } ? 0 : -1
                }
            }
        }
    }

    private static func path(_ prefix: UnsafeMutableRawPointer?, _ name: UnsafePointer<CChar>?) -> String {
        guard let prefix, let name else { return "" }
        return String(cString: prefix.assumingMemoryBound(to: CChar.self)) + String(cString: name) + query
    }

    private static func metadata(_ path: String) -> RemoteFile.FileMetadata? {
        guard Location(path).isCached, onlyVisiblePath ?? path == path else { return nil }
        // GDAL appends the endings of side-car files even to a signature, which no server accepts.
        if path.contains("?"), let opened = SourceAccess.current?.containingFile.path, opened.contains("?"),
            path.hasPrefix(opened + ".")
        {
            errno = ENOENT
            return nil
        }
        do { return try Downloads.metadata(path) } catch {
            if error.failure == .absent { errno = ENOENT } else { PluginFile.report(error) }
            return nil
        }
    }

    private static func open(_ path: String) -> PluginFile? {
        guard let metadata = metadata(path), !metadata.isFolder else { return nil }
        return reader(of: RemoteFile(path), metadata)
    }

    /// Returns a file for GDAL that reads through `Downloads`.
    static func reader(of file: RemoteFile, _ metadata: RemoteFile.FileMetadata) -> PluginFile {
        let chunk = Download.chunk
        var lastRange = 0..<chunk
        var readAhead = chunk
        /// Doubles the read-ahead while the reads are sequential.
        func reach(_ missing: Range<Int>) -> Range<Int> {
            readAhead =
                (0..<chunk).contains(missing.lowerBound - lastRange.upperBound)
                ? min(2 * readAhead, 2 << 20) : chunk
            lastRange =
                missing.lowerBound..<max(missing.upperBound, missing.lowerBound / chunk * chunk + readAhead)
            return lastRange
        }
        // Drivers read headers a few bytes at a time.
        var buffer: (start: Int, data: Data)?
        return PluginFile(size: metadata.size) { offset, whole in
            let target = UnsafeMutableRawBufferPointer(rebasing: whole.prefix(metadata.size - offset))
            let start = offset / chunk * chunk
            guard !target.isEmpty, offset + target.count <= start + chunk else {
                try Downloads.of(file).read(into: target, at: offset, of: file, reach: reach)
                return target.count
            }
            if buffer?.start != start {
                var data = Data(count: min(chunk, metadata.size - start))
                try data.withUnsafeMutableBytes {
                    try Downloads.of(file).read(into: $0, at: start, of: file, reach: reach)
                }
                buffer = (start, data)
            }
            return buffer?.data.dropFirst(offset - start).copy(to: target) ?? 0
        }
    }
}

extension GDALRuntime {
    /// Installs `ServerFileSystem`. Call it before any file is opened, as GDAL takes no lock for this.
    static func installServerFiles() { ServerFileSystem.install() }
}

import CGDAL
import CKernels
import Foundation

/// Puts `Downloads` behind GDAL's paths of servers, so that every driver and archive reads through it.
enum ServerFileSystem {
    /// The only file that GDAL finds at servers meanwhile.
    @TaskLocal static var only: String?

    fileprivate static func install() {
        for prefix in [ServerPath.web, ServerPath.kept] {
            PluginFile.install(prefix) { callbacks in
                callbacks.stat = { prefix, name, buffer, _ in
                    guard let buffer, let facts = ServerFileSystem.facts(ServerFileSystem.path(prefix, name))
                    else { return -1 }
                    arb_fill_file_status(
                        UnsafeMutableRawPointer(buffer), facts.isFolder ? 1 : 0, Int64(facts.size),
                        Int64(facts.modified / 1_000_000_000), 0)
                    return 0
                }
                callbacks.read_dir = { prefix, name, limit in
                    let path = ServerFileSystem.path(prefix, name)
                    let folder = ServerPath.ofGDAL(path)
                    guard ServerPath.isServed(path), !ServerPath.hasInvalidBucket(folder) else { return nil }
                    return GDALRuntime.with(NodeCredentials.options(for: folder)[...]) {
                        VSIReadDirEx(folder, limit)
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
        return String(cString: prefix.assumingMemoryBound(to: CChar.self)) + String(cString: name)
    }

    private static func facts(_ path: String) -> RemoteFile.Facts? {
        guard ServerPath.isServed(path), only ?? path == path else { return nil }
        do { return try Downloads.facts(path) } catch {
            if error.failure == .absent { errno = ENOENT } else { PluginFile.say(error) }
            return nil
        }
    }

    private static func open(_ path: String) -> PluginFile? {
        guard let facts = facts(path), !facts.isFolder else { return nil }
        return reader(of: RemoteFile(path), facts)
    }

    /// Returns a file for GDAL that reads through `Downloads`.
    static func reader(of file: RemoteFile, _ facts: RemoteFile.Facts) -> PluginFile {
        let chunk = Download.chunk
        var (last, ahead) = (0..<chunk, chunk)
        /// A reader that goes on where it stopped gets ever more at once.
        func reach(_ missing: Range<Int>) -> Range<Int> {
            ahead =
                (0..<chunk).contains(missing.lowerBound - last.upperBound) ? min(2 * ahead, 2 << 20) : chunk
            last = missing.lowerBound..<max(missing.upperBound, missing.lowerBound / chunk * chunk + ahead)
            return last
        }
        // Drivers read headers a few bytes at a time.
        var buffer: (start: Int, data: Data)?
        return PluginFile(size: facts.size) { offset, whole in
            let target = UnsafeMutableRawBufferPointer(rebasing: whole.prefix(facts.size - offset))
            let start = offset / chunk * chunk
            guard !target.isEmpty, offset + target.count <= start + chunk else {
                try Downloads.of(file).read(into: target, at: offset, of: file, reach: reach)
                return target.count
            }
            if buffer?.start != start {
                var data = Data(count: min(chunk, facts.size - start))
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
    /// GDAL takes no lock for its file systems, so this comes before any file is opened.
    static func installServerFiles() { ServerFileSystem.install() }
}

import Basics
import CGDAL
import Foundation

/// Recovers from failed reads of remote files by dropping cached data and retrying. It also fetches small
/// documents.
package enum ServerFile {

    /// Returns the path of the file that contains a subdataset or an archive member.
    package static func container(_ path: String) -> String {
        let file = Location(fileOf: path)
        return file.archive ?? file.path
    }

    /// Drops the cached status of a file, so that it is requested again.
    ///
    /// - Parameter isDamaged: whether its cached bytes are discarded, too.
    static func forget(_ path: String, isDamaged: Bool = false) {
        guard !Location(fileOf: path).isOnDisk else { return }
        let file = container(path)
        VSICurlPartialClearCache(Location.removingCache(from: file))
        Downloads.forget(Location.cachedPath(of: file), isDamaged: isDamaged)
        if CubeAddress.isZarr(path) {
            Downloads.forget(below: Location.cachedPath(of: file), isDamaged: isDamaged)
        }
    }

    /// Runs `body`, which reads the file at `path`. Bytes from a server that turn out to be damaged are
    /// downloaded up to twice more. Failed requests have been retried already.
    ///
    /// - Throws: what `body` threw last.
    package static func retryingIfDamaged<T>(with path: String, _ body: () throws -> T) throws -> T {
        guard !Location(fileOf: path).isOnDisk else { return try body() }
        let mark = ReadWatch.faultCount
        for _ in 0..<2 {
            do {
                return try body()
            } catch let error as RasterError where error.failure == .damaged {
                forget(path, isDamaged: true)
                ReadWatch.discardFaults(since: mark)
            } catch {
                forget(path)
                throw error
            }
        }
        do {
            return try body()
        } catch {
            // A later attempt must reach the server, and not the cache of this one.
            forget(path, isDamaged: (error as? RasterError)?.failure == .damaged)
            throw error
        }
    }

    /// Whether a web server returns an HTML page instead of the raster.
    package static func isHTMLPage(_ path: String) -> Bool {
        guard Location(path).fileSystem == .web,
            let start = try? VirtualFile.start(path, bytes: 256)
        else { return false }
        let text = String(decoding: start, as: UTF8.self).lowercased().drop { $0.isWhitespace }
        return text.hasPrefix("<!doctype html") || text.hasPrefix("<html")
    }

    /// Downloads a whole document from a web server without caching it. Returns nil for other file systems.
    ///
    /// - Throws: `RasterError` when the server does not give it, or more than `limit` bytes.
    package static func document(_ path: String, limit: Int) throws -> [UInt8]? {
        GDALRuntime.start()
        return try WebFetch(RemoteFile(path)).map { [UInt8](try $0.document(limit: limit)) }
    }
}

import CGDAL
import Foundation

/// What readers do when a file at a server fails them.
package enum ServerFile {
    /// Pauses before a file is asked for again, in seconds.
    private static let pauses = [0.25, 1.0]

    /// The file that holds a variable, or a member of an archive.
    static func whole(_ path: String) -> String {
        let file = SubdatasetName(path)?.file ?? path
        return PeerAddress.archive(file) ?? file
    }

    /// Has the server asked anew for a file.
    ///
    /// - Parameter isDamaged: what is kept of it is fetched again, too.
    static func forget(_ path: String, isDamaged: Bool = false) {
        guard !PeerAddress.isOnDisk(path) else { return }
        let file = whole(path)
        VSICurlPartialClearCache(ServerPath.plain(file))
        Downloads.forget(ServerPath.served(file), isDamaged: isDamaged)
        if CubeAddress.isZarr(path) { Downloads.forget(below: ServerPath.served(file), isDamaged: isDamaged) }
    }

    /// Runs `body`, which reads the file at `path`, up to three times when a server gives it.
    ///
    /// - Throws: what `body` threw last.
    static func persisting<T>(with path: String, _ body: () throws -> T) throws -> T {
        guard !PeerAddress.isOnDisk(path) else { return try body() }
        let mark = ReadWatch.mark
        for pause in pauses {
            do {
                return try body()
            } catch let error as RasterError where error.failure?.isWorthAnotherTry == true {
                Thread.sleep(forTimeInterval: pause)
                forget(path, isDamaged: error.failure == .damaged)
                ReadWatch.retry(since: mark)
            }
        }
        do {
            return try body()
        } catch {
            // Who tries later is to ask the server, and not the memory of this attempt.
            forget(path, isDamaged: (error as? RasterError)?.failure == .damaged)
            throw error
        }
    }

    /// Whether a web server gives a page for people in place of a raster.
    static func isPage(_ path: String) -> Bool {
        guard path.hasPrefix("/vsicurl/"),
            let start = try? VirtualFile.start(path, bytes: 256)
        else { return false }
        let text = String(decoding: start, as: UTF8.self).lowercased().drop { $0.isWhitespace }
        return text.hasPrefix("<!doctype html") || text.hasPrefix("<html")
    }

    /// A web server's document, fetched whole and not kept. nil for other file systems.
    ///
    /// - Throws: `RasterError` when the server does not give it, or more than `limit` bytes.
    static func document(_ path: String, limit: Int) throws -> [UInt8]? {
        GDALRuntime.start()
        return try WebFetch(RemoteFile(path)).map { web in
            try persisting(with: path) { [UInt8](try web.document(limit: limit)) }
        }
    }
}

import CGDAL
import Foundation

/// Files that servers give, in the ways in which GDAL does not ask by itself.
package enum ServerFile {
    /// Pauses before a file is asked for again, in seconds.
    private static let pauses = [0.25, 1.0]

    /// Lets GDAL ask anew for a file.
    static func forget(_ path: String) {
        VSICurlPartialClearCache(path)
        ServerReads.shared.forgot(path)
    }

    /// Runs `body`, which makes GDAL open or look at `address` and gives nil when there is nothing.
    ///
    /// GDAL asks with HEAD, and takes a refusal for the file's absence. Signed URLs are signed for GET alone,
    /// and programs that make their answers often know no HEAD: what has a query, or a name without a dot, is
    /// asked for with GET at once, other files when HEAD brought nothing. A refusal comes soon: a server that
    /// was silent is not asked twice.
    ///
    /// - Parameter isHasty: takes the first answer, whatever it is.
    static func opening<T>(_ address: String, isHasty: Bool = false, _ body: () -> T?) -> T? {
        guard address.contains("/vsicurl/") else { return body() }
        let name = address.split(separator: "/").last ?? ""
        if !address.contains("?"), name.contains(".") {
            let (asked, mark) = (ContinuousClock.now, ReadWatch.mark)
            if let found = body() { return found }
            guard !isHasty, ContinuousClock.now - asked < .seconds(10) else { return nil }
            forget(address)
            CPLErrorReset()
            ReadWatch.retry(since: mark)
        }
        return GDALRuntime.with("CPL_VSIL_CURL_USE_HEAD", "NO", body)
    }

    /// Runs `body`, which reads the file at `path`, up to three times when a server gives it: GDAL asks again
    /// when a server is busy, and not when a connection breaks in the middle of an answer.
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
                forget(path)
                ReadWatch.retry(since: mark)
            }
        }
        do {
            return try body()
        } catch {
            // Who tries later is to ask the server, and not GDAL's memory of this attempt.
            forget(path)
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

    /// What a server says when it is asked for the file anew; nil when it gives it. GDAL reads nothing, and
    /// says nothing, when a server refuses a part of a file that it has begun to give.
    package static func refusal(of path: String) -> (failure: ReadFailure, words: String)? {
        forget(path)
        let opened = GDALRuntime.capturing { () -> Bool in
            VSIErrorReset()
            guard let file = opening(path, { GDALFileOpenExplained(path) }) else {
                VSIToCPLError(CE_Failure, CPLErrorNum(CPLE_HttpResponse))
                return false
            }
            GDALFileClose(file)
            return true
        }
        guard !opened.value else { return nil }
        return (opened.failure ?? .unreachable, opened.message ?? "the server did not answer")
    }

    /// A web server's document, fetched whole: `/vsicurl/` needs its length beforehand, which servers do not
    /// tell of what they make while they send it. nil for other file systems.
    ///
    /// - Parameter address: what messages call it.
    /// - Throws: `RasterError` when the server does not give it, or more than `limit` bytes.
    static func document(_ path: String, called address: String, limit: Int) throws -> [UInt8]? {
        guard path.hasPrefix("/vsicurl/") else { return nil }
        return try persisting(with: path) {
            let fetched = GDALRuntime.capturing {
                StringList.with(["MAX_FILE_SIZE=\(limit)"]) {
                    CPLHTTPFetch(String(path.dropFirst("/vsicurl/".count)), $0)
                }
            }
            defer { CPLHTTPDestroyResult(fetched.value) }
            guard let answer = fetched.value?.pointee, answer.nStatus == 0, answer.pszErrBuf == nil else {
                let reason = fetched.value?.pointee.pszErrBuf.map { String(cString: $0) } ?? fetched.message
                let failure = reason.flatMap { ReadFailure(number: 0, words: $0) } ?? .unreachable
                throw RasterError(
                    "cannot read \(address.onOneLine): "
                        + "\((reason ?? "the server sent nothing").asReason); check the address, or "
                        + "try again", failure)
            }
            return [UInt8](UnsafeBufferPointer(start: answer.pabyData, count: Int(answer.nDataLen)))
        }
    }
}

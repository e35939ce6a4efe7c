import Basics
import CGDAL
import Foundation
import HTTP
import Synchronization
import Threads

/// Fetches byte ranges and lists buckets through GDAL where our HTTP client cannot: by FTP, and with
/// credentials that cannot sign the request's URL.
struct GDALFetch {
    private let file: RemoteFile
    private let path: String

    init(_ file: RemoteFile) {
        self.file = file
        path = Location(file.path).direct.path
    }

    /// - Parameters:
    ///   - known: the file's metadata, or nil to request it again.
    ///   - refusal: the store's answer to our own client, which is thrown if GDAL gives no better reason.
    func range(
        _ bytes: Range<Int>, known: RemoteFile.FileMetadata?, insteadOfRetrying refusal: RasterError? = nil
    )
        throws(RasterError) -> RemoteFile.RangeResponse
    {
        if Location(path).hasInvalidBucket {
            throw file.error("the name of its bucket is invalid", nil, .absent)
        }
        var retries = Retries(
            host: Location(file.path).host, policy: HTTPVariables(path: path).retryPolicy)
        while true {
            do {
                let answer = try ReadWatch.$current.withValue(nil) {
                    Result { () throws(RasterError) in try rangeOnce(bytes, known) }
                }.get()
                retries.answered()
                RemoteFile.bytesReceived.add(answer.data.count, ordering: .relaxed)
                return answer
            } catch {
                if let refusal, [.unreachable, refusal.failure].contains(error.failure) { throw refusal }
                let isRevoked = known != nil && error.failure == .refused(status: 403)
                guard isRevoked || error.failure == .unreachable,
                    let pause = retries.pause(
                        after: isRevoked ? .refused : .interrupted, reason: "a download failed")
                else { throw error }
                Inquiry.sleep(seconds: pause)
                if Inquiry.isStopped { throw error }
            }
        }
    }

    /// - Parameter known: the file's metadata, or nil if the store has not reported it yet.
    private func rangeOnce(_ bytes: Range<Int>, _ known: RemoteFile.FileMetadata?) throws(RasterError)
        -> RemoteFile.RangeResponse
    {
        let options = NodeCredentials.options(for: path).merging(["GDAL_HTTP_MAX_RETRY": "0"]) { $1 }[...]
        let host = Location(file.path).host
        let read = HostRequests.shared.withSlot(host, isUrgent: true) {
            ClusterLimit.withPermit(for: [host, file.access?.origin ?? host]) {
                GDALRuntime.with(options) { GDALRuntime.capturing { fetch(bytes, known) } }
            }
        }
        // The error names no failure, so that it is not retried.
        guard let read else {
            throw RasterError("cannot read \(file.address.onOneLine): \(ClusterLimit.refusal)")
        }
        if let answer = read.value { return answer }
        // GDAL would keep what came before a connection broke, and take it for the end of the file.
        VSICurlPartialClearCache(path)
        let refusal =
            read.failure.map { ($0, read.message ?? "") }
            ?? GDALRuntime.with(options) { Self.refusal(of: path) }
        let (failure, message) = refusal ?? (.unreachable, "its server does not answer")

        throw file.error(
            message.asReason(about: path),
            ReadRemedy(path: path, remedy: file.access?.remedy, failure: failure, message: message).text,
            failure)
    }

    /// Returns the names in a folder of a bucket. Those of subfolders end with a slash.
    func keys(limit: Int) throws(RasterError) -> [String] {
        guard let keys = keys(limit: limit, pageSize: 1000) else {
            throw file.error(
                "the object store did not list this folder", "check the path and the permission to list it",
                .refused(status: 403))
        }
        // GDAL silently ends a listing at a page that fails. With other pages, it would end elsewhere.
        guard !(900..<max(900, limit)).contains(keys.count) || self.keys(limit: limit, pageSize: 900) == keys
        else { throw file.error("the object store sent an incomplete file listing", nil, .unreachable) }
        return keys
    }

    private func keys(limit: Int, pageSize: Int) -> [String]? {
        var options = NodeCredentials.options(for: path)
        (options["AWS_MAX_KEYS"], options["AZURE_MAX_RESULTS"]) = ("\(pageSize)", "\(pageSize)")
        return GDALRuntime.with(options[...]) {
            guard let folder = StringList.withConstant(["CACHE_ENTRIES=NO"], { VSIOpenDir(path, 0, $0) })
            else { return nil }
            defer { VSICloseDir(folder) }
            var keys: [String] = []
            while keys.count < limit, let entry = VSIGetNextDirEntry(folder)?.pointee {
                let isFolder = mode_t(truncatingIfNeeded: entry.nMode) & S_IFMT == S_IFDIR
                keys.append(String(cString: entry.pszName) + (isFolder ? "/" : ""))
            }
            return keys
        }
    }

    /// Reopens a file to learn why a read failed, and returns nil if it opens. GDAL reports no error when a
    /// server refuses a range of a file that is already open.
    static func refusal(of path: String) -> (failure: ReadFailure, message: String)? {
        VSICurlPartialClearCache(path)
        let opened = GDALRuntime.capturing { () -> Bool in
            VSIErrorReset()
            guard let file = GDALFileOpenExplained(path) else {
                VSIToCPLError(CE_Failure, CPLErrorNum(CPLE_HttpResponse))
                return false
            }
            GDALFileClose(file)
            return true
        }
        guard !opened.value else { return nil }
        return (opened.failure ?? .unreachable, opened.message ?? "the server did not answer")
    }

    private func fetch(_ bytes: Range<Int>, _ known: RemoteFile.FileMetadata?) -> RemoteFile.RangeResponse? {
        var metadata = known ?? RemoteFile.FileMetadata(size: 0)
        if known == nil {
            VSICurlPartialClearCache(path)
            let headers = VSIGetFileMetadata(path, "HEADERS", nil)
            defer { CSLDestroy(headers) }
            metadata.headers["etag"] = CSLFetchNameValue(headers, "ETag").map { String(cString: $0) }
            // The path may be a folder, which GDAL has now cached as missing.
            if FileStatus.of(path) == nil { VSICurlPartialClearCache(path) }
        }
        guard let before = FileStatus.of(path) else { return nil }
        var data = Data(count: before.isFolder ? 0 : bytes.clamped(to: 0..<before.size).count)
        let isComplete =
            data.isEmpty
            || data.withUnsafeMutableBytes {
                guard let handle = GDALFileOpen(path, "rb") else { return false }
                defer { GDALFileClose(handle) }
                return GDALFileSeek(handle, vsi_l_offset(bytes.lowerBound)) == 0
                    && GDALFileRead($0.baseAddress, $0.count, handle) == $0.count
            }
        // Get the status again, because GDAL takes the modification time from the latest response.
        guard isComplete, let status = FileStatus.of(path) else { return nil }
        metadata.size = status.size
        metadata.modified = status.modified
        metadata.isFolder = status.isFolder
        // GDAL has cached the folder's listing, by which it would call files missing without giving a reason.
        if status.isFolder { VSICurlPartialClearCache(path) }
        return RemoteFile.RangeResponse(metadata: metadata, offset: bytes.lowerBound, data: data)
    }
}

import CGDAL
import Foundation

/// Has GDAL fetch a range where it alone knows how: from buckets, with their many kinds of credentials, and
/// by FTP.
package struct BucketFetch {
    private let file: RemoteFile
    private let path: String

    init(_ file: RemoteFile) { (self.file, path) = (file, ServerPath.ofGDAL(file.path)) }

    /// - Parameter known: nil has the store asked anew what the file is.
    func range(_ bytes: Range<Int>, known: RemoteFile.Facts?) throws(RasterError) -> RemoteFile.Answer {
        if ServerPath.hasInvalidBucket(path) {
            throw file.error("the name of its bucket is invalid", nil, .absent)
        }
        let options = NodeCredentials.options(for: path)[...]
        let read = HostRequests.shared.asking(ServerPath.host(of: file.path), isUrgent: true) {
            GDALRuntime.with(options) { GDALRuntime.capturing { fetch(bytes, known) } }
        }
        if let answer = read.value { return answer }
        // GDAL would keep what came before a connection broke, and take it for the end of the file.
        VSICurlPartialClearCache(path)
        let refusal =
            read.failure.map { ($0, read.message ?? "") }
            ?? GDALRuntime.with(options) { Self.refusal(of: path) }
        let (failure, words) = refusal ?? (.unreachable, "its server does not answer")

        throw file.error(
            words.asReason(about: path),
            ReadRemedy(path: path, remedy: file.access?.remedy, failure: failure, words: words).text, failure)
    }

    /// What a bucket says when GDAL asks it for the file anew; nil when it gives it. GDAL reads nothing, and
    /// says nothing, when a server refuses a part of a file that it has begun to give.
    package static func refusal(of path: String) -> (failure: ReadFailure, words: String)? {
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

    private func fetch(_ bytes: Range<Int>, _ known: RemoteFile.Facts?) -> RemoteFile.Answer? {
        var facts = known ?? RemoteFile.Facts(size: 0)
        if known == nil {
            VSICurlPartialClearCache(path)
            let headers = VSIGetFileMetadata(path, "HEADERS", nil)
            defer { CSLDestroy(headers) }
            facts.headers["etag"] = CSLFetchNameValue(headers, "ETag").map { String(cString: $0) }
            // That may have been a folder, which GDAL now takes for missing.
            if FileStatus.of(path) == nil { VSICurlPartialClearCache(path) }
        }
        guard let before = FileStatus.of(path) else { return nil }
        var data = Data(count: before.isFolder ? 0 : bytes.clamped(to: 0..<before.size).count)
        let isRead =
            data.isEmpty
            || data.withUnsafeMutableBytes {
                guard let handle = GDALFileOpen(path, "rb") else { return false }
                defer { GDALFileClose(handle) }
                return GDALFileSeek(handle, vsi_l_offset(bytes.lowerBound)) == 0
                    && GDALFileRead($0.baseAddress, $0.count, handle) == $0.count
            }
        // GDAL knows the date from the latest answer.
        guard isRead, let status = FileStatus.of(path) else { return nil }
        (facts.size, facts.modified, facts.isFolder) = (status.size, status.modified, status.isFolder)
        return RemoteFile.Answer(facts: facts, offset: bytes.lowerBound, data: data)
    }
}

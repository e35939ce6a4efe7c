package import Basics
import Foundation
import HTTP

/// Reads objects and lists folders of buckets, with our HTTP client wherever the credentials allow it.
package struct BucketFetch {
    private let file: RemoteFile
    private let bucket: BucketRequest?
    private let web: WebFetch?

    init(_ file: RemoteFile) {
        self.file = file
        bucket = BucketRequest(file.path)
        web = bucket.flatMap { WebFetch(file, in: $0) }
    }

    /// - Parameter known: the file's metadata, or nil if the store has not reported it yet.
    func range(_ bytes: Range<Int>, known: RemoteFile.FileMetadata?) throws(RasterError)
        -> RemoteFile.RangeResponse
    {
        guard let bucket, var web else { return try GDALFetch(file).range(bytes, known: known) }
        var notFoundError = file.error("its bucket has no such folder", nil, .absent)
        if !bucket.key.isEmpty, !bucket.key.hasSuffix("/") {
            web.wasServed = known != nil
            do { return try web.range(bytes) } catch {
                // Azure also answers 404 if credentials are missing.
                if bucket.isSignedByGDAL, error.failure?.isTransient == false {
                    // GDAL takes refusals such as that of an unknown key for an outage.
                    let answer = try GDALFetch(file).range(bytes, known: known, insteadOfRetrying: error)
                    if !answer.metadata.isFolder { bucket.leaveToGDAL() }
                    return answer
                }
                guard error.failure == .absent, known == nil else { throw error }
                notFoundError = error
            }
        }
        // A folder is not an object, but a common prefix of object keys.
        do {
            guard let keys = try keys(limit: 1) else { return try GDALFetch(file).range(bytes, known: nil) }
            if !keys.isEmpty { return RemoteFile.RangeResponse(metadata: .folder) }
        } catch { if error.failure?.isTransient == true || bucket.key.isEmpty { throw error } }
        throw notFoundError
    }

    /// Returns the names in a folder. Its subfolders are recorded, which saves two requests for each.
    func names(limit: Int) throws(RasterError) -> [String] {
        var listed = try keys(limit: limit)
        if listed == nil { listed = try GDALFetch(file).keys(limit: limit) }
        let keys = Set(listed ?? [])
        let folder = file.path.hasSuffix("/") ? file.path : file.path + "/"
        for key in keys where key.count > 1 && key.hasSuffix("/") && !keys.contains(String(key.dropLast())) {
            Downloads.of(RemoteFile(folder + key.dropLast())).noteFolder()
        }
        return Set(keys.compactMap { $0.split(separator: "/").first.map(String.init) }).sorted()
    }

    /// Returns the keys in a folder without its prefix, or nil if GDAL has to list it. The keys of subfolders
    /// end with a slash.
    private func keys(limit: Int) throws(RasterError) -> [String]? {
        guard let bucket, bucket.canList, var web else { return nil }
        let prefix = bucket.key + (bucket.key.isEmpty || bucket.key.hasSuffix("/") ? "" : "/")
        var (query, keys) = (
            ["delimiter": "/", "max-keys": "\(min(limit, 1000))", "prefix": prefix], [String]()
        )
        while keys.count < limit {
            web.query = query
            let body = [UInt8](try web.document(limit: MetadataElement.sizeLimit))
            guard let page = try? MetadataElement(parsing: body, called: file.address),
                page.name == "ListBucketResult"
            else {
                throw file.error("the object store sent an invalid file listing", nil, .damaged)
            }
            let found = (page.all("Key") + page.all("CommonPrefixes").flatMap { $0.all("Prefix") }).map(
                \.text)
            keys += found
            guard page.first("IsTruncated")?.text == "true" else { break }
            guard let next = page.first("NextMarker")?.text ?? found.max(),
                query.updateValue(next, forKey: "marker") != next
            else {
                throw file.error("the object store sent an incomplete file listing", nil, .unreachable)
            }
        }
        return keys.map { String(decoding: $0.utf8.dropFirst(prefix.utf8.count), as: UTF8.self) }
    }

    /// Tries once to read a path, and returns the store's error. GDAL reports no reason for a failed upload.
    package static func probe(_ path: String) -> (failure: ReadFailure?, reason: String)? {
        let fetch = BucketFetch(RemoteFile(Location.cachedPath(of: path)))
        if let web = fetch.web, fetch.bucket?.isAnonymous == false {
            guard let refusal = web.probe() else { return nil }
            if !refusal.failure.isRefusal || fetch.bucket?.isSignedByGDAL == false {
                return (refusal.failure, refusal.reason)
            }
        }
        return GDALFetch.refusal(of: path).map { ($0.failure, $0.message) }
    }
}

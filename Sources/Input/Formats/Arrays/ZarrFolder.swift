import CGDAL
import Foundation
import Mosaic

/// The files of a Zarr store by their keys. A missing chunk means no data, so a file counts as missing only
/// when its disk or its server says so.
struct ZarrFolder: Sendable {
    let access: SourceAccess

    var isOnDisk: Bool { PeerAddress.isOnDisk(access.path) }

    /// The folder so many levels above.
    func above(_ levels: Int) -> ZarrFolder {
        ZarrFolder(
            access: moved { path in
                let parts = path.split(separator: "/", omittingEmptySubsequences: false).dropLast(levels)
                return parts.isEmpty ? "." : parts.joined(separator: "/")
            })
    }

    func file(_ key: String) -> SourceAccess { moved { key.isEmpty ? String($0) : "\($0)/\(key)" } }

    /// A signature stays at the end.
    private func moved(_ change: (Substring) -> String) -> SourceAccess {
        access.moved { path in
            let end = path.hasPrefix("/vsicurl/") ? path.firstIndex(of: "?") ?? path.endIndex : path.endIndex
            return change(path[..<end]) + path[end...]
        }
    }

    /// nil where there is nothing.
    func status(_ key: String) throws -> VirtualFile.Status? {
        let file = file(key)
        try access.fence.check(file.path, beside: [])
        if let status = try VirtualFile.found(file.path) { return status }
        if !file.path.hasPrefix("/vsi"), Foundation.access(file.path, F_OK) != 0,
            ![ENOENT, ENOTDIR].contains(errno)
        {
            throw file.damage(String(cString: strerror(errno)))
        }

        return nil
    }

    /// nil where there is nothing.
    func read(_ key: String, limit: Int, isDocument: Bool = false) throws -> [UInt8]? {
        let file = file(key)
        do {
            if isDocument, let bytes = try ServerFile.document(file.path, limit: limit) { return bytes }
            if ServerPath.isServed(file.path), let bytes = try Downloads.whole(file.path, limit: limit) {
                return bytes
            }
        } catch let error as RasterError where error.failure == .absent { return nil }
        guard let status = try status(key) else { return nil }
        guard status.size <= limit, !status.isSpecial, !status.isFolder else {
            throw file.damage("it is no file of the expected size")
        }
        return try read(0..<status.size, of: key)
    }

    func read(_ range: Range<Int>, of key: String) throws -> [UInt8] {
        try [UInt8](unsafeUninitializedCapacity: range.count) { buffer, count in
            try file(key).read(
                into: .init(start: buffer.baseAddress, count: range.count), at: range.lowerBound)
            count = range.count
        }
    }

    func list(_ key: String) throws -> [String] {
        let file = file(key)
        return try GDALRuntime.with("GDAL_DISABLE_READDIR_ON_OPEN", "FALSE") {
            try VirtualFile.list(file.path, called: file.address)
        }
    }

    /// nil where there is none.
    func json(_ key: String) throws -> Json? {
        guard access.fence.allows(file(key).path) else { return nil }
        if !isOnDisk { VirtualFile.forget(file(key).path) }
        guard let bytes = try read(key, limit: 64 << 20, isDocument: true) else { return nil }
        if let json = try? Json(bytes) { return json }
        // Python writes these words without quotation marks.
        let text = String(decoding: bytes, as: UTF8.self).replacing(/"(?:[^"\\]|\\.)*+"|NaN|-?Infinity/) {
            $0.output.first == "\"" ? String($0.output) : "\"\($0.output)\""
        }
        do { return try Json(Array(text.utf8)) } catch { throw file(key).damage("it is no JSON") }
    }
}

import Basics
import CGDAL
import Files
import Foundation

/// Reads the files of a Zarr store by their keys. A missing chunk means nodata, so a file counts as missing
/// only when its disk or server says so, and never after an error.
struct ZarrFolder: Sendable {
    private(set) var access: SourceAccess
    /// The zip file that holds the store, and those of its members that GDAL would read in an outdated
    /// version.
    private var zip: (path: String, replacements: [String: ZipReader.Member])?

    init(_ access: SourceAccess) throws {
        self.access = access
        let location = Location(access.path)
        guard location.fileSystem == .zip, let archive = location.archive else { return }
        zip = (archive, try ZipDirectory.replacements(in: archive))
    }

    private func replacement(of key: String) -> ZipReader.Member? {
        guard let zip, case let path = file(key).path, let end = path.firstRange(of: zip.path)?.upperBound
        else { return nil }
        return zip.replacements[String(path[end...].drop { "}/".contains($0) })]
    }

    var isOnDisk: Bool { Location(fileOf: access.path).isOnDisk }

    /// Returns the folder that is `levels` above this one.
    func above(_ levels: Int) -> ZarrFolder {
        var parent = self
        parent.access = moved { path in
            let parts = path.split(separator: "/", omittingEmptySubsequences: false).dropLast(levels)
            return parts.isEmpty ? "." : parts.joined(separator: "/")
        }
        return parent
    }

    func file(_ key: String) -> SourceAccess { moved { key.isEmpty ? String($0) : "\($0)/\(key)" } }

    /// Changes the path, and keeps any query string at its end.
    private func moved(_ change: (Substring) -> String) -> SourceAccess {
        access.moved { path in
            let end = Location(path).queryStart
            return change(path[..<end]) + path[end...]
        }
    }

    /// Returns the status of the file with this key, or nil if it does not exist.
    func status(_ key: String) throws -> VirtualFile.Status? {
        let file = file(key)
        try access.fence.check(file.path, beside: [])
        if let member = replacement(of: key) {
            // A member's checksum changes with its content, as a date would.
            return FileStatus(size: member.size, modified: member.checksum, isFolder: false, isSpecial: false)
        }
        if let status = try VirtualFile.checkedStatus(file.path) { return status }
        if !Location(file.path).isVirtual, Foundation.access(file.path, F_OK) != 0,
            ![ENOENT, ENOTDIR].contains(errno)
        {
            throw file.corruptionError(String(cString: strerror(errno)))
        }

        return nil
    }

    /// Returns the bytes of the file with this key, or nil if it does not exist.
    func read(_ key: String, limit: Int, isDocument: Bool = false) throws -> [UInt8]? {
        let file = file(key)
        do {
            if isDocument, let bytes = try ServerFile.document(file.path, limit: limit) { return bytes }
            if Location(file.path).isCached, let bytes = try Downloads.readWholeFile(file.path, limit: limit)
            {
                return bytes
            }
        } catch let error as RasterError where error.failure == .absent { return nil }
        guard let status = try status(key) else { return nil }
        guard status.size <= limit, !status.isSpecial, !status.isFolder else {
            throw file.corruptionError("it is not a file of the expected size")
        }
        return try read(0..<status.size, of: key)
    }

    func read(_ range: Range<Int>, of key: String) throws -> [UInt8] {
        if let zip, let member = replacement(of: key) {
            return Array(try ZipDirectory.read(member, in: zip.path)[range])
        }
        return try [UInt8](unsafeUninitializedCapacity: range.count) { buffer, count in
            try file(key).read(
                into: .init(start: buffer.baseAddress, count: range.count), at: range.lowerBound)
            count = range.count
        }
    }

    func list(_ key: String) throws -> [String] {
        let file = file(key)
        return try GDALRuntime.with("GDAL_DISABLE_READDIR_ON_OPEN", "FALSE") {
            Set(try VirtualFile.list(file.path, called: file.address)).sorted()
        }
    }

    /// Parses the JSON file with this key, or returns nil if it does not exist.
    func json(_ key: String) throws -> Json? {
        guard access.fence.allows(file(key).path) else { return nil }
        if !isOnDisk { VirtualFile.forget(file(key).path) }
        guard let bytes = try read(key, limit: 64 << 20, isDocument: true) else { return nil }
        if let json = try? Json(bytes) { return json }
        // Python writes NaN and Infinity without quotation marks, which is not valid JSON.
        let text = String(decoding: bytes, as: UTF8.self).replacing(/"(?:[^"\\]|\\.)*+"|NaN|-?Infinity/) {
            $0.output.first == "\"" ? String($0.output) : "\"\($0.output)\""
        }
        do { return try Json(Array(text.utf8)) } catch { throw file(key).corruptionError("it is not JSON") }
    }
}

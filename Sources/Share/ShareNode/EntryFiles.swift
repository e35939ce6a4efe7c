import Blobs
import Foundation
import NodeDisk
import NodeState

/// A content-addressed store on the local disk for the photos and overlays of map entries.
struct EntryFiles: Sendable {
    let folder: String

    /// Makes the folders.
    init(_ folder: String) throws {
        self.folder = folder
        for path in ["\(folder)/files", "\(folder)/small", "\(folder)/work"] {
            do {
                try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
            } catch {
                throw RuntimeError("cannot create the folder \(path): \(error.localizedDescription)")
            }
        }
    }

    /// Returns a file's path, whether or not it exists.
    func path(of digest: ContentHash) -> String { "\(folder)/files/\(digest)" }

    /// Returns the path of a file's thumbnail, whether or not it exists.
    func thumbnailPath(of digest: ContentHash) -> String { "\(folder)/small/\(digest)" }

    func has(_ digest: ContentHash) -> Bool { access(path(of: digest), F_OK) == 0 }

    /// Returns a new temporary path. The caller removes any file left there.
    func temporaryPath() -> String { "\(folder)/work/\(ContentHash.random().description.prefix(24))" }

    /// Stores bytes durably, and returns their digest.
    func store(_ bytes: [UInt8]) throws -> ContentHash {
        let part = temporaryPath()
        defer { unlink(part) }
        let file = try PartialFile(part)
        try bytes.withUnsafeBytes { try file.take($0) }
        let digest = try file.finish()
        try take(part, as: digest)
        return digest
    }

    /// Moves a temporary file, which must be written and synced, into the store.
    func take(_ part: String, as digest: ContentHash) throws {
        guard rename(part, path(of: digest)) == 0 else { throw EntryJournal.failure(path(of: digest)) }
        try Self.syncFolder(of: path(of: digest))
    }

    /// Returns the digest and size of each file, and when it was last modified, in seconds since 1970.
    func all() -> [(digest: ContentHash, size: Int, modified: Double)] {
        let names: [String]
        do { names = try FileManager.default.contentsOfDirectory(atPath: "\(folder)/files") } catch {
            return []
        }
        return names.compactMap { name in
            var status = stat()
            guard let digest = ContentHash(hexadecimal: name), stat(path(of: digest), &status) == 0 else {
                return nil
            }
            return (digest, Int(status.st_size), Double(status.st_mtim.tv_sec))
        }
    }

    func remove(_ digest: ContentHash) {
        unlink(path(of: digest))
        unlink(thumbnailPath(of: digest))
    }

    /// Flushes the directory that contains a file to disk.
    static func syncFolder(of path: String) throws {
        let name = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
        let folder = open(name, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { throw EntryJournal.failure(path) }
        defer { close(folder) }
        guard fsync(folder) == 0 else { throw EntryJournal.failure(path) }
    }
}

import Blobs
import Foundation
import NodeRuntime

/// Photos and overlays on this node's disk, by the hash of their bytes.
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

    /// Where a file lies, or would lie.
    func path(of digest: ContentHash) -> String { "\(folder)/files/\(digest)" }

    /// Where the small picture of a file lies, or would lie.
    func smallPath(of digest: ContentHash) -> String { "\(folder)/small/\(digest)" }

    func has(_ digest: ContentHash) -> Bool { access(path(of: digest), F_OK) == 0 }

    /// A place for a file on its way; the caller removes what stays there.
    func workPath() -> String { "\(folder)/work/\(ContentHash.random().description.prefix(24))" }

    /// Keeps bytes; when this returns, they are on the disk.
    func keep(_ bytes: [UInt8]) throws -> ContentHash {
        let part = workPath()
        defer { unlink(part) }
        let file = try PartialFile(part)
        try bytes.withUnsafeBytes { try file.take($0) }
        let digest = try file.finish()
        try take(part, as: digest)
        return digest
    }

    /// Takes over a file that was written and synced.
    func take(_ part: String, as digest: ContentHash) throws {
        guard rename(part, path(of: digest)) == 0 else { throw EntryJournal.failure(path(of: digest)) }
        try Self.syncFolder(of: path(of: digest))
    }

    /// Digests of all files with their sizes and the time since each was written, in seconds.
    func all() -> [(digest: ContentHash, size: Int, age: Duration)] {
        let names: [String]
        do { names = try FileManager.default.contentsOfDirectory(atPath: "\(folder)/files") } catch {
            return []
        }
        let now = Date().timeIntervalSince1970
        return names.compactMap { name in
            var facts = stat()
            guard let digest = ContentHash(hexadecimal: name), stat(path(of: digest), &facts) == 0 else {
                return nil
            }
            return (digest, Int(facts.st_size), .seconds(now - Double(facts.st_mtim.tv_sec)))
        }
    }

    func remove(_ digest: ContentHash) {
        unlink(path(of: digest))
        unlink(smallPath(of: digest))
    }

    /// Brings the names in a file's folder to the disk.
    static func syncFolder(of path: String) throws {
        let name = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
        let folder = open(name, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { throw EntryJournal.failure(path) }
        defer { close(folder) }
        guard fsync(folder) == 0 else { throw EntryJournal.failure(path) }
    }
}

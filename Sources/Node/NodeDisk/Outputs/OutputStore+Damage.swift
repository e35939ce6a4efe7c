import Blobs
package import Cluster
package import Engine
import Foundation
import NodeState

/// Detects, quarantines and replaces output files that do not match their digests.
extension OutputStore {
    /// Returns the quarantine path of a damaged file, which is kept because it may be the only copy.
    func quarantinePath(of file: ContentHash) -> String { path(of: file) + ".damaged" }

    /// The files of a manifest that are missing, or do not match their digests.
    ///
    /// - Parameter pace: called with the bytes of each piece that was read; what it throws ends the reading.
    /// - Throws: `RuntimeError` on a transient read error, which does not imply damage.
    package func damagedFiles(of manifest: OutputManifest, pace: (Int) throws -> Void = { _ in }) throws
        -> [WrittenFile]
    {
        try manifest.storedFiles.filter { file in
            guard let hash = ContentHash(hexadecimal: file.digest) else { return true }
            return try Self.describe(path(of: hash), as: file.name, pace: pace) != file
        }
    }

    /// Returns a file's size and digest, or nil if it is missing or the disk has lost part of it.
    package static func describe(_ path: String, as name: String, pace: (Int) throws -> Void = { _ in })
        throws
        -> WrittenFile?
    {
        func nilIfLost() throws -> WrittenFile? {
            if [ENOENT, EIO, EBADMSG, EUCLEAN].contains(errno) { return nil }
            throw RuntimeError("cannot read \(path): \(String(cString: strerror(errno))); check the disk")
        }
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return try nilIfLost() }
        defer { close(file) }
        let hasher = ContentHasher()
        guard let bytes = try hasher.update(fromFile: file, pace: pace) else { return try nilIfLost() }
        return WrittenFile(name: name, bytes: bytes, digest: "\(hasher.finish())")
    }

    /// Quarantines files, so that they are no longer served.
    package func quarantine(_ files: [WrittenFile]) {
        for hash in files.compactMap({ ContentHash(hexadecimal: $0.digest) }) {
            // A missing file needs no quarantine.
            _ = rename(path(of: hash), quarantinePath(of: hash))
        }
    }

    /// Puts files from `work` in the place of damaged ones, unless their job was deleted meanwhile.
    ///
    /// - Throws: `RuntimeError` when the disk is full or fails.
    package func replace(
        _ files: [WrittenFile], in manifest: OutputManifest, of job: JobID, from work: String
    )
        throws
    {
        try withFolderLock {
            guard hasReference(job, manifest.digest) else { throw RuntimeError("job \(job) was deleted") }
            try publish(files, in: manifest, from: work)
        }
    }
}

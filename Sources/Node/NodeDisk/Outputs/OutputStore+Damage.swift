import Blobs
package import Cluster
package import Engine
import Foundation
import NodeState

/// Detects, quarantines and replaces output files that do not match their digests.
extension OutputStore {
    /// Returns the quarantine path of a damaged file, which is kept because it may be the only copy.
    func quarantinePath(of file: ContentHash) -> String { path(of: file) + ".damaged" }

    /// The files of a manifest that are missing, or do not match their digests. The others get their
    /// checksums, if these are missing or damaged.
    ///
    /// - Parameter pace: called with the bytes of each piece that was read; what it throws ends the reading.
    /// - Throws: `RuntimeError` on a transient read error, which does not imply damage.
    package func damagedFiles(of manifest: OutputManifest, pace: (Int) throws -> Void = { _ in }) throws
        -> [WrittenFile]
    {
        try manifest.storedFiles.filter { file in
            guard let hash = ContentHash(hexadecimal: file.digest),
                let found = try Self.scan(path(of: hash), pace: pace), found.digest == hash
            else { return true }
            keep(found.checksums, of: hash)
            return false
        }
    }

    /// Returns a file's size and digest, or nil if it is missing or the disk has lost part of it.
    package static func describe(_ path: String, as name: String) throws -> WrittenFile? {
        try scan(path).map { WrittenFile(name: name, bytes: $0.bytes, digest: "\($0.digest)") }
    }

    /// Reads a whole file. Returns nil if it is missing or the disk has lost part of it.
    static func scan(_ path: String, pace: (Int) throws -> Void = { _ in }) throws -> (
        bytes: Int, digest: ContentHash, checksums: ChunkChecksums
    )? {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        defer { if file >= 0 { close(file) } }
        let hasher = ContentHasher(withChecksums: true)
        guard file >= 0, let bytes = try hasher.update(fromFile: file, pace: pace) else {
            if [ENOENT, EIO, EBADMSG, EUCLEAN].contains(errno) { return nil }
            throw RuntimeError("cannot read \(path): \(String(cString: strerror(errno))); check the disk")
        }
        return (bytes, hasher.finish(), hasher.checksums ?? ChunkChecksums())
    }

    /// Quarantines files, so that their replica no longer counts. Their intact chunks can still be read.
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

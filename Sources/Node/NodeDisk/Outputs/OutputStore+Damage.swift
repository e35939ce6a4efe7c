import Blobs
import Cluster
import Engine
import Foundation

// Files that are not what their names say: how they are found, put out of reach, and replaced.

extension OutputStore {
    /// Where a damaged file waits for its replacement. It may be all that is left of a mosaic.
    func asidePath(of file: ContentHash) -> String { path(of: file) + ".damaged" }

    /// The files of a manifest that are missing, or do not match their digests.
    ///
    /// - Parameter pace: called with the bytes of each piece that was read; what it throws ends the reading.
    /// - Throws: `RuntimeError` when a file cannot be read for the moment, which says nothing of its bytes.
    func damagedFiles(of manifest: OutputManifest, pace: (Int) throws -> Void = { _ in }) throws
        -> [WrittenFile]
    {
        try manifest.ownFiles.filter { file in
            guard let hash = ContentHash(hexadecimal: file.digest) else { return true }
            return try Self.describe(path(of: hash), as: file.name, pace: pace) != file
        }
    }

    /// Size and digest of a file; nil when it is missing, or its disk has lost some of it.
    static func describe(_ path: String, as name: String, pace: (Int) throws -> Void = { _ in }) throws
        -> WrittenFile?
    {
        func loss() throws -> WrittenFile? {
            if [ENOENT, EIO, EBADMSG, EUCLEAN].contains(errno) { return nil }
            throw RuntimeError("cannot read \(path): \(String(cString: strerror(errno))); check the disk")
        }
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return try loss() }
        defer { close(file) }
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 20, alignment: 64)
        defer { buffer.deallocate() }
        let hasher = ContentHasher()
        var bytes = 0
        while case let count = read(file, buffer.baseAddress, buffer.count), count != 0 {
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return try loss() }
            hasher.update(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            bytes += count
            try pace(count)
        }
        return WrittenFile(name: name, bytes: bytes, digest: "\(hasher.finish())")
    }

    /// Nobody is given these files any more.
    func setAside(_ files: [WrittenFile]) {
        for hash in files.compactMap({ ContentHash(hexadecimal: $0.digest) }) {
            // One that is missing is out of reach already.
            _ = rename(path(of: hash), asidePath(of: hash))
        }
    }

    /// Puts files from `work` in the place of damaged ones, unless their job was deleted meanwhile.
    ///
    /// - Throws: `RuntimeError` when the disk is full or fails.
    func replace(_ files: [WrittenFile], in manifest: OutputManifest, of job: JobID, from work: String)
        throws
    {
        try alone {
            guard owns(job, manifest.digest) else { throw RuntimeError("job \(job) was deleted") }
            try publish(files, in: manifest, from: work)
        }
    }
}

import Blobs
import Cluster
import Foundation
import Wire

/// The header, the request and the plan of each job whose outputs lie in a folder of mosaics, so that the
/// folder alone gives its jobs back: `records/JOB/header`, and the contents beside it under their digests.
///
/// A plan may hold signed addresses, so the files are closed to other users.
struct RecordStore {
    let folder: String

    private func path(_ job: JobID, _ name: String) -> String { "\(folder)/records/\(job)/\(name)" }

    /// A job's header as it was when its outputs came; nil when none can be read.
    func header(of job: JobID) -> JobHeader? {
        guard let bytes = FileManager.default.contents(atPath: path(job, "header")),
            let header = try? WireHeader.decode(Array(bytes))
        else { return nil }
        return header.id == job ? header : nil
    }

    /// A request or a plan; nil when it is not here, or damaged.
    func content(_ digest: Digest, of job: JobID) -> [UInt8]? {
        FileManager.default.contents(atPath: path(job, "\(digest.hash)")).map(Array.init)
            .flatMap { Digest(of: $0) == digest ? $0 : nil }
    }

    /// Writes what is not here yet, the header last, and removes what an earlier run left.
    ///
    /// - Parameter content: gives the bytes of a digest; nil when they cannot be had.
    /// - Throws: the system's error, as a sentence.
    func keep(_ header: JobHeader, content: (Digest) throws -> [UInt8]?) throws {
        let (job, digests) = (header.id, header.files?.contents ?? [])
        for place in ["\(folder)/records", path(job, "")] where mkdir(place, 0o755) == 0 {
            NamedFolder.share(place, as: folder)
        }
        for digest in digests where access(path(job, "\(digest.hash)"), F_OK) != 0 {
            if let bytes = try content(digest) { try write(bytes, to: path(job, "\(digest.hash)")) }
        }
        let former = self.header(of: job)
        guard former?.files != header.files || former?.sheet != header.sheet else { return }
        try write(WireHeader.encode(header), to: path(job, "header"))
        for old in former?.files?.contents ?? [] where !digests.contains(old) {
            unlink(path(job, "\(old.hash)"))
        }
    }

    /// - Throws: the system's error.
    func remove(_ job: JobID) throws {
        guard access(path(job, ""), F_OK) == 0 else { return }
        try FileManager.default.removeItem(atPath: path(job, ""))
    }

    private func write(_ bytes: [UInt8], to path: String) throws {
        let part = "\(path).\(ContentHash.random().description.prefix(16)).part"
        let file = open(part, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        defer { if file >= 0 { close(file) } }
        guard file >= 0, Foundation.write(file, bytes, bytes.count) == bytes.count, fsync(file) == 0,
            rename(part, path) == 0
        else {
            let reason = String(cString: strerror(errno))
            unlink(part)
            throw RuntimeError("cannot write \(path): \(reason); free some space or check the disk")
        }
    }
}

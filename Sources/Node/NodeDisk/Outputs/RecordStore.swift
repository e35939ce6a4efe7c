import Blobs
package import Cluster
import Foundation
import NodeState
import Wire

/// Stores each job's header, request and plan beside its outputs, so that jobs can be recovered from the
/// output folder alone. `records/JOB` holds `header`, and the other two under their digests.
///
/// A plan may contain signed URLs, so other users cannot read the files.
package struct RecordStore {
    let folder: String

    private func path(_ job: JobID, _ name: String) -> String { "\(folder)/records/\(job)/\(name)" }

    /// Returns a job's header from when its outputs were stored, or nil if it is unreadable.
    package func header(of job: JobID) -> JobHeader? {
        guard let bytes = FileManager.default.contents(atPath: path(job, "header")),
            let header = try? WireHeader.decode(Array(bytes))
        else { return nil }
        return header.id == job ? header : nil
    }

    /// A request or a plan, or nil if it is not here, or damaged.
    package func content(_ digest: Digest, of job: JobID) -> [UInt8]? {
        FileManager.default.contents(atPath: path(job, "\(digest.hash)")).map(Array.init)
            .flatMap { Digest(of: $0) == digest ? $0 : nil }
    }

    /// Writes a job's missing files, the header last, and removes the files of an earlier run. The header and
    /// the plan of a complete run stay until another one is complete.
    ///
    /// - Parameter content: returns the request or plan with a digest, or nil if it is unavailable.
    /// - Throws: an error if a file operation fails.
    package func keep(_ header: JobHeader, content: (Digest) throws -> [UInt8]?) throws {
        let job = header.id
        let digests = header.files?.contents ?? []
        for created in ["\(folder)/records", path(job, "")] where mkdir(created, 0o755) == 0 {
            ExternalFolder.inheritReadAccess(created, as: folder)
        }
        for digest in digests where access(path(job, "\(digest.hash)"), F_OK) != 0 {
            if let bytes = try content(digest) { try write(bytes, to: path(job, "\(digest.hash)")) }
        }
        let former = self.header(of: job)
        guard former?.files != header.files || former?.origin != header.origin else { return }
        if let former, former.isComplete, former.files != header.files {
            let hasRivalPlan =
                former.files?.outputs == header.files?.outputs && header.term != header.state.author
            guard header.isComplete, !hasRivalPlan else { return }
        }
        try write(WireHeader.encode(header), to: path(job, "header"))
        for old in former?.files?.contents ?? [] where !digests.contains(old) {
            unlink(path(job, "\(old.hash)"))
        }
    }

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

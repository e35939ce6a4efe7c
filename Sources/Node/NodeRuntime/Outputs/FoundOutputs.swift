import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Logging
import Mosaic
import Wire

/// Finished mosaics that lie on the disk and that no job of the journal has: the journal was lost, or a
/// backup brought the mosaics alone. They get their jobs back, as far as the files tell of them.
struct FoundOutputs {
    let outputs: OutputStore
    let journal: Journal
    let own: NodeID
    let logger: Logger

    /// What `provenance.json` tells of a job.
    private struct Provenance: Decodable {
        struct Task: Decodable { let failures: [String] }
        let request: MosaicRequest
        let tasks: [Task]
    }

    /// Finished jobs are forgotten after 90 days, and their mosaics stay. Those that a lost journal may have
    /// known are shown once more.
    private static let longest = 89 * 86_400.0

    /// Writes the missing jobs into the journal, from which the node then reads all.
    ///
    /// - Throws: `JournalError` when its disk fails.
    func restore() throws {
        let jobs = try journal.jobs()
        let isLost = jobs.isEmpty || journal.recovery != nil
        let known = Set(jobs.map(\.id))
        var found = outputs.owned().filter { !known.contains($0.key.bytes) }
        if isLost { found.merge(try unowned(beside: jobs)) { $0.union($1) } }
        var count = 0
        for (job, all) in found.sorted(by: { $0.key < $1.key }) {
            let latest = all.compactMap { digest in outputs.published(digest).map { (digest, $0) } }
                .max { ($0.1, "\($0.0)") < ($1.1, "\($1.0)") }
            guard let (digest, time) = latest else { continue }
            let age = Date().timeIntervalSince1970 - time
            guard isLost || age < Self.longest else { continue }
            do {
                try restore(job, digest, finished: time + max(0, age - Self.longest))
                count += 1
            } catch let error as JournalError { throw error } catch {
                logger.warning("cannot list the mosaic \(digest) in \(outputs.folder): \(error)")
            }
        }
        guard count > 0 else { return }
        logger.notice(
            "found mosaics on the disk that the journal did not know; their jobs are listed again",
            metadata: ["jobs": "\(count)", "folder": "\(outputs.folder)"])
    }

    /// Outputs of version 77899a3, which kept no note of their jobs: each gets a job of its own.
    private func unowned(beside jobs: [Journal.Job]) throws -> [JobID: Set<ContentHash>] {
        let noted = Set(outputs.owned().values.flatMap(\.self))
        let named = jobs.compactMap { job in
            let header = Result { try WireHeader.decode(job.header) }
            return if case .success(let header) = header { header.state.manifest.outputs?.hash } else { nil }
        }
        let others = try outputs.manifests().filter { !noted.contains($0) && !named.contains($0) }
        return others.reduce(into: [:]) { found, digest in
            if let job = JobID(bytes: Array(digest.bytes.prefix(16))) { found[job] = [digest] }
        }
    }

    private func restore(_ job: JobID, _ digest: ContentHash, finished: Double) throws {
        guard let kept = outputs.records.header(of: job), let files = kept.files,
            files.outputs?.hash == digest
        else { return try restoreFromProvenance(job, digest, finished: finished) }
        let header = JobHeader(
            id: job, title: kept.title, request: kept.request, reign: kept.reign, state: kept.state,
            note: kept.note, outputHolders: [own], sheet: kept.sheet)
        try journal.setJob(
            Journal.Job(id: job.bytes, header: WireHeader.encode(header), finished: finished),
            contents: files.contents.compactMap { content in
                outputs.records.content(content, of: job).map { (content.bytes, $0) }
            })
    }

    /// Release 0.3.0 and earlier ones kept no record with the outputs: the job has no plan then, so no map.
    private func restoreFromProvenance(_ job: JobID, _ digest: ContentHash, finished: Double) throws {
        guard let manifest = outputs.manifest(digest),
            let file = manifest.files.first(where: { $0.name == "provenance.json" }),
            let hash = ContentHash(hexadecimal: file.digest),
            let bytes = FileManager.default.contents(atPath: outputs.path(of: hash))
        else { throw RuntimeError("some of its files are missing; restore them from a backup") }
        let provenance = try JSONDecoder().decode(Provenance.self, from: bytes)
        let request = try provenance.request.jobContent()
        let done = provenance.tasks.count { $0.failures.isEmpty }
        // The lowest term: whatever other nodes know of the job counts more.
        let term = Term(counter: 0, node: own, start: 0)
        var reign = Reign(term: term)
        reign.phase = .ended
        let outputs = Digest(digest)
        var title = provenance.request.jobTitle
        if let part = provenance.request.sheet, part.side > 0 {
            let own = SheetPlace.title(
                column: part.window.x / part.side, row: part.window.y / part.side, in: title)
            if SheetOrigin(legacy: job, title: own) != nil { title = own }
        }
        let header = JobHeader(
            id: job, title: title, request: Digest(of: request), reign: reign,
            state: RunState(
                run: .first,
                manifest: done == provenance.tasks.count
                    ? .complete(outputs: outputs) : .partial(done: done, outputs: outputs),
                author: term), outputHolders: [own], sheet: SheetOrigin(legacy: job, title: title))
        try journal.setJob(
            Journal.Job(id: job.bytes, header: WireHeader.encode(header), finished: finished),
            contents: [(header.request.bytes, request)])
    }
}

extension MosaicRequest {
    /// The request as a job keeps it: equal requests are equal bytes.
    func jobContent() throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return Array(try encoder.encode(self))
    }

    /// What people call the job; the names of its indices, when it was given no title.
    var jobTitle: String {
        JobHeader.title(title ?? (indices + expressions.map(\.name)).joined(separator: ", "))
    }
}

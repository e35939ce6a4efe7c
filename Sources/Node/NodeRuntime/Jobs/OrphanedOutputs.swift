import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Logging
import Mosaic
import Wire

/// Finished mosaics that lie on the disk and that no job of the journal has: the journal was lost, a backup
/// brought the mosaics alone, or an earlier release forgot their jobs. They get their jobs back, as far as
/// the files tell of them.
struct FoundOutputs {
    let outputs: OutputStore
    let journal: Journal
    let own: NodeID
    let logger: Logger
    /// Request and plan of outputs without a record, where they are known.
    var content: JobContent?

    /// What `provenance.json` tells of a job.
    private struct Provenance: Decodable {
        struct Task: Decodable { let failures: [String] }
        let request: MosaicRequest
        let tasks: [Task]
    }

    /// Writes the missing jobs into the journal, from which the node then reads all.
    ///
    /// For `jobs.keep` they end now, so that nobody loses a mosaic on the day on which it is back.
    ///
    /// - Returns: what each job has in the folder.
    /// - Throws: `JournalError` when its disk fails.
    func restore() throws -> [JobID: Set<ContentHash>] {
        let jobs = try journal.jobs()
        let (known, owned) = (Set(jobs.compactMap { JobID(bytes: $0.id) }), outputs.owned())
        var found = owned.filter { !known.contains($0.key) }
        found.merge(try unowned(beside: jobs, owned).filter { !known.contains($0.key) }) { $0.union($1) }
        let dates = found.isEmpty ? [:] : try JobBeginnings.stored(in: journal)
        var rows: [(job: Journal.Job, contents: [(digest: [UInt8], bytes: [UInt8])])] = []
        var count = 0
        for (job, all) in found.sorted(by: { $0.key < $1.key }) {
            let latest = all.compactMap { digest in outputs.published(digest).map { (digest, $0) } }
                .max { ($0.1, "\($0.0)") < ($1.1, "\($1.0)") }
            guard let (digest, time) = latest else { continue }
            do {
                var (header, contents) = try record(of: job, digest)
                let end = JobDates(created: nil, run: header.state.run, finished: UInt32(seconds: time))
                header.dates = .merged(.merged(header.dates, dates[job]), end)
                let now = Date().timeIntervalSince1970
                rows.append(
                    (Journal.Job(id: job.bytes, header: WireHeader.encode(header), finished: now), contents))
                count += 1
                // One sync of the disk serves many jobs.
                if rows.count == 100 { try journal.setJobs(exchange(&rows, with: [])) }
            } catch let error as JournalError { throw error } catch {
                logger.warning("cannot list the mosaic \(digest) in \(outputs.folder): \(error)")
            }
        }
        guard count > 0 else { return owned }
        try journal.setJobs(rows)
        logger.notice(
            "found mosaics on the disk that the journal did not know; their jobs are listed again",
            metadata: ["jobs": "\(count)", "folder": "\(outputs.folder)"])
        return owned
    }

    /// Outputs of version 77899a3, which kept no note of their jobs: each gets a job of its own.
    private func unowned(beside jobs: [Journal.Job], _ owned: [JobID: Set<ContentHash>]) throws
        -> [JobID: Set<ContentHash>]
    {
        var others = Set(try outputs.manifests()).subtracting(owned.values.joined())
        for job in jobs where !others.isEmpty {
            // A header that cannot be read names nothing; the start says so.
            if let named = try? WireHeader.decode(job.header).state.manifest.outputs {
                others.remove(named.hash)
            }
        }
        return others.reduce(into: [:]) { found, digest in
            if let job = JobID(bytes: Array(digest.bytes.prefix(16))) { found[job] = [digest] }
        }
    }

    /// A job's header, with its request and its plan.
    private typealias Record = (header: JobHeader, contents: [(digest: [UInt8], bytes: [UInt8])])

    private func record(of job: JobID, _ digest: ContentHash) throws -> Record {
        guard let kept = outputs.records.header(of: job), let files = kept.files,
            files.outputs?.hash == digest
        else { return try recordFromProvenance(job, digest) }
        var header = JobHeader(
            id: job, title: kept.title, request: kept.request, reign: kept.reign, state: kept.state,
            note: kept.note, outputHolders: [own], sheet: kept.sheet)
        (header.dates, header.owner) = (kept.dates, kept.owner)
        let contents = files.contents.compactMap { content in
            outputs.records.content(content, of: job).map { (content.bytes, $0) }
        }
        return (header, contents)
    }

    /// Release 0.3.0 and earlier ones kept no record with the outputs: the job has no plan then, so no map.
    private func recordFromProvenance(_ job: JobID, _ digest: ContentHash) throws -> Record {
        guard let manifest = outputs.manifest(digest),
            let file = manifest.files.first(where: { $0.name == "provenance.json" }),
            let hash = ContentHash(hexadecimal: file.digest),
            let bytes = FileManager.default.contents(atPath: outputs.path(of: hash))
        else { throw RuntimeError("some of its files are missing; restore them from a backup") }
        let provenance = try JSONDecoder().decode(Provenance.self, from: bytes)
        let request = try (content?.request ?? provenance.request).jobContent()
        let done = provenance.tasks.count { $0.failures.isEmpty }
        // The lowest term: whatever other nodes know of the job counts more.
        let term = Term(counter: 0, node: own, start: 0)
        var reign = Reign(term: term)
        reign.phase = .ended
        reign.plan = try content.map { Digest(of: try $0.bytes()) }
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
        return (header, [(header.request.bytes, request)])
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
        JobHeader.title(title ?? (outputNames.isEmpty ? "ndvi" : outputNames.joined(separator: ", ")))
    }
}

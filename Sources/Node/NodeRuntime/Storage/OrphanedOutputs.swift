import Basics
import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Logging
import NodeDisk
import NodeState
import NodeWork
import Plans
import Requests
import Threads
import Wire

/// Recovers the jobs of finished mosaics that are on disk but not in the journal. That happens if the journal
/// was lost, a backup restored only the mosaics, or an earlier release dropped the jobs.
struct OrphanedOutputs {
    let outputs: OutputStore
    let journal: Journal
    let localID: NodeID
    let clock: NodeClock
    let logger: Logger
    /// The request and the plan, if known, for outputs that were stored without them.
    var content: JobContent?

    /// The fields of `provenance.json` that recovery needs.
    private struct Provenance: Decodable {
        struct Task: Decodable { let failures: [String] }
        let request: MosaicRequest
        let tasks: [Task]
    }

    /// Writes the missing jobs to the journal, from which the node then loads all jobs.
    ///
    /// Their retention period (`jobs.keep`) starts now, so that a restored mosaic is not deleted at once.
    ///
    /// - Returns: the digests of each job's outputs in the folder.
    /// - Throws: `JournalError` if the disk fails.
    func restore() throws -> [JobID: Set<ContentHash>] {
        let jobs = try journal.jobs()
        let known = Set(jobs.compactMap { JobID(bytes: $0.id) })
        let owned = outputs.references()
        var found = owned.filter { !known.contains($0.key) }
        found.merge(try unreferencedOutputs(beside: jobs, owned).filter { !known.contains($0.key) }) {
            $0.union($1)
        }
        let dates = found.isEmpty ? [:] : try JobStartTimes.stored(in: journal)
        var rows: [(job: Journal.Job, contents: [(digest: [UInt8], bytes: [UInt8])])] = []
        var count = 0
        for (job, digests) in found.sorted(by: { $0.key < $1.key }) {
            // A later run may have left worse outputs than those whose header is stored.
            let recorded = outputs.records.header(of: job)?.files?.outputs?.hash
            let latest = digests.compactMap { digest in
                outputs.publicationTime(digest).map { (digest: digest, time: $0) }
            }
            .max {
                ($0.digest == recorded ? 1 : 0, $0.time, "\($0.digest)") < (
                    $1.digest == recorded ? 1 : 0, $1.time, "\($1.digest)"
                )
            }
            guard let (digest, time) = latest else { continue }
            do {
                var (header, contents) = try record(of: job, digest)
                let end = JobDates(created: nil, run: header.state.run, finished: UInt32(seconds: time))
                header.dates = .merged(.merged(header.dates, dates[job]), end)
                let now = clock.unixTime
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
            "found mosaics on the disk that were missing from the journal; their jobs are listed again",
            metadata: ["jobs": "\(count)", "folder": "\(outputs.folder)"])
        return owned
    }

    /// Assigns a job to each output of release 0.1.0, which stored no references from jobs to outputs.
    private func unreferencedOutputs(beside jobs: [Journal.Job], _ owned: [JobID: Set<ContentHash>]) throws
        -> [JobID: Set<ContentHash>]
    {
        var others = Set(try outputs.manifests()).subtracting(owned.values.joined())
        for job in jobs where !others.isEmpty {
            // An unreadable header is skipped here, and logged when the jobs are loaded.
            if let named = try? WireHeader.decode(job.header).state.outcome.outputs {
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
        guard let stored = outputs.records.header(of: job), let files = stored.files,
            files.outputs?.hash == digest
        else { return try recordFromProvenance(job, digest) }
        var header = JobHeader(
            id: job, title: stored.title, request: stored.request, termState: stored.termState,
            state: stored.state,
            note: stored.note, outputReplicas: [localID], origin: stored.origin)
        header.dates = stored.dates
        header.owner = stored.owner
        let contents = files.contents.compactMap { content in
            outputs.records.content(content, of: job).map { (content.bytes, $0) }
        }
        return (header, contents)
    }

    /// Rebuilds a job that release 0.3.0 or earlier stored without a record. It has no plan, and thus no map.
    private func recordFromProvenance(_ job: JobID, _ digest: ContentHash) throws -> Record {
        guard let manifest = outputs.manifest(digest),
            let file = manifest.files.first(where: { $0.name == "provenance.json" }),
            let hash = ContentHash(hexadecimal: file.digest),
            let bytes = FileManager.default.contents(atPath: outputs.path(of: hash))
        else { throw RuntimeError("some of its files are missing; restore them from a backup") }
        let provenance = try JSONDecoder().decode(Provenance.self, from: bytes)
        let request = try (content?.request ?? provenance.request).jobContent()
        let done = provenance.tasks.count { $0.failures.isEmpty }
        // The lowest term lets any other node's header of the job take precedence.
        let term = Term(counter: 0, node: localID, start: 0)
        var termState = TermState(term: term)
        termState.phase = .ended
        termState.plan = try content.map { Digest(of: try $0.bytes()) }
        let outputs = Digest(digest)
        var title = provenance.request.jobTitle
        if let part = provenance.request.sheet, part.side > 0 {
            let sheetTitle = SheetPosition.title(
                column: part.window.x / part.side, row: part.window.y / part.side, in: title)
            if ChildOrigin(legacy: job, title: sheetTitle) != nil { title = sheetTitle }
        }
        let header = JobHeader(
            id: job, title: title, request: Digest(of: request), termState: termState,
            state: RunState(
                run: .first,
                outcome: done == provenance.tasks.count
                    ? .complete(outputs: outputs) : .partial(done: done, outputs: outputs),
                author: term), outputReplicas: [localID], origin: ChildOrigin(legacy: job, title: title))
        return (header, [(header.request.bytes, request)])
    }
}

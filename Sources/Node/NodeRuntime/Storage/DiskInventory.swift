import Blobs
import Cluster
import Foundation
import Journals
import NodeDisk
import NodeState
import NodeWork
import Synchronization

/// Tells the protocol what is on the disk. At startup it reads one journal row per job, and checks the files
/// of only some jobs.
struct DiskInventory: Sendable {
    /// The number of mosaics whose files are checked at startup. `Scrubber` checks the rest later.
    private static let checkedAtStart = 1000

    let outputs: OutputStore
    let shell: JobShell
    let loop: NodeLoop

    /// Returns the stored jobs as protocol events. Deletions that a crash interrupted are resumed.
    func restoredJobs(from journal: NodeJournal, owned: [JobID: Set<ContentHash>]) throws -> [JobEvent] {
        var checked = 0
        let events = try journal.restored(
            { [shell] in shell.restored($0, of: $1) },
            hasOutputs: { [outputs] digest, job in
                checked += 1
                if checked > Self.checkedAtStart, owned[job]?.contains(digest.hash) == true { return true }
                // The files can be served even if the job's reference to them cannot be written.
                return (try? outputs.addReferenceIfStored(digest.hash, for: job))
                    ?? (outputs.manifest(digest.hash) != nil)
            })
        let jobsWithContents = Set(try journal.journal.jobsWithContents().compactMap { JobID(bytes: $0) })
        for case .restore(let header, _, _, _, _, _) in events where header.isDeleted {
            guard header == header.deleted, owned[header.id] == nil, !jobsWithContents.contains(header.id)
            else { continue }
            shell.eraser.noteErased(header.id)
        }
        return events.flatMap { event -> [JobEvent] in
            guard case .restore(let header, _, _, _, _, _) = event, let referenced = owned[header.id],
                referenced != Set([header.files?.outputs?.hash].compactMap(\.self))
            else { return [event] }
            return [event] + [outputs.outputsFound(of: header, among: referenced)].compactMap(\.self)
        }
    }

    /// Tells the protocol what a folder holds now, after it was missing or has been replaced. Blocks.
    func takeInventory(of folder: DiskFolder) {
        if folder == .cache { loop.post(.job(.cacheLost)) }
        guard folder == .mosaics, let jobs = loop.readStateBlocking(within: .seconds(30), \.jobs) ?? nil
        else { return }
        let owned = outputs.references()
        for header in jobs.jobTable.headers {
            if header.isDeleted, owned[header.id] != nil { shell.eraser.removeOutputs(of: header.id) }
            for digest in jobs.storedOutputs(of: header.id) where outputs.manifest(digest.hash) == nil {
                loop.post(.job(.outputsLost(header.id, outputs: digest)))
            }
            if let found = owned[header.id].flatMap({ outputs.outputsFound(of: header, among: $0) }) {
                loop.post(.job(found))
            }
        }
    }
}

import Blobs
import Cluster
import Foundation
import Journals
import NodeDisk
import NodeState
import Synchronization

/// Restores jobs at startup. It reads one journal row per job, and checks the files of only some jobs.
extension ClusterNode {
    /// The number of mosaics whose files are checked at startup. `Scrubber` checks the rest later.
    private static let checkedAtStart = 1000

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
            shell.needs.withLock { _ = $0.erased.insert(header.id) }
        }
        return events
    }
}

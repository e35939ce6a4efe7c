import Blobs
import Cluster
import Foundation
import Journals
import Synchronization

// What a start reads of jobs. It takes a row of the journal for each, and looks into few of their files.

extension ClusterNode {
    /// The files of so many mosaics are looked for at once. `Scrubber` finds what the others lack.
    private static let checkedAtStart = 1000

    /// The jobs on this node's disk, as events for the protocol. Deletions that a crash interrupted go on.
    func restoredJobs(from journal: NodeJournal, owned: [JobID: Set<ContentHash>]) throws -> [JobEvent] {
        var checked = 0
        let events = try journal.restored(
            { [shell] in shell.restored($0, of: $1) },
            hasOutputs: { [outputs] digest, job in
                checked += 1
                if checked > Self.checkedAtStart, owned[job]?.contains(digest.hash) == true { return true }
                // A folder that takes no note still gives its files.
                return (try? outputs.take(digest.hash, for: job)) ?? (outputs.manifest(digest.hash) != nil)
            })
        let filled = Set(try journal.journal.jobsWithContents().compactMap { JobID(bytes: $0) })
        for case .restore(let header, _, _, _, _, _) in events where header.isDeleted {
            guard header == header.deleted, owned[header.id] == nil, !filled.contains(header.id) else {
                continue
            }
            shell.needs.withLock { _ = $0.erased.insert(header.id) }
        }
        return events
    }
}

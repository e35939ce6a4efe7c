import Cluster
import Foundation
import Journals
import NodeDisk
import NodeState
import Wire

// Stores the headers of jobs in the journal. These methods run on the job's disk queue.

extension JobShell {
    /// Writes a header. A cancellation, a deletion, and the takeover that must precede a cancellation also
    /// succeed on a full disk.
    func store(_ header: JobHeader, finished: Double?) throws {
        let row = Journal.Job(id: header.id.bytes, header: dependencies.encode(header), finished: finished)
        do { try dependencies.journal.setJob(row) } catch {
            let stored = try storedHeader(of: header.id)
            let isCancellation = header.state.outcome == .cancelled && stored?.state != header.state
            let isTakeover =
                header.term.node == dependencies.localID && stored.map { $0.term != header.term } == true
            guard isCancellation || isTakeover else { throw error }
            dependencies.disks.noteJournalFailure(error)
            try dependencies.journal.setJob(row, isEssential: true)
        }
    }

    /// Returns whether the journal has the state of `header`. An ended run is written again if a restart
    /// would undo it.
    func confirmStored(_ header: JobHeader) throws -> Bool {
        let stored = try storedHeader(of: header.id)
        if let stored, stored.state >= header.state { return true }
        guard header.isDeleted || stored != nil && !header.isLive else { return false }
        try store(header, finished: Date().timeIntervalSince1970)
        return true
    }

    private func storedHeader(of job: JobID) throws -> JobHeader? {
        try dependencies.journal.header(of: job.bytes).map { try WireHeader.decode($0) }
    }
}

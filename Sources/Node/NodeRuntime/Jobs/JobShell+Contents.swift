import Blobs
import Cluster
import Foundation
import Journals
import Logging
import NodeDisk
import NodeState
import Synchronization

/// Replicates the request and the plan of a finished job along with its outputs (Jobs.md, Outputs).
extension JobShell {
    /// Stores the request and the plan in the journal, and also beside the outputs if those are local.
    func keepContents(of header: JobHeader, from nodes: [NodeID]) {
        guard let files = header.files else { return }
        let missing = files.contents.filter { digest in
            do {
                try fetch(digest, of: header.id, from: nodes)
                return false
            } catch {
                if !(error is ContentAbsent), !dependencies.disks.noteJournalFailure(error) {
                    log("\(error)")
                }
                return true
            }
        }
        if let outputs = files.outputs, dependencies.outputs.manifestBytes(outputs.hash) != nil {
            do {
                try dependencies.outputs.records.keep(header) { try contents.bytes($0) }
            } catch {
                dependencies.logger.warning(
                    "cannot keep the plan of job \(header.id) with its mosaic: \(error)")
            }
        }
        let historyNodes = header.outputReplicas + [header.term.node] + header.termState.recordReplicas
        histories.withLock { $0 }?.gather(header.id, from: nodes.filter(historyNodes.contains), isNew: false)
        if isDeleted(header.id) { removeOutputs(of: header.id) }
        postEvent(.contentsKept(header.id, files, missing: missing))
    }

    private func fetch(_ digest: Digest, of job: JobID, from nodes: [NodeID]) throws {
        guard !isDeleted(job), try !dependencies.journal.hasContent(digest.bytes) else { return }
        if let bytes = dependencies.outputs.records.content(digest, of: job) {
            _ = try contents.keep(bytes, of: job)
        } else {
            _ = try contents.bytes(digest, of: job, from: nodes)
        }
    }
}

import Blobs
import Cluster
import Foundation
import Journals
import Logging
import Synchronization

// The request and the plan of an ended run, on a node that holds it (Jobs.md, Outputs).

extension JobShell {
    /// Sees to it that they are in the journal, and beside the outputs if these are here.
    func keepContents(of header: JobHeader, from nodes: [NodeID]) {
        guard let files = header.files else { return }
        let missing = files.contents.filter { digest in
            do {
                try fetch(digest, of: header.id, from: nodes)
                return false
            } catch {
                if !(error is ContentAbsent), !parts.room.explains(error) { log("\(error)") }
                return true
            }
        }
        if let outputs = files.outputs, parts.outputs.manifestBytes(outputs.hash) != nil {
            do {
                try parts.outputs.records.keep(header) { try contents.bytes($0) }
            } catch {
                parts.logger.warning("cannot keep the plan of job \(header.id) with its mosaic: \(error)")
            }
        }
        let knowers = header.outputHolders + [header.term.node] + header.reign.keepers
        histories.withLock { $0 }?.gather(header.id, from: nodes.filter(knowers.contains), isNew: false)
        if isDeleted(header.id) { removeOutputs(of: header.id) }
        answer(.contentsKept(header.id, files, missing: missing))
    }

    private func fetch(_ digest: Digest, of job: JobID, from nodes: [NodeID]) throws {
        guard !isDeleted(job), try !parts.journal.hasContent(digest.bytes) else { return }
        if let bytes = parts.outputs.records.content(digest, of: job) {
            _ = try contents.keep(bytes, of: job)
        } else {
            _ = try contents.bytes(digest, of: job, from: nodes)
        }
    }
}

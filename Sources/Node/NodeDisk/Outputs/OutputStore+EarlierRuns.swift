package import Blobs
package import Cluster
import Engine
import NodeState

/// Finds the outputs that a job's present header does not name: those of earlier runs, and those that were
/// stored just before the node stopped (Replicas.md, Finished results).
extension OutputStore {
    /// Returns the event that tells the protocol of a job's outputs in this folder, or nil if there are none.
    ///
    /// - Parameter referenced: the outputs to which the job refers here.
    package func outputsFound(of header: JobHeader, among referenced: Set<ContentHash>) -> JobEvent? {
        let stored = referenced.filter { manifest($0) != nil }.map(Digest.init).sorted()
        guard !stored.isEmpty, !header.isDeleted else { return nil }
        // The header beside the files describes the run that made them, if its outputs are still here.
        var maker = records.header(of: header.id)
        if !stored.contains(where: { $0 == maker?.files?.outputs }) { maker = nil }
        if maker?.isComplete != true { maker = completeRun(before: header, among: stored) ?? maker }
        return .outputsFound(header.id, stored, maker.flatMap(PublishedRun.init))
    }

    /// Rebuilds the header of an earlier, complete run from its summary. Release 0.6.0 overwrote the stored
    /// header with that of any later run.
    private func completeRun(before header: JobHeader, among stored: [Digest]) -> JobHeader? {
        guard !header.isComplete, header.state.run > .first else {
            return nil
        }
        for outputs in stored where outputs != header.state.outcome.outputs {
            guard let manifest = manifest(outputs.hash), let summary = try? manifest.decodedSummary(),
                summary.failures.isEmpty
            else { continue }
            let author = PublishedRun.unknownAuthor(of: header)
            var termState = header.termState
            termState.phase = .ended
            return JobHeader(
                id: header.id, title: header.title, request: header.request, termState: termState,
                state: RunState(run: .first, outcome: .complete(outputs: outputs), author: author))
        }
        return nil
    }
}

import Cluster
import Engine
import Foundation
import Synchronization
import Wire

/// How many bytes the outputs of jobs have. Equal names are equal bytes, so a holder is asked once.
final class OutputSizes: Sendable {
    private struct State {
        var known: [Digest: Int] = [:]
        /// Nodes that are being asked.
        var busy: Set<NodeID> = []
    }

    private let own: NodeID
    private let outputs: OutputStore
    private let peers: any PeerFiles
    private let state = Mutex(State())

    init(own: NodeID, outputs: OutputStore, peers: any PeerFiles) {
        (self.own, self.outputs, self.peers) = (own, outputs, peers)
    }

    subscript(outputs: Digest) -> Int? { state.withLock { $0.known[outputs] } }

    /// What is to be asked of whom; those nodes count as busy until `learn` has ended.
    func questions(about jobs: [JobView]) -> [(node: NodeID, outputs: [Digest])] {
        state.withLock { state in
            var questions: [NodeID: [Digest]] = [:]
            for job in jobs {
                guard let outputs = job.outputs, state.known[outputs] == nil else { continue }
                let holder = job.holders.contains(own) ? own : job.holders.first { !state.busy.contains($0) }
                if let holder, !state.busy.contains(holder) { questions[holder, default: []].append(outputs) }
            }
            state.busy.formUnion(questions.keys)
            return questions.sorted { $0.key < $1.key }.map { (node: $0.key, outputs: $0.value) }
        }
    }

    /// Asks a holder for some sizes, until it does not answer. Blocks.
    func learn(_ wanted: [Digest], from node: NodeID) {
        defer { state.withLock { _ = $0.busy.remove(node) } }
        for outputs in wanted {
            do {
                guard let size = try bytes(of: outputs, on: node) else { continue }
                state.withLock { $0.known[outputs] = size }
            } catch BulkFailure.absent {
                continue
            } catch { return }
        }
    }

    private func bytes(of digest: Digest, on node: NodeID) throws -> Int? {
        if node == own { return outputs.manifest(digest.hash)?.publicFiles.reduce(0) { $0 + $1.bytes } }
        let text = try peers.bytes(.manifest(digest), from: node, limit: 16 << 20)
        let manifest = try JSONDecoder().decode(OutputManifest.self, from: Data(text))
        guard manifest.isSound, manifest.digest == digest.hash else { return nil }
        return manifest.publicFiles.reduce(0) { $0 + $1.bytes }
    }
}

package import Cluster
import Engine
import Foundation
package import NodeDisk
package import NodeState
import Synchronization
import Wire

/// Caches the total size of each job's outputs by digest, so that a replica node is queried only once.
package final class OutputSizes: Sendable {
    private struct State {
        var sizes: [Digest: Int] = [:]
        /// The nodes with a query in progress.
        var busy: Set<NodeID> = []
    }

    private let localID: NodeID
    private let outputs: OutputStore
    private let peers: any PeerFiles
    private let state = Mutex(State())

    package init(localID: NodeID, outputs: OutputStore, peers: any PeerFiles) {
        self.localID = localID
        self.outputs = outputs
        self.peers = peers
    }

    package subscript(outputs: Digest) -> Int? { state.withLock { $0.sizes[outputs] } }

    /// Assigns the unknown sizes to nodes to query. Those nodes count as busy until `learn` returns.
    package func assignQueries(about jobs: [JobView]) -> [(node: NodeID, outputs: [Digest])] {
        state.withLock { state in
            var questions: [NodeID: [Digest]] = [:]
            for job in jobs {
                guard let outputs = job.outputs, state.sizes[outputs] == nil else { continue }
                let replica =
                    job.outputReplicas.contains(localID)
                    ? localID : job.outputReplicas.first { !state.busy.contains($0) }
                if let replica, !state.busy.contains(replica) {
                    questions[replica, default: []].append(outputs)
                }
            }
            state.busy.formUnion(questions.keys)
            return questions.sorted { $0.key < $1.key }.map { (node: $0.key, outputs: $0.value) }
        }
    }

    /// Fetches sizes from a replica node, and stops at the first failure. Blocks.
    package func learn(_ wanted: [Digest], from node: NodeID) {
        defer { state.withLock { _ = $0.busy.remove(node) } }
        for outputs in wanted {
            do {
                guard let size = try bytes(of: outputs, on: node) else { continue }
                state.withLock { $0.sizes[outputs] = size }
            } catch BulkFailure.absent {
                continue
            } catch { return }
        }
    }

    private func bytes(of digest: Digest, on node: NodeID) throws -> Int? {
        if node == localID { return outputs.manifest(digest.hash)?.publicFiles.reduce(0) { $0 + $1.bytes } }
        let text = try peers.bytes(.manifest(digest), from: node, limit: 16 << 20)
        let manifest = try JSONDecoder().decode(OutputManifest.self, from: Data(text))
        guard manifest.isValid, manifest.digest == digest.hash else { return nil }
        return manifest.publicFiles.reduce(0) { $0 + $1.bytes }
    }
}

package import Blobs
package import Cluster
package import Engine
import Foundation
import Threads
import Wire

/// Hashes the blocks of an output file on the nodes that have rendered them, so that the nodes that receive
/// the file need not (ChildJobs.md, Hashing on other nodes).
package final class ResultHasher: Sendable {
    /// Asks a node to continue a hash over ranges of its results.
    private struct HashStep: Codable, Hashable {
        struct Part: Codable, Hashable {
            let key: String
            let offset, length: Int
        }

        let state: ContentHasher.State
        var parts: [Part] = []
    }

    /// A step ends after this many parts or bytes, so that it occupies a thread only briefly.
    private static let maxParts = 1024
    private static let maxBytes = 128 << 20

    private let localID: NodeID
    private let store: BlobStore
    private let peers: any PeerFiles
    /// Both nodes that assemble a file ask for the same steps, which are computed once.
    private let answers = SharedCache<HashStep, BlockingFuture<[UInt8]?>>(limit: 8 * maxParts)
    private let runningSteps = Monitor(0)

    package init(localID: NodeID, store: BlobStore, peers: any PeerFiles) {
        self.localID = localID
        self.store = store
        self.peers = peers
    }

    /// Returns the function that hashes the files of a partition, or nil if no node would be free to help.
    ///
    /// - Parameter keys: the keys of all results of the job.
    package func hash(for order: PartitionOrder, keys: [ContentHash]) -> RemoteResults.Hash? {
        // No node has the placeholders of the tasks that were given up.
        guard order.sources.count > 2 * order.count, order.missing.isEmpty else { return nil }
        let sources = order.sources.sorted { $0.key < $1.key }
        @Sendable func source(of task: Int) -> NodeID? { sources.first { $1.contains(TaskID(task)) }?.key }
        return { [self] start, ranges, isStopped in
            var (state, rest) = (start, ranges[...])
            while let first = rest.first {
                guard !isStopped(), let node = source(of: first.task) else { return nil }
                var (step, bytes) = (HashStep(state: state), 0)
                while let (task, range) = rest.first, source(of: task) == node,
                    step.parts.count < Self.maxParts, bytes < Self.maxBytes
                {
                    step.parts.append(
                        .init(key: "\(keys[task])", offset: range.lowerBound, length: range.count))
                    bytes += range.count
                    rest.removeFirst()
                }
                guard let next = try? run(step, on: node) else { return nil }
                state = next
            }
            return state
        }
    }

    private func run(_ step: HashStep, on node: NodeID) throws -> ContentHasher.State? {
        let question = try PeerJSON.encode(step)
        guard node == localID else {
            return try peers.call(
                PeerCall<ContentHasher.State>(.hashStep(question), limit: 1 << 16), on: node)
        }
        return try answer(question).map { try PeerJSON.decode(ContentHasher.State.self, from: $0) }
    }

    /// Answers `PeerQuestion.hashStep`. Returns nil if a result is missing or cannot be read.
    package func answer(_ question: [UInt8]) throws -> [UInt8]? {
        let step = try PeerJSON.decode(HashStep.self, from: question)
        let own = BlockingFuture<[UInt8]?>()
        let first = answers.withLock { answers in
            if answers[step] == nil { answers.insert(own, for: step, cost: 4 + step.parts.count) }
            return answers[step] ?? own
        }
        if first === own {
            let answer = Result { try compute(step).map(PeerJSON.encode) }
            // A later question may find the result again.
            if (try? answer.get()) == nil { answers[step] = nil }
            own.resolve(answer)
        }
        return try first.wait()
    }

    /// Blocks while this node computes a step. The steps of a file wait for each other, so on a single core
    /// they go before other work that may wait.
    package func waitForRunningSteps() { runningSteps.wait { $0 == 0 ? () : nil } }

    private func compute(_ step: HashStep) -> ContentHasher.State? {
        runningSteps.change { $0 += 1 }
        defer { runningSteps.change { $0 -= 1 } }
        guard let hasher = ContentHasher(continuing: step.state) else { return nil }
        for part in step.parts {
            guard (0..<1 << 48).contains(part.offset), part.length > 0,
                let key = ContentHash(hexadecimal: part.key), let entry = store.find(key),
                let file = try? store.open(entry)
            else { return nil }
            defer { close(file) }
            let count = hasher.update(fromFile: file, offset: part.offset, limit: part.length) { _ in }
            guard count == part.length else { return nil }
        }
        return hasher.state
    }
}

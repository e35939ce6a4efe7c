package import Blobs
package import Cluster
package import Engine
import NodeState
import Synchronization
import Wire

/// Fetches task results from other nodes during the assembly of a partition (a group of a job's output
/// files), and remembers which nodes failed.
package final class ResultSources: Sendable {
    private struct State {
        var unreachable: Set<NodeID> = []
        var active: [NodeID: Int] = [:]
        var waiting: [NodeID: ArraySlice<(key: ContentHash, read: ResultRead)>] = [:]
    }

    /// This many requests to one node keep a link busy while that node is slow to answer.
    private static let requestsPerSource = 8

    private let providers: [(node: NodeID, tasks: TaskSet)]
    private let peers: any PeerFiles
    private let state = Mutex(State())

    package init(_ sources: [NodeID: TaskSet], besides localID: NodeID, peers: any PeerFiles) {
        providers = sources.filter { $0.key != localID }.sorted { $0.key < $1.key }.map { ($0, $1) }
        self.peers = peers
    }

    /// Starts a read, or queues it at its node. It ends with `MissingBlobs` if no node sends the range.
    package func start(_ read: ResultRead, key: ContentHash) { start(read, key: key, after: nil) }

    /// Drops the reads that have not begun.
    package func close() { state.withLock { $0.waiting = [:] } }

    private func start(_ read: ResultRead, key: ContentHash, after failed: NodeID?) {
        let node = state.withLock { state -> NodeID? in
            let source = providers.first { node, tasks in
                failed.map { $0 < node } != false && tasks.contains(TaskID(read.task))
                    && !state.unreachable.contains(node)
            }
            if let source { state.waiting[source.node, default: []].append((key, read)) }
            return source?.node
        }
        if let node { sendNext(to: node) } else { read.end(with: MissingBlobs(tasks: [read.task])) }
    }

    private func sendNext(to node: NodeID) {
        let next = state.withLock { state -> (key: ContentHash, read: ResultRead)? in
            guard state.active[node, default: 0] < Self.requestsPerSource,
                let next = state.waiting[node]?.popFirst()
            else { return nil }
            state.active[node, default: 0] += 1
            return next
        }
        guard let (key, read) = next else { return }
        let rest = read.rest
        // On the wire, a length of zero asks for the whole rest.
        guard !rest.isEmpty else { return ended(read, key: key, at: node, nil) }
        var call = PeerCall(
            .part(of: .result(key: Digest(key)), from: rest.lowerBound, count: rest.count),
            limit: rest.upperBound
        ) { _ in }
        call.take = { read.append($0) }
        _ = peers.start(call, on: node) { [self] event in
            switch event {
            case .ended(.success): ended(read, key: key, at: node, nil)
            case .ended(.failure(let failure)): ended(read, key: key, at: node, failure)
            case .progress: break
            }
        }
    }

    private func ended(_ read: ResultRead, key: ContentHash, at node: NodeID, _ failure: BulkFailure?) {
        let stranded = state.withLock { state -> ArraySlice<(key: ContentHash, read: ResultRead)> in
            state.active[node, default: 1] -= 1
            guard let failure, failure != .absent(node) else { return [] }
            state.unreachable.insert(node)
            return state.waiting.removeValue(forKey: node) ?? []
        }
        if failure == nil { read.end() } else { start(read, key: key, after: node) }
        for (key, read) in stranded { start(read, key: key, after: node) }
        sendNext(to: node)
    }

    /// Separates lost results from results that are only unreachable.
    package func failure(_ missing: MissingBlobs) -> PartitionFailure {
        let nodes = state.withLock { $0.unreachable }
        let tasks = TaskSet(missing.tasks.map(TaskID.init))
        let onUnreachableNodes = providers.filter { nodes.contains($0.node) }.reduce(TaskSet()) {
            $0.union($1.tasks)
        }
        return PartitionFailure(
            reason: "\(missing)", lost: tasks.subtracting(onUnreachableNodes),
            unreachable: tasks.intersection(onUnreachableNodes))
    }
}

package import Blobs
package import Cluster
package import Engine
import NodeState
import Synchronization
import Wire

/// Fetches task results from other nodes during the assembly of a partition (a group of a job's output
/// files), and remembers which nodes failed.
package final class ResultSources: Sendable {
    private let providers: [(node: NodeID, tasks: TaskSet)]
    private let peers: any PeerFiles
    private let unreachable = Mutex<Set<NodeID>>([])

    package init(_ order: PartitionOrder, besides localID: NodeID, peers: any PeerFiles) {
        providers = order.sources.filter { $0.key != localID }.sorted { $0.key < $1.key }.map { ($0, $1) }
        self.peers = peers
    }

    /// Returns the position of the first node that holds a task's result.
    package func source(of task: TaskID) -> Int { providers.firstIndex { $0.tasks.contains(task) } ?? 0 }

    /// - Throws: `MissingBlobs` if no replica node sends the range.
    package func read(_ range: Range<Int>, of task: TaskID, key: ContentHash, into buffer: inout [UInt8])
        throws
    {
        for (node, tasks) in providers
        where tasks.contains(task) && !unreachable.withLock({ $0.contains(node) }) {
            do {
                return try peers.read(range, of: .result(key: Digest(key)), from: [node], into: &buffer)
            } catch let failure as BulkFailure {
                if failure != .absent(node) { unreachable.withLock { _ = $0.insert(node) } }
            }
        }
        throw MissingBlobs(tasks: [task.index])
    }

    /// Separates lost results from results that are only unreachable.
    package func failure(_ missing: MissingBlobs) -> PartitionFailure {
        let nodes = unreachable.withLock { $0 }
        let tasks = TaskSet(missing.tasks.map(TaskID.init))
        let onUnreachableNodes = providers.filter { nodes.contains($0.node) }.reduce(TaskSet()) {
            $0.union($1.tasks)
        }
        return PartitionFailure(
            reason: "\(missing)", lost: tasks.subtracting(onUnreachableNodes),
            unreachable: tasks.intersection(onUnreachableNodes))
    }
}

import Blobs
import Cluster
import Engine
import Synchronization
import Wire

/// Reads the results of a partition's tasks from the nodes that hold them, and remembers which nodes failed.
final class ResultSources: Sendable {
    private let holders: [(node: NodeID, tasks: TaskSet)]
    private let peers: any PeerFiles
    private let unreachable = Mutex<Set<NodeID>>([])

    init(_ order: PartitionOrder, besides own: NodeID, peers: any PeerFiles) {
        holders = order.sources.filter { $0.key != own }.sorted { $0.key < $1.key }.map { ($0, $1) }
        self.peers = peers
    }

    /// Returns the position of the first node that holds a task's result.
    func source(of task: TaskID) -> Int { holders.firstIndex { $0.tasks.contains(task) } ?? 0 }

    /// - Throws: `MissingBlobs` if no holder sends the range.
    func read(_ range: Range<Int>, of task: TaskID, key: ContentHash, into buffer: inout [UInt8]) throws {
        for (node, tasks) in holders
        where tasks.contains(task) && !unreachable.withLock({ $0.contains(node) }) {
            do {
                return try peers.read(range, of: .result(key: Digest(key)), from: [node], into: &buffer)
            } catch let failure as BulkFailure {
                if failure != .absent(node) { unreachable.withLock { _ = $0.insert(node) } }
            }
        }
        throw MissingBlobs(tasks: [task.index])
    }

    /// Tells the results that are gone from those that only could not be reached.
    func failure(_ missing: MissingBlobs) -> PartitionFailure {
        let (nodes, tasks) = (unreachable.withLock { $0 }, TaskSet(missing.tasks.map(TaskID.init)))
        let distant = holders.filter { nodes.contains($0.node) }.reduce(TaskSet()) { $0.union($1.tasks) }
        return PartitionFailure(
            reason: "\(missing)", lost: tasks.subtracting(distant), unreachable: tasks.intersection(distant))
    }
}

import Blobs
import Cluster
import MapTiles
import NodeState
import Threads
import Transfers
import Wire

/// Reads the parts of other nodes' task results that the map of a running job shows.
final class RemotePixels: Sendable {
    private struct CacheKey: Hashable {
        let key: ContentHash
        let range: Range<Int>
    }

    private let localID: NodeID
    private let peers: any PeerFiles
    private let holders: @Sendable (JobID) -> BlobLocations?
    /// The map asks for the same pieces each time that a task ends.
    private let cache = SharedCache<CacheKey, [UInt8]>(limit: 64 << 20, yieldsMemory: true)

    /// - Parameter holders: looks up who holds the results of a job that this node coordinates; may block.
    init(localID: NodeID, peers: any PeerFiles, holders: @escaping @Sendable (JobID) -> BlobLocations?) {
        self.localID = localID
        self.peers = peers
        self.holders = holders
    }

    /// Returns a function that finds the result of one of the job's tasks.
    func locator(for job: JobID) -> (TaskID, ContentHash) -> BlobPixels.BlobAccess? {
        let holders = holders(job)
        return { [self] task, key in
            guard let holders, holders.held.contains(task) else { return nil }
            let nodes = holders.nodesWithBlob(of: task).filter { $0 != localID }
            // A result that cannot be reached will be computed again, and is shown as not made yet.
            guard !nodes.isEmpty, let head = try? BlobHead(read(0..<BlobHead.byteCount, key, nodes)) else {
                return nil
            }
            return BlobPixels.BlobAccess(length: head.length) { [self] offset, target in
                let start = BlobHead.byteCount + offset
                target.copyBytes(from: try read(start..<start + target.count, key, nodes))
            }
        }
    }

    private func read(_ range: Range<Int>, _ key: ContentHash, _ nodes: [NodeID]) throws -> [UInt8] {
        let piece = CacheKey(key: key, range: range)
        if let bytes = cache[piece] { return bytes }
        let bytes = try peers.bytes(range, of: .result(key: Digest(key)), from: nodes)
        guard bytes.count == range.count else { throw BulkFailure.absent(nodes[0]) }
        cache.insert(bytes, for: piece, cost: bytes.count)
        return bytes
    }
}

import Cluster
import NodeState
import Synchronization

/// Caches the task layouts of recently displayed jobs, by the digest of their plans.
final class GridCache: Sendable {
    let grids = Mutex<[Digest: JobGrid]>([:])
}

import Cluster
import Synchronization

/// The grids that were last asked for, by their plans.
final class GridCache: Sendable {
    let grids = Mutex<[Digest: JobGrid]>([:])
}

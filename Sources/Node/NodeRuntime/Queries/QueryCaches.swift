import Blobs
import Cluster
import NodeDisk
import NodeState
import NodeWork
import Threads
import Transfers

/// What a node remembers between the queries of its clients.
final class QueryCaches: Sendable {
    /// The task layouts of recently displayed jobs, by the digest of their plans.
    let grids = SharedCache<Digest, JobGrid>(limit: 32)
    /// The lists of partitions of recently displayed jobs, by the digest of their outputs.
    let partitionLists = SharedCache<Digest, [String]>(limit: 256)
    let sizes: OutputSizes
    /// The measurements of the disks for the metrics.
    let storeUsage: DiskMeasurement<BlobStore.Usage>
    let diskFigures: DiskMeasurement<[DiskFigures]>

    init(_ resources: NodeResources) {
        sizes = OutputSizes(localID: resources.localID, outputs: resources.outputs, peers: resources.peers)
        storeUsage = DiskMeasurement(life: .seconds(15), clock: resources.clock)
        diskFigures = DiskMeasurement(life: .zero, clock: resources.clock)
    }
}

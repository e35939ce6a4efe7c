import Blobs
import Cluster
import Foundation
import Journals
import Logging
import NodeDisk
import Platform
import Threads
import Transfers

/// The stores, peers and settings that all parts of a node share. They are fixed when the node is made.
struct NodeResources: Sendable {
    let localID: NodeID
    let journal: Journal
    let store: BlobStore
    let outputs: OutputStore
    let peers: any PeerFiles
    let limits: MachineLimits
    /// Identifies the versions of the program and the libraries that determine pixel values.
    let fingerprint: String
    let scenes: SceneLocator
    /// Runs work that has caused crashes in a child process.
    let isolation: TaskIsolation
    /// Records the running tasks on disk, to attribute crashes to them.
    let crashLog: TaskCrashLog
    let disks: DiskMonitor
    let clock: NodeClock
    let logger: Logger
    /// A delegate that takes over planning and assembly.
    var delegate: (any SingleJobDelegate)?
    var serving: ServingPriority?
    var functions: NodeFunctions?

    /// Removes a work folder, if it exists.
    func removeWorkFolder(_ folder: String) {
        guard FileManager.default.fileExists(atPath: folder) else { return }
        do { try FileManager.default.removeItem(atPath: folder) } catch {
            logger.warning("cannot remove \(folder): \(error.localizedDescription)")
        }
    }
}

/// What the work on jobs needs from the other nodes, besides their files.
struct ClusterCalls: Sendable {
    /// Returns the largest free space of any node, unless this node has enough. It may block.
    let maxFreeBytes: @Sendable (_ enough: Int) -> Int
    /// Makes the replica nodes of a job verify their outputs.
    let requestReplicaCheck: @Sendable (JobID) -> Void
    /// Allows the nodes' HTTP credentials for the hosts of these URLs, if an admin owns the job. May block.
    let allowCredentialHosts: @Sendable (_ addresses: [String], JobID) -> Void
}

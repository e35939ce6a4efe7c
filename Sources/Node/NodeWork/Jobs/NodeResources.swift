package import Basics
package import Blobs
package import Cluster
import Foundation
package import Journals
package import Logging
package import NodeDisk
import NodeScenes
package import Platform
package import Threads
package import Transfers

/// The stores, peers and settings that all parts of a node share. They are fixed when the node is made.
package final class NodeResources: Sendable {
    package let localID: NodeID
    package let journal: Journal
    package let store: BlobStore
    package let outputs: OutputStore
    package let peers: any PeerFiles
    package let resultHasher: ResultHasher
    package let limits: MachineLimits
    /// Identifies the versions of the program and the libraries that determine pixel values.
    package let fingerprint: String
    package let scenes: SceneLocator
    /// Runs work that has caused crashes in a child process.
    let isolation: TaskIsolation
    /// Records the running tasks on disk, to attribute crashes to them.
    package let crashLog: TaskCrashLog
    package let crashes: CrashGuard
    package let disks: DiskMonitor
    package let clock: NodeClock
    package let logger: Logger
    /// A delegate that takes over planning and assembly.
    package let delegate: (any SingleJobDelegate)?
    let serving: ServingPriority?
    package let functions: NodeFunctions?
    /// Runs all reading of inputs outside tasks.
    package let inquiries: InquiryQueue

    package init(
        localID: NodeID, journal: Journal, store: BlobStore, outputs: OutputStore, peers: any PeerFiles,
        limits: MachineLimits, fingerprint: String, scenes: SceneLocator, isolation: TaskIsolation,
        crashLog: TaskCrashLog, crashes: CrashGuard, disks: DiskMonitor, clock: NodeClock, logger: Logger,
        delegate: (any SingleJobDelegate)? = nil, serving: ServingPriority? = nil,
        functions: NodeFunctions? = nil
    ) {
        self.localID = localID
        self.journal = journal
        self.store = store
        self.outputs = outputs
        self.peers = peers
        resultHasher = ResultHasher(localID: localID, store: store, peers: peers)
        self.limits = limits
        self.fingerprint = fingerprint
        self.scenes = scenes
        self.isolation = isolation
        self.crashLog = crashLog
        self.crashes = crashes
        self.disks = disks
        self.clock = clock
        self.logger = logger
        self.delegate = delegate
        self.serving = serving
        self.functions = functions
        // A function may take a gigabyte, and half of the memory is left to other work.
        inquiries = InquiryQueue(functionSlots: min(4, limits.memory >> 31), clock: clock)
    }

    /// Removes a work folder, if it exists.
    package func removeWorkFolder(_ folder: String) {
        guard FileManager.default.fileExists(atPath: folder) else { return }
        do { try FileManager.default.removeItem(atPath: folder) } catch {
            logger.warning("cannot remove \(folder): \(error.localizedDescription)")
        }
    }
}

/// What the work on jobs needs from the other nodes, besides their files.
package struct ClusterCalls: Sendable {
    /// Returns the largest free space of any node, unless this node has enough. It may block.
    let maxFreeBytes: @Sendable (_ enough: Int) -> Int
    /// Makes the replica nodes of a job verify their outputs.
    let requestReplicaCheck: @Sendable (JobID) -> Void
    /// Allows the nodes' HTTP credentials for the hosts of these URLs, if an admin owns the job. May block.
    let allowCredentialHosts: @Sendable (_ addresses: [String], JobID) -> Void
    /// Looks up sheets by their keys. It may block, and finds none on a timeout.
    let sheets: @Sendable (Set<Digest>) -> [Digest: SheetVariants]

    /// Returns the version of a name that a job is to replace, if any. It may block.
    package var earlierVersion: @Sendable (JobID) -> JobHeader? = { _ in nil }

    /// Returns what the update of a schedule replaces, or nil for other jobs. It may block.
    package var replacedVersion: @Sendable (JobID) throws -> ReplacedVersion? = { _ in nil }

    /// Returns the plans of schedules that may share task results with a deleted job. It may block.
    package var scheduledPlans: @Sendable (JobID) -> [(plan: Digest, job: JobID)] = { _ in [] }

    /// Returns the nodes that store each file of a job's result, by address. It may block.
    package var replicaNodes: @Sendable (ResultAddress) throws -> [String: [NodeID]] = { _ in [:] }

    package init(
        maxFreeBytes: @escaping @Sendable (_ enough: Int) -> Int,
        requestReplicaCheck: @escaping @Sendable (JobID) -> Void,
        allowCredentialHosts: @escaping @Sendable (_ addresses: [String], JobID) -> Void,
        sheets: @escaping @Sendable (Set<Digest>) -> [Digest: SheetVariants] = { _ in [:] }
    ) {
        self.sheets = sheets
        self.maxFreeBytes = maxFreeBytes
        self.requestReplicaCheck = requestReplicaCheck
        self.allowCredentialHosts = allowCredentialHosts
    }
}

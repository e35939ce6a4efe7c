public import Blobs
public import Cluster
import Foundation
public import NodeState
import Synchronization
import Transport

/// A snapshot of a node's counters and gauges, which are exported as metrics.
public struct NodeFigures: Sendable {
    /// Messages and bytes of one kind.
    public struct Traffic: Sendable {
        public let kind: String
        public let messages: Int
        public let bytes: Int
    }

    public let version: String
    /// The engine fingerprint.
    public let engine: String
    public let isReady: Bool
    public let isLeaving: Bool
    /// The reason why the node has no peers, if it expects some.
    public let isolationReason: IsolationReason?
    /// The cluster-wide warnings.
    public let warnings: [ClusterWarning]
    /// When the TLS certificate expires, in seconds since 1970.
    public let certificateExpiry: Int?
    /// The usage of the disks with the node's data and mosaics.
    public let disks: [DiskFigures]
    public let diskStates: DiskStates
    /// The number of members by state. This node counts as alive.
    public let members: [String: Int]
    /// Jobs by state.
    public let jobs: [String: Int]
    /// Running jobs by what they wait for.
    public let waiting: [String: Int]
    /// The numbers of mosaics with zero, one, and several replicas on sound disks of live nodes.
    public let mosaics: [Int]
    /// The bytes read to verify replicas, and the number of damaged replicas by repair outcome.
    public let checkedBytes: Int
    public let damagedCopies: [String: Int]
    /// The numbers of jobs that this node coordinates, and whose records it replicates.
    public let coordinates: Int
    public let recordReplicas: Int
    /// Tasks on this node's workers.
    public let tasksAtWork: Int
    public let slots: Int
    /// The number of tasks that this node has started, including repeated and speculative ones.
    public let startedTasks: Int
    /// The number of tasks that ended on this node, by outcome.
    public let tasks: [String: Int]
    public let assemblies: Int
    /// The work that this node was granted or stole.
    public let work: WorkTally
    /// The number of task ranges stolen from this node, in jobs that it does not coordinate.
    public let stealsOut: Int
    /// Frames and bulk items by kind.
    public let sent: [Traffic]
    public let received: [Traffic]
    /// Datagrams: probes and gossip.
    public let datagramsSent: Traffic
    public let datagramsReceived: Traffic
    /// The number of dropped datagrams, by reason.
    public let datagramsDropped: [String: Int]
    public let handshakesFailed: Int
    public let connectionsTurnedAway: Int
    /// Inputs of the protocol that were dropped because too many waited.
    public let inputsDropped: Int
    /// Whether data for two or more peers waits for the network, so that no queued tasks can be stolen.
    public let isUplinkFull: Bool
    /// The size of the cache, or nil while its disk hangs.
    public let store: BlobStore.Usage?
}

/// The size and the free space of a disk that a node uses.
public struct DiskFigures: Sendable {
    /// The purpose of the disk: `data` or `mosaics`.
    public let folder: String
    public let bytes: Int
    /// The free bytes available to the node's user.
    public let free: Int

    /// Measures the disk at `path`, or returns nil if it does not respond.
    init?(_ folder: String, _ path: String) {
        var info = statvfs()
        guard statvfs(path, &info) == 0 else { return nil }
        self.folder = folder
        bytes = Int(clamping: UInt64(info.f_blocks) * UInt64(info.f_frsize))
        free = Int(clamping: UInt64(info.f_bavail) * UInt64(info.f_frsize))
    }
}

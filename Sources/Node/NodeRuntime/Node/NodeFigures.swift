public import Blobs
public import Cluster
import Engine
import Foundation
import Mosaic
import Synchronization
import Transport

/// What a node counts and measures of itself, for metrics.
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
    /// Why it knows no other node, if it should.
    public let solitude: IsolationReason?
    /// What is wrong with the cluster as a whole.
    public let warnings: [ClusterWarning]
    /// When the TLS certificate expires, in seconds since 1970.
    public let certificateExpiry: Int?
    /// The disks on which it keeps things.
    public let disks: [DiskFigures]
    /// Members by state, this node among the living.
    public let members: [String: Int]
    /// Jobs by state.
    public let jobs: [String: Int]
    /// Running jobs by what they wait for.
    public let waiting: [String: Int]
    /// Mosaics with no copy on a node that may answer, with one, and with more.
    public let mosaics: [Int]
    /// What this node has read of its copies to check them, and the damaged ones by what came of them.
    public let checkedBytes: Int
    public let damagedCopies: [String: Int]
    /// Jobs that this node coordinates, and that it keeps the record of.
    public let coordinates: Int
    public let keeps: Int
    /// Tasks on this node's workers.
    public let tasksAtWork: Int
    public let slots: Int
    /// The number of tasks that this node has started, including repeated and speculative ones.
    public let startedTasks: Int
    /// Tasks that ended here, by how.
    public let tasks: [String: Int]
    public let assemblies: Int
    /// What it was granted, and what it stole.
    public let work: WorkTally
    /// Ranges that it gave to thieves of jobs that it does not coordinate.
    public let stealsOut: Int
    /// Frames and bulk items by kind.
    public let sent: [Traffic]
    public let received: [Traffic]
    /// Datagrams: probes and gossip.
    public let datagramsSent: Traffic
    public let datagramsReceived: Traffic
    /// Datagrams that were not used, by why.
    public let datagramsDropped: [String: Int]
    public let handshakesFailed: Int
    public let connectionsTurnedAway: Int
    /// Inputs of the protocol that were dropped because too many waited.
    public let inputsDropped: Int
    /// Bytes for two peers or more wait for the network: thieves get nothing of what waits here.
    public let isUplinkFull: Bool
    public let store: BlobStore.Usage
}

/// The disk on which a node keeps something.
public struct DiskFigures: Sendable {
    /// What lies there: `data` or `mosaics`.
    public let folder: String
    public let bytes: Int
    /// What this user may still write.
    public let free: Int

    /// Nil when the disk does not answer.
    init?(_ folder: String, _ path: String) {
        var facts = statvfs()
        guard statvfs(path, &facts) == 0 else { return nil }
        self.folder = folder
        bytes = Int(clamping: UInt64(facts.f_blocks) * UInt64(facts.f_frsize))
        free = Int(clamping: UInt64(facts.f_bavail) * UInt64(facts.f_frsize))
    }
}

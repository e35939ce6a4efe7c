package import Blobs
package import Cluster
package import Logging

/// A part that a node carries beside its jobs, and that talks with the same part of other nodes. The data
/// share is one; a node knows no more of it than this.
package protocol NodeExtension: Sendable {
    /// Begins its own work: the node is on the network.
    func start()

    /// Answers the same part of another node; nil for a question of a later version. May block.
    func answer(_ question: [UInt8]) throws -> [UInt8]?

    /// Where a file lies that other nodes may copy; nil when it is not here.
    func path(_ digest: ContentHash) -> String?

    /// Ends its work.
    func shutDown()
}

/// What a node gives its part to work with.
package struct ExtensionContext: Sendable {
    package let own: NodeID
    /// The node's data folder.
    package let folder: String
    /// Asks other nodes.
    package let peers: any PeerFiles
    /// Members that are alive.
    package let members: @Sendable () -> [NodeID]
    package let logger: Logger
}

extension ClusterNode {
    /// What the node carries beside its jobs.
    package var part: (any NodeExtension)? { answers.part }
}

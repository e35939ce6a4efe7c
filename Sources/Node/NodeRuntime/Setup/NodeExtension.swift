package import Blobs
package import Cluster
package import Logging
package import Threads
package import Transfers

/// A plug-in that runs in a node and communicates with its counterparts on other nodes. The data share (the
/// optional exchange of a team's map data) is one, and the node knows it only through this protocol.
package protocol NodeExtension: Sendable {
    /// Starts the extension, once the node is on the network.
    func start()

    /// Answers a request from a peer's extension, or returns nil if its type is unknown. It may block.
    func answer(_ question: [UInt8]) throws -> [UInt8]?

    /// Returns the path of a file that peers may download, or nil if it is not stored here.
    func path(_ digest: ContentHash) -> String?

    /// Stops the extension.
    func shutDown()
}

/// The services that a node provides to its extension.
package struct ExtensionContext: Sendable {
    package let localID: NodeID
    /// The node's data folder.
    package let folder: String
    /// Sends requests to other nodes.
    package let peers: any PeerFiles
    /// Members that are alive.
    package let members: @Sendable () -> [NodeID]
    /// The nodes that are the last choice for storing a replica, which may include this one.
    package let guestsAndDialOnlyNodes: @Sendable () -> Set<NodeID>
    package let clock: NodeClock
    package let logger: Logger
}

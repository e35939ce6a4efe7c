import Cluster

/// The reason why a node's process should exit.
public enum Departure: Equatable, Sendable {
    /// An operator drained the node, and it has handed over its work.
    case drained
    /// The cluster protocol stopped the node for the given reason.
    case stopped(String)
    /// The node was a clone of a running node and discarded its key, so it restarts as a new node.
    case renewed
    /// The node was shut down locally.
    case shutDown
}

extension ExitReason {
    /// A message that explains why the node stopped itself, with the remedy.
    package var sentence: String {
        switch self {
        case .farewellSaid: "the node shut down"
        case .anotherMachineHasOurKey:
            "another machine uses this node's key, probably a cloned machine or a restored snapshot; remove "
                + "node.key from the data folder of this node and restart it to create a new key"
        case .denied:
            "the cluster has banned this node; to let the machine rejoin, remove node.key from "
                + "its data folder and give it the current cluster key"
        }
    }
}

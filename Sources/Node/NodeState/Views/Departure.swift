import Cluster

/// Why a node's process is to end.
public enum Departure: Equatable, Sendable {
    /// An operator drained it: it has handed its work on.
    case drained
    /// The protocol stopped it; why.
    case stopped(String)
    /// It was a copy of a node that runs, and gave up its key: the next start is that of a new node.
    case renewed
    /// It was shut down from here.
    case shutDown
}

extension ExitReason {
    /// What a node that stops by its own decision says, and what to do.
    var sentence: String {
        switch self {
        case .farewellSaid: "the node shut down"
        case .anotherMachineHasOurKey:
            "another machine uses this node's key, probably a cloned machine or a restored "
                + "snapshot; remove node.key from the data folder of this one and restart it to "
                + "create a new key"
        case .denied:
            "the cluster has banned this node; to let the machine rejoin, remove node.key from "
                + "its data folder and give it the current cluster key"
        }
    }
}

import API
import Synchronization

/// The state of a node's HTTP API and data share, which the node reports to its peers.
final class NodeEndpoints: Sendable {
    let web = Mutex(WebEndpoint())
    /// When its TLS certificate expires, in seconds since 1970.
    let certificateExpiry = Mutex<Int?>(nil)
    /// Whether the node serves the data share, or nil if none is configured.
    let share = Mutex<Bool?>(nil)
    let shareState = Mutex<ShareState?>(nil)
}

import Foundation
import Threads
import Transfers

/// The threads on which a node blocks for its clients, so that the web server's event loops never do.
struct QueryThreads: Sendable {
    /// Threads that wait for other nodes' answers, or for pixels.
    let questions = TransferQueue("client queries", atOnce: 8)
    /// Threads that wait for what other nodes do.
    let operations = DispatchQueue(label: "arbutus operations", attributes: .concurrent)
}

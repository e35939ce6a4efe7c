import Cluster
import Foundation
import Transport

/// What a seed has found when it dialled a process that checks its port (Networks.md, Checking a node).
struct PortTestOutcome: Codable, Equatable, Sendable {
    /// The address that the seed has dialled.
    let address: String
    /// The id of the node that has answered there, if any.
    private(set) var node: String?
    /// Why the dial has failed.
    private(set) var failure: String?
    /// Whether the port is open, but packets of full size were dropped.
    private(set) var isStalled = false

    init(_ result: Result<NodeID, FailedDial>, at address: Address) {
        self.address = address.text
        switch result {
        case .success(let id): node = "\(id)"
        // The checking process listens, so the usual explanation of a refusal would be wrong.
        case .failure(.refused): failure = "the connection is refused"
        case .failure(let other):
            failure = other.description
            isStalled = other == .stalled
        }
    }

    /// The outcome as JSON.
    var encoded: [UInt8] {
        // Strings and a flag can always be encoded.
        Array((try? JSONEncoder().encode(self)) ?? Data())
    }
}

/// A node that has not confirmed a change, such as a revocation or a deletion.
public struct UnconfirmedNode: Codable, Equatable, Sendable {
    /// The node's id.
    public let node: String
    public let name: String?
    /// A sentence that names the node, the reason and the consequence.
    public let message: String

    package init(node: String, name: String?, message: String) {
        self.node = node
        self.name = name
        self.message = message
    }
}

/// An extra field in the response to a change, which lists the nodes that have not confirmed it.
package struct ConfirmationReport: Codable, Sendable {
    package let unconfirmed: [UnconfirmedNode]?

    package init(_ nodes: [UnconfirmedNode]) { unconfirmed = nodes.isEmpty ? nil : nodes }
}

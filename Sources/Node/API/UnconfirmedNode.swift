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

/// Extra fields in the response to a change: the nodes that have not confirmed it, and what else it affects.
package struct ConfirmationReport: Codable, Sendable {
    package let unconfirmed: [UnconfirmedNode]?
    package let consequences: [String]?

    package init(_ nodes: [UnconfirmedNode], consequences: [String] = []) {
        unconfirmed = nodes.isEmpty ? nil : nodes
        self.consequences = consequences.isEmpty ? nil : consequences
    }
}

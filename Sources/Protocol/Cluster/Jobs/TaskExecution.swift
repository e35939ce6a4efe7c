/// Who made a task's result.
public struct Maker: Hashable, Sendable {
    /// The node.
    public let node: NodeID
    /// How long it worked on it.
    public let took: Span

    /// `node` made it and `took` so long.
    public init(node: NodeID, took: Span) { (self.node, self.took) = (node, took) }
}

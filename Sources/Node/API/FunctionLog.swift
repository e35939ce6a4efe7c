/// What a job's Python function has printed, and the tracebacks of its errors, on each node that has any.
public struct FunctionLog: Codable, Equatable, Sendable {
    /// The text of one node.
    public struct Part: Codable, Equatable, Sendable {
        /// The name of the node.
        public let name: String
        public let text: String

        package init(name: String, text: String) {
            self.name = name
            self.text = text
        }
    }

    public let nodes: [Part]
    /// The names of the live nodes that did not answer, and may have more text.
    public let unanswered: [String]?

    package init(nodes: [Part], unanswered: [String]? = nil) {
        self.nodes = nodes
        self.unanswered = unanswered
    }
}

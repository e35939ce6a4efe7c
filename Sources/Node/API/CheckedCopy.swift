/// What a node found when it read its copy of a job's outputs through.
public struct CheckedCopy: Codable, Equatable, Sendable {
    /// How the copy stands.
    public enum State: String, Codable, Sendable {
        /// The node is still reading or repairing it. Only nodes say this to each other.
        case checking
        case whole
        /// Some files were damaged or missing, and are whole again.
        case repaired
        /// Some files are damaged or missing, and could not be replaced.
        case damaged
        /// The node could not read it now, or could not be asked.
        case unchecked
    }

    /// The node's id.
    public var node: String
    public var state: State
    /// The names of the files that were damaged or missing.
    public var files: [String]
    /// Why the copy is still damaged, or unchecked.
    public var reason: String?

    package init(node: String, _ state: State, files: [String] = [], reason: String? = nil) {
        (self.node, self.state, self.files, self.reason) = (node, state, files, reason)
    }
}

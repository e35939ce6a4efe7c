/// The result of a node's integrity check of its replica of a job's outputs.
public struct CheckedCopy: Codable, Equatable, Sendable {
    /// The condition of the replica.
    public enum State: String, Codable, Sendable {
        /// The node is still reading or repairing the replica. Only other nodes see this state.
        case checking
        case whole
        /// Some files were damaged or missing, and have been replaced.
        case repaired
        /// Some files are damaged or missing, and could not be replaced.
        case damaged
        /// The node could not read the replica, or could not be reached.
        case unchecked
    }

    /// The node's id.
    public var node: String
    public var state: State
    /// The names of the files that were damaged or missing.
    public var files: [String]
    /// Why the replica is still damaged, or unchecked.
    public var reason: String?

    package init(node: String, _ state: State, files: [String] = [], reason: String? = nil) {
        self.node = node
        self.state = state
        self.files = files
        self.reason = reason
    }
}

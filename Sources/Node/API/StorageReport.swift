/// Says where the files of a finished job are stored. A job's files are stored in parts: its own files, and
/// each of its sheets or partitions.
public struct StorageReport: Codable, Equatable, Sendable {
    /// A part that no live node can serve.
    public struct OfflinePart: Codable, Equatable, Sendable {
        /// Names the part for people, such as `sheet 1-0`.
        public let name: String
        /// The ids of the nodes that last stored it.
        public let nodes: [String]

        package init(name: String, nodes: [String]) {
            self.name = name
            self.nodes = nodes
        }
    }

    /// The maximum length of `offline`.
    package static let maxListed = 20

    /// The ids of the live nodes that serve any of the parts.
    public let nodes: [String]
    /// The number of parts.
    public let parts: Int
    /// The number of parts that no live node can serve.
    public let partsOffline: Int
    /// The first of these parts.
    public let offline: [OfflinePart]

    package init(nodes: [String], parts: Int, partsOffline: Int, offline: [OfflinePart]) {
        self.nodes = nodes
        self.parts = parts
        self.partsOffline = partsOffline
        self.offline = offline
    }
}

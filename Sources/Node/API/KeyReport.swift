/// Describes, without its secret, one of the shared keys that encrypt the traffic between nodes.
public struct KeyReport: Codable, Equatable, Sendable {
    /// The id by which commands refer to the key.
    public var id: String
    /// The key's stage: `installed` (valid), `narrowed` (a banned node knows the key, so it admits only
    /// existing members) or `retired` (its secret is erased).
    public var stage: String
    public var isInUse: Bool
    /// The members that do not have the key.
    public var lacking: [String]

    package init(id: String, stage: String, isInUse: Bool, lacking: [String]) {
        self.id = id
        self.stage = stage
        self.isInUse = isInUse
        self.lacking = lacking
    }
}

/// The keys of the cluster.
public struct KeysReport: Codable, Equatable, Sendable {
    public var keys: [KeyReport]
    /// The id of the key that this request installed.
    public var installed: String?

    package init(keys: [KeyReport], installed: String? = nil) {
        self.keys = keys
        self.installed = installed
    }
}

/// A key of the cluster.
public struct KeyReport: Codable, Equatable, Sendable {
    /// Its name.
    public var id: String
    /// `installed`, `narrowed`, `retired`.
    public var stage: String
    public var isInUse: Bool
    /// Members that do not hold it.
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
    /// The one that this request installed.
    public var installed: String?

    package init(keys: [KeyReport], installed: String? = nil) {
        self.keys = keys
        self.installed = installed
    }
}

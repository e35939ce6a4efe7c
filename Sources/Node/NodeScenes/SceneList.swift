public import Mosaic

/// The scenes on one node's disks, as it tells others.
struct SceneList: Codable, Sendable {
    /// Grows with each new list, also after a restart of the node.
    var number: UInt64
    /// What the node's operator calls it.
    var name: String?
    /// nil: as the asker has them.
    var scenes: [FoundScene]?
    var problems: [SceneProblem]?
    /// Whether all folders have been read since the node's first start.
    var isWhole: Bool
}

/// A folder or file that should hold a scene and gives none.
public struct SceneProblem: Codable, Hashable, Sendable {
    /// The id of the node that has it.
    public var node: String?
    public var path: String
    /// Why, as a sentence.
    public var reason: String
}

/// The scenes on the disks of all nodes.
public struct NodesScenes: Codable, Sendable {
    /// The newest first; one that several nodes have is there once, with all of them.
    public var scenes: [FoundScene] = []
    /// What the nodes are called, by their ids.
    public var names: [String: String] = [:]
    public var problems: [SceneProblem] = []
    /// What a reader should know: which nodes did not answer, or are still reading.
    public var notes: [String] = []
    /// Whether all nodes that answer have read all their folders.
    public var isWhole = true
    /// The ids of the members that are still reading, or did not answer.
    var pending: [String] = []

    enum CodingKeys: CodingKey { case scenes, names, problems, notes, isWhole }

    /// No node lists anything.
    public init() {}

    /// Nodes as people call them.
    public func shown(_ nodes: [String]) -> [String] { nodes.map { names[$0] ?? $0 } }
}

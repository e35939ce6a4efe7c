public import Requests

/// The list of the scenes on one node's disks, as it is sent to other nodes.
package struct SceneList: Codable, Sendable {
    /// The version of the list, which keeps increasing across restarts.
    var number: UInt64
    /// The node's display name.
    var name: String?
    /// The scenes, or nil if the requester already has this version.
    var scenes: [FoundScene]?
    var problems: [SceneProblem]?
    /// Whether all folders have been read since the node's first start.
    var isWhole: Bool
}

/// A folder or file that looks like a scene but cannot be read as one.
public struct SceneProblem: Codable, Hashable, Sendable {
    /// The id of the node that has it.
    public var node: String?
    public var path: String
    /// The error message.
    public var reason: String
}

/// The scenes on the disks of all nodes.
public struct NodesScenes: Codable, Sendable {
    /// The scenes, newest first. A scene on several nodes appears once and lists all of them.
    public var scenes: [FoundScene] = []
    /// The names of the nodes, by id.
    public var names: [String: String] = [:]
    public var problems: [SceneProblem] = []
    /// Notices about nodes that did not answer or are still scanning.
    public var notes: [String] = []
    /// Whether all nodes that answer have read all their folders.
    public var isWhole = true
    /// The ids of the members that are still reading, or did not answer.
    package var pending: [String] = []

    enum CodingKeys: CodingKey { case scenes, names, problems, notes, isWhole }

    /// Creates an empty list.
    public init() {}

    /// Returns the display names for node ids.
    public func shown(_ nodes: [String]) -> [String] { nodes.map { names[$0] ?? $0 } }
}

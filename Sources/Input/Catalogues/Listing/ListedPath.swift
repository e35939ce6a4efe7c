public import Requests

/// Records the scenes found at one folder or file, as an entry in a node's index of its local scenes.
public struct ListedPath: Codable, Equatable, Sendable {
    /// A hash that changes when the watched paths change, or 0 if some were still being written.
    public var stamp: UInt64 = 0
    /// The paths on which this entry depends, relative to its own. The empty string is the path itself.
    public var watchedPaths = [""]
    public var scenes: [FoundScene] = []
    /// The error message if the path could not be read as a scene.
    public var problem: String?
    /// The names of the folder's files and subfolders that may contain further scenes.
    public var inner: [String] = []

    /// Creates an empty entry.
    public init() {}

    enum CodingKeys: String, CodingKey {
        case stamp = "s"
        case watchedPaths = "w"
        case scenes = "f"
        case problem = "p"
        case inner = "i"
    }
}

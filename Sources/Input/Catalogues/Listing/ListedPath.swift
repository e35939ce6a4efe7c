public import Mosaic

/// What a node's list of scenes keeps of one folder or file: the scenes there, and where else to look.
public struct ListedPath: Codable, Equatable, Sendable {
    /// Changes with the files and folders that decided the rest; 0: some were still being written.
    public var stamp: UInt64 = 0
    /// These files and folders, from the place on; the place itself is the empty name.
    public var witnesses = [""]
    public var scenes: [FoundScene] = []
    /// Why a product gives no scene, as a sentence.
    public var problem: String?
    /// Names in the folder at which scenes of their own may lie.
    public var inner: [String] = []

    /// Nothing is known yet.
    public init() {}

    enum CodingKeys: String, CodingKey {
        case stamp = "s"
        case witnesses = "w"
        case scenes = "f"
        case problem = "p"
        case inner = "i"
    }
}

public import Cluster

/// A request to another node on a bulk data connection. The raw bytes follow its reply (LinksAndKeys.md).
public indirect enum BulkRequest: Hashable, Sendable {
    /// A request or a plan, by its digest.
    case content(Digest)
    /// A task's blob with its header, by the task's key. The sender verifies the digest, so ranges can be
    /// trusted.
    case result(key: Digest)
    /// A run's manifest, by the digest that names its outputs.
    case manifest(Digest)
    /// An output file, by its digest.
    case output(Digest)
    /// The metadata of a file or folder below the provider's scene roots.
    case sceneStatus(path: String)
    /// A byte range of a scene file, if the file still has that version. Version 0 matches any. For a file on
    /// a server, only cached bytes of exactly that version are sent, and the request is refused while they
    /// are being downloaded (`SharedDownloads`).
    case sceneRange(path: String, version: UInt64, offset: Int, count: Int)
    /// The listing of a folder below the scene roots.
    case sceneFolder(path: String)
    /// A user's command, forwarded by another node.
    case instruction(PeerInstruction)
    /// A query that is answered with JSON or an image.
    case question(PeerQuestion)
    /// Bytes without meaning, with which the speed of a link is measured.
    case sample(count: Int)
    /// Asks to be dialled at this address, and to be told the outcome. An address without a host, such as
    /// ":7480", stands for the host that the request comes from.
    case portTest(Address)
    /// Resumes an interrupted transfer of a content, result, manifest or output at an offset of at least 1.
    case rest(of: BulkRequest, from: Int)
    /// Up to `count` bytes of such an item from an offset.
    case part(of: BulkRequest, from: Int, count: Int)
    /// A request whose answer may take long. The node sends its progress each second meanwhile.
    case patient(BulkRequest)
    /// Ends the patient request of the same stream.
    case cancel

    /// Whether a digest identifies the bytes, so that any node with a replica can resume the transfer.
    public var isItem: Bool {
        switch self {
        case .content, .result, .manifest, .output: true
        case .sceneStatus, .sceneRange, .sceneFolder, .instruction, .question, .sample, .portTest, .rest,
            .part, .patient, .cancel:
            false
        }
    }

    /// The maximum length of a path in bytes.
    public static let pathLimit = 4096
    /// The maximum size of a range in bytes, so that one request cannot keep a node reading for minutes.
    public static let rangeLimit = 64 << 20
    /// The maximum size of a sample in bytes.
    public static let sampleLimit = 4 << 20
}

/// The answer to a `BulkRequest`.
public enum BulkReply: Hashable, Sendable {
    /// `length` bytes follow, which is fewer than requested if the file ends within the range.
    case follows(length: Int)
    /// `length` bytes follow, starting at the requested offset.
    case restFollows(length: Int, from: Int)
    /// The node does not have the item.
    case absent
    /// The request was refused with this error message.
    case refused(reason: String)
    /// The answer to `sceneStatus`.
    case status(SceneStatus)
    /// The answer to `sceneFolder`, sorted by name; `isWhole` is false when there are more entries.
    case folder([SceneEntry], isWhole: Bool)
    /// Says how a patient request stands, as JSON. Another reply follows.
    case progress([UInt8])

    /// The maximum number of folder entries in one reply.
    public static let entryLimit = 10_000
}

/// The metadata of a scene file or folder. Size and modification time reveal changes (Planning.md).
public struct SceneStatus: Hashable, Sendable {
    /// Whether the path is a folder.
    public let isFolder: Bool
    /// The size in bytes, or 0 for a folder.
    public let size: Int
    /// When it was modified: nanoseconds since 1970.
    public let modified: Int64
    /// Changes whenever the file does, as far as the provider's file system can tell.
    public let version: UInt64

    /// The status of a file or folder.
    public init(isFolder: Bool, size: Int, modified: Int64, version: UInt64) {
        self.isFolder = isFolder
        self.size = size
        self.modified = modified
        self.version = version
    }
}

/// One entry of a folder.
public struct SceneEntry: Hashable, Sendable {
    /// One component of a path.
    public let name: String
    /// It is a folder and not a file.
    public let isFolder: Bool

    /// An entry with this name.
    public init(name: String, isFolder: Bool) {
        self.name = name
        self.isFolder = isFolder
    }
}

public import Files
import Requests

/// Lets the planner send work to the other nodes of a cluster. Calls block, and come from several threads.
public protocol PlanningPeers: Sendable {
    /// The ids of the live nodes that may help.
    var nodes: [String] { get }

    /// Has a node work on a batch. Returns nil if it declines or fails, or once `shouldContinue` returns
    /// false.
    func run(_ batch: PlanningBatch, on node: String, shouldContinue: (PlanningProgress?) -> Bool)
        -> PlanningBatch
        .Answer?

    /// Returns the stamp (a hash of inodes, sizes and times) of paths on a node's disk, or on this node's for
    /// nil.
    func stamp(of paths: [String], on node: String?) -> DiskStamp?
}

/// A list of items, either paths to search for scenes or scenes to open, that one node processes for the node
/// that plans a job (Planning.md, Planning in a cluster).
public struct PlanningBatch: Codable, Sendable {
    /// Items that failed in any way are left out. The planning node repeats them, and so has the same errors
    /// and warnings as without help.
    public struct Answer: Codable, Sendable {
        /// The number of `drafts` or `scenes` that belong to each item, or nil if the item failed.
        var counts: [Int?] = []
        var drafts: CompactList<SceneDraft>?
        /// The paths that hold no scene, by the index of their item.
        var strays: [Int: [NotAScene]] = [:]
        var scenes: CompactList<Scene>?
        /// The signed URLs that the items named.
        var signed: [String] = []
        /// The stamp of all local paths that were looked at. The node that stores the files sends none.
        var stamp: DiskStamp?
        /// Whether files were read whose failure GDAL does not report.
        var isBlind = false
        /// The samples that the node has downloaded.
        public internal(set) var downloads: [PlanningDownload]?
    }

    enum Work: Codable, Sendable {
        case find([SceneSearchPath])
        case describe(CompactList<SceneDraft>, DescriptionRules)
    }

    var request: MosaicRequest
    let work: Work
    var signed: [String] = []
    /// How long ago the planning began. A server is not asked again about a file that was checked since then.
    var planningSeconds: Double?
    /// The stamp of one file on the node that stores it, so that a node without that disk can decline at
    /// once. It is nil if the batch goes to the storing node.
    public internal(set) var probe: DiskStamp?

    init(_ work: Work, of whole: MosaicRequest) {
        self.work = work
        request = whole.withoutFieldText
        request.scenes = []
        request.items = nil
        request.found = nil
        request.clip = nil
    }
}

extension PlanningBatch.Answer {
    /// Splits `drafts` or `scenes` into one list per item, by `counts`. Returns nil if the answer is damaged.
    func divide<Element>(_ list: CompactList<Element>?) -> [[Element]?]? {
        guard var rest = (list ?? CompactList([])).elements()?[...] else { return nil }
        return counts.map { count in
            guard let count, (0...rest.count).contains(count) else { return nil }
            defer { rest = rest.dropFirst(count) }
            return Array(rest.prefix(count))
        }
    }
}

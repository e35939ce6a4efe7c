import Mosaic

/// The other nodes of a cluster, as planning uses them. Calls block, and come from several threads.
public protocol PlanningPeers: Sendable {
    /// The ids of the live nodes that may help.
    var nodes: [String] { get }

    /// Has a node work on a batch. Returns nil if it declines or fails, or once `shouldContinue` returns
    /// false.
    func run(_ batch: PlanningBatch, on node: String, shouldContinue: (PlanningProgress?) -> Bool)
        -> PlanningBatch
        .Answer?

    /// Returns the stamp of paths on a node's disk, or on this node's for nil.
    func stamp(of paths: [String], on node: String?) -> DiskStamp?
}

/// Some scenes that one node finds or describes for the node that plans (Reading.md, Planning in a cluster).
public struct PlanningBatch: Codable, Sendable {
    /// Items that failed in any way are left out. The planning node repeats them, and so has the same errors
    /// and warnings as without help.
    public struct Answer: Codable, Sendable {
        /// For each item, how many of `drafts` or `scenes` are its own.
        var counts: [Int?] = []
        var drafts: CompactList<SceneDraft>?
        var strays: [Int: [NoScene]] = [:]
        var scenes: CompactList<Scene>?
        /// The signed URLs that the items named.
        var signed: [String] = []
        /// Covers all local paths that were looked at. The provider of the files sends none.
        var stamp: DiskStamp?
        /// See `ReadWatch.isBlind`.
        var isBlind = false
    }

    enum Work: Codable, Sendable {
        case find([ScenePlace])
        case describe(CompactList<SceneDraft>, DescriptionRules)
    }

    var request: MosaicRequest
    let work: Work
    var signed: [String] = []
    /// One of the files as its provider sees it, so that a node without that disk can decline at once. It is
    /// nil if the batch goes to the provider.
    public internal(set) var probe: DiskStamp?

    init(_ work: Work, of whole: MosaicRequest) {
        (self.work, request) = (work, whole.withoutFieldText)
        (request.scenes, request.items, request.found, request.clip) = ([], nil, nil, nil)
    }
}

extension PlanningBatch.Answer {
    /// Divides one of its lists among the items. Returns nil if the answer is damaged.
    func divide<Element>(_ list: CompactList<Element>?) -> [[Element]?]? {
        guard var rest = (list ?? CompactList([])).elements()?[...] else { return nil }
        return counts.map { count in
            guard let count, (0...rest.count).contains(count) else { return nil }
            defer { rest = rest.dropFirst(count) }
            return Array(rest.prefix(count))
        }
    }
}

import Cluster
import Engine
import Files
import Plans
import Synchronization
import Threads

/// Tells the workers of the jobs that this node has planned who downloads which bytes (Servers.md, Downloads
/// in a cluster).
final class DownloadDirectory: Sendable {
    /// A worker's request for bytes of a file.
    struct Question: Codable {
        let node: UInt64
        /// Combines the version of the file with the job's tag.
        let file: UInt64
        let bytes: Range<Int>
        /// The nodes from which the worker could not get these bytes.
        let avoided: Set<UInt64>
    }

    /// The first part of these bytes, as in `DownloadClaims.Answer`.
    struct Answer: Codable {
        let end: Int
        let holder: UInt64?
    }

    /// The list of the nodes that take part is renewed after this time.
    private static let nodesLifetime = Duration.seconds(1)

    let localID: NodeID
    private let clock: NodeClock
    private let cluster: @Sendable () -> ClusterOutline?
    /// The claims by `Question.file`. Those of an ended job are no longer used, and so are dropped first.
    private let claims: SharedCache<UInt64, DownloadClaims>
    private let known = Mutex<(nodes: Set<NodeID>, at: NodeClock.Instant)?>(nil)

    init(on localID: NodeID, clock: NodeClock, cluster: @escaping @Sendable () -> ClusterOutline?) {
        self.localID = localID
        self.clock = clock
        self.cluster = cluster
        claims = SharedCache(limit: 1 << 20, maxAge: .seconds(6 * 3600), clock: clock)
    }

    /// Makes this node the directory of a job, if several nodes would download the same bytes for it.
    ///
    /// - Parameter others: what other nodes have downloaded to help with the plan.
    func adopt(_ content: inout JobContent, samples others: [NodeID: [PlanningDownload]]) {
        // The requests of a very large job would keep one node too busy, and its nodes share few blocks.
        guard DownloadEstimate.applies(to: content.plan), cluster()?.helpers.isEmpty == false
        else { return }
        var samples = others.mapValues { $0.filter(\.isValid) }
        samples[localID] = PlanningDownload.all(of: content.plan.addresses)
        // The stages of a job read the same bytes, perhaps on other nodes.
        guard
            !content.plan.pendingStages.isEmpty
                || samples.values.joined().reduce(0, { $0 + min($1.bytes, SharedBlocks.minBytes) })
                    >= SharedBlocks.minBytes
                || content.downloads.reduce(0, { $0 + $1.bytes }) >= SharedBlocks.minBytes
        else { return }
        let tag = UInt64.random(in: 0 ... .max)
        content.downloadSharing = JobContent.DownloadSharing(directory: localID.short, tag: tag)
        for (node, downloads) in samples {
            for download in downloads {
                changeClaims(of: download.version ^ tag) { claims in
                    for bytes in download.ranges { claims.record(bytes, on: node) }
                }
            }
        }
    }

    private func changeClaims<Value: Sendable>(of file: UInt64, _ change: (inout DownloadClaims) -> Value)
        -> Value
    {
        claims.withLock { all in
            var claims = all[file] ?? DownloadClaims()
            defer { all.insert(claims, for: file, cost: 8 + claims.count) }
            return change(&claims)
        }
    }

    /// Answers a worker. One that is behind a slow link downloads everything itself.
    func answer(_ question: Question) -> Answer {
        let (node, nodes) = (NodeID(short: question.node), nearNodes())
        guard nodes.contains(node), SharedDownloads.isValid(question.bytes) else {
            return Answer(end: question.bytes.upperBound, holder: nil)
        }
        let holders = nodes.filter { !question.avoided.contains($0.short) }
        let answer = changeClaims(of: question.file) { $0.claim(question.bytes, by: node, holders: holders) }
        return Answer(end: answer.end, holder: answer.holder?.short)
    }

    /// Returns this node, and the live nodes to which it has a link that is not slow.
    private func nearNodes() -> Set<NodeID> {
        let now = clock.now
        if let known = known.withLock({ $0 }), now - known.at < Self.nodesLifetime { return known.nodes }
        let others = cluster().map { Set($0.helpers).subtracting($0.slowHelpers) } ?? []
        let nodes = others.union([localID])
        known.withLock { $0 = (nodes, now) }
        return nodes
    }
}

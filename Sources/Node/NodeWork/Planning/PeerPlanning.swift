import Cluster
import Engine
import Files
import Foundation
import Requests
package import Scenes
import Threads
import Transfers
import Wire

/// Distributes batches of planning work to compatible nodes. An unresponsive node only causes a delay.
package struct PeerPlanning: PlanningPeers {
    /// A batch that makes no progress for this long is done elsewhere.
    private static let stallTimeout = Duration.seconds(30)
    /// The timeout for asking which files nodes have. Slower nodes check when they receive the plan.
    private static let surveyTime = Duration.milliseconds(1500)
    /// The results in the cache of a node that takes longer to list them are rendered again.
    private static let cacheSurveyTime = Duration.seconds(10)
    /// This many task keys fit into one question.
    private static let keysPerQuestion = 10_000

    /// A link whose first measurement takes longer than this is taken to be slow.
    private static let measuringTime = Duration.milliseconds(200)

    private let scenes: SceneLocator
    private let outline: ClusterOutline?
    private let began: NodeClock.Instant
    private let inputs = CrashGuard.inputs
    package let nodes: [String]
    private let sampled = Monitor<[NodeID: [PlanningDownload]]>([:])

    /// The samples that the other nodes have downloaded for their batches.
    var downloads: [NodeID: [PlanningDownload]] { sampled.withLock { $0 } }

    package init(_ scenes: SceneLocator) {
        self.scenes = scenes
        outline = scenes.cluster()
        began = scenes.clock.now
        nodes = outline?.helpers.map(\.description) ?? []
    }

    /// Returns whether a node is behind a slow link, so that its help would delay the plan.
    private func isFar(_ name: String) -> Bool {
        guard let node = NodeID(name) else { return false }
        var outline = outline
        if outline?.unmeasuredHelpers.contains(node) == true { outline = scenes.cluster() }
        while outline?.unmeasuredHelpers.contains(node) == true {
            guard scenes.clock.now - began < Self.measuringTime else { return true }
            scenes.clock.block(for: .milliseconds(25))
            outline = scenes.cluster()
        }
        return outline?.slowHelpers.contains(node) == true
    }

    package func run(_ batch: PlanningBatch, on node: String, shouldContinue: (PlanningProgress?) -> Bool)
        -> PlanningBatch
        .Answer?
    {
        // A batch without a probe is for the node's own files, which it reads faster than any other node.
        guard let id = NodeID(node), batch.probe == nil || !isFar(node) else { return nil }
        var last: (progress: PlanningProgress?, since: NodeClock.Instant) = (nil, scenes.clock.now)
        let call = PeerCall.planning(.batch(batch, inputs: inputs), timeout: Self.stallTimeout)
        // After any failure, the batch is done elsewhere.
        let answer = try? scenes.peers.call(call, on: id) { report in
            let progress = report.details.flatMap { try? PeerJSON.decode(PlanningProgress.self, from: $0) }
            if progress != last.progress { last = (progress, scenes.clock.now) }
            return shouldContinue(progress) && scenes.clock.now - last.since < Self.stallTimeout
        }
        if let downloads = answer?.batch?.downloads { sampled.withLock { $0[id, default: []] += downloads } }
        return answer?.batch
    }

    package func stamp(of paths: [String], on node: String?) -> DiskStamp? {
        guard let node else { return DiskStamp(of: paths, within: scenes.allowedPaths) }
        return NodeID(node).flatMap { try? scenes.peers.call(.planning(.stamp(paths: paths)), on: $0).stamp }
    }

    /// Returns, for each file, the nodes that would read it from their own disks.
    func readers(of files: [SourceFile]) -> [Set<UInt64>] {
        let own = files.map(scenes.readsLocally)
        // Far nodes get ranges of tasks only if they have files that the near ones lack.
        let call = PeerCall.planning(.reads(files), timeout: Self.surveyTime)
        func isAwaited(_ node: NodeID) -> Bool { own.contains(false) || !isFar("\(node)") }
        let answers = scenes.peers.callAll(helpers, awaits: isAwaited) { _ in call }
        let found = answers.compactMapValues { try? $0.get().found }.merging([scenes.localID: own]) { $1 }
            .filter { $1.count == files.count }
        return files.indices.map { file in Set(found.compactMap { $1[file] ? $0.short : nil }) }
    }

    /// Finds a node that has cached the result of each task, where there is one.
    ///
    /// - Parameter local: the hashes of the results in this node's cache, by task.
    func cachedResults(of keys: [String], local: [Int: String]) -> [Int: JobContent.CachedResult] {
        var results = local.mapValues { JobContent.CachedResult(node: "\(scenes.localID)", digest: $0) }
        var nodes = helpers
        for first in stride(from: 0, to: keys.count, by: Self.keysPerQuestion) where !nodes.isEmpty {
            let part = Array(keys[first...].prefix(Self.keysPerQuestion))
            let call = PeerCall.planning(.cached(keys: part), timeout: Self.cacheSurveyTime)
            // A node that fails is not asked for the other parts.
            let answers = scenes.peers.callAll(nodes) { _ in call }.compactMapValues { try? $0.get().digests }
            nodes = answers.keys.sorted()
            for (node, digests) in answers {
                for (number, digest) in digests where part.indices.contains(number) {
                    results[first + number] = JobContent.CachedResult(node: "\(node)", digest: digest)
                }
            }
        }
        return results
    }

    private var helpers: [NodeID] { outline?.helpers ?? [] }
}

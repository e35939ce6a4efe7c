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
        guard batch.probe == nil || !isFar(node) else { return nil }
        let ticket = UInt64.random(in: 0 ... .max)
        var answer = ask(.start(ticket: ticket, batch, inputs: inputs), node)
        var lastProgress = scenes.clock.now
        while answer.isRunning == true, shouldContinue(answer.progress),
            scenes.clock.now - lastProgress < Self.stallTimeout
        {
            scenes.clock.block(for: .seconds(0.05))
            let before = exchange(&answer, with: ask(.poll(ticket: ticket), node))
            if answer.progress != before.progress { lastProgress = scenes.clock.now }
        }
        if let id = NodeID(node), let downloads = answer.batch?.downloads {
            sampled.withLock { $0[id, default: []] += downloads }
        }
        return answer.batch
    }

    package func stamp(of paths: [String], on node: String?) -> DiskStamp? {
        guard let node else { return DiskStamp(of: paths, within: scenes.allowedPaths) }
        return ask(.stamp(paths: paths), node).stamp
    }

    /// Returns, for each file, the nodes that would read it from their own disks.
    func readers(of files: [SourceFile]) -> [Set<UInt64>] {
        let own = files.map(scenes.readsLocally)
        // Far nodes get ranges of tasks only if they have files that the near ones lack.
        let awaits = { (node: String) in own.contains(false) || !isFar(node) }
        let answers = askAll(within: Self.surveyTime, awaits: awaits) {
            ask(.reads(files), $0).found ?? []
        }
        let found = answers.merging(["\(scenes.localID)": own]) { $1 }.filter { $1.count == files.count }
        return files.indices.map { file in Set(found.compactMap { $1[file] ? NodeID($0)?.short : nil }) }
    }

    /// Finds a node that has cached the result of each task, where there is one.
    ///
    /// - Parameter local: the hashes of the results in this node's cache, by task.
    func cachedResults(of keys: [String], local: [Int: String]) -> [Int: JobContent.CachedResult] {
        let answers = askAll(within: Self.cacheSurveyTime) { node in
            var found: [Int: String] = [:]
            for first in stride(from: 0, to: keys.count, by: Self.keysPerQuestion) {
                let part = Array(keys[first...].prefix(Self.keysPerQuestion))
                guard let digests = ask(.cached(keys: part), node).digests else { break }
                for (number, digest) in digests where part.indices.contains(number) {
                    found[first + number] = digest
                }
            }
            return found
        }
        var results = local.mapValues { JobContent.CachedResult(node: "\(scenes.localID)", digest: $0) }
        for (node, digests) in answers {
            results.merge(digests.mapValues { JobContent.CachedResult(node: node, digest: $0) }) { $1 }
        }
        return results
    }

    /// Asks all nodes in parallel, and returns what has arrived once the awaited ones have answered.
    private func askAll<Answer: Sendable>(
        within timeout: Duration, awaits: (String) -> Bool = { _ in true },
        _ ask: @escaping @Sendable (String) -> Answer
    ) -> [String: Answer] {
        let answers = Monitor<[String: Answer]>([:])
        let threads = TransferQueue(atOnce: min(nodes.count, 32))
        defer { threads.close() }
        for node in nodes {
            threads.add {
                let answer = ask(node)
                answers.change { $0[node] = answer }
            }
        }
        let awaited = nodes.filter(awaits)
        _ = scenes.clock.wait(on: answers, atMost: timeout) { answers in
            awaited.allSatisfy { answers[$0] != nil } ? true : nil
        }
        return answers.withLock { $0 }
    }

    private func ask(_ question: PlanningQuestion, _ node: String) -> PlanningAnswer {
        NodeID(node).flatMap { try? scenes.peers.answer(to: question, from: $0) } ?? PlanningAnswer()
    }
}

import Blobs
import Engine
import Files
import Foundation
import Platform
import Products
package import Scenes
import Synchronization
import Threads
import Transfers
import Transport

/// Answers the questions of nodes that plan a job, and runs batches of their work.
package final class PlanningService: Sendable {
    /// Beyond this many batches, the node accepts only those for its own files.
    private static let maxBatches = 4

    package let cache: DescriptionCache
    private let resources: NodeResources
    private let runningBatches = Atomic(0)

    private var scenes: SceneLocator { resources.scenes }

    init(_ resources: NodeResources) {
        self.resources = resources
        cache = DescriptionCache(bytes: min(resources.limits.memory / 32, 512 << 20))
        // Parse the product profiles now, or the first job would wait for that on each node in turn.
        DispatchQueue.global().async { _ = Product.builtIn }
    }

    /// Blocks. A batch runs as an inquiry, and ends with it.
    package func answer(_ bytes: [UInt8]) -> PlanningAnswer {
        let question = try? PeerJSON.decode(PlanningQuestion.self, from: bytes)
        switch question {
        case .download(let question): return PlanningAnswer(download: scenes.downloads.answer(question))
        // Decline while a read hangs: any request might touch that disk, and the requester needs no answer.
        case _ where HungReads.now.blocker(of: ["/"]) != nil: return PlanningAnswer()
        case .batch(let batch, let inputs): return PlanningAnswer(batch: run(batch, inputs: inputs))
        case .stamp(let paths):
            return PlanningAnswer(
                stamp: scenes.allowedPaths.isSet ? DiskStamp(of: paths, within: scenes.allowedPaths) : nil)
        case .shares(let paths):
            return PlanningAnswer(
                found: paths.map { path in Waits.reading(path) { (try? scenes.roots.status(path)) != nil } })
        case .reads(let files): return PlanningAnswer(found: files.map(scenes.readsLocally))
        case .cached(let keys): return PlanningAnswer(digests: cachedDigests(of: keys))
        case nil: return PlanningAnswer()
        }
    }

    /// Returns the hashes of the task results that are in this node's cache, by their position in `keys`.
    func cachedDigests(of keys: [String]) -> [Int: String] {
        keys.indices.reduce(into: [:]) { digests, number in
            let entry = ContentHash(hexadecimal: keys[number]).flatMap {
                resources.store.find($0, verify: false)
            }
            digests[number] = entry?.digest.description
        }
    }

    private func run(_ batch: PlanningBatch, inputs: UInt32?) -> PlanningBatch.Answer? {
        let isBusy = runningBatches.add(1, ordering: .relaxed).oldValue >= Self.maxBatches
        defer { runningBatches.subtract(1, ordering: .relaxed) }
        guard batch.probe.map({ !isBusy && $0.paths.allSatisfy(scenes.sees) }) ?? true else { return nil }
        var work = PlanningWork(threads: resources.limits.threads) {
            [held = HeldRequest.current, inquiry = Inquiry.current] progress in
            held?.report(progress)
            if inquiry?.stop.isSet == true { throw JobCancelled() }
        }
        work.cache = cache
        let failsAtOnce: @Sendable () -> Bool = { true }
        // After a failure, the planning node does the batch itself and reports what it finds.
        return try? MemoryAccount.run(.preparation, isStopped: failsAtOnce) {
            try resources.reading(inputs) {
                try BatchWorker(batch).answer(within: scenes.allowedPaths, signer: scenes.services, by: work)
            }
        }
    }
}

import Blobs
import Engine
import Files
import Foundation
import Platform
import Products
package import Scenes
import Threads
import Transport

/// Runs batches of planning work for other nodes. Each batch has its own thread, and is cancelled when the
/// requester stops polling.
package final class PlanningService: Sendable {
    private struct Run {
        var lastPolled: NodeClock.Instant
        var answer = PlanningAnswer(isRunning: true)

        func isWanted(at now: NodeClock.Instant) -> Bool { now - lastPolled < .seconds(20) }
    }

    /// Beyond this many batches, the node accepts only those for its own files, and answers polls at once.
    private static let maxBatches = 4

    package let cache: DescriptionCache
    private let resources: NodeResources
    private let runs = Monitor<[UInt64: Run]>([:])

    private var scenes: SceneLocator { resources.scenes }

    init(_ resources: NodeResources) {
        self.resources = resources
        cache = DescriptionCache(bytes: min(resources.limits.memory / 32, 512 << 20))
        // Parse the product profiles now, or the first job would wait for that on each node in turn.
        DispatchQueue.global().async { _ = Product.builtIn }
    }

    /// Blocks for up to a second.
    package func answer(_ bytes: [UInt8]) -> PlanningAnswer {
        let question = try? JSONDecoder.planning.decode(PlanningQuestion.self, from: Data(bytes))
        switch question {
        case .download(let question): return PlanningAnswer(download: scenes.downloads.answer(question))
        // Decline while a read hangs: any request might touch that disk, and the requester needs no answer.
        case _ where HungReads.now.blocker(of: ["/"]) != nil: return PlanningAnswer()
        case .start(let ticket, let batch, let inputs):
            start(batch, ticket, inputs: inputs)
            return wait(for: ticket)
        case .poll(let ticket): return wait(for: ticket)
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

    func shutDown() { runs.change { $0 = [:] } }

    private func start(_ batch: PlanningBatch, _ ticket: UInt64, inputs: UInt32?) {
        let isAccepted = runs.withLock { runs in
            runs = runs.filter { $0.value.isWanted(at: scenes.clock.now) }
            let isBusy = runs.values.count { $0.answer.isRunning == true } >= Self.maxBatches
            guard runs[ticket] == nil,
                batch.probe.map({ !isBusy && $0.paths.allSatisfy(scenes.sees) }) ?? true
            else { return false }
            runs[ticket] = Run(lastPolled: scenes.clock.now)
            return true
        }
        guard isAccepted else { return }
        let thread = Thread { [self] in
            var work = PlanningWork(threads: resources.limits.threads) {
                [runs, clock = scenes.clock] progress in
                let isWanted = runs.withLock {
                    $0[ticket]?.answer.progress = progress
                    return $0[ticket]?.isWanted(at: clock.now) == true
                }
                if !isWanted { throw JobCancelled() }
            }
            work.cache = cache
            // Lower the priority in favour of gossip (setpriority(2)).
            _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 5)
            // After a failure, the planning node does the batch itself and reports what it finds.
            let answer = try? MemoryAccount.run(.preparation, isStopped: { true }) {
                try resources.reading(inputs) {
                    try batch.answer(within: scenes.allowedPaths, signer: scenes.services, by: work)
                }
            }
            runs.change { $0[ticket]?.answer = PlanningAnswer(batch: answer) }
        }
        thread.name = "arbutus batch"
        thread.stackSize = 4 << 20
        thread.start()
    }

    private func wait(for ticket: UInt64) -> PlanningAnswer {
        let count = runs.withLock { runs in
            runs[ticket]?.lastPolled = scenes.clock.now
            return runs.values.count { $0.answer.isRunning == true }
        }
        _ = scenes.clock.wait(on: runs, atMost: .seconds(count > Self.maxBatches ? 0 : 1)) {
            $0[ticket]?.answer.isRunning == true ? nil : true
        }
        return runs.withLock { runs in
            let answer = runs[ticket]?.answer ?? PlanningAnswer()
            if answer.isRunning != true { runs[ticket] = nil }
            return answer
        }
    }
}

import Basics
import CKernels
import Formats
import Plans
import Platform
import Requests
import Synchronization
import Threads

/// The results of the computation graph for one output block.
struct BlockValues {
    /// The pixel values, keyed by graph node.
    var planes: [Int: PooledPlane<Float>]
    var reasons: [PooledPlane<UInt8>]
    /// The read errors in scene order.
    var failures: [RasterError]
}

/// Runs a sweep (one pass over a task's scenes) for a batch of blocks, on the task's thread and on spare
/// cores. Each thread handles one run (a group of scenes) for all blocks, so source blocks are decoded once
/// and can be evicted right away.
final class SweepRendering: Sendable {
    /// The state of a block while scenes are composited into it.
    private struct Block: Sendable {
        let reasons: [PooledPlane<UInt8>]
        var folds: [FoldPlanes]
        /// The time series of each graph node whose values must be kept.
        var series: [Int: [Batch.Row?]]
        var failures: [(scene: Int, error: RasterError)] = []
        /// The next run to be added, if the order matters.
        var nextRun = 0
        /// The runs after `nextRun` that have finished, because they had nothing to add.
        var finishedRuns: Set<Int> = []

        /// Whether each pixel has a value, or cannot get one.
        var needsNoMoreScenes: Bool {
            reasons.allSatisfy { arb_any_open(nil, nil, nil, $0.values, $0.count) == 0 }
        }
    }

    private let sweep: Sweep
    private let batch: Batch
    private let blocks: [Monitor<Block>]
    private let store: SeriesStore
    private let isOrdered: Bool
    /// Whether source blocks can be evicted after this sweep has read them.
    private let isLastReader: Bool
    private let sourceReads = Mutex(SourceReads())

    init(_ sweep: Sweep, over batch: Batch) {
        self.sweep = sweep
        self.batch = batch
        blocks = zip(batch.blocks, batch.sparse).map { block, sparse in
            Monitor(
                Block(
                    reasons: sweep.reasons.map { _ in
                        PooledPlane(count: block.count, of: Reason.outside.rawValue, from: batch.pool)
                    },
                    folds: sweep.folds.map {
                        FoldPlanes(
                            $0, count: block.count, hasOneScene: batch.task.scenes.count == 1, sparse: sparse,
                            from: batch.pool)
                    },
                    series: sweep.storedSeriesRows.mapValues { Array(repeating: nil, count: $0) }))
        }
        store = batch.store(pixelBytes: sweep.seriesBytes, ownBytes: batch.memory.reservedBytes)
        isOrdered = sweep.folds.contains(where: \.running.isOrdered)
        isLastReader = !sweep.stopsEarly && batch.context.plan.readsBySweep(batch.task)
    }

    /// The reads of this sweep so far.
    var reads: SourceReads { sourceReads.withLock { $0 } }

    /// - Parameters:
    ///   - finished: is told which runs have ended.
    ///   - shouldContinue: asked on the calling thread with the completed fraction; returning false cancels.
    /// - Returns: nil when it was cancelled.
    func run(finished: @escaping @Sendable (Int) -> Void, shouldContinue: (Double) -> Bool) -> [BlockValues]?
    {
        let composite = { @Sendable [self] (run: Int) in
            batch.context.withObserver { self.composite(run, by: $0) }
            finished(run)
        }
        func reportProgress(_ begun: Int) -> Bool { shouldContinue(Double(begun) / Double(sweep.runs.count)) }
        if sweep.stopsEarly {
            // Earlier scenes decide whether later ones are read at all.
            for run in sweep.runs.indices {
                if blocks.allSatisfy({ $0.withLock { $0.needsNoMoreScenes } }) { break }
                guard reportProgress(run) else { return nil }
                composite(run)
            }
        } else if !batch.context.resources.cores.parallelFor(
            sweep.runs.count, while: reportProgress, composite)
        {
            return nil
        }
        let composited = blocks.map { $0.withLock { $0 } }
        let folded = composited.map { Dictionary(uniqueKeysWithValues: $0.folds.flatMap { $0.finish() }) }
        let computed = batch.compute(
            sweep.subgraph, while: { shouldContinue(1) },
            given: { composited[$0].series[$1] ?? [folded[$0][$1].map(Batch.Row.whole)] })
        withExtendedLifetime(store) {}
        return computed?.enumerated().map { block, planes in
            BlockValues(
                planes: planes.merging(folded[block]) { $1 }, reasons: composited[block].reasons,
                failures: composited[block].failures.sorted { $0.scene < $1.scene }.map(\.error))
        }
    }

    private func composite(_ number: Int, by observer: SceneObserver) {
        let run = sweep.runs[number]
        let plan = batch.context.plan
        let passSubgraph = sweep.subgraph(of: run)
        var count = 0
        for (block, state) in blocks.enumerated()
        where !(sweep.stopsEarly && state.withLock { $0.needsNoMoreScenes }) {
            let bounds = plan.grid.bounds(of: batch.blocks[block])
            let scenes = run.scenes.filter { plan.extents[$0.scene.number].intersects(bounds) }
            count += scenes.count
            var planes = observe(scenes, over: block, by: observer)
            if let passSubgraph { compute(passSubgraph, &planes, block, observer.scratch) }
            if !planes.isEmpty {
                add(planes, row: run.row, to: block, asRun: isOrdered ? number : nil, observer.scratch)
            }
            guard isOrdered else { continue }
            state.change { state in
                state.finishedRuns.insert(number)
                while state.finishedRuns.remove(state.nextRun) != nil { state.nextRun += 1 }
            }
        }
        if isLastReader {
            // Close the files, because hundreds of others are read before a task needs these again.
            observer.reader.closeFiles()
            if batch.rows == nil { observer.reader.releaseBlocks(usedFor: batch.finishedWindows) }
        }
        let reads = observer.reader.takeReads()
        sourceReads.withLock { $0.add(reads) }
        batch.count(reads, scenes: count)
    }

    /// Computes the scenes of a run. Inputs that select a scene are updated after each one.
    ///
    /// - Returns: the planes of the other inputs by their nodes, with the scenes merged.
    private func observe(
        _ scenes: [(scene: TaskScene, row: Int)], over block: Int, by observer: SceneObserver
    ) -> [Int: UnsafePointer<Float>] {
        let window = batch.blocks[block]
        let scratch = observer.scratch
        var merged: [Int: UnsafeMutablePointer<Float>] = [:]
        var filledByPass: [Int: UnsafeMutablePointer<UInt8>] = [:]
        for (number, input) in sweep.graph.inputs.enumerated() where scenes.count > 1 && input.countsPasses {
            filledByPass[number] = scratch.uint8s(.taken(number), atLeast: window.count)
            filledByPass[number]?.update(repeating: 0, count: window.count)
        }
        let reasonsSoFar = sweep.stopsEarly ? blocks[block].withLock { $0.reasons } : []
        // Skip pixels only if the task has one scene. Otherwise the gaps that a scene leaves anywhere in the
        // block decide how the next one is read.
        let sparse = batch.task.scenes.count == 1 ? batch.sparse[block] : nil
        for (scene, row) in scenes {
            let targets = Set(scene.reasons.map { sweep.reasons[$0] }).sorted().map { number in
                let input = sweep.graph.inputs[number]
                let isFirst = input.pick == nil && merged[number] == nil
                return SceneObserver.Target(
                    number: number, input: input,
                    settled: UnsafePointer(
                        zip(sweep.reasons, reasonsSoFar).first { $0.0 == number }?.1.values),
                    taken: filledByPass[number],
                    destination: isFirst ? scratch.floats(.pass(number), atLeast: window.count) : nil,
                    sparse: input.pick == nil ? nil : sparse)
            }
            let failures = observer.observe(scene.number, in: window, for: targets) { target, observed in
                add(reasons: observed.reasons, of: target, scene, to: block)
                guard let values = observed.planes.first else { return }
                if target.input.pick != nil {
                    let nodes = sweep.planes[target.number, default: []].map {
                        ($0.node, observed.planes[$0.plane])
                    }
                    add(Dictionary(uniqueKeysWithValues: nodes), row: row, to: block, asRun: nil, scratch)
                } else if let known = merged[target.number] {
                    arb_fill_gaps(values, known, window.count)
                } else {
                    merged[target.number] = target.destination
                }
            }
            guard !failures.isEmpty else { continue }
            blocks[block].withLock { $0.failures += failures.map { (scene.position, $0) } }
        }
        let nodes = merged.flatMap { input, plane in
            sweep.planes[input, default: []].map { ($0.node, UnsafePointer(plane)) }
        }
        return Dictionary(uniqueKeysWithValues: nodes)
    }

    /// Merges the reasons why pixels have no value. A pixel that an unreadable scene might have decided is
    /// marked, and never filled by another scene.
    private func add(
        reasons: UnsafePointer<UInt8>, of target: SceneObserver.Target, _ scene: TaskScene, to block: Int
    ) {
        let keepsValid: Int32 = target.input.pick == .first ? 1 : 0
        blocks[block].withLock { state in
            for index in scene.reasons where sweep.reasons[index] == target.number {
                for span in target.sparse?.spans ?? [0..<state.reasons[index].count] {
                    arb_merge_reasons(
                        reasons + span.lowerBound, state.reasons[index].values + span.lowerBound, span.count,
                        keepsValid)
                }
            }
        }
    }

    /// Evaluates a subgraph for one satellite pass, and adds its results to `planes`.
    private func compute(
        _ subgraph: Subgraph, _ planes: inout [Int: UnsafePointer<Float>], _ block: Int, _ scratch: Scratch
    ) {
        let results = subgraph.targets.indices.map {
            scratch.floats(.operand($0), atLeast: batch.blocks[block].count)
        }
        let given = subgraph.sources.map {
            [
                RowValues(
                    planes[$0.node]
                        ?? UnsafePointer(batch.auxiliaryLayer($0.auxiliaryLayer, of: block)?.values))
            ]
        }
        subgraph.compute(batch.pixels(of: block), from: given, into: results, models: batch.models)
        for (node, plane) in zip(subgraph.targets, results) { planes[node] = UnsafePointer(plane) }
    }

    /// Adds one date's planes to the stored time series and to the incremental statistics.
    ///
    /// - Parameter run: the run's number, if it must wait until the earlier runs have been added.
    private func add(
        _ planes: [Int: UnsafePointer<Float>], row: Int, to block: Int, asRun run: Int?, _ scratch: Scratch
    ) {
        for (node, values) in planes where sweep.storedSeriesRows[node] != nil {
            do {
                let plane = try store.add(values, batch.pixels(of: block), scratch)
                blocks[block].withLock { $0.series[node]?[row] = .packed(plane) }
            } catch { batch.fail(error) }
        }
        guard !sweep.folds.isEmpty else { return }
        _ = blocks[block].wait { state -> Bool? in
            guard state.nextRun == run ?? state.nextRun else { return nil }
            for index in state.folds.indices { state.folds[index].add(planes, row: row) }
            return true
        }
    }
}

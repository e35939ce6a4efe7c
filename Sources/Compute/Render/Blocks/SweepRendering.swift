import CKernels
import Mosaic
import Synchronization
import Threads

/// What has been computed of a block.
struct BlockValues {
    /// By their nodes.
    var planes: [Int: PooledPlane<Float>]
    var reasons: [PooledPlane<UInt8>]
    /// Why scenes could not be read, in their order.
    var failures: [RasterError]
}

/// Reads the scenes of a sweep for the blocks of a batch, on the task's own thread and on those that are lent
/// to it. A thread takes a run of scenes for all blocks, so its source blocks are decoded once and can be
/// forgotten at once.
final class SweepRendering: Sendable {
    /// A block while scenes are laid over it.
    private struct Block: Sendable {
        let reasons: [PooledPlane<UInt8>]
        let folds: [FoldPlanes]
        /// The rows of each node that is kept.
        var series: [Int: [Batch.Row?]]
        var failures: [(scene: Int, error: RasterError)] = []
        /// The run that may add next, where order matters.
        var turn = 0
        /// Later runs that had nothing to add.
        var passed: Set<Int> = []

        /// Whether each pixel has a value, or cannot get one.
        var isSettled: Bool { reasons.allSatisfy { arb_any_open(nil, nil, nil, $0.values, $0.count) == 0 } }
    }

    private let sweep: Sweep
    private let batch: Batch
    private let blocks: [Monitor<Block>]
    private let store: SeriesStore
    private let isOrdered: Bool
    /// Whether it is the only one to want its source blocks.
    private let isLastReader: Bool
    private let read = Mutex(SourceReads())

    init(_ sweep: Sweep, over batch: Batch) {
        (self.sweep, self.batch) = (sweep, batch)
        blocks = batch.blocks.map { block in
            Monitor(
                Block(
                    reasons: sweep.reasons.map { _ in
                        PooledPlane(count: block.count, of: Reason.outside.rawValue, from: batch.pool)
                    },
                    folds: sweep.folds.map { FoldPlanes($0, count: block.count, from: batch.pool) },
                    series: sweep.kept.mapValues { Array(repeating: nil, count: $0) }))
        }
        store = batch.store(pixelBytes: sweep.seriesBytes, ownBytes: batch.memory.ownBytes)
        isOrdered = sweep.folds.contains(where: \.running.isOrdered)
        isLastReader = !sweep.stopsEarly && batch.context.plan.readsBySweep(batch.task)
    }

    /// What it has read so far.
    var reads: SourceReads { read.withLock { $0 } }

    /// - Parameters:
    ///   - finished: is told which runs have ended.
    ///   - goesOn: asked on the calling thread with the share that is done; false cancels.
    /// - Returns: nil when it was cancelled.
    func run(finished: @escaping @Sendable (Int) -> Void, goesOn: (Double) -> Bool) -> [BlockValues]? {
        let lay = { @Sendable [self] (run: Int) in
            batch.context.withObserver { self.lay(run, by: $0) }
            finished(run)
        }
        func share(_ begun: Int) -> Bool { goesOn(Double(begun) / Double(sweep.runs.count)) }
        if sweep.stopsEarly {
            // Which scenes are read at all depends on those before.
            for run in sweep.runs.indices {
                if blocks.allSatisfy({ $0.withLock { $0.isSettled } }) { break }
                guard share(run) else { return nil }
                lay(run)
            }
        } else if !batch.context.resources.cores.share(sweep.runs.count, while: share, lay) {
            return nil
        }
        let laid = blocks.map { $0.withLock { $0 } }
        let folded = laid.map { Dictionary(uniqueKeysWithValues: $0.folds.flatMap { $0.finish() }) }
        let computed = batch.compute(
            sweep.stage, while: { goesOn(1) },
            given: { laid[$0].series[$1] ?? [folded[$0][$1].map(Batch.Row.whole)] })
        withExtendedLifetime(store) {}
        return computed?.enumerated().map { block, planes in
            BlockValues(
                planes: planes.merging(folded[block]) { $1 }, reasons: laid[block].reasons,
                failures: laid[block].failures.sorted { $0.scene < $1.scene }.map(\.error))
        }
    }

    private func lay(_ number: Int, by observer: SceneObserver) {
        let (run, plan) = (sweep.runs[number], batch.context.plan)
        let arithmetic = sweep.stage(of: run)
        var count = 0
        for (block, state) in blocks.enumerated() where !(sweep.stopsEarly && state.withLock { $0.isSettled })
        {
            let bounds = plan.grid.bounds(of: batch.blocks[block])
            let scenes = run.scenes.filter { plan.extents[$0.scene.number].intersects(bounds) }
            count += scenes.count
            var planes = observe(scenes, over: block, by: observer)
            if let arithmetic { compute(arithmetic, &planes, block, observer.scratch) }
            if !planes.isEmpty {
                add(planes, row: run.row, to: block, turn: isOrdered ? number : nil, observer.scratch)
            }
            guard isOrdered else { continue }
            state.change { state in
                state.passed.insert(number)
                while state.passed.remove(state.turn) != nil { state.turn += 1 }
            }
        }
        if isLastReader {
            // The next task that reads these files comes hundreds of files later.
            observer.reader.closeFiles()
            if batch.rows == nil { observer.reader.releaseBlocks(usedFor: batch.served) }
        }
        let reads = observer.reader.takeReads()
        read.withLock { $0.add(reads) }
        batch.count(reads, scenes: count)
    }

    /// Looks at the scenes of a run. Inputs that pick a scene get each at once.
    ///
    /// - Returns: the planes of the other inputs by their nodes, with the scenes merged.
    private func observe(
        _ scenes: [(scene: TaskScene, row: Int)], over block: Int, by observer: SceneObserver
    ) -> [Int: UnsafePointer<Float>] {
        let (window, scratch) = (batch.blocks[block], observer.scratch)
        var merged: [Int: UnsafeMutablePointer<Float>] = [:]
        var taken: [Int: UnsafeMutablePointer<UInt8>] = [:]
        for (number, input) in sweep.graph.inputs.enumerated() where scenes.count > 1 && input.countsPasses {
            taken[number] = scratch.octets(.taken(number), atLeast: window.count)
            taken[number]?.update(repeating: 0, count: window.count)
        }
        let settled = sweep.stopsEarly ? blocks[block].withLock { $0.reasons } : []
        for (scene, row) in scenes {
            let targets = Set(scene.reasons.map { sweep.reasons[$0] }).sorted().map { number in
                let input = sweep.graph.inputs[number]
                let isFirst = input.pick == nil && merged[number] == nil
                return SceneObserver.Target(
                    number: number, input: input,
                    settled: UnsafePointer(zip(sweep.reasons, settled).first { $0.0 == number }?.1.values),
                    taken: taken[number],
                    destination: isFirst ? scratch.floats(.pass(number), atLeast: window.count) : nil)
            }
            let failures = observer.observe(scene.number, in: window, for: targets) { target, found in
                add(reasons: found.reasons, of: target, scene, to: block)
                guard let values = found.planes.first else { return }
                if target.input.pick != nil {
                    let nodes = sweep.planes[target.number, default: []].map {
                        ($0.node, found.planes[$0.plane])
                    }
                    add(Dictionary(uniqueKeysWithValues: nodes), row: row, to: block, turn: nil, scratch)
                } else if let known = merged[target.number] {
                    arb_fill_gaps(values, known, window.count)
                } else {
                    merged[target.number] = target.destination
                }
            }
            guard !failures.isEmpty else { continue }
            blocks[block].withLock { $0.failures += failures.map { (scene.place, $0) } }
        }
        let nodes = merged.flatMap { input, plane in
            sweep.planes[input, default: []].map { ($0.node, UnsafePointer(plane)) }
        }
        return Dictionary(uniqueKeysWithValues: nodes)
    }

    /// Reasons count where no scene gives a value. Pixels that a scene might have decided and could not be
    /// read for are marked, and never filled by another.
    private func add(
        reasons: UnsafePointer<UInt8>, of target: SceneObserver.Target, _ scene: TaskScene, to block: Int
    ) {
        let keepsValid: Int32 = target.input.pick == .first ? 1 : 0
        blocks[block].withLock { state in
            for own in scene.reasons where sweep.reasons[own] == target.number {
                arb_merge_reasons(reasons, state.reasons[own].values, state.reasons[own].count, keepsValid)
            }
        }
    }

    /// Adds the results of a pass's arithmetic to its planes.
    private func compute(
        _ stage: GraphStage, _ planes: inout [Int: UnsafePointer<Float>], _ block: Int, _ scratch: Scratch
    ) {
        let results = stage.targets.indices.map {
            scratch.floats(.operand($0), atLeast: batch.blocks[block].count)
        }
        let given = stage.sources.map {
            [RowValues(planes[$0.node] ?? UnsafePointer(batch.layer($0.layer, of: block)?.values))]
        }
        stage.compute(batch.pixels(of: block), from: given, into: results, models: batch.models)
        for (node, plane) in zip(stage.targets, results) { planes[node] = UnsafePointer(plane) }
    }

    /// Hands a row of some nodes to the series and the folds that want them.
    ///
    /// - Parameter turn: the number of the run, where it has to wait for those before it.
    private func add(
        _ planes: [Int: UnsafePointer<Float>], row: Int, to block: Int, turn: Int?, _ scratch: Scratch
    ) {
        for (node, values) in planes where sweep.kept[node] != nil {
            do {
                let plane = try store.add(values, batch.pixels(of: block), scratch)
                blocks[block].withLock { $0.series[node]?[row] = .packed(plane) }
            } catch { batch.fail(error) }
        }
        guard !sweep.folds.isEmpty else { return }
        _ = blocks[block].wait { state -> Bool? in
            guard state.turn == turn ?? state.turn else { return nil }
            for fold in state.folds { fold.add(planes, row: row) }
            return true
        }
    }
}

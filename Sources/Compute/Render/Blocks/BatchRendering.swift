import Basics
import CKernels
import Formats
import Plans
import Platform
import Requests
import Threads

/// Evaluates a task's computation graph for a batch of output blocks (Engine.md). It runs sweeps (passes over
/// the scenes), separately for each time step if the job resamples in time.
struct BatchRendering: Sendable {
    /// The result slot of each time step.
    let slots: [StepSlot]
    private let batch: Batch
    private let task: TaskGraph
    private let ahead: ReadAhead?

    /// - Parameter ahead: prefetches the remote data that the sweeps will read.
    init(_ batch: Batch, _ task: TaskGraph, ahead: ReadAhead?) {
        self.batch = batch
        self.task = task
        self.ahead = batch.context.plan.readsBySweep(batch.task) ? ahead : nil
        let keys = task.steps.map {
            StepCache.Key(zone: batch.task.zone, blocks: batch.blocks, rows: batch.rows, step: $0.cacheKey)
        }
        slots = batch.context.steps?.slots(for: keys) ?? keys.map { _ in StepSlot() }
    }

    /// - Parameter shouldContinue: is called often with the completed fraction; returning false cancels.
    /// - Returns: the rendered blocks, which the caller must recycle, or nil if rendering was cancelled.
    func renderBlocks(shouldContinue: (Double) -> Bool) -> [RenderedBlock]? {
        let blockValues =
            if let subgraph = task.overSteps { renderTimeSteps(subgraph, shouldContinue) } else {
                renderSweeps(shouldContinue)
            }
        let faults = batch.totals.faults
        return blockValues?.enumerated().map { block, values in
            let layerErrors: [RasterError] =
                if case .failure(let error) = batch.auxiliaryLayers[block] { [error] } else { [] }
            let planes = zip(task.graph.outputs, task.outputReasons).map { output, reasons in
                guard faults.isEmpty, layerErrors.isEmpty || output.isComposite else {
                    return FinishedPlane(
                        depth: output.planes.count, unreadable: batch.blocks[block].count,
                        provenance: output.provenance != nil, from: batch.pool)
                }
                return FinishedPlane(
                    output, of: values.planes, reasons.map { values.reasons[$0] },
                    sparse: batch.sparse[block], from: batch.pool)
            }
            return RenderedBlock(planes: planes, failures: faults + layerErrors + values.failures)
        }
    }

    private func renderSweeps(_ shouldContinue: (Double) -> Bool) -> [BlockValues]? {
        var sweepResults: [[BlockValues]] = []
        for (sweep, _) in task.sweeps {
            let prefetch = sweep.stopsEarly ? nil : prefetch([sweep])
            defer { prefetch?.end() }
            // Only the last sweep reports progress, because earlier ones are much shorter.
            let weight = sweepResults.count == task.sweeps.count - 1 ? 1.0 : 0
            let values = SweepRendering(sweep, over: batch).run(
                finished: { prefetch?.finished($0) }, shouldContinue: { shouldContinue($0 * weight) })
            guard let values else { return nil }
            sweepResults.append(values)
        }
        let numbers = task.sweeps.flatMap(\.reasons)
        return batch.blocks.indices.map { block in
            let results = sweepResults.map { $0[block] }
            return BlockValues(
                planes: results.reduce(into: [:]) { $0.merge($1.planes) { $1 } },
                reasons: zip(numbers, results.flatMap(\.reasons)).sorted { $0.0 < $1.0 }.map(\.1),
                failures: results.flatMap(\.failures))
        }
    }

    private func renderTimeSteps(_ subgraph: Subgraph, _ shouldContinue: (Double) -> Bool) -> [BlockValues]? {
        // Repeat, because another task that has claimed a step may be cancelled before computing it.
        while let slot = slots.first(where: { $0.values == nil }) {
            guard computeUnclaimedSteps(shouldContinue) else { return nil }
            batch.context.resources.cores.withIdleCore(slot.wait)
        }
        let steps = Array(zip(task.steps, slots.compactMap(\.values)))
        for fault in steps.flatMap(\.1.faults) { batch.fail(fault) }
        let count = subgraph.sources.first { $0.auxiliaryLayer == nil }?.rows ?? 0
        func rows(_ block: Int, _ node: Int) -> [Batch.Row?] {
            var rows = [Batch.Row?](repeating: nil, count: count)
            for (step, values) in steps {
                rows[step.row] = values.blocks[block].planes[node].map(Batch.Row.packed)
            }
            return rows
        }
        return batch.compute(subgraph, while: { shouldContinue(1) }, given: rows)?.enumerated().map {
            block, planes in
            BlockValues(
                planes: planes, reasons: reasons(of: steps, in: block),
                failures: steps.flatMap { $1.blocks[block].failures })
        }
    }

    /// - Returns: false when it was cancelled.
    private func computeUnclaimedSteps(_ shouldContinue: (Double) -> Bool) -> Bool {
        let unclaimed = slots.indices.filter { slots[$0].isOpen }
        guard !unclaimed.isEmpty else { return shouldContinue(1) }
        let sweeps = unclaimed.map { task.sweep(of: task.steps[$0]) }
        let firstRuns = sweeps.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.runs.count) }
        let prefetch = prefetch(sweeps)
        defer { prefetch?.end() }
        @Sendable func computeStep(_ index: Int, _ shouldContinue: (Double) -> Bool) {
            let didCompute = slots[unclaimed[index]].fill {
                step(
                    by: sweeps[index], finished: { prefetch?.finished(firstRuns[index] + $0) }, shouldContinue
                )
            }
            for run in firstRuns[index]..<firstRuns[index + 1] where !didCompute { prefetch?.finished(run) }
        }
        // Spare cores take whole time steps if all are short. Otherwise they share the scenes of each step.
        guard unclaimed.contains(where: { TaskDepth.isDeep(task.steps[$0].cacheKey.scenes) }) else {
            return batch.context.resources.cores.parallelFor(
                unclaimed.count, while: { shouldContinue(Double($0) / Double(unclaimed.count)) },
                { computeStep($0) { _ in true } })
        }
        return unclaimed.indices.allSatisfy { index in
            computeStep(index) { shouldContinue((Double(index) + $0) / Double(unclaimed.count)) }
            return shouldContinue(Double(index + 1) / Double(unclaimed.count))
        }
    }

    private func step(
        by sweep: Sweep, finished: @escaping @Sendable (Int) -> Void, _ shouldContinue: (Double) -> Bool
    ) -> StepValues? {
        let rendering = SweepRendering(sweep, over: batch)
        let nodes = task.stepNodes
        guard let sweepResults = rendering.run(finished: finished, shouldContinue: shouldContinue) else {
            return nil
        }
        let store = batch.store(
            pixelBytes: 4 * nodes.count + sweep.reasons.count,
            ownBytes: batch.context.plan.readsBySweep(batch.task) ? 0 : .max)
        let blocks = sweepResults.enumerated().map { number, values in
            var block = StepValues.Block(failures: values.failures)
            let pixels = batch.pixels(of: number)
            do {
                try batch.context.withObserver { observer in
                    block.planes = try values.planes.mapValues {
                        try store.add($0.values, pixels, observer.scratch)
                    }
                }
                block.reasons = try values.reasons.map {
                    try store.add(bytes: $0.values + pixels.lowerBound, count: pixels.count)
                }
            } catch { batch.fail(error) }
            return block
        }
        // Other tasks reuse these values without opening the files, so record changed files as errors here.
        let changed = batch.context.steps == nil ? [] : rendering.reads.changedFiles
        return StepValues(store: store, blocks: blocks, faults: batch.totals.faults + changed)
    }

    private func reasons(of steps: [(TaskGraph.Step, StepValues)], in block: Int) -> [PooledPlane<UInt8>] {
        let pixels = batch.pixels(of: block)
        return task.reasons.enumerated().map { number, input in
            let plane = PooledPlane(
                count: batch.blocks[block].count, of: Reason.outside.rawValue, from: batch.pool)
            do {
                try batch.context.withObserver { observer in
                    for (step, values) in steps where step.reasons.contains(number) && values.faults.isEmpty {
                        let given = try values.store.bytes(
                            at: values.blocks[block].reasons[input], count: pixels.count, observer.scratch)
                        arb_merge_reasons(given, plane.values + pixels.lowerBound, pixels.count, 0)
                    }
                }
            } catch { batch.fail(error) }
            return plane
        }
    }

    /// Starts prefetching for some sweeps, whose runs are numbered consecutively.
    private func prefetch(_ sweeps: [Sweep]) -> ReadAhead.PrefetchSession? {
        guard let ahead else { return nil }
        let fetched = Set(batch.context.prefetchedScenes(of: batch.task))
        let steps = sweeps.flatMap { sweep in
            sweep.runs.map { run in
                let choices = run.scenes.flatMap(\.scene.reasons).map {
                    sweep.graph.inputs[sweep.reasons[$0]].choice
                }
                return ReadStep(
                    blocks: batch.blocks,
                    scenes: run.scenes.map(\.scene.number).filter { !fetched.contains($0) },
                    choices: Set(choices).sorted())
            }
        }
        return steps.allSatisfy(\.scenes.isEmpty) ? nil : ahead.begin(steps, of: batch.context)
    }
}

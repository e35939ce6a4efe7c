import CKernels
import Mosaic
import Threads

/// Takes the blocks of a batch through the graph of their task (Engine.md).
struct BatchRendering: Sendable {
    /// One for each step of the graph.
    let slots: [StepSlot]
    private let batch: Batch
    private let task: TaskGraph
    private let ahead: ReadAhead?

    /// - Parameter ahead: fetches from servers what sweeps read.
    init(_ batch: Batch, _ task: TaskGraph, ahead: ReadAhead?) {
        (self.batch, self.task) = (batch, task)
        self.ahead = batch.context.plan.readsBySweep(batch.task) ? ahead : nil
        let keys = task.steps.map {
            StepCache.Key(zone: batch.task.zone, blocks: batch.blocks, rows: batch.rows, step: $0.name)
        }
        slots = batch.context.steps?.slots(for: keys) ?? keys.map { _ in StepSlot() }
    }

    /// - Parameter goesOn: asked often with the share that is done; false cancels.
    /// - Returns: a picture for each block, which the caller gives back; nil when it was cancelled.
    func pictures(goesOn: (Double) -> Bool) -> [BlockPicture]? {
        let made = if let stage = task.overSteps { bySteps(stage, goesOn) } else { bySweeps(goesOn) }
        let faults = batch.totals.faults
        return made?.enumerated().map { block, values in
            let ofLayers: [RasterError] =
                if case .failure(let error) = batch.layers[block] { [error] } else { [] }
            let planes = zip(task.graph.outputs, task.outputReasons).map { output, reasons in
                guard faults.isEmpty, ofLayers.isEmpty || output.isComposite else {
                    return FinishedPlane(
                        depth: output.planes.count, unreadable: batch.blocks[block].count,
                        provenance: output.provenance != nil, from: batch.pool)
                }
                return FinishedPlane(
                    output, of: values.planes, reasons.map { values.reasons[$0] }, from: batch.pool)
            }
            return BlockPicture(planes: planes, failures: faults + ofLayers + values.failures)
        }
    }

    private func bySweeps(_ goesOn: (Double) -> Bool) -> [BlockValues]? {
        var made: [[BlockValues]] = []
        for (sweep, _) in task.sweeps {
            let scout = sweep.stopsEarly ? nil : scout([sweep])
            defer { scout?.end() }
            // One that goes ahead of another is short beside it.
            let weight = made.count == task.sweeps.count - 1 ? 1.0 : 0
            let values = SweepRendering(sweep, over: batch).run(
                finished: { scout?.finished($0) }, goesOn: { goesOn($0 * weight) })
            guard let values else { return nil }
            made.append(values)
        }
        let numbers = task.sweeps.flatMap(\.reasons)
        return batch.blocks.indices.map { block in
            let own = made.map { $0[block] }
            return BlockValues(
                planes: own.reduce(into: [:]) { $0.merge($1.planes) { $1 } },
                reasons: zip(numbers, own.flatMap(\.reasons)).sorted { $0.0 < $1.0 }.map(\.1),
                failures: own.flatMap(\.failures))
        }
    }

    private func bySteps(_ stage: GraphStage, _ goesOn: (Double) -> Bool) -> [BlockValues]? {
        // A task that has claimed a step may be cancelled, and leave it to us.
        while let slot = slots.first(where: { $0.values == nil }) {
            guard makeOpenSteps(goesOn) else { return nil }
            batch.context.resources.cores.resting(slot.wait)
        }
        let steps = Array(zip(task.steps, slots.compactMap(\.values)))
        for fault in steps.flatMap(\.1.faults) { batch.fail(fault) }
        let count = stage.sources.first { $0.layer == nil }?.rows ?? 0
        func rows(_ block: Int, _ node: Int) -> [Batch.Row?] {
            var rows = [Batch.Row?](repeating: nil, count: count)
            for (step, values) in steps {
                rows[step.row] = values.blocks[block].planes[node].map(Batch.Row.packed)
            }
            return rows
        }
        return batch.compute(stage, while: { goesOn(1) }, given: rows)?.enumerated().map { block, planes in
            BlockValues(
                planes: planes, reasons: reasons(of: steps, in: block),
                failures: steps.flatMap { $1.blocks[block].failures })
        }
    }

    /// - Returns: false when it was cancelled.
    private func makeOpenSteps(_ goesOn: (Double) -> Bool) -> Bool {
        let open = slots.indices.filter { slots[$0].isOpen }
        guard !open.isEmpty else { return goesOn(1) }
        let sweeps = open.map { task.sweep(of: task.steps[$0]) }
        let starts = sweeps.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.runs.count) }
        let scout = scout(sweeps)
        defer { scout?.end() }
        @Sendable func make(_ place: Int, _ goesOn: (Double) -> Bool) {
            let isOurs = slots[open[place]].fill {
                step(by: sweeps[place], finished: { scout?.finished(starts[place] + $0) }, goesOn)
            }
            for run in starts[place]..<starts[place + 1] where !isOurs { scout?.finished(run) }
        }
        // Spare cores take short steps as a whole, and the runs of long ones.
        guard open.contains(where: { TaskDepth.isDeep(task.steps[$0].name.scenes) }) else {
            return batch.context.resources.cores.share(
                open.count, while: { goesOn(Double($0) / Double(open.count)) }, { make($0) { _ in true } })
        }
        return open.indices.allSatisfy { place in
            make(place) { goesOn((Double(place) + $0) / Double(open.count)) }
            return goesOn(Double(place + 1) / Double(open.count))
        }
    }

    private func step(
        by sweep: Sweep, finished: @escaping @Sendable (Int) -> Void, _ goesOn: (Double) -> Bool
    ) -> StepValues? {
        let (rendering, nodes) = (SweepRendering(sweep, over: batch), task.stepNodes)
        guard let made = rendering.run(finished: finished, goesOn: goesOn) else { return nil }
        let store = batch.store(
            pixelBytes: 4 * nodes.count + sweep.reasons.count,
            ownBytes: batch.context.plan.readsBySweep(batch.task) ? 0 : .max)
        let blocks = made.enumerated().map { number, values in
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
        // Other tasks take these values without opening the files.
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

    /// Fetches from servers what the runs of some sweeps read, numbered through all of them.
    private func scout(_ sweeps: [Sweep]) -> ReadAhead.Errand? {
        guard let ahead else { return nil }
        let fetched = Set(batch.context.scenesAhead(of: batch.task))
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

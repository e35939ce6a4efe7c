import Mosaic
import Synchronization
import Threads

/// The blocks of a batch while scenes are laid over them, by the task's own thread and by those that are lent
/// to it.
///
/// The unit of work is a run of scenes: one, or all that show the same pass. A thread takes a run for all
/// blocks, so its source blocks are decoded once and can be forgotten at once.
final class BatchRendering: Sendable {
    /// What was read, and what could not be.
    struct Record {
        /// For each block, with the place of the scene in the task.
        var failures: [[(scene: UInt16, error: RasterError)]]
        var reads = SourceReads()
        /// Scenes that were looked at, for each block anew.
        var scenes = 0
    }

    /// Whose turn it is to add to a block, where order matters.
    private struct Turn {
        var run = 0
        /// Later runs that had nothing to add.
        var passed: Set<Int> = []
    }

    let blocks: [PixelWindow]
    let runs: [[SceneEntry]]
    /// For each block, one for each choice.
    private let planes: [[CompositePlane]]
    /// For each block, where the plan has formulas over time.
    private let formulas: [FormulaPlanes]
    private let evaluator: TimeEvaluator?
    let record: Mutex<Record>
    private let context: RenderContext
    private let served: [PixelWindow]
    private let stripRows: Int
    private let isBySweep: Bool

    /// Values that a step of the reduction reads, about: a few milliseconds.
    private static let valuesAtOnce = 1 << 21

    /// - Parameters:
    ///   - served: windows that want no more of a scene once these blocks have it.
    ///   - pool: for the planes.
    init(
        _ blocks: [PixelWindow], of task: MosaicTask, served: [PixelWindow], _ context: RenderContext,
        pool: BufferPool
    ) {
        let scenes = task.scenes
        (self.blocks, self.served, self.context) = (blocks, served, context)
        (stripRows, isBySweep) = (context.sweeps.stripRows(of: scenes), context.readsBySweep(scenes))
        runs = Self.runs(of: scenes, over: blocks, context)
        planes = blocks.map { block in
            context.choices.all.map {
                CompositePlane(
                    context.reducer, planes: $0.planes.count, count: block.count,
                    provenance: context.plan.rules.provenance, from: pool)
            }
        }
        let formulas =
            context.overTime.map { own in blocks.map { FormulaPlanes(own.graph, in: $0, context, pool: pool) }
            } ?? []
        var dates: [Int] = []
        for entry in runs.joined() where entry.date == dates.count { dates.append(entry.number) }
        (self.formulas, evaluator) = (formulas, context.overTime?.evaluator(for: dates, period: task.period))
        let failures = blocks.indices.map { formulas.isEmpty ? nil : formulas[$0].failure }
        record = Mutex(Record(failures: failures.map { $0.map { [(scene: UInt16(0), error: $0)] } ?? [] }))
    }

    /// Ends a block: a plane for each choice, or for each output where the plan has formulas over time.
    func finish(_ block: Int) -> [FinishedPlane] {
        let made = planes[block].map { $0.finish() }
        return formulas.isEmpty ? made : formulas[block].finish(made)
    }

    /// The scenes that touch a block, cut wherever no pass goes on.
    private static func runs(
        of scenes: [Int], over blocks: [PixelWindow], _ context: RenderContext
    ) -> [[SceneEntry]] {
        let (plan, bounds) = (context.plan, blocks.map(context.plan.grid.bounds))
        let places = scenes.indices.filter { place in
            bounds.contains(where: plan.extents[scenes[place]].intersects)
        }
        let touching = places.map { scenes[$0] }
        let passes = touching.map { context.passes?.numbers[$0] ?? $0 }
        let last = Dictionary(zip(passes, passes.indices)) { $1 }
        var (runs, end) = ([[SceneEntry]](), -1)
        for (index, date) in context.sweeps.dates(of: touching).enumerated() {
            if index > end { runs.append([]) }
            end = max(end, last[passes[index]] ?? index)
            runs[runs.count - 1].append(
                SceneEntry(
                    number: touching[index], local: UInt16(clamping: places[index] + 1), date: date,
                    time: plan.scenes[touching[index]].acquired ?? .nan))
        }
        return runs
    }

    /// Reads the scenes once, and reduces the series that this gives.
    ///
    /// - Parameters:
    ///   - memory: gives room for so many floats.
    ///   - scout: is told which runs have ended.
    ///   - goesOn: asked on the calling thread with the share that is done; false cancels.
    /// - Returns: false when it was cancelled.
    func run(
        _ sweep: Sweep, memory: (Int) -> StackMemory, scout: ReadAhead.Errand?, goesOn: (Double) -> Bool
    ) -> Bool {
        beginStacks(sweep, memory)
        defer { for plane in planes.joined() { plane.stack = nil } }
        let turns = Monitor(blocks.map { _ in Turn() })
        let lay = { @Sendable [self] (run: Int) in
            context.withObserver { self.lay(run, of: sweep, by: $0, turns) }
            scout?.finished(run)
        }
        func share(_ begun: Int) -> Bool { goesOn(Double(begun) / Double(runs.count)) }
        guard context.reducer.pick == .first else {
            return context.resources.cores.share(runs.count, while: share, lay) && reduce { goesOn(1) }
        }
        // Which scenes are read at all depends on those before.
        for run in runs.indices {
            if planes.joined().allSatisfy(\.isDone) { break }
            guard share(run) else { return false }
            lay(run)
        }
        return true
    }

    private var dates: Int { (runs.joined().map(\.date).max() ?? -1) + 1 }

    private func beginStacks(_ sweep: Sweep, _ room: (Int) -> StackMemory) {
        guard context.reducer.isStacked, !runs.isEmpty else { return }
        let (dates, stacked) = (dates, context.sweeps.stackedPlanes)
        let stacks = blocks.indices.flatMap { block in
            let (rows, width) = (sweep.rows ?? 0..<blocks[block].height, blocks[block].width)
            return sweep.choices.map { choice in
                (
                    block: block, choice: choice, pixels: rows.lowerBound * width..<rows.upperBound * width,
                    floats: SeriesStack.floats(planes: stacked[choice] * dates, pixels: rows.count * width)
                )
            }
        }
        let memory = room(stacks.reduce(0) { $0 + $1.floats })
        var start = 0
        for (block, choice, pixels, floats) in stacks {
            planes[block][choice].stack = SeriesStack(
                of: context.choices.all[choice], planes: stacked[choice], dates: dates,
                pixels: pixels, clamp: context.plan.rules.clamp, in: memory, at: start)
            start += floats
        }
    }

    private func reduce(while goesOn: () -> Bool) -> Bool {
        guard context.reducer.isStacked else { return true }
        // All pairs of dates are compared for a spectrum.
        let cost = context.reducer.pick == .bySpectrum ? dates * (1 + dates / 8) : dates
        // An evaluator is set up anew for each step.
        let size =
            evaluator.map { max(64, 32 * Self.valuesAtOnce / max(1, $0.cost) / 64 * 64) }
            ?? max(64, Self.valuesAtOnce / max(1, cost) / 64 * 64)
        let steps = planes.enumerated().flatMap { block, own in
            own.prefix(evaluator == nil ? .max : 1).flatMap { plane in
                let pixels = plane.stack?.pixels ?? 0..<0
                return stride(from: pixels.lowerBound, to: pixels.upperBound, by: size).map {
                    (block: block, plane: plane, pixels: $0..<min($0 + size, pixels.upperBound))
                }
            }
        }
        let reduce = { @Sendable [self] (step: Int) in
            let (block, plane, pixels) = steps[step]
            guard let evaluator else { return plane.reduce(pixels) }
            formulas[block].compute(pixels, of: planes[block], by: evaluator)
        }
        return context.resources.cores.share(steps.count, while: { _ in goesOn() }, reduce)
    }

    private func lay(_ run: Int, of sweep: Sweep, by observer: SceneObserver, _ turns: Monitor<[Turn]>) {
        let isOrdered = !context.reducer.isStacked
        for block in blocks.indices {
            var hasTurn = !isOrdered
            lay(runs[run], over: block, sweep.choices, by: observer) {
                if !hasTurn { hasTurn = turns.wait { $0[block].run == run ? true : nil } }
            }
            guard isOrdered else { continue }
            turns.change { turns in
                turns[block].passed.insert(run)
                while turns[block].passed.remove(turns[block].run) != nil { turns[block].run += 1 }
            }
        }
        if isBySweep {
            // The next task that reads these files comes hundreds of files later.
            observer.reader.closeFiles()
            if sweep.rows == nil { observer.reader.releaseBlocks(usedFor: served) }
        }
        let reads = observer.reader.takeReads()
        record.withLock { $0.reads.add(reads) }
    }

    /// - Parameter awaitTurn: returns when the run may add to the block.
    private func lay(
        _ run: [SceneEntry], over block: Int, _ choices: [Int], by observer: SceneObserver,
        awaitTurn: () -> Void
    ) {
        let (window, planes) = (blocks[block], planes[block])
        let bounds = context.plan.grid.bounds(of: window)
        let touching = run.filter { context.plan.extents[$0.number].intersects(bounds) }
        guard !planes.allSatisfy(\.isDone) else { return }
        // For each pass of several scenes and each choice: the pixels that have a value of it.
        var taken: [Int: [UnsafeMutablePointer<UInt8>]] = [:]
        for (pass, scenes) in Dictionary(
            grouping: touching, by: { context.passes?.numbers[$0.number] ?? $0.number })
        where scenes.count > 1 {
            taken[pass] = choices.indices.map { [first = taken.count * choices.count] place in
                let plane = observer.scratch.octets(.taken(first + place), atLeast: window.count)
                plane.update(repeating: 0, count: window.count)
                return plane
            }
        }
        for entry in touching {
            let taken = context.passes.flatMap { taken[$0.numbers[entry.number]] }
            let targets = choices.enumerated().map { place, choice in
                SceneObserver.Target(
                    choice: choice, settled: planes[choice].settled, taken: taken?[place],
                    destination: planes[choice].stack?.destination(of: entry, count: window.count))
            }
            let failures = observer.observe(entry.number, in: window, stripRows: stripRows, for: targets) {
                awaitTurn()
                switch $1 {
                case .values(let values): planes[$0].add(values, of: entry)
                case .reasons(let reasons): planes[$0].add(reasons: reasons)
                }
            }
            record.withLock { record in
                record.failures[block] += failures.map { (entry.local, $0) }
                record.scenes += 1
            }
        }
    }
}

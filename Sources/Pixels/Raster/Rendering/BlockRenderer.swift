import Mosaic
import Synchronization

/// Renders the blocks of one task after the other, batch by batch, and cuts them to the clip. One worker's.
final class BlockRenderer {
    let context: RenderContext
    /// Memory of planes, for one block after the other.
    let pool: BufferPool
    private let clip: ClipMask?
    private let ahead: ReadAhead?
    /// For the series of tasks that borrow none; kept from one block to the next.
    private var own = SeriesMemory.Loan()
    /// Since `takeReads`.
    private var reads = SourceReads()
    /// Blocks rendered so far, and scenes read for them.
    private var counts = (blocks: 0, scenes: 0)
    /// Scenes that a block has read on the average, at least 1.
    var scenesPerBlock: Double { max(1, Double(counts.scenes) / Double(max(1, counts.blocks))) }

    /// - Parameter ahead: fetches from servers what the sweeps of deep tasks read.
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    init(_ context: RenderContext, ahead: ReadAhead? = nil) throws {
        let plan = context.plan
        (self.context, self.ahead) = (context, ahead)
        clip = try plan.rules.clip.map { try ClipMask(geoJSON: $0, grid: plan.grid) }
        // The level above a task and the next, a row of blocks of palette indices, and a block's planes.
        let (task, edge) = (plan.taskEdge, MosaicPlan.blockEdge)
        pool = BufferPool(
            limit: context.choices.planeCount * (task * task * 5 / 4 + task * edge)
                + context.sweeps.resultBytes * edge * edge)
    }

    /// What was read since the last call.
    func takeReads() -> SourceReads {
        defer { reads = SourceReads() }
        return reads
    }

    /// Renders a single block on the calling thread, without borrowing memory. The caller gives the picture
    /// back.
    ///
    /// - Parameters:
    ///   - task: the block's; nil where it has none.
    ///   - rows: of the block; the others may be left without a value.
    func render(_ block: PixelWindow, of task: MosaicTask?, rows: Range<Int>) -> BlockPicture {
        let task = task ?? MosaicTask(number: 0, window: block, scenes: [])
        let batch = context.sweeps.batches(
            of: [block], scenes: task.scenes, bytes: context.resources.seriesBytes, rows: rows)
        var loan = SeriesMemory.Loan(bytes: context.resources.seriesBytes)
        guard
            let picture = render(batch[0], of: task, served: [block], in: &loan, goesOn: { _ in true })?
                .first
        else {
            preconditionFailure("\(block) was not rendered")
        }
        return picture
    }

    /// Renders the blocks of a batch. The caller gives the pictures back.
    ///
    /// - Parameters:
    ///   - served: windows that are through with the scenes after it.
    ///   - loan: for the series, if it has any bytes.
    ///   - goesOn: asked often with the share that is done; false cancels.
    /// - Returns: a picture for each block; nil when it was cancelled.
    func render(
        _ batch: BlockBatch, of task: MosaicTask, served: [PixelWindow], in loan: inout SeriesMemory.Loan,
        goesOn: (Double) -> Bool
    ) -> [BlockPicture]? {
        let cuts = batch.blocks.map { block in Result { try clip?.plane(block) } }
        let shown = cuts.indices.filter {
            if case .success(let kept) = cuts[$0] { kept?.contains(1) ?? true } else { false }
        }
        let rendering = BatchRendering(
            shown.map { batch.blocks[$0] }, of: task, served: served, context, pool: pool)
        let isWhole = batch.sweeps.enumerated().allSatisfy { number, sweep in
            let scout = scout(for: sweep, of: rendering, task.scenes)
            defer { scout?.end() }
            return rendering.run(
                sweep, memory: { loan.bytes > 0 ? loan.room(floats: $0) : own.room(floats: $0) }, scout: scout
            ) {
                goesOn((Double(number) + $0) / Double(batch.sweeps.count))
            }
        }
        let record = rendering.record.withLock { $0 }
        reads.add(record.reads)
        counts = (counts.blocks + shown.count, counts.scenes + record.scenes)
        let pictures = zip(batch.blocks, cuts).enumerated().map { number, pair -> BlockPicture in
            guard let place = shown.firstIndex(of: number) else { return unreadable(pair.0, for: []) }
            var planes = rendering.finish(place)
            if case .success(let kept?) = pair.1 {
                for index in planes.indices { planes[index].cut(to: kept) }
            }
            // In the order of the scenes, whichever thread came first.
            let failures = record.failures[place].sorted { $0.scene < $1.scene }.map(\.error)
            return BlockPicture(planes: outputs(of: planes), failures: failures)
        }
        if isWhole { return pictures }
        for picture in pictures { picture.giveBack() }
        return nil
    }

    private func scout(for sweep: Sweep, of rendering: BatchRendering, _ scenes: [Int]) -> ReadAhead.Errand? {
        guard let ahead, context.readsBySweep(scenes), !rendering.runs.isEmpty else { return nil }
        let steps = rendering.runs.map {
            ReadStep(blocks: rendering.blocks, scenes: $0.map(\.number), choices: sweep.choices)
        }
        return ahead.begin(steps, of: context)
    }

    /// One plane for each index, made of those of the choices.
    private func outputs(of made: [FinishedPlane]) -> [FinishedPlane] {
        guard context.overTime == nil, !context.choices.areOutputs else { return made }
        defer { for plane in made { plane.giveBack() } }
        return context.choices.outputs.map { sources in
            FinishedPlane(joining: sources.map { (made[$0.choice], $0.plane) })
        }
    }

    /// Decodes what a task is sure to read, the bands of the uppermost scene of each of `windows`, where
    /// nobody is at it. Neighbours share source blocks: a thread that only read them in its own order would
    /// wait for the one before it at each block, and leave it nothing to do at the next.
    func decodeAhead(_ windows: [PixelWindow], scenes: [Int], isCancelled: () -> Bool) {
        guard clip == nil, !context.readsBySweep(scenes) else { return }
        let plan = context.plan
        context.withObserver { observer in
            for window in windows where !isCancelled() {
                let bounds = plan.grid.bounds(of: window)
                guard let top = scenes.first(where: { plan.extents[$0].intersects(bounds) }) else { continue }
                do {
                    try observer.decodeAhead(top, in: window, isCancelled: isCancelled)
                } catch {
                    // The window's own reading meets this again, marks its pixels and says why.
                    continue
                }
            }
            reads.add(observer.reader.takeReads())
        }
    }

    /// A window for which no scene was read. What the clip leaves out is outside all the same.
    func unreadable(_ window: PixelWindow, for failures: [RasterError]) -> BlockPicture {
        var planes = context.plan.indices.map {
            FinishedPlane(
                depth: $0.isTrueColour ? 3 : 1, unreadable: window.count,
                provenance: context.plan.rules.provenance,
                from: pool)
        }
        do {
            if let kept = try clip?.plane(window) {
                for index in planes.indices { planes[index].cut(to: kept) }
            }
        } catch {
            return BlockPicture(planes: planes, failures: failures + [RasterError(error)])
        }
        return BlockPicture(planes: planes, failures: failures)
    }
}

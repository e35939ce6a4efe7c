import Mosaic

/// Renders the blocks of one task after the other, batch by batch, and cuts them to the clip. One worker's.
final class BlockRenderer {
    let context: RenderContext
    /// Memory of planes, for one block after the other.
    let pool: BufferPool
    private let clip: ClipMask?
    private let ahead: ReadAhead?
    /// That of the last batch, which the next one mostly has, too.
    private var known: (task: MosaicTask, scenes: [Int], graph: TaskGraph, memory: TaskMemory)?
    /// The steps of the last task's batches: they stay in the cache for the next period of the place.
    private var heldSteps: [[PixelWindow]: [StepSlot]] = [:]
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
        let planes = max(plan.indices.count, context.graph.choices.planeCount)
        // A series comes back to the same place for each period, with all its blocks.
        let pixels = context.steps == nil ? edge * edge : min(task * task, 4 * edge * edge)
        pool = BufferPool(limit: planes * (task * task * 5 / 4 + task * edge + 24 * pixels))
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
        guard
            let picture = render([block], of: task, served: [block], rows: rows, goesOn: { _ in true })?.first
        else {
            preconditionFailure("\(block) was not rendered")
        }
        return picture
    }

    /// The graph of a task, with the scenes that touch some of its blocks.
    func graph(of task: MosaicTask, over blocks: [PixelWindow]) -> (graph: TaskGraph, memory: TaskMemory) {
        let (extents, bounds) = (context.plan.extents, blocks.map(context.plan.grid.bounds))
        let scenes = task.scenes.filter { bounds.contains(where: extents[$0].intersects) }
        if let known, known.task == task, known.scenes == scenes { return (known.graph, known.memory) }
        if known?.task.window != task.window { heldSteps = [:] }
        let graph = context.graph.graph(of: task, context.shortcuts, isRead: Set(scenes).contains)
        let memory = TaskMemory(graph)
        known = (task, scenes, graph, memory)
        return (graph, memory)
    }

    /// Renders the blocks of a batch. The caller gives the pictures back.
    ///
    /// - Parameters:
    ///   - served: windows that are through with the scenes after it.
    ///   - rows: of a single block, where only these are wanted.
    ///   - goesOn: asked often with the share that is done; false cancels.
    /// - Returns: a picture for each block; nil when it was cancelled.
    func render(
        _ batch: [PixelWindow], of task: MosaicTask, served: [PixelWindow], rows: Range<Int>? = nil,
        goesOn: (Double) -> Bool
    ) -> [BlockPicture]? {
        let cuts = batch.map { block in Result { try clip?.plane(block) } }
        let shown = cuts.indices.filter {
            if case .success(let kept) = cuts[$0] { kept?.contains(1) ?? true } else { false }
        }
        let blocks = shown.map { batch[$0] }
        let (graph, memory) = graph(of: task, over: blocks)
        let own = Batch(
            blocks, rows: rows, of: task, served: served, layers: graph.graph.layers, memory, context,
            pool: pool)
        let rendering = BatchRendering(own, graph, ahead: ahead)
        // A probe looks at one window after the other, and a task may group its blocks anew.
        heldSteps = heldSteps.filter { rows == nil && !$0.key.contains(where: batch.contains) }
        if context.steps != nil { heldSteps[batch] = rendering.slots }
        let made = rendering.pictures(goesOn: goesOn)
        reads.add(own.totals.reads)
        counts = (counts.blocks + shown.count, counts.scenes + own.totals.scenes)
        guard let made else { return nil }
        return batch.indices.map { number in
            guard let place = shown.firstIndex(of: number) else { return unreadable(batch[number], for: []) }
            var picture = made[place]
            if case .success(let kept?) = cuts[number] {
                for index in picture.planes.indices { picture.planes[index].cut(to: kept) }
            }
            return picture
        }
    }

    /// Decodes what a task is sure to read, the bands of the uppermost scene of each of `windows`, where
    /// nobody is at it. Neighbours share source blocks: a thread that only read them in its own order would
    /// wait for the one before it at each block, and leave it nothing to do at the next.
    func decodeAhead(_ windows: [PixelWindow], scenes: [Int], isCancelled: () -> Bool) {
        guard clip == nil else { return }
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

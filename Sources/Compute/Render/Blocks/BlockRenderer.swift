import Basics
import Formats
import Plans
import Platform
import Projection
import Requests

/// Renders the output blocks of tasks in batches, and applies the clip. Each worker thread has one.
final class BlockRenderer {
    let context: RenderContext
    /// Recycles pixel buffers from block to block.
    let pool: BufferPool
    private let clip: ClipMask?
    private let ahead: ReadAhead?
    /// The computation graph of the last batch, which the next one can usually reuse.
    private var lastGraph: (task: MosaicTask, scenes: [Int], graph: TaskGraph, memory: TaskMemory)?
    /// Keeps the time steps of the last task cached for the next period of the same window.
    private var heldSteps: [[PixelWindow]: [StepSlot]] = [:]
    /// The reads since the last call of `takeReads`.
    private var reads = SourceReads()
    /// Blocks rendered so far, and scenes read for them.
    private var counts = (blocks: 0, scenes: 0)
    /// The average number of scenes read per block, at least 1.
    var scenesPerBlock: Double { max(1, Double(counts.scenes) / Double(max(1, counts.blocks))) }

    /// - Parameter ahead: prefetches remote data for tasks with many scenes.
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    init(_ context: RenderContext, ahead: ReadAhead? = nil) throws {
        let plan = context.plan
        self.context = context
        self.ahead = ahead
        clip = try plan.rules.clip.map { try ClipMask(geoJSON: $0, grid: plan.grid) }
        // The pool holds two overview levels, a row of blocks of palette indices, and one block's planes.
        let task = plan.taskEdge
        let edge = Grid.blockEdge
        let planes = max(plan.layers.count, context.graph.choices.planeCount)
        // A time series revisits all blocks of a window for each period.
        let pixels = context.steps == nil ? edge * edge : min(task * task, 4 * edge * edge)
        pool = BufferPool(limit: planes * (task * task * 5 / 4 + task * edge + 24 * pixels))
    }

    /// Returns 1 for each pixel of a window inside the clip, or nil without a clip.
    func clipMask(of window: PixelWindow) throws -> [UInt8]? { try clip?.plane(window) }

    /// Returns the reads since the last call.
    func takeReads() -> SourceReads {
        defer { reads = SourceReads() }
        return reads
    }

    /// Renders a single block on the calling thread, without borrowing memory. The caller recycles the
    /// result.
    ///
    /// - Parameters:
    ///   - task: the task that contains the block, if any.
    ///   - rows: the rows to compute. The others may be left as nodata.
    func render(_ block: PixelWindow, of task: MosaicTask?, rows: Range<Int>) -> RenderedBlock {
        let task = task ?? MosaicTask(number: 0, window: block, scenes: [])
        guard
            let image = render(
                [block], of: task, finishedWindows: [block], rows: rows, shouldContinue: { _ in true })?
                .first
        else {
            preconditionFailure("\(block) was not rendered")
        }
        return image
    }

    /// The graph of a task, with the scenes that touch some of its blocks.
    func graph(of task: MosaicTask, over blocks: [PixelWindow]) -> (graph: TaskGraph, memory: TaskMemory) {
        let extents = context.plan.extents
        let bounds = blocks.map(context.plan.grid.bounds)
        let scenes = task.scenes.filter { bounds.contains(where: extents[$0].intersects) }
        if let lastGraph, lastGraph.task == task, lastGraph.scenes == scenes {
            return (lastGraph.graph, lastGraph.memory)
        }
        if lastGraph?.task.window != task.window { heldSteps = [:] }
        let graph = context.graph.graph(of: task, context.shortcuts, reading: Set(scenes).contains)
        let memory = TaskMemory(graph)
        lastGraph = (task, scenes, graph, memory)
        return (graph, memory)
    }

    /// Renders the blocks of a batch. The caller recycles the results.
    ///
    /// - Parameters:
    ///   - finishedWindows: the windows that no longer need the scenes after this batch.
    ///   - rows: the rows to compute, if only a part of a single block is needed.
    ///   - shouldContinue: is called often with the completed fraction; returning false cancels.
    /// - Returns: an image for each block; nil when it was cancelled.
    func render(
        _ batch: [PixelWindow], of task: MosaicTask, finishedWindows: [PixelWindow], rows: Range<Int>? = nil,
        shouldContinue: (Double) -> Bool
    ) -> [RenderedBlock]? {
        let clipMasks = batch.map { block in Result { try clip?.plane(block) } }
        let insideClip = clipMasks.indices.filter {
            if case .success(let inside) = clipMasks[$0] { inside?.contains(1) ?? true } else { false }
        }
        let blocks = insideClip.map { batch[$0] }
        let (graph, memory) = graph(of: task, over: blocks)
        let sharedState = Batch(
            blocks, rows: rows, sparse: blocks.map { rows == nil ? sparsePixels(of: $0, task, graph) : nil },
            of: task, finishedWindows: finishedWindows, auxiliaryLayers: graph.graph.auxiliaryLayers, memory,
            context,
            pool: pool)
        let rendering = BatchRendering(sharedState, graph, ahead: ahead)
        // Release cached steps that would pile up: a pixel probe moves from window to window, and a task may
        // regroup its blocks into other batches.
        heldSteps = heldSteps.filter { rows == nil && !$0.key.contains(where: batch.contains) }
        if context.steps != nil { heldSteps[batch] = rendering.slots }
        let renderedBlocks = rendering.renderBlocks(shouldContinue: shouldContinue)
        reads.add(sharedState.totals.reads)
        counts = (counts.blocks + insideClip.count, counts.scenes + sharedState.totals.scenes)
        guard let renderedBlocks else { return nil }
        return batch.indices.map { number in
            guard let slot = insideClip.firstIndex(of: number) else {
                return unreadable(batch[number], for: [])
            }
            var image = renderedBlocks[slot]
            if case .success(let inside?) = clipMasks[number] {
                for index in image.planes.indices { image.planes[index].cut(to: inside) }
            }
            return image
        }
    }

    /// Returns the few pixels of a block that are needed, or nil to compute all. Only incremental statistics
    /// can skip pixels; stored series and formulas over time work on whole planes.
    private func sparsePixels(of block: PixelWindow, _ task: MosaicTask, _ graph: TaskGraph) -> SparsePixels?
    {
        guard context.shortcuts.contains(.sparsePixels), !context.plan.isStage,
            let fields = context.plan.fields(of: task),
            graph.overSteps == nil,
            graph.sweeps.allSatisfy({ sweep, _ in
                sweep.storedSeriesRows.isEmpty && sweep.subgraph.targets.isEmpty
            })
        else { return nil }
        return SparsePixels(block, under: fields)
    }

    /// Decodes the top scene of each window in advance, and skips blocks that other threads are decoding.
    /// Neighbouring tasks share source blocks, so threads that only read in order would wait for each other
    /// at every block.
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
                    // Rendering the window will hit the same error and report it.
                    continue
                }
            }
            reads.add(observer.reader.takeReads())
        }
    }

    /// Returns a block whose pixels are marked as unreadable, except those outside the clip.
    func unreadable(_ window: PixelWindow, for failures: [RasterError]) -> RenderedBlock {
        var planes = context.plan.layers.map {
            FinishedPlane(
                depth: $0.isTrueColour ? 3 : 1, unreadable: window.count,
                provenance: context.plan.rules.provenance, from: pool)
        }
        do {
            if let inside = try clip?.plane(window) {
                for index in planes.indices { planes[index].cut(to: inside) }
            }
        } catch {
            return RenderedBlock(planes: planes, failures: failures + [RasterError(error)])
        }
        return RenderedBlock(planes: planes, failures: failures)
    }
}

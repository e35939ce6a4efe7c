public import Basics
import CKernels
public import Formats
public import Plans
public import Platform
public import Requests
import Writers

/// The result of rendering a task, which is one window of the mosaic.
public struct RenderedTask {
    /// The encoded result. It is valid until the renderer starts its next task.
    public let blob: ByteSink
    /// The counts of valid and missing pixels for each output. The list is empty for zonal statistics.
    public let counts: [ReasonCounts]
    /// Errors of sources that could not be read, each once; the blob then has pixels marked `readFailed`.
    public let failures: [RasterError]
}

/// The uncompressed pixels of one output in one block. The pointers are valid only while it is handed over.
package struct OutputBlock {
    /// The output's position in the plan.
    package let layer: Int
    package let window: PixelWindow
    /// The output's planes as its file would give them back, one after the other, with NaN for nodata.
    package let values: UnsafePointer<Float>
    /// The `Reason` code of each pixel.
    package let reasons: UnsafePointer<UInt8>
}

/// Renders a task block by block, and compresses the blocks and their overviews into a blob. Each worker
/// thread has one renderer.
public final class TaskRenderer {
    let planContext: RenderContext
    let ahead: ReadAhead?
    /// The zone that `blocks` is set up for. Zonal statistics have one zone for each pixel grid of their
    /// scenes.
    private var zone: Int?
    private(set) var blocks: BlockRenderer
    var plan: MosaicPlan { planContext.jobPlan }
    var coders: [IntegerStorage?: FloatBlockCoder] = [:]
    private lazy var colourCoder = ColourBlockCoder()
    let planeCoder = PlaneCoder()
    let sink = ByteSink()
    /// Computes zonal statistics, if the job asks for them.
    private let aggregator: ZonalAggregator?

    /// Compressed bytes that its tasks have read from sources.
    public private(set) var bytesRead = 0
    /// How many times its tasks have opened a file.
    public private(set) var filesOpened = 0
    /// The number of samples that the last task assumed to be fill values.
    public internal(set) var assumedFillCount = 0
    /// If this is set, it gets the pixels of each task, whose blob then stays empty.
    package var receiver: ((OutputBlock) -> Void)?

    /// - Parameter ahead: prefetches remote data for tasks with many scenes.
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    public init(_ context: RenderContext, ahead: ReadAhead? = nil) throws {
        planContext = context
        self.ahead = ahead
        zone = context.plan.tasks.first?.zone
        blocks = try BlockRenderer(context.zone(zone), ahead: ahead)
        aggregator =
            context.jobPlan.makesTables && !context.jobPlan.isStage
            ? ZonalAggregator(layerCount: context.jobPlan.layers.count, coverages: context.coverages) : nil
    }

    /// A renderer that works alone, on the calling thread.
    ///
    /// - Parameter sources: decides how this process reaches the files.
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    public convenience init(
        plan: MosaicPlan, cache: BlockCache, sources: any SourceOpener = SourceLocations()
    ) throws {
        try self.init(RenderContext(plan: plan, cache: cache, sources: sources))
    }

    /// The average number of scenes read per block. It is at least 1, and higher where clouds are masked.
    public var scenesPerBlock: Double { blocks.scenesPerBlock }

    /// Renders a task of the plan. A task with many scenes (a deep task) may first wait for memory.
    ///
    /// - Parameters:
    ///   - progress: gets the completed fraction of a deep task, from time to time.
    ///   - isCancelled: asked before each block, and in a deep task before each scene.
    /// - Returns: nil when it was cancelled.
    public func render(
        _ task: MosaicTask, progress: (Double) -> Void = { _ in }, isCancelled: () -> Bool = { false }
    ) -> RenderedTask? {
        if let failure = switchToZone(task.zone) { return renderFailed(task, for: [failure]) }
        let (rendered, changed) = withBlocks(of: task, progress: progress, isCancelled: isCancelled) { next in
            build(task) { _ in next() }
        }
        guard let rendered else { return nil }
        return changed.isEmpty ? rendered : renderFailed(task, for: changed)
    }

    /// Lets `body` take the blocks of a task in their order. It gets nil once the task is cancelled.
    ///
    /// - Returns: also an error for each file that has changed since planning.
    func withBlocks<T>(
        of task: MosaicTask, progress: (Double) -> Void, isCancelled: () -> Bool,
        _ body: (_ next: () -> RenderedBlock?) throws -> T
    ) rethrows -> (T, changed: [RasterError]) {
        let context = blocks.context
        let plan = blocks.context.plan
        let blockWindows = plan.blocks(of: task)
        let resources = context.resources
        let isDeep = TaskDepth.isDeep(task.scenes) || plan.sharesSteps
        var batches = blockWindows.map { [$0] }
        var borrowedBytes = 0
        defer { resources.series.giveBack(&borrowedBytes) }
        if plan.readsBySweep(task) {
            let memory = blocks.graph(of: task, over: blockWindows).memory
            let wanted = memory.wantedBytes(
                pixels: blockWindows.reduce(0) { $0 + $1.count }, withSteps: context.steps == nil)
            borrowedBytes = resources.borrow(wanted, isCancelled: isCancelled)
            batches = memory.batches(
                of: blockWindows, bytes: borrowedBytes, diskBytes: resources.spill.capacity)
        } else {
            blocks.decodeAhead(blockWindows, scenes: task.scenes, isCancelled: isCancelled)
        }
        var ready = ArraySlice<RenderedBlock>()
        var batchNumber = 0
        defer { for image in ready { image.recycle() } }
        func next(_ progress: (Double) -> Void, _ isCancelled: () -> Bool) -> RenderedBlock? {
            guard !isCancelled() else { return nil }
            if let image = ready.popFirst() { return image }
            defer { batchNumber += 1 }
            let isLast = batchNumber == batches.count - 1
            let finishedWindows = isLast ? [task.window] : Array(batches[...batchNumber].joined())
            let renderedBlocks = blocks.render(
                batches[batchNumber], of: task, finishedWindows: finishedWindows
            ) { fraction in
                guard isDeep else { return true }
                if borrowedBytes > 0 { resources.series.noteProgress() }
                progress((Double(batchNumber) + fraction) / Double(batches.count))
                return !isCancelled()
            }
            // The next task can begin while this one is compressed.
            if isLast { resources.series.giveBack(&borrowedBytes) }
            ready = renderedBlocks?[...] ?? []
            return ready.popFirst()
        }
        let result = try withoutActuallyEscaping(progress) { progress in
            try withoutActuallyEscaping(isCancelled) { isCancelled in try body { next(progress, isCancelled) }
            }
        }
        let reads = blocks.takeReads()
        assumedFillCount = reads.fill.values.reduce(0, +)
        bytesRead += reads.bytes
        filesOpened += reads.opened
        return (result, reads.changedFiles)
    }

    /// Returns the result of a failed task, in which every pixel is `readFailed`.
    ///
    /// - Parameter failures: the errors to report.
    public func renderFailed(_ task: MosaicTask, for failures: [RasterError]) -> RenderedTask {
        _ = switchToZone(task.zone)
        let rendered = build(task) { blocks.unreadable($0, for: failures) }
        guard let rendered else { preconditionFailure("\(task) was not given up") }
        return rendered
    }

    /// Switches to the grid of a zone.
    ///
    /// - Returns: an error if the clip cannot be rasterised on that grid.
    func switchToZone(_ number: Int?) -> RasterError? {
        guard number != zone else { return nil }
        do { blocks = try BlockRenderer(planContext.zone(number), ahead: ahead) } catch {
            return RasterError(error)
        }
        zone = number
        return nil
    }

    /// - Parameter image: renders a block of the job grid, or returns nil to cancel the task.
    func build(_ task: MosaicTask, _ image: (PixelWindow) -> RenderedBlock?) -> RenderedTask? {
        if let receiver {
            return forEachOutputBlock(of: task, image, receiver).map {
                RenderedTask(blob: sink, counts: [], failures: $0)
            }
        }
        if plan.isStage { return summarise(task, image) }
        if let aggregator { return aggregator.measure(task, of: plan, blocks.context, into: sink, image) }
        let window = task.window
        let reserved = beginBlob(of: window)
        let builders = plan.layers.map { builder(of: $0, window) }
        var failures: [RasterError] = []
        for block in window.blocks {
            guard let image = image(block) else { return nil }
            let part = block.offset(x: -window.x, y: -window.y)
            defer { image.recycle() }
            for failure in image.failures where !failures.contains(failure) { failures.append(failure) }
            for index in builders.indices {
                builders[index].add(image.planes[index], at: part, planeCoder, to: sink)
            }
            guard part.endX == window.width else { continue }
            for builder in builders { builder.closeRow(height: part.height, to: sink) }
        }
        for builder in builders { builder.finish(to: sink) }
        return finishBlob(of: window, builders.map(\.encoded), reserved: reserved, failures: failures)
    }

    /// Sums the outputs of a stage over a task.
    private func summarise(_ task: MosaicTask, _ image: (PixelWindow) -> RenderedBlock?) -> RenderedTask? {
        var summaries = plan.layers.map(AreaSummary.init)
        let failures = forEachOutputBlock(of: task, image) {
            summaries[$0.layer].add($0.values, columns: $0.window.width, rows: $0.window.height)
        }
        guard let failures else { return nil }
        let records = summaries.map(\.bytes)
        ZonalAggregator.begin(task.window, edge: plan.taskEdge, lengths: records.map(\.count), in: sink)
        for record in records { sink.append(record) }
        return RenderedTask(blob: sink, counts: [], failures: failures)
    }

    /// Returns the errors of the task's sources, or nil when it was cancelled.
    private func forEachOutputBlock(
        of task: MosaicTask, _ image: (PixelWindow) -> RenderedBlock?, _ body: (OutputBlock) -> Void
    ) -> [RasterError]? {
        var failures: [RasterError] = []
        for block in plan.blocks(of: task) {
            guard let image = image(block) else { return nil }
            defer { image.recycle() }
            for failure in image.failures where !failures.contains(failure) { failures.append(failure) }
            for (layer, plane) in image.planes.enumerated() {
                let values = plan.layers[layer].storage.map {
                    coder(for: $0).storable(plane.values, count: plane.count)
                }
                body(
                    OutputBlock(
                        layer: layer, window: block, values: values ?? UnsafePointer(plane.values),
                        reasons: plane.reasons))
            }
        }
        return failures
    }

    /// Empties the sink, and returns the bytes that it reserves for the directory.
    func beginBlob(of window: PixelWindow) -> Int {
        sink.truncate()
        let reserved = Blob.directoryBytes(
            layerCount: plan.layers.count, columns: window.width, rows: window.height,
            taskEdge: plan.taskEdge,
            provenance: plan.rules.provenance)
        _ = sink.reserve(reserved)
        sink.advance(by: reserved)
        return reserved
    }

    func finishBlob(of window: PixelWindow, _ layers: [Blob.Layer], reserved: Int, failures: [RasterError])
        -> RenderedTask
    {
        let blob = Blob(columns: window.width, rows: window.height, taskEdge: plan.taskEdge, layers: layers)
        let directory = blob.directory
        precondition(
            directory.count == reserved, "directory of \(directory.count) bytes, \(reserved) reserved")
        sink.patch(directory, at: 0)
        return RenderedTask(blob: sink, counts: blob.layers.map(\.counts), failures: failures)
    }

    private func coder(for storage: IntegerStorage?) -> FloatBlockCoder {
        let coder = coders[storage] ?? FloatBlockCoder(storage: storage)
        coders[storage] = coder
        return coder
    }

    func builder(of layer: OutputLayer, _ window: PixelWindow) -> any TaskLayer {
        let columns = window.width
        let rows = window.height
        let edge = plan.taskEdge
        let coder = coder(for: layer.storage)
        return layer.isTrueColour
            ? LayerBuilder(
                layer: layer, coder: colourCoder, columns: columns, rows: rows, taskEdge: edge,
                memory: blocks.pool)
            : LayerBuilder(
                layer: layer, coder: coder, columns: columns, rows: rows, taskEdge: edge, memory: blocks.pool)
    }
}

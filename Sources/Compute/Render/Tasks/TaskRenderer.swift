import CKernels
public import Mosaic

/// What a rendered task came to.
public struct RenderedTask {
    /// The blob's bytes; valid until the renderer's next task.
    public let blob: ByteSink
    /// Of each index of the plan; none where the job makes tables.
    public let counts: [ReasonCounts]
    /// Errors of sources that could not be read, each once; the blob then has pixels marked `readFailed`.
    public let failures: [RasterError]
}

/// Renders tasks to blobs: pixels of a block at a time, then its compressed form, then what the levels above
/// need. One worker's; one thread at a time.
public final class TaskRenderer {
    private let whole: RenderContext
    private let ahead: ReadAhead?
    /// That of the last task, for which `blocks` is made.
    private var zone: Int?
    private var blocks: BlockRenderer
    private var plan: MosaicPlan { blocks.context.plan }
    private let coder = FloatBlockCoder()
    private lazy var colourCoder = ColourBlockCoder()
    private let planeCoder = PlaneCoder()
    private let sink = ByteSink(capacity: 1 << 24)
    /// Of a job that makes tables.
    private let meter: FieldMeter?

    /// Compressed bytes that its tasks have read from sources.
    public private(set) var bytesRead = 0
    /// How often they have opened a file.
    public private(set) var filesOpened = 0
    /// Samples that its last task took for the usual fill.
    public private(set) var fillMet = 0

    /// - Parameter ahead: fetches from servers what deep tasks read.
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    public init(_ context: RenderContext, ahead: ReadAhead? = nil) throws {
        (whole, self.ahead, zone) = (context, ahead, context.plan.tasks.first?.zone)
        blocks = try BlockRenderer(context.zone(zone), ahead: ahead)
        meter = context.plan.fields == nil ? nil : FieldMeter(indices: context.plan.indices.count)
    }

    /// A renderer that works alone, on the calling thread.
    ///
    /// - Parameter sources: says how files are read here.
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    public convenience init(
        plan: MosaicPlan, cache: BlockCache, sources: any SourceOpener = SourceLocations()
    ) throws {
        try self.init(RenderContext(plan: plan, cache: cache, sources: sources))
    }

    /// Scenes that a block of its tasks has read on the average, at least 1: more where clouds are masked.
    public var scenesPerBlock: Double { blocks.scenesPerBlock }

    /// Renders a task of the plan. A deep one may first wait for memory.
    ///
    /// - Parameters:
    ///   - progress: gets the share that is done of a deep task, from time to time.
    ///   - isCancelled: asked before each block, and in a deep task before each scene.
    /// - Returns: nil when it was cancelled.
    public func render(
        _ task: MosaicTask, progress: (Double) -> Void = { _ in }, isCancelled: () -> Bool = { false }
    ) -> RenderedTask? {
        if let failure = enter(task.zone) { return renderGivenUp(task, for: [failure]) }
        let (context, parts) = (blocks.context, plan.blocks(of: task))
        let (resources, isDeep) = (context.resources, TaskDepth.isDeep(task.scenes) || plan.sharesSteps)
        var (batches, borrowed) = (parts.map { [$0] }, 0)
        defer { resources.series.giveBack(&borrowed) }
        if plan.readsBySweep(task) {
            let memory = blocks.graph(of: task, over: parts).memory
            let wanted = memory.wantedBytes(
                pixels: parts.reduce(0) { $0 + $1.count }, withSteps: context.steps == nil)
            borrowed = resources.borrow(wanted, isCancelled: isCancelled)
            batches = memory.batches(of: parts, bytes: borrowed, diskBytes: resources.spill.room)
        } else {
            blocks.decodeAhead(parts, scenes: task.scenes, isCancelled: isCancelled)
        }
        var (ready, begun) = (ArraySlice<BlockPicture>(), 0)
        defer { for picture in ready { picture.giveBack() } }
        let rendered = build(task) { _ in
            guard !isCancelled() else { return nil }
            if let picture = ready.popFirst() { return picture }
            defer { begun += 1 }
            let isLast = begun == batches.count - 1
            let served = isLast ? [task.window] : Array(batches[...begun].joined())
            let pictures = blocks.render(batches[begun], of: task, served: served) { share in
                guard isDeep else { return true }
                if borrowed > 0 { resources.series.advanced() }
                progress((Double(begun) + share) / Double(batches.count))
                return !isCancelled()
            }
            // The next task can begin while this one is compressed.
            if isLast { resources.series.giveBack(&borrowed) }
            ready = pictures?[...] ?? []
            return ready.popFirst()
        }
        let reads = blocks.takeReads()
        fillMet = reads.fill.values.reduce(0, +)
        (bytesRead, filesOpened) = (bytesRead + reads.bytes, filesOpened + reads.opened)
        guard let rendered else { return nil }
        let changed = reads.changedFiles
        return changed.isEmpty ? rendered : renderGivenUp(task, for: changed)
    }

    /// The blob of a task that nobody could make: no value anywhere, every pixel `readFailed`.
    ///
    /// - Parameter failures: why.
    public func renderGivenUp(_ task: MosaicTask, for failures: [RasterError]) -> RenderedTask {
        _ = enter(task.zone)
        let rendered = build(task) { blocks.unreadable($0, for: failures) }
        guard let rendered else { preconditionFailure("\(task) was not given up") }
        return rendered
    }

    /// Goes over to the grid of a zone.
    ///
    /// - Returns: why the clip cannot be drawn there.
    private func enter(_ number: Int?) -> RasterError? {
        guard number != zone else { return nil }
        do { blocks = try BlockRenderer(whole.zone(number), ahead: ahead) } catch {
            return RasterError(error)
        }
        zone = number
        return nil
    }

    /// - Parameter picture: makes a block of the job grid; nil cancels the task.
    private func build(_ task: MosaicTask, _ picture: (PixelWindow) -> BlockPicture?) -> RenderedTask? {
        if let meter { return meter.measure(task, of: whole.plan, blocks.context, into: sink, picture) }
        let window = task.window
        sink.truncate()
        let reserved = Blob.directoryBytes(
            indices: plan.indices.count, columns: window.width, rows: window.height, taskEdge: plan.taskEdge,
            provenance: plan.rules.provenance)
        _ = sink.reserve(reserved)
        sink.advance(by: reserved)
        let layers = plan.indices.map { layer(of: $0, window) }
        var failures: [RasterError] = []
        for block in window.blocks {
            guard let picture = picture(block) else { return nil }
            let part = block.offset(x: -window.x, y: -window.y)
            defer { picture.giveBack() }
            for failure in picture.failures where !failures.contains(failure) { failures.append(failure) }
            for index in layers.indices {
                layers[index].add(picture.planes[index], at: part, planeCoder, to: sink)
            }
            guard part.endX == window.width else { continue }
            for layer in layers { layer.closeRow(height: part.height, to: sink) }
        }
        for layer in layers { layer.finish(to: sink) }
        let blob = Blob(
            columns: window.width, rows: window.height, taskEdge: plan.taskEdge, layers: layers.map(\.layer))
        let directory = blob.directory
        precondition(
            directory.count == reserved, "directory of \(directory.count) bytes, \(reserved) reserved")
        sink.patch(directory, at: 0)
        return RenderedTask(blob: sink, counts: blob.layers.map(\.counts), failures: failures)
    }

    private func layer(of index: SpectralIndex, _ window: PixelWindow) -> any TaskLayer {
        let (columns, rows, edge) = (window.width, window.height, plan.taskEdge)
        return index.isTrueColour
            ? LayerBuilder(
                index: index, coder: colourCoder, columns: columns, rows: rows, taskEdge: edge,
                memory: blocks.pool)
            : LayerBuilder(
                index: index, coder: coder, columns: columns, rows: rows, taskEdge: edge, memory: blocks.pool)
    }
}

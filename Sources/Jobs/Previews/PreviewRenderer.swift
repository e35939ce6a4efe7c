import Basics
import Engine
import Formats
import Functions
import Plans
import Platform
import Render
import Requests
import Synchronization
import Threads

/// Runs the tasks of a preview's plan with the renderer of jobs, and keeps their pixels in memory.
struct PreviewRenderer: Sendable {
    let sources: any SourceOpener
    let cache: PreviewCache
    let blocks: BlockCache
    let function: FunctionSession?
    /// Each preview has its own helper threads, because those of another may wait for a server.
    let cores: Cores
    let stop: StopSignal

    /// Returns the planes of one output in a window, and the errors of the sources that could not be read.
    func planes(ofLayer layer: Int, of plan: MosaicPlan, in window: PixelWindow) throws -> (
        values: [Float], failures: [RasterError]
    ) {
        let key = RasterKey(plan: plan, layer: layer, window: window)
        let depth = plan.layers[layer].planeCount
        // The image and its encoding need as much again as the values, twice.
        try MemoryAccount.reserve(12 * depth * window.count, for: "a preview")
        if let known = cache.rasters[key] { return (known, []) }
        let planes = Mutex([Float](repeating: .nan, count: depth * window.count))
        let failures = try run(plan) { _, block in
            guard block.layer == layer else { return }
            let source = Array(UnsafeBufferPointer(start: block.values, count: depth * block.window.count))
            planes.withLock { [from = block.window] in $0.copy(source, of: from, into: window) }
        }
        let values = planes.withLock { $0 }
        if failures.isEmpty { cache.rasters[key] = values }
        return (values, failures)
    }

    /// Returns the area statistics of a stage, as `StageResult` does for stored tasks.
    ///
    /// - Parameter scale: the width of the stage's pixels in those of the job.
    func numbers(ofStage stage: MosaicPlan, scale: Int) throws -> AreaValues.Numbers {
        let sums = Mutex(stage.tasks.map { _ in stage.layers.map(AreaSummary.init) })
        let failures = try run(stage) { task, block in
            let (layer, window) = (block.layer, block.window)
            let values = Array(UnsafeBufferPointer(start: block.values, count: window.count))
            sums.withLock { $0[task][layer].add(values, columns: window.width, rows: window.height) }
        }
        if let failure = failures.first { throw failure }
        var numbers = AreaValues.Numbers()
        for (index, layer) in stage.layers.enumerated() {
            for mosaic in 0..<stage.mosaicCount {
                var summary = AreaSummary(of: layer)
                for task in stage.tasks(ofMosaic: mosaic) {
                    _ = sums.withLock { $0[task][index].bytes }.withUnsafeBytes { summary.add(encoded: $0) }
                }
                for (statistic, number) in summary.numbers {
                    let factor =
                        statistic.kind == .sum || statistic.kind == .count ? Double(scale * scale) : 1
                    numbers[statistic.text, default: [:]][stage.period(ofMosaic: mosaic)?.name ?? ""] =
                        number.map { AreaValues.Number($0.value * factor) }
                }
            }
        }
        return numbers
    }

    /// Renders all tasks on this thread and on free cores.
    ///
    /// - Parameter receive: gets each block with the number of its task, on any thread.
    /// - Returns: the errors of the sources that could not be read.
    /// - Throws: `JobCancelled`, `FunctionFailure` or `MemoryShortage`.
    func run(_ plan: MosaicPlan, receive: @escaping @Sendable (_ task: Int, OutputBlock) -> Void) throws
        -> [RasterError]
    {
        let need = MemoryNeed(plan, png: false)
        let resources = RenderResources(
            cores: cores, series: cache.series,
            seriesBytes: need.seriesBytes(
                within: cache.limits, threads: try need.threads(within: cache.limits)),
            spillFolder: cache.spillFolder)
        let context = RenderContext(plan: plan, cache: blocks, sources: sources, resources: resources)
        let ahead = ReadAhead(
            [context], readsPeers: plan.scenes.contains { $0.allBands.contains { sources.isOnPeer($0.file) } }
        )
        ahead?.add(context.plan.tasks.indices)
        let function = plan.hasFunction ? function : nil
        let outcome = Mutex<(failures: [RasterError], error: (any Error)?)>(([], nil))
        let isCancelled: @Sendable () -> Bool = { stop.isSet || outcome.withLock { $0.error != nil } }

        @Sendable func render(_ number: Int) {
            defer { if function == nil { ahead?.finished(number) } }
            guard !isCancelled() else { return }
            do {
                let renderer = try TaskRenderer(context, ahead: ahead)
                renderer.receiver = { receive(number, $0) }
                let task = plan.tasks[number]
                let rendered =
                    if let function {
                        try renderer.render(
                            task, calling: function, progress: { _ in }, isCancelled: isCancelled)
                    } else { renderer.render(task, isCancelled: isCancelled) }
                let failures = rendered?.failures ?? []
                outcome.withLock { $0.failures += failures }
            } catch { outcome.withLock { $0.error = $0.error ?? error } }
        }
        try MemoryAccount.holding(need.worker, for: "a preview") {
            context.loadModels()
            _ = cores.withBusyCore {
                cores.parallelFor(plan.tasks.count, while: { _ in !isCancelled() }, render)
            }
        }
        guard !stop.isSet else { throw JobCancelled() }
        let (failures, error) = outcome.withLock { $0 }
        if let error { throw error }
        return failures
    }
}

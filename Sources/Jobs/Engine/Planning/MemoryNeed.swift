import Basics
import Files
import Functions
public import Plans
public import Platform
import Render
import Requests

/// Estimates a job's memory use in bytes, and divides a memory limit among workers, time series and cache.
public struct MemoryNeed: Sendable {
    /// Bytes that a worker holds besides the shared cache.
    public let worker: Int
    /// The extra memory that keeps the task with the most scenes from spilling to disk; 0 for short series.
    let series: Int
    /// The memory for temporally resampled values that several periods share.
    private let steps: Int
    /// The memory for the source blocks of one scene, per thread, in a task with many scenes.
    private let scene: Int
    /// The memory for models and for data prefetched from servers.
    private let preloaded: Int
    /// Bytes that are needed only while the models and the clip are read.
    private let loading: Int
    /// Bytes that reading the clip takes.
    let clip: Int
    /// Advice on how to reduce the memory use, for error messages.
    private let remedy: String
    /// The memory for the program's code, libraries and allocator overhead, measured at 40 to 90 MB.
    static let program = 96 << 20
    /// The minimum size of the cache of decoded source blocks, which neighbouring tasks share.
    static let minCache = 32 << 20
    /// The default cache size of a job on a node, which also runs other jobs.
    static let defaultCache = 224 << 20
    /// Above this cache size, only blocks that an unfinished task needs are kept. Reusing the memory of the
    /// others is cheaper than having the kernel zero new pages.
    static let cacheTrimThreshold = 64 << 20

    /// An upper estimate from the plan's sizes.
    public init(_ job: MosaicPlan, png: Bool) {
        let plan = FunctionInput(of: job, largestOnly: true)?.plan ?? job
        // Jobs with hundreds of outputs usually cover few pixels, so their actual window sizes are used.
        let hasManyOutputs = plan.layers.count > TaskDepth.manyOutputs
        let block =
            hasManyOutputs
            ? plan.tasks.lazy.flatMap(plan.blocks).map(\.count).max() ?? 0
            : Grid.blockEdge * Grid.blockEdge
        let task = hasManyOutputs ? plan.tasks.map(\.window.count).max() ?? 0 : plan.taskEdge * plan.taskEdge
        let deepestTask = plan.tasks.max { $0.scenes.count < $1.scenes.count }
        let memory = deepestTask.map { TaskMemory(PlanGraph(plan).graph(of: $0)) }
        // A true-colour pixel takes little more than one float in a blob, but three during rendering.
        let layerCount = max(plan.layers.count, plan.choices.planeCount)
        let results = max(20 * layerCount, memory?.resultBytes ?? 0)
        // A task with few scenes keeps its temporally resampled values in its worker's memory.
        let stepPixels = deepestTask.map(plan.readsBySweep) == false ? block : 0
        let graphBytes = memory.map { $0.reservedBytes + $0.workBytes + stepPixels * $0.stepBytes } ?? 0
        let perBlock =
            block * (4 * plan.usedBands.count + 32 + results + 20 * (plan.rules.auxiliaryLayers?.count ?? 0))
            + graphBytes
        // A blob of incompressible floats, its overviews, the palette plane and the next level's pixels.
        let perTask = layerCount * (task * 4 * 4 / 3 + task + task + plan.taskEdge * Grid.blockEdge)
        let pngStrip = png && !job.makesTables ? plan.grid.columns * Grid.blockEdge * 2 + (8 << 20) : 0
        // Reading a data cube needs one decoded tile and one stored chunk.
        let chunk =
            plan.cubeBands.map { ($0.chunks?.samples ?? 0) * $0.sample.bytes }.max().map {
                $0 + max($0, BandChunks.tileBytes)
            } ?? 0
        let outline = plan.outline
        let largestSourceBlock =
            (outline.scenes.flatMap { $0.mapBands { $0.file.blockMemory ?? 0 } }
            + plan.auxiliaryBands.compactMap(\.file.blockMemory)).max()
        let source = min(max(0, largestSourceBlock ?? 0), 1 << 40)
        let function = Self.functionBytes(of: job)
        worker =
            max(perBlock + (job.hasFunction ? function : perTask) + chunk + source, pngStrip) + (8 << 20)
        let sweptTasks = plan.tasks.filter(plan.readsBySweep)
        let pixels = sweptTasks.map { plan.blocks(of: $0).reduce(0) { $0 + $1.count } }.max() ?? 0
        series = memory?.wantedBytes(pixels: pixels, withSteps: !plan.sharesSteps) ?? 0
        // Workers may be rendering two task windows at once.
        steps = plan.sharesSteps ? 2 * (memory?.bytesForSteps(pixels: pixels) ?? 0) : 0
        // Four blocks of 1024 × 1024 samples of each band.
        scene = sweptTasks.isEmpty ? 0 : plan.usedBands.count * (8 << 20)
        let models = (plan.rules.models ?? [:]).values.reduce(0) { $0 + $1.signature.bytes }
        preloaded =
            models + (outline.files.contains { Location($0).isAtServer } ? ServerReads.maxBytes : 0)
        clip = 5 * (plan.rules.clip?.utf8.count ?? 0)
        loading =
            clip
            + ((plan.rules.models ?? [:]).values.map {
                max(0, min($0.loadingBytes ?? 0, 1 << 40) - $0.signature.bytes)
            }.max() ?? 0)
        let remedies: [(applies: Bool, text: String)] = [
            (
                function > worker / 2,
                "use a smaller `chunk`, give the function fewer periods or inputs, or lower `function_memory`"
            ),
            (loading > worker, loading > 2 * clip ? "use a smaller model" : "simplify the clip"),
            (source > worker / 2, "store the scenes in smaller tiles, band by band"),
            (
                pngStrip > perBlock + perTask,
                "skip the PNG of \(plan.grid.columns) columns with `png=false`, or choose a smaller area or "
                    + "a coarser `resolution`"
            ),
            (chunk > perBlock + perTask, "save the cube in smaller chunks"),
            (layerCount > 1, "choose fewer indices"),
        ]
        remedy = remedies.first(where: \.applies)?.text ?? "choose fewer bands"
    }

    /// Returns the bytes of a function's process, and of its chunk's input and result in this process.
    private static func functionBytes(of plan: MosaicPlan) -> Int {
        guard case .function(let function) = plan.computation,
            let window = plan.tasks.max(by: { $0.window.count < $1.window.count })?.window
        else { return 0 }
        // A raster has its compressed values, palette indices and overview. A table holds its planes twice.
        let results = window.count * (plan.layers.count * (plan.makesTables ? 15 : 6) + 16)
        guard !plan.readsSheets else { return results }
        let step = 4 * function.widened(window).count * function.inputPlanes / function.steps.count
        return function.memoryLimit(for: window) + Sandbox.temporaryBytes + step
            + window.count * function.steps.count + results
    }

    /// The bytes of `forWorkers` that a node needs to render or assemble the job.
    public var minimum: Int { preloaded + worker + max(0, loading - Self.minCache) }

    /// Returns the bytes that writing the files takes.
    public func assembly(threads: Int) -> Int { threads * worker + clip }

    /// Bytes that the program itself and the smallest cache leave for workers.
    public static func forWorkers(within limits: MachineLimits) -> Int {
        max(0, limits.memory - program - minCache)
    }

    /// Workers that fit in the machine's limits: as many as there are threads, or fewer.
    ///
    /// - Throws: `EngineError` when not one fits.
    public func threads(within limits: MachineLimits) throws -> Int {
        let fittingWorkers = max(0, Self.forWorkers(within: limits) - preloaded) / worker
        guard minimum <= Self.forWorkers(within: limits) else {
            throw EngineError(
                "the job needs \((Self.program + Self.minCache + minimum) >> 20) MiB "
                    + "of memory, and the limit is \(limits.memory >> 20) MiB; raise `memory`, or "
                    + "\(remedy)")
        }
        return min(limits.threads, fittingWorkers)
    }

    /// Returns the peak memory of the process, including the workers, time series and shared cache.
    public func bytes(within limits: MachineLimits, threads: Int) -> Int {
        Self.program + preloaded + threads * worker + seriesBytes(within: limits, threads: threads)
            + maxCacheBytes(within: limits, threads: threads)
    }

    /// Returns the memory that all tasks with many scenes share. One task gets its full need if possible,
    /// since several cores can work on it. With more cores, further tasks get theirs, as long as half of the
    /// memory remains for the cache.
    public func seriesBytes(within limits: MachineLimits, threads: Int) -> Int {
        guard series + steps > 0 else { return 0 }
        let spare = spare(within: limits, threads: threads)
        let cache = max(Self.minCache, min(threads * scene, spare / 4))
        let available = max(0, spare - cache - min(threads * SeriesMemory.sliceBytes, spare / 8))
        let tasks =
            steps > 0
            ? threads
            : min(threads, max(threads / 4, Self.cacheTrimThreshold / series), available / 2 / series)
        // The margin allows for pixel planes that do not fill their memory chunks completely.
        return min(available, (steps + series * max(1, tasks)) / 8 * 9 + (4 << 20))
    }

    /// Bytes for the cache of decoded blocks on a node, which has other jobs too.
    public func cacheBytes(within limits: MachineLimits, threads: Int) -> Int {
        min(max(Self.defaultCache, threads * scene), maxCacheBytes(within: limits, threads: threads))
    }

    /// Returns the cache size for a job that has the machine to itself. The larger the mosaic, the more
    /// decoded blocks must be kept for much later tasks. A quarter of the spare memory stays in reserve.
    func maxCacheBytes(within limits: MachineLimits, threads: Int) -> Int {
        let left = spare(within: limits, threads: threads) - seriesBytes(within: limits, threads: threads)
        return max(Self.minCache, left / 4 * 3)
    }

    private func spare(within limits: MachineLimits, threads: Int) -> Int {
        limits.memory - Self.program - preloaded - threads * worker
    }
}

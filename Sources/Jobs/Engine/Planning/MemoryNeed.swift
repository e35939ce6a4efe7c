public import Mosaic
import Raster

/// What a job takes of a machine's memory.
public struct MemoryNeed: Sendable {
    /// Bytes that a worker holds besides the shared cache.
    public let worker: Int
    /// Bytes beyond these with which the deepest task needs no disk; 0 without long series.
    let series: Int
    /// Bytes of the steps that the periods of a series share.
    private let steps: Int
    /// Source blocks that a thread has at work while it takes a scene for all blocks of a deep task.
    private let scene: Int
    /// Bytes of models, and of servers' files that are fetched before they are read.
    private let ahead: Int
    /// Bytes that are needed only while the models and the clip are read.
    private let loading: Int
    /// Bytes that reading the clip takes.
    let clip: Int
    /// What asks for less of it.
    private let remedy: String
    /// The program itself: its code, its libraries, and what the allocator keeps beyond what is asked for.
    /// Measured: 40 to 90 MB.
    static let program = 96 << 20
    /// Decoded source blocks that neighbours share, at least.
    static let minCache = 32 << 20
    /// Of a node's job, which is not alone.
    static let usualCache = 224 << 20
    /// Beyond it, blocks stay only while an unfinished task wants them: the memory of the others is used
    /// again, which costs less than what the system has to clear first.
    static let tidyCache = 64 << 20

    /// An upper estimate from the plan's sizes.
    public init(_ plan: MosaicPlan, png: Bool) {
        // Hundreds of outputs are mostly those of few pixels.
        let isWide = plan.indices.count > TaskDepth.manyOutputs
        let block =
            isWide
            ? plan.tasks.lazy.flatMap(plan.blocks).map(\.count).max() ?? 0
            : MosaicPlan.blockEdge * MosaicPlan.blockEdge
        let task = isWide ? plan.tasks.map(\.window.count).max() ?? 0 : plan.taskEdge * plan.taskEdge
        let deepest = plan.tasks.max { $0.scenes.count < $1.scenes.count }
        let memory = deepest.map { TaskMemory(PlanGraph(plan).graph(of: $0)) }
        // A pixel of true colour takes hardly more than one float in a blob, but three at work.
        let indices = max(plan.indices.count, plan.choices.planeCount)
        let results = max(20 * indices, memory?.resultBytes ?? 0)
        // A task of few scenes keeps its steps in the memory of its worker.
        let stepPixels = deepest.map(plan.readsBySweep) == false ? block : 0
        let own = memory.map { $0.ownBytes + $0.workBytes + stepPixels * $0.stepBytes } ?? 0
        let perBlock = block * (4 * plan.usedBands.count + 32 + results + 20 * plan.layers.count) + own
        // A blob of incompressible floats, its overviews, the palette plane and the next level's pixels.
        let perTask = indices * (task * 4 * 4 / 3 + task + task + plan.taskEdge * MosaicPlan.blockEdge)
        let strip = png && plan.fields == nil ? plan.grid.columns * MosaicPlan.blockEdge * 2 + (8 << 20) : 0
        // A tile of a cube, and a chunk of it as it is stored.
        let chunk =
            plan.cubeBands.map { ($0.chunks?.samples ?? 0) * $0.sample.bytes }.max().map {
                $0 + max($0, BandChunks.tileBytes)
            } ?? 0
        let outline = plan.outline
        let strips =
            (outline.scenes.flatMap { $0.allBands.compactMap(\.file.blockMemory) }
            + plan.layers.compactMap(\.file.blockMemory)).max()
        let source = min(max(0, strips ?? 0), 1 << 40)
        worker = max(perBlock + perTask + chunk + source, strip) + (8 << 20)
        let deep = plan.tasks.filter(plan.readsBySweep)
        let pixels = deep.map { plan.blocks(of: $0).reduce(0) { $0 + $1.count } }.max() ?? 0
        series = memory?.wantedBytes(pixels: pixels, withSteps: !plan.sharesSteps) ?? 0
        // Workers may be at two places.
        steps = plan.sharesSteps ? 2 * (memory?.roomForSteps(pixels: pixels) ?? 0) : 0
        // Four blocks of 1024 × 1024 samples of each band.
        scene = deep.isEmpty ? 0 : plan.usedBands.count * (8 << 20)
        let models = (plan.rules.models ?? [:]).values.reduce(0) { $0 + $1.signature.bytes }
        ahead =
            models + (outline.files.contains(where: ServerRange.isAtServer) ? ServerReads.maxBytes : 0)
        clip = 5 * (plan.rules.clip?.utf8.count ?? 0)
        loading =
            clip
            + ((plan.rules.models ?? [:]).values.map {
                max(0, min($0.loadingBytes ?? 0, 1 << 40) - $0.signature.bytes)
            }.max() ?? 0)
        let remedies: [(applies: Bool, text: String)] = [
            (loading > worker, loading > 2 * clip ? "use a smaller model" : "simplify the clip"),
            (source > worker / 2, "store the scenes in smaller tiles, band by band"),
            (
                strip > perBlock + perTask,
                "skip the picture of \(plan.grid.columns) columns with `png=false`, or choose a "
                    + "smaller area or a coarser `resolution`"
            ),
            (chunk > perBlock + perTask, "save the cube in smaller chunks"),
            (indices > 1, "choose fewer indices"),
        ]
        remedy = remedies.first(where: \.applies)?.text ?? "choose fewer bands"
    }

    /// The bytes of `forWorkers` that a node needs to render or assemble the job.
    public var minimum: Int { ahead + worker + max(0, loading - Self.minCache) }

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
        let fit = max(0, Self.forWorkers(within: limits) - ahead) / worker
        guard minimum <= Self.forWorkers(within: limits) else {
            throw EngineError(
                "the job needs \((Self.program + Self.minCache + minimum) >> 20) MiB "
                    + "of memory, and the limit is \(limits.memory >> 20) MiB; raise `memory`, or "
                    + "\(remedy)")
        }
        return min(limits.threads, fit)
    }

    /// Bytes that the program holds with so many workers, their series and their shared cache, at most.
    public func bytes(within limits: MachineLimits, threads: Int) -> Int {
        Self.program + ahead + threads * worker + seriesBytes(within: limits, threads: threads)
            + maxCacheBytes(within: limits, threads: threads)
    }

    /// Bytes that deep tasks borrow, all together. One gets what it wants if that can be had, since several
    /// cores can work on it. Further ones are for further cores, and leave half of the room to the cache.
    public func seriesBytes(within limits: MachineLimits, threads: Int) -> Int {
        guard series + steps > 0 else { return 0 }
        let spare = spare(within: limits, threads: threads)
        let cache = max(Self.minCache, min(threads * scene, spare / 4))
        let room = max(0, spare - cache - min(threads * SeriesMemory.sliceBytes, spare / 8))
        let tasks =
            steps > 0 ? threads : min(threads, max(threads / 4, Self.tidyCache / series), room / 2 / series)
        // Planes do not fill their chunks to the end.
        return min(room, (steps + series * max(1, tasks)) / 8 * 9 + (4 << 20))
    }

    /// Bytes for the cache of decoded blocks on a node, which has other jobs too.
    public func cacheBytes(within limits: MachineLimits, threads: Int) -> Int {
        min(max(Self.usualCache, threads * scene), maxCacheBytes(within: limits, threads: threads))
    }

    /// Bytes for the cache of decoded blocks where the job has the machine for itself: the larger a mosaic
    /// is, the more blocks wait for tasks that come much later. A quarter of what is left stays in reserve.
    func maxCacheBytes(within limits: MachineLimits, threads: Int) -> Int {
        let left = spare(within: limits, threads: threads) - seriesBytes(within: limits, threads: threads)
        return max(Self.minCache, left / 4 * 3)
    }

    private func spare(within limits: MachineLimits, threads: Int) -> Int {
        limits.memory - Self.program - ahead - threads * worker
    }
}

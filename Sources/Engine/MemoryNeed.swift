public import Mosaic
import Raster

/// What a job takes of a machine's memory.
public struct MemoryNeed: Sendable {
    /// Bytes that a worker holds besides the shared cache.
    public let worker: Int
    /// Bytes of servers' files that are fetched before they are read.
    private let ahead: Int
    /// What asks for less of it.
    private let remedy: String
    /// The program itself: its code, its libraries, and what the allocator keeps beyond what is asked for.
    /// Measured: 40 to 90 MB.
    static let program = 96 << 20
    /// Decoded source blocks that neighbours share, at least.
    static let leastCache = 32 << 20
    /// Of a node's job, which is not alone.
    static let usualCache = 224 << 20
    /// Beyond it, blocks stay only while an unfinished task wants them: the memory of the others is used
    /// again, which costs less than what the system has to clear first.
    static let tidyCache = 64 << 20

    /// An upper estimate from the plan's sizes.
    public init(_ plan: MosaicPlan, png: Bool) {
        let block = MosaicPlan.blockEdge * MosaicPlan.blockEdge
        let task = plan.taskEdge * plan.taskEdge
        let choices = plan.choices
        // A pixel of true colour takes hardly more than one float in a blob, but three at work.
        let indices = max(plan.indices.count, choices.planeCount)
        let scenes = plan.tasks.map(\.scenes.count).max() ?? 1
        let stack = plan.stackedPlanes(of: scenes) * block * 4 * choices.all.count
        let perBlock = block * (4 * plan.usedBands.count + 32 + 20 * indices) + stack
        // A blob of incompressible floats, its overviews, the palette plane and the next level's pixels.
        let perTask = indices * (task * 4 * 4 / 3 + task + task + plan.taskEdge * MosaicPlan.blockEdge)
        let strip = png && plan.fields == nil ? plan.grid.columns * MosaicPlan.blockEdge * 2 + (8 << 20) : 0
        worker = max(perBlock + perTask, strip) + (8 << 20)
        ahead = plan.files.contains(where: ServerPart.isAtServer) ? ServerReads.mostBytes : 0
        remedy =
            strip > perBlock + perTask
            ? "skip the picture of \(plan.grid.columns) columns with `png=false`, or choose a "
                + "smaller area or a coarser `resolution`"
            : indices > 1 ? "choose fewer indices" : "choose fewer bands"
    }

    /// Bytes that the program itself and the smallest cache leave for workers.
    public static func forWorkers(within limits: MachineLimits) -> Int {
        max(0, limits.memory - program - leastCache)
    }

    /// Workers that fit in the machine's limits: as many as there are threads, or fewer.
    ///
    /// - Throws: `EngineError` when not one fits.
    public func threads(within limits: MachineLimits) throws -> Int {
        let fit = max(0, Self.forWorkers(within: limits) - ahead) / worker
        guard fit >= 1 else {
            throw EngineError(
                "the job needs \((Self.program + Self.leastCache + ahead + worker) >> 20) MiB "
                    + "of memory, and the limit is \(limits.memory >> 20) MiB; raise `memory`, or "
                    + "\(remedy)")
        }
        return min(limits.threads, fit)
    }

    /// Bytes that the program holds with so many workers and their shared cache, at most.
    public func bytes(within limits: MachineLimits, threads: Int) -> Int {
        Self.program + ahead + threads * worker + mostCacheBytes(within: limits, threads: threads)
    }

    /// Bytes for the cache of decoded blocks on a node, which has other jobs too.
    public func cacheBytes(within limits: MachineLimits, threads: Int) -> Int {
        min(Self.usualCache, mostCacheBytes(within: limits, threads: threads))
    }

    /// Bytes for the cache of decoded blocks where the job has the machine for itself: the larger a mosaic
    /// is, the more blocks wait for tasks that come much later. A quarter of what is left stays in reserve.
    func mostCacheBytes(within limits: MachineLimits, threads: Int) -> Int {
        max(Self.leastCache, (limits.memory - Self.program - ahead - threads * worker) / 4 * 3)
    }
}

public import Basics

/// Estimates the memory that a task needs, and groups its blocks into batches that fit (Engine.md, Sweeps).
/// Batching does not affect the output.
public struct TaskMemory: Sendable {
    private static let blockPixels = Grid.blockEdge * Grid.blockEdge
    /// The number of time steps (periods of temporal resampling) that may be in progress before their series
    /// spill to disk.
    private static let stepsAtOnce = 4

    /// The bytes per pixel that do not depend on the number of dates.
    public let resultBytes: Int
    /// The bytes per pixel for observations.
    public let seriesBytes: Int
    /// The bytes per pixel for time steps.
    public let stepBytes: Int
    /// The bytes for time series that are reserved for every worker.
    public let reservedBytes: Int
    /// Bytes that a thread holds while it computes.
    public let workBytes: Int

    public init(_ task: TaskGraph) {
        // A sweep reads a set of scenes once. The time step with the most scenes has the largest sweep.
        let deepestStep = task.steps.max { $0.cacheKey.scenes.count < $1.cacheKey.scenes.count }
        let sweeps = task.sweeps.map(\.sweep) + [deepestStep.map(task.sweep)].compactMap(\.self)
        let outputBytes = task.graph.outputs.reduce(4 * task.graph.auxiliaryLayers.count) {
            $0 + 4 * $1.planes.count + 3
        }
        let overStepsBytes = task.overSteps.map { 4 * $0.targets.count + task.reasons.count } ?? 0
        resultBytes = sweeps.reduce(outputBytes + overStepsBytes) { $0 + $1.resultBytes }
        let areStepsShallow = deepestStep.map { !TaskDepth.isDeep($0.cacheKey.scenes) } ?? false
        seriesBytes =
            (sweeps.map(\.seriesBytes).max() ?? 0)
            * (areStepsShallow ? min(task.steps.count, Self.stepsAtOnce) : 1)
        stepBytes = task.steps.count * (4 * task.stepNodes.count + task.graph.inputs.count)
        reservedBytes =
            sweeps.flatMap(\.storedSeriesRows.values).reduce(0) { $0 + 4 * min($1, TaskDepth.shallowScenes) }
            * Self.blockPixels
        workBytes = (sweeps.map(\.subgraph) + [task.overSteps].compactMap(\.self)).map(\.bytes).max() ?? 0
    }

    /// Returns the bytes of results that a batch needs beyond a worker's reserved memory.
    public func borrowedResultBytes(pixels: Int) -> Int { max(0, pixels - Self.blockPixels) * resultBytes }

    /// Returns the bytes for time steps. Each step has separate chunks, which may be half empty.
    public func bytesForSteps(pixels: Int) -> Int { 2 * pixels * stepBytes }

    /// Returns the extra bytes that a batch needs to avoid spilling to disk.
    ///
    /// - Parameter withSteps: false where steps outlast the task, and so are counted apart.
    public func wantedBytes(pixels: Int, withSteps: Bool) -> Int {
        borrowedResultBytes(pixels: pixels) + max(0, pixels * seriesBytes - reservedBytes)
            + (withSteps ? bytesForSteps(pixels: pixels) : 0)
    }

    /// Groups blocks, so that a source block under several of them is decoded once.
    ///
    /// - Parameters:
    ///   - bytes: the memory available beyond a worker's reserve.
    ///   - diskBytes: the disk space for series that do not fit in memory.
    public func batches(of blocks: [PixelWindow], bytes: Int, diskBytes: Int) -> [[PixelWindow]] {
        var batches = [[PixelWindow]]()
        var pixels = 0
        for block in blocks {
            pixels += block.count
            if batches.isEmpty || borrowedResultBytes(pixels: pixels) > bytes
                || wantedBytes(pixels: pixels, withSteps: true) > bytes + diskBytes
            {
                batches.append([])
                pixels = block.count
            }
            batches[batches.count - 1].append(block)
        }
        return batches
    }
}

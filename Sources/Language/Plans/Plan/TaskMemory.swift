/// What a task holds of each pixel, and which of its blocks it renders together (Engine.md, Memory). None of
/// this decides a byte.
public struct TaskMemory: Sendable {
    private static let blockPixels = MosaicPlan.blockEdge * MosaicPlan.blockEdge
    /// So many steps may be at work at once before their series go to the disk.
    private static let stepsAtOnce = 4

    /// Bytes of a pixel that do not grow with the dates.
    public let resultBytes: Int
    /// Bytes of a pixel's observations.
    public let seriesBytes: Int
    /// Bytes of a pixel's steps.
    public let stepBytes: Int
    /// Bytes of series that every worker has room for.
    public let ownBytes: Int
    /// Bytes that a thread holds while it computes.
    public let workBytes: Int

    public init(_ task: TaskGraph) {
        let longest = task.steps.max { $0.name.scenes.count < $1.name.scenes.count }
        let sweeps = task.sweeps.map(\.sweep) + [longest.map(task.sweep)].compactMap(\.self)
        let outputs = task.graph.outputs.reduce(4 * task.graph.layers.count) { $0 + 4 * $1.planes.count + 3 }
        let overSteps = task.overSteps.map { 4 * $0.targets.count + task.reasons.count } ?? 0
        resultBytes = sweeps.reduce(outputs + overSteps) { $0 + $1.resultBytes }
        let isShort = longest.map { !TaskDepth.isDeep($0.name.scenes) } ?? false
        seriesBytes =
            (sweeps.map(\.seriesBytes).max() ?? 0) * (isShort ? min(task.steps.count, Self.stepsAtOnce) : 1)
        stepBytes = task.steps.count * (4 * task.stepNodes.count + task.graph.inputs.count)
        ownBytes =
            sweeps.flatMap(\.kept.values).reduce(0) { $0 + 4 * min($1, TaskDepth.shallowScenes) }
            * Self.blockPixels
        workBytes = (sweeps.map(\.stage) + [task.overSteps].compactMap(\.self)).map(\.bytes).max() ?? 0
    }

    /// Bytes of results beyond a worker's own, for so many pixels together.
    public func borrowedResultBytes(pixels: Int) -> Int { max(0, pixels - Self.blockPixels) * resultBytes }

    /// Each step has chunks of its own, which may be half empty.
    public func roomForSteps(pixels: Int) -> Int { 2 * pixels * stepBytes }

    /// Bytes beyond a worker's own with which so many pixels need no disk.
    ///
    /// - Parameter withSteps: false where steps outlast the task, and so are counted apart.
    public func wantedBytes(pixels: Int, withSteps: Bool) -> Int {
        borrowedResultBytes(pixels: pixels) + max(0, pixels * seriesBytes - ownBytes)
            + (withSteps ? roomForSteps(pixels: pixels) : 0)
    }

    /// Groups blocks, so that a source block under several of them is decoded once.
    ///
    /// - Parameters:
    ///   - bytes: of memory beyond a worker's own.
    ///   - diskBytes: for the series that do not fit there.
    public func batches(of blocks: [PixelWindow], bytes: Int, diskBytes: Int) -> [[PixelWindow]] {
        var (batches, pixels) = ([[PixelWindow]](), 0)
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

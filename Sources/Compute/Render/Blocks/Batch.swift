import Basics
import CKernels
import Formats
import Plans
import Platform
import Requests
import Synchronization
import Threads

/// A group of a task's output blocks that are rendered together. It holds the state that all sweeps (passes
/// over the scenes) share, and evaluates subgraphs of the computation graph for these blocks.
final class Batch: Sendable {
    /// One input plane of a subgraph, such as one date of a time series.
    enum Row: Sendable {
        case whole(PooledPlane<Float>)
        case packed(SeriesStore.Plane)
    }

    struct Totals {
        var reads = SourceReads()
        /// The number of scenes read, summed over the blocks.
        var scenes = 0
        /// The errors that invalidate every pixel of the batch.
        var faults: [RasterError] = []
    }

    /// The approximate number of operations in a thread's unit of work, which takes a few milliseconds.
    private static let costPerSlice = 1 << 26

    let blocks: [PixelWindow]
    /// The rows to compute, if only a part of a single block is needed.
    let rows: Range<Int>?
    /// For each block, the pixels to compute if only a few are needed, or nil for all.
    let sparse: [SparsePixels?]
    let task: MosaicTask
    /// The windows that no longer need a scene once this batch has read it.
    let finishedWindows: [PixelWindow]
    let memory: TaskMemory
    let context: RenderContext
    let pool: BufferPool
    /// For each block, the auxiliary rasters that formulas refer to by name.
    let auxiliaryLayers: [Result<[String: PooledPlane<Float>], RasterError>]
    /// The trained models. If they cannot be loaded, this is empty and `totals` has the error.
    let models: ModelEvaluators
    private let state = Mutex(Totals())

    init(
        _ blocks: [PixelWindow], rows: Range<Int>?, sparse: [SparsePixels?], of task: MosaicTask,
        finishedWindows: [PixelWindow], auxiliaryLayers names: [String],
        _ memory: TaskMemory, _ context: RenderContext, pool: BufferPool
    ) {
        self.blocks = blocks
        self.rows = rows
        self.sparse = sparse
        self.task = task
        self.finishedWindows = finishedWindows
        self.memory = memory
        self.context = context
        self.pool = pool
        let loaded = Result { try context.models() }
        models = (try? loaded.get()) ?? [:]
        auxiliaryLayers = blocks.map { block in
            guard !names.isEmpty else { return .success([:]) }
            return Result {
                try context.withObserver { observer in
                    try observer.auxiliaryLayers.values(in: block, month: context.plan.layerMonth(of: task))
                        .filter { names.contains($0.key) }.mapValues {
                            values in
                            let plane = PooledPlane<Float>(count: block.count, from: pool)
                            plane.values.update(from: values, count: block.count)
                            return plane
                        }
                }
            }.mapError { RasterError($0) }
        }
        if case .failure(let error) = loaded { fail(error) }
    }

    var totals: Totals { state.withLock { $0 } }

    func count(_ reads: SourceReads, scenes: Int) {
        state.withLock { totals in
            totals.reads.add(reads)
            totals.scenes += scenes
        }
    }

    /// Marks all pixels of the batch as failed.
    func fail(_ error: any Error) {
        let fault = RasterError(error)
        state.withLock { if !$0.faults.contains(fault) { $0.faults.append(fault) } }
    }

    /// Returns the pixels of a block to compute. The range starts at a multiple of `ARB_GROUP`.
    func pixels(of block: Int) -> Range<Int> {
        let rows = rows ?? 0..<blocks[block].height
        let width = blocks[block].width
        return rows.lowerBound * width / Int(ARB_GROUP) * Int(ARB_GROUP)..<rows.upperBound * width
    }

    /// Returns nil if the layer could not be read; `auxiliaryLayers` has the reason.
    func auxiliaryLayer(_ name: String?, of block: Int) -> PooledPlane<Float>? {
        name.flatMap { try? auxiliaryLayers[block].get()[$0] }
    }

    /// Creates a series store with `pixelBytes` for each pixel.
    func store(pixelBytes: Int, ownBytes: Int) -> SeriesStore {
        let resources = context.resources
        let pixelCount = blocks.indices.reduce(0) { $0 + (pixels(of: $1).count + 63) / 64 * 64 }
        return SeriesStore(
            bytes: pixelCount * pixelBytes, ownBytes: ownBytes,
            limit: resources.seriesBytes - memory.borrowedResultBytes(pixels: pixelCount), resources.series,
            resources.spill)
    }

    /// Computes a subgraph for all blocks, on this core and on spare ones.
    ///
    /// - Parameter given: the rows of a source in a block.
    /// - Returns: for each block the planes of the subgraph's targets; nil when it was cancelled.
    func compute(
        _ subgraph: Subgraph, while shouldContinue: () -> Bool, given: (_ block: Int, _ node: Int) -> [Row?]
    ) -> [[Int: PooledPlane<Float>]]? {
        guard !subgraph.targets.isEmpty else { return blocks.map { _ in [:] } }
        let sources = blocks.indices.map { block in
            subgraph.sources.map {
                $0.auxiliaryLayer == nil
                    ? given(block, $0.node) : [auxiliaryLayer($0.auxiliaryLayer, of: block).map(Row.whole)]
            }
        }
        let planes = blocks.map { block in
            subgraph.targets.map { _ in
                PooledPlane<Float>(count: block.count, of: rows == nil ? nil : .nan, from: pool)
            }
        }
        let bytes = 4 * subgraph.sources.reduce(1) { $0 + $1.rows }
        let slicePixels = max(
            64, min(Self.costPerSlice / max(1, subgraph.cost), SeriesMemory.sliceBytes / bytes) / 64 * 64)
        let slices = blocks.indices.flatMap { block in
            let range = pixels(of: block)
            return stride(from: range.lowerBound, to: range.upperBound, by: slicePixels).map {
                (block, $0..<min($0 + slicePixels, range.upperBound))
            }
        }
        let compute = { @Sendable [self] (number: Int) in
            let (block, pixels) = slices[number]
            do {
                try context.withObserver { observer in
                    let rows = try values(of: sources[block], pixels, observer.scratch)
                    subgraph.compute(pixels, from: rows, into: planes[block].map(\.values), models: models)
                }
            } catch { fail(error) }
        }
        guard context.resources.cores.parallelFor(slices.count, while: { _ in shouldContinue() }, compute)
        else {
            return nil
        }
        return planes.map { Dictionary(uniqueKeysWithValues: zip(subgraph.targets, $0)) }
    }

    private func values(of sources: [[Row?]], _ pixels: Range<Int>, _ scratch: Scratch) throws
        -> [[RowValues]]
    {
        let spilled = sources.joined().count {
            if case .packed(let plane) = $0 { plane.isOnDisk } else { false }
        }
        var buffer = scratch.floats(.spilled, atLeast: spilled * (pixels.count + Int(ARB_GROUP)))
        return try sources.map { rows in
            try rows.map { row in
                switch row {
                case nil: RowValues(nil)
                case .whole(let plane): RowValues(plane.values)
                case .packed(let plane):
                    try plane.row(pixels, from: context.resources.spill, through: &buffer)
                }
            }
        }
    }
}

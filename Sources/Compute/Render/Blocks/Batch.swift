import CKernels
import Mosaic
import Synchronization
import Threads

/// Blocks of a task that are rendered together, and what their sweeps have in common.
final class Batch: Sendable {
    /// A row of a stage's source.
    enum Row: Sendable {
        case whole(PooledPlane<Float>)
        case packed(SeriesStore.Plane)
    }

    struct Totals {
        var reads = SourceReads()
        /// Scenes that were looked at, for each block anew.
        var scenes = 0
        /// Why no pixel of the batch can be trusted.
        var faults: [RasterError] = []
    }

    /// Steps of arithmetic that a thread takes in one go, about: a few milliseconds.
    private static let costAtOnce = 1 << 26

    let blocks: [PixelWindow]
    /// Of a single block, where only these are wanted.
    let rows: Range<Int>?
    let task: MosaicTask
    /// Windows that want no more of a scene once these blocks have it.
    let served: [PixelWindow]
    let memory: TaskMemory
    let context: RenderContext
    let pool: BufferPool
    /// For each block, the layers that formulas name.
    let layers: [Result<[String: PooledPlane<Float>], RasterError>]
    /// Empty where they could not be read; `totals` has the reason.
    let models: ModelEvaluators
    private let state = Mutex(Totals())

    init(
        _ blocks: [PixelWindow], rows: Range<Int>?, of task: MosaicTask, served: [PixelWindow],
        layers names: [String],
        _ memory: TaskMemory, _ context: RenderContext, pool: BufferPool
    ) {
        (self.blocks, self.rows) = (blocks, rows)
        (self.task, self.served) = (task, served)
        (self.memory, self.context) = (memory, context)
        self.pool = pool
        let loaded = Result { try context.models() }
        models = (try? loaded.get()) ?? [:]
        layers = blocks.map { block in
            guard !names.isEmpty else { return .success([:]) }
            return Result {
                try context.withObserver { observer in
                    try observer.layers.values(in: block).filter { names.contains($0.key) }.mapValues {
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

    /// Gives up all pixels of the batch.
    func fail(_ error: any Error) {
        let fault = RasterError(error)
        state.withLock { if !$0.faults.contains(fault) { $0.faults.append(fault) } }
    }

    /// The pixels of a block that are computed; they begin with a group.
    func pixels(of block: Int) -> Range<Int> {
        let (rows, width) = (rows ?? 0..<blocks[block].height, blocks[block].width)
        return rows.lowerBound * width / Int(ARB_GROUP) * Int(ARB_GROUP)..<rows.upperBound * width
    }

    /// nil where the layer could not be read; `layers` has the reason.
    func layer(_ name: String?, of block: Int) -> PooledPlane<Float>? {
        name.flatMap { try? layers[block].get()[$0] }
    }

    /// A store for so many bytes of each pixel.
    func store(pixelBytes: Int, ownBytes: Int) -> SeriesStore {
        let (resources, all) = (
            context.resources, blocks.indices.reduce(0) { $0 + (pixels(of: $1).count + 63) / 64 * 64 }
        )
        return SeriesStore(
            bytes: all * pixelBytes, ownBytes: ownBytes,
            limit: resources.seriesBytes - memory.borrowedResultBytes(pixels: all), resources.series,
            resources.spill)
    }

    /// Computes a stage for all blocks, on this core and on spare ones.
    ///
    /// - Parameter given: the rows of a source in a block.
    /// - Returns: for each block the planes of the stage's targets; nil when it was cancelled.
    func compute(_ stage: GraphStage, while goesOn: () -> Bool, given: (_ block: Int, _ node: Int) -> [Row?])
        -> [[Int: PooledPlane<Float>]]?
    {
        guard !stage.targets.isEmpty else { return blocks.map { _ in [:] } }
        let sources = blocks.indices.map { block in
            stage.sources.map {
                $0.layer == nil ? given(block, $0.node) : [layer($0.layer, of: block).map(Row.whole)]
            }
        }
        let planes = blocks.map { block in
            stage.targets.map { _ in
                PooledPlane<Float>(count: block.count, of: rows == nil ? nil : .nan, from: pool)
            }
        }
        let bytes = 4 * stage.sources.reduce(1) { $0 + $1.rows }
        let size = max(
            64, min(Self.costAtOnce / max(1, stage.cost), SeriesMemory.sliceBytes / bytes) / 64 * 64)
        let slices = blocks.indices.flatMap { block in
            let own = pixels(of: block)
            return stride(from: own.lowerBound, to: own.upperBound, by: size).map {
                (block, $0..<min($0 + size, own.upperBound))
            }
        }
        let compute = { @Sendable [self] (number: Int) in
            let (block, pixels) = slices[number]
            do {
                try context.withObserver { observer in
                    let rows = try values(of: sources[block], pixels, observer.scratch)
                    stage.compute(pixels, from: rows, into: planes[block].map(\.values), models: models)
                }
            } catch { fail(error) }
        }
        guard context.resources.cores.share(slices.count, while: { _ in goesOn() }, compute) else {
            return nil
        }
        return planes.map { Dictionary(uniqueKeysWithValues: zip(stage.targets, $0)) }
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

import Mosaic

/// One output of a task on its way into the blob.
protocol TaskLayer: AnyObject {
    var layer: Blob.Layer { get }

    /// Takes the block at `part` of the task; blocks come row by row.
    func add(_ plane: FinishedPlane, at part: PixelWindow, _ planes: PlaneCoder, to sink: ByteSink)

    /// The row of blocks is complete: `height` rows of pixels.
    func closeRow(height: Int, to sink: ByteSink)

    /// All blocks are in: makes the levels that the task holds whole, and the remnant.
    func finish(to sink: ByteSink)
}

/// Takes finished blocks row by row and keeps only what the levels above need.
final class LayerBuilder<Coder: LayerCoder>: TaskLayer {
    private(set) var layer = Blob.Layer()
    private let index: SpectralIndex
    private let coder: Coder
    private let columns: Int
    private let rows: Int
    private let levelCount: Int
    /// The level above full resolution, while it is filled.
    private var above: Plane
    /// The picture of the row of blocks at hand.
    private let palette: UnsafeMutablePointer<UInt8>
    private var paletteIsEmpty = true
    private let memory: BufferPool

    /// Pixels, row by row.
    private final class Plane {
        let columns: Int
        let rows: Int
        let pixels: UnsafeMutablePointer<Coder.Pixel>
        private let memory: BufferPool

        init(columns: Int, rows: Int, memory: BufferPool) {
            (self.columns, self.rows, self.memory) = (columns, rows, memory)
            pixels = memory.plane(count: columns * rows)
            pixels.initialize(repeating: .missing, count: columns * rows)
        }

        deinit { memory.give(pixels, count: columns * rows) }
    }

    /// - Parameter coder: the worker's, for all tasks.
    init(
        index: SpectralIndex, coder: Coder, columns: Int, rows: Int, taskEdge: Int, memory: BufferPool
    ) {
        (self.memory, self.index, self.coder) = (memory, index, coder)
        (self.columns, self.rows) = (columns, rows)
        levelCount = Blob.levelCount(taskEdge: taskEdge)
        above = Plane(columns: (columns + 1) / 2, rows: (rows + 1) / 2, memory: memory)
        palette = memory.plane(count: columns * MosaicPlan.blockEdge * Coder.pictureBytes)
        layer.levels = [[Blob.Part]](repeating: [], count: levelCount)
    }

    deinit { memory.give(palette, count: columns * MosaicPlan.blockEdge * Coder.pictureBytes) }

    func add(_ plane: FinishedPlane, at part: PixelWindow, _ planes: PlaneCoder, to sink: ByteSink) {
        let (width, height) = (part.width, part.height)
        let pixels = coder.pixels(of: plane, index)
        layer.levels[0].append(encode(pixels, stride: width, width, height, to: sink))
        layer.statistics.append(coder.statistics(pixels, columns: width, rows: height))
        layer.reasons.append(planes.encode(plane.reasons, count: part.count, to: sink))
        if let scenes = plane.scenes {
            layer.scenes.append(planes.encode(scenes, count: part.count, to: sink))
        }
        planes.count(plane.reasons, count: part.count, into: &layer.counts)
        layer.counts[.outside] -= plane.cutCount
        if layer.levels[0][layer.levels[0].count - 1].length > 0 { paletteIsEmpty = false }
        coder.draw(
            pixels, columns: width, rows: height, index, into: palette + part.x * Coder.pictureBytes,
            rowBytes: columns * Coder.pictureBytes)
        Coder.Pixel.halve(
            pixels, isDiscrete: index.isDiscrete, stride: width, columns: width, rows: height,
            into: above.pixels + part.y / 2 * above.columns + part.x / 2, stride: above.columns)
    }

    func closeRow(height: Int, to sink: ByteSink) {
        if paletteIsEmpty {
            layer.palette.append(.none)
        } else {
            let bytes = UnsafeRawBufferPointer(start: palette, count: columns * height * Coder.pictureBytes)
            layer.palette.append(Blob.Part(offset: sink.count, length: bytes.count))
            sink.append(bytes)
        }
        paletteIsEmpty = true
    }

    func finish(to sink: ByteSink) {
        let edge = MosaicPlan.blockEdge
        for level in 1..<max(1, levelCount) {
            for y in stride(from: 0, to: above.rows, by: edge) {
                for x in stride(from: 0, to: above.columns, by: edge) {
                    let start = above.pixels + y * above.columns + x
                    let width = min(edge, above.columns - x)
                    let height = min(edge, above.rows - y)
                    layer.levels[level].append(
                        encode(start, stride: above.columns, width, height, to: sink))
                }
            }
            let next = Plane(
                columns: (above.columns + 1) / 2, rows: (above.rows + 1) / 2, memory: memory)
            Coder.Pixel.halve(
                above.pixels, isDiscrete: index.isDiscrete, stride: above.columns, columns: above.columns,
                rows: above.rows,
                into: next.pixels, stride: next.columns)
            above = next
        }
        let count = above.columns * above.rows
        guard !Coder.Pixel.areMissing(above.pixels, count: count) else { return }
        let bytes = UnsafeRawBufferPointer(
            start: above.pixels, count: count * MemoryLayout<Coder.Pixel>.stride)
        layer.remnant = Blob.Part(offset: sink.count, length: bytes.count)
        sink.append(bytes)
    }

    private func encode(
        _ pixels: UnsafePointer<Coder.Pixel>, stride: Int, _ columns: Int, _ rows: Int, to sink: ByteSink
    ) -> Blob.Part {
        let offset = sink.count
        guard let length = coder.encode(pixels, stride: stride, columns: columns, rows: rows, into: sink)
        else {
            return .none
        }
        return Blob.Part(offset: offset, length: length)
    }
}

import Basics
import Platform
import Requests
import Writers

/// Encodes one output of a task into the task's blob (its stored result), with overviews and statistics.
protocol TaskLayer: AnyObject {
    var encoded: Blob.Layer { get }

    /// Takes the block at `part` of the task; blocks come row by row.
    func add(_ plane: FinishedPlane, at part: PixelWindow, _ planes: PlaneCoder, to sink: ByteSink)

    /// Finishes a row of blocks that is `height` pixels high.
    func closeRow(height: Int, to sink: ByteSink)

    /// Writes the overview levels that fill whole blocks, and the raw pixels from which coarser ones are
    /// built.
    func finish(to sink: ByteSink)
}

/// Encodes finished blocks row by row, and keeps only the pixels that the overviews need.
final class LayerBuilder<Coder: LayerCoder>: TaskLayer {
    private(set) var encoded = Blob.Layer()
    private let layer: OutputLayer
    private let coder: Coder
    private let columns: Int
    private let rows: Int
    private let levelCount: Int
    /// The overview level that is being built.
    private var overview: Plane
    /// The PNG pixels of the current row of blocks.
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
            self.columns = columns
            self.rows = rows
            self.memory = memory
            pixels = memory.plane(count: columns * rows)
            pixels.initialize(repeating: .missing, count: columns * rows)
        }

        deinit { memory.recycle(pixels, count: columns * rows) }
    }

    /// - Parameter coder: the worker's encoder, which all its tasks share.
    init(
        layer: OutputLayer, coder: Coder, columns: Int, rows: Int, taskEdge: Int, memory: BufferPool
    ) {
        self.memory = memory
        self.layer = layer
        self.coder = coder
        self.columns = columns
        self.rows = rows
        levelCount = Blob.levelCount(taskEdge: taskEdge)
        overview = Plane(columns: (columns + 1) / 2, rows: (rows + 1) / 2, memory: memory)
        palette = memory.plane(count: columns * Grid.blockEdge * Coder.imagePixelBytes)
        encoded.levels = [[Blob.Part]](repeating: [], count: levelCount)
    }

    deinit { memory.recycle(palette, count: columns * Grid.blockEdge * Coder.imagePixelBytes) }

    func add(_ plane: FinishedPlane, at part: PixelWindow, _ planes: PlaneCoder, to sink: ByteSink) {
        let (width, height) = (part.width, part.height)
        let pixels = coder.pixels(of: plane, layer)
        encoded.levels[0].append(encode(pixels, stride: width, width, height, to: sink))
        encoded.statistics.append(coder.statistics(pixels, columns: width, rows: height))
        let validBefore = encoded.counts[.valid]
        planes.count(plane.reasons, count: part.count, into: &encoded.counts)
        // The counts keep the values that an integer type cannot hold as valid, so that assembly finds their
        // number from the statistics.
        if layer.storage != nil, encoded.statistics.last?.count != encoded.counts[.valid] - validBefore {
            let reasons = (0..<part.count).map {
                plane.reasons[$0] == Reason.valid.rawValue && Coder.Pixel.areMissing(pixels + $0, count: 1)
                    ? Reason.undefined.rawValue : plane.reasons[$0]
            }
            encoded.reasons.append(planes.encode(reasons, count: part.count, to: sink))
        } else {
            encoded.reasons.append(planes.encode(plane.reasons, count: part.count, to: sink))
        }
        if let scenes = plane.scenes {
            encoded.scenes.append(planes.encode(scenes, count: part.count, to: sink))
        }
        encoded.counts[.outside] -= plane.clippedCount
        if encoded.levels[0][encoded.levels[0].count - 1].length > 0 { paletteIsEmpty = false }
        coder.draw(
            pixels, columns: width, rows: height, layer, into: palette + part.x * Coder.imagePixelBytes,
            rowBytes: columns * Coder.imagePixelBytes)
        Coder.Pixel.halve(
            pixels, isDiscrete: layer.isDiscrete, stride: width, columns: width, rows: height,
            into: overview.pixels + part.y / 2 * overview.columns + part.x / 2, stride: overview.columns)
    }

    func closeRow(height: Int, to sink: ByteSink) {
        if paletteIsEmpty {
            encoded.palette.append(.none)
        } else {
            let bytes = UnsafeRawBufferPointer(
                start: palette, count: columns * height * Coder.imagePixelBytes)
            encoded.palette.append(Blob.Part(offset: sink.count, length: bytes.count))
            sink.append(bytes)
        }
        paletteIsEmpty = true
    }

    func finish(to sink: ByteSink) {
        let edge = Grid.blockEdge
        for level in 1..<max(1, levelCount) {
            for y in stride(from: 0, to: overview.rows, by: edge) {
                for x in stride(from: 0, to: overview.columns, by: edge) {
                    let start = overview.pixels + y * overview.columns + x
                    let width = min(edge, overview.columns - x)
                    let height = min(edge, overview.rows - y)
                    encoded.levels[level].append(
                        encode(start, stride: overview.columns, width, height, to: sink))
                }
            }
            let next = Plane(
                columns: (overview.columns + 1) / 2, rows: (overview.rows + 1) / 2, memory: memory)
            Coder.Pixel.halve(
                overview.pixels, isDiscrete: layer.isDiscrete, stride: overview.columns,
                columns: overview.columns,
                rows: overview.rows,
                into: next.pixels, stride: next.columns)
            overview = next
        }
        let count = overview.columns * overview.rows
        guard !Coder.Pixel.areMissing(overview.pixels, count: count) else { return }
        let bytes = UnsafeRawBufferPointer(
            start: overview.pixels, count: count * MemoryLayout<Coder.Pixel>.stride)
        encoded.remnant = Blob.Part(offset: sink.count, length: bytes.count)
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

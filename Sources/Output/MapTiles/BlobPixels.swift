public import Basics
import Foundation
public import Plans
import Platform
import Requests
import Writers

/// Reads an unfinished mosaic from its task results (blobs). Unfinished tasks read as nodata, and coarse
/// overviews are sampled from each blob's downsampled copy. It is not thread-safe.
public final class BlobPixels: MosaicPixels {
    /// Gives access to a blob, on this node or another.
    public struct BlobAccess {
        let length: Int
        let read: (_ offset: Int, _ target: UnsafeMutableRawBufferPointer) throws -> Void

        /// A blob of `length` bytes, from which `read` fills a buffer.
        public init(
            length: Int, read: @escaping (_ offset: Int, UnsafeMutableRawBufferPointer) throws -> Void
        ) {
            self.length = length
            self.read = read
        }

        /// A blob of `length` bytes at `offset` of a file. Returns nil if the store has removed the file.
        public init?(path: String, offset: Int, length: Int) {
            guard let file = FileHandle(forReadingAtPath: path) else { return nil }
            self.init(length: length) { start, target in
                guard
                    pread(file.fileDescriptor, target.baseAddress, target.count, off_t(offset + start))
                        == target.count
                else {
                    throw RasterError(
                        "the cached result \(path) is damaged; it will be computed again when needed")
                }
            }
        }
    }

    public let grid: Grid
    public let deepestLevel: Int
    private let plan: MosaicPlan
    private let index: Int
    private let locate: (Int) -> BlobAccess?
    private let levelCount: Int
    private let cells: [Int: Int]
    private let cellColumns: Int
    private let coder: FloatBlockCoder
    private lazy var colourCoder = ColourBlockCoder()
    private let isTrueColour, isStretched: Bool
    private let block = UnsafeMutablePointer<Float>.allocate(
        capacity: FloatBlockCoder.side * FloatBlockCoder.side)
    private let bytes = ByteSink()

    /// - Parameters:
    ///   - index: the output's position in the plan.
    ///   - locate: finds a task's blob; nil while there is none.
    public init(plan: MosaicPlan, index: Int, locate: @escaping (Int) -> BlobAccess?) {
        self.plan = plan
        self.index = index
        self.locate = locate
        grid = plan.grid
        coder = FloatBlockCoder(storage: plan.layers[index].storage)
        isTrueColour = plan.layers[index].isTrueColour
        isStretched = plan.layers[index].isStretched == true
        levelCount = Blob.levelCount(taskEdge: plan.taskEdge)
        let edge = plan.taskEdge
        let columns = (plan.grid.columns + edge - 1) / edge
        cellColumns = columns
        cells = Dictionary(
            uniqueKeysWithValues: plan.tasks.map {
                ($0.window.y / edge * columns + $0.window.x / edge, $0.number)
            })
        var deepest = levelCount
        while max(grid.columns, grid.rows) >> deepest > 512 { deepest += 1 }
        deepestLevel = deepest
    }

    deinit { block.deallocate() }

    /// Fills `target` with a window of a level, with NaN for nodata.
    public func read(_ window: PixelWindow, level: Int, into target: UnsafeMutablePointer<Float>) throws {
        target.update(repeating: .nan, count: window.count)
        let edge = plan.taskEdge >> level
        guard edge >= 1, !window.isEmpty else { return }
        for row in window.y / edge...(window.endY - 1) / edge {
            for column in window.x / edge...(window.endX - 1) / edge {
                guard column < cellColumns, let task = cells[row * cellColumns + column],
                    let reader = locate(task)
                else { continue }
                let origin = (x: column * edge, y: row * edge)
                try read(reader, origin, window, level, into: target)
            }
        }
    }

    private func read(
        _ reader: BlobAccess, _ origin: (x: Int, y: Int), _ window: PixelWindow, _ level: Int,
        into target: UnsafeMutablePointer<Float>
    ) throws {
        let blob = try directory(reader)
        guard blob.layers.indices.contains(index) else { return }
        let layer = blob.layers[index]
        guard level < levelCount else {
            return try readRemnant(reader, blob, layer, origin, window, level, into: target)
        }
        let size = Blob.level(level, columns: blob.columns, rows: blob.rows)
        let side = FloatBlockCoder.side
        for (number, part) in layer.levels[level].enumerated() where part.length > 0 {
            let x = number % size.blocksAcross * side
            let y = number / size.blocksAcross * side
            let stored = PixelWindow(
                x: origin.x + x, y: origin.y + y, width: min(side, size.columns - x),
                height: min(side, size.rows - y))
            let common = stored.intersection(window)
            guard !common.isEmpty else { continue }
            try load(part, reader)
            try decodeBlock()
            for line in common.y..<common.endY {
                (target + (line - window.y) * window.width + common.x - window.x).update(
                    from: block + (line - stored.y) * side + common.x - stored.x, count: common.width)
            }
        }
    }

    /// Decodes the loaded bytes into `block`.
    private func decodeBlock() throws {
        guard isTrueColour else { return try coder.decode(bytes.bytes, into: block) }
        let pixels = colourCoder.block.baseAddress!
        try colourCoder.decode(bytes.bytes, into: pixels)
        for pixel in colourCoder.block.indices {
            block[pixel] = ColourImage.packed(pixels[pixel], isStretched: isStretched)
        }
    }

    private func readRemnant(
        _ reader: BlobAccess, _ blob: Blob, _ layer: Blob.Layer, _ origin: (x: Int, y: Int),
        _ window: PixelWindow, _ level: Int, into target: UnsafeMutablePointer<Float>
    ) throws {
        let size = Blob.level(levelCount, columns: blob.columns, rows: blob.rows)
        let pixelBytes = isTrueColour ? MemoryLayout<ColourPixel>.stride : 4
        guard layer.remnant.length == size.columns * size.rows * pixelBytes else { return }
        try load(layer.remnant, reader)
        let shift = level - levelCount
        let stored = PixelWindow(
            x: origin.x, y: origin.y, width: (size.columns + (1 << shift) - 1) >> shift,
            height: (size.rows + (1 << shift) - 1) >> shift)
        let common = stored.intersection(window)
        guard !common.isEmpty else { return }
        let source = bytes.bytes.baseAddress!
        let pixels = source.assumingMemoryBound(to: Float.self)
        let colours = source.assumingMemoryBound(to: ColourPixel.self)
        for line in common.y..<common.endY {
            let row = min(size.rows - 1, (line - stored.y) << shift)
            for column in common.x..<common.endX {
                let from = min(size.columns - 1, (column - stored.x) << shift)
                target[(line - window.y) * window.width + column - window.x] =
                    isTrueColour
                    ? ColourImage.packed(colours[row * size.columns + from], isStretched: isStretched)
                    : pixels[row * size.columns + from]
            }
        }
    }

    private func directory(_ reader: BlobAccess) throws -> Blob {
        let maxBytes = Blob.maxDirectoryBytes(of: plan)
        try load(Blob.Part(offset: 0, length: min(maxBytes, reader.length)), reader)
        return try Blob(parsing: bytes.bytes, byteCount: reader.length)
    }

    private func load(_ part: Blob.Part, _ reader: BlobAccess) throws {
        try bytes.fill(part.length) { try reader.read(part.offset, $0) }
    }
}

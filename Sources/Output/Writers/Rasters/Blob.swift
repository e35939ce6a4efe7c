import Basics
import Foundation
public import Plans
public import Requests

/// The binary format of a task's result, which depends only on the task's description. For each output it
/// holds the compressed COG blocks that lie within the task, PNG palette indices, the reasons for missing
/// pixels, block statistics, and a downsampled copy (the remnant) from which the coarser overviews are built
/// (Outputs.md).
///
/// Layout, little endian: magic, sizes, one directory for each index, then the parts that directories point
/// at, each in the order of the directory. All offsets count from the blob's first byte.
public struct Blob: Hashable, Sendable {
    /// A byte range within the blob. It is empty if its content is omitted.
    public struct Part: Hashable, Sendable {
        public var offset: Int
        public var length: Int

        package init(offset: Int, length: Int) {
            self.offset = offset
            self.length = length
        }

        public static let none = Part(offset: 0, length: 0)
    }

    /// One integer per pixel of a block, either compressed or constant.
    public enum Plane: Hashable, Sendable {
        case constant(UInt16)
        case compressed(Part)
    }

    /// The directory of one output.
    public struct Layer: Hashable, Sendable {
        /// `levels[n]` holds the framed blocks of overview n (0 is full resolution), row by row; `none` where
        /// a block has no valid pixel.
        public var levels: [[Part]] = []
        /// The uncompressed palette indices of each row of blocks (rows × task width bytes), or `none` if all
        /// are 0.
        public var palette: [Part] = []
        /// The `Reason` why each pixel is valid or missing, as one plane per block.
        public var reasons: [Plane] = []
        /// Scene number of each pixel, one plane a block; empty unless the job asked for provenance.
        public var scenes: [Plane] = []
        /// The statistics of each block.
        public var statistics: [PixelStatistics] = []
        /// The task's pixel counts by reason, excluding pixels outside the clip.
        public var counts = ReasonCounts()
        /// The Float32 pixels, row by row, of the first overview whose blocks span several tasks, or `none`
        /// if all are NaN.
        public var remnant = Part.none

        package init() {}
    }

    /// Size of the task in pixels.
    public var columns: Int
    public var rows: Int
    /// Side of a full task: 512 · 2ⁿ; the blob holds levels 0 to n.
    public var taskEdge: Int
    public var layers: [Layer]
    /// The `FieldRecord`s of each output. Only zonal statistics have them, in place of layers.
    public var fields: [Part] = []

    package init(columns: Int, rows: Int, taskEdge: Int, layers: [Layer], fields: [Part] = []) {
        self.columns = columns
        self.rows = rows
        self.taskEdge = taskEdge
        self.layers = layers
        self.fields = fields
    }

    static let magic = Array("ARBLOB1\n".utf8)

    /// Returns the number of levels, including full resolution, whose blocks lie within one task.
    public static func levelCount(taskEdge: Int) -> Int {
        var edge = taskEdge
        var count = 1
        while edge > Grid.blockEdge { (edge, count) = (edge / 2, count + 1) }
        return count
    }

    /// Columns and rows of a level, and its blocks.
    public static func level(_ number: Int, columns: Int, rows: Int) -> CogLayout.Level {
        var (width, height) = (columns, rows)
        for _ in 0..<number { (width, height) = ((width + 1) / 2, (height + 1) / 2) }
        return CogLayout.Level(columns: width, rows: height)
    }
}

extension Blob {
    /// Whether the blob has the shape of a task's result.
    public func fits(_ task: MosaicTask, of plan: MosaicPlan) -> Bool {
        guard !plan.makesTables else {
            return columns == task.window.width && rows == task.window.height
                && fields.count == plan.layers.count
        }
        return columns == task.window.width && rows == task.window.height && taskEdge == plan.taskEdge
            && layers.count == plan.layers.count
            && layers.allSatisfy { layer in
                layer.scenes.isEmpty != plan.rules.provenance
                    && (plan.rules.clip != nil || layer.counts.total == columns * rows)
            }
    }

    /// Returns the size of the header and directories, which is known before the parts are written. A count
    /// takes 8 bytes, a `Part` 12, a `Plane` 16 and a block's statistics 32. The header has five 4-byte
    /// sizes.
    package static func directoryBytes(
        layerCount: Int, columns: Int, rows: Int, taskEdge: Int, provenance: Bool
    )
        -> Int
    {
        let blocks = level(0, columns: columns, rows: rows)
        var layer = ReasonCounts().counts.count * 8 + 12
        for number in 0..<levelCount(taskEdge: taskEdge) {
            layer += level(number, columns: columns, rows: rows).blockCount * 12
        }
        layer += blocks.blocksDown * 12 + blocks.blockCount * (16 + 32 + (provenance ? 16 : 0))
        return magic.count + 5 * 4 + layerCount * layer
    }

    /// Returns the size of the header and directories of a plan's largest task.
    public static func maxDirectoryBytes(of plan: MosaicPlan) -> Int {
        directoryBytes(
            layerCount: plan.layers.count, columns: plan.taskEdge, rows: plan.taskEdge,
            taskEdge: plan.taskEdge, provenance: plan.rules.provenance)
    }

    static let fieldMagic = Array("ARFIELD\n".utf8)

    /// Returns the size of the header and directory that precede the field records.
    package static func fieldDirectoryBytes(layerCount: Int) -> Int {
        fieldMagic.count + 5 * 4 + layerCount * 12
    }

    /// Header and directories as bytes.
    package var directory: [UInt8] {
        var out = fields.isEmpty ? Self.magic : Self.fieldMagic
        let provenance = layers.contains { !$0.scenes.isEmpty }
        for value in [max(layers.count, fields.count), columns, rows, taskEdge, provenance ? 1 : 0] {
            out.append(UInt32(value))
        }
        for part in fields { out.append(part) }
        for layer in layers {
            for count in layer.counts.counts { out.append(UInt64(count)) }
            out.append(layer.remnant)
            for level in layer.levels { for part in level { out.append(part) } }
            for part in layer.palette { out.append(part) }
            for plane in layer.reasons { out.append(plane) }
            for plane in layer.scenes { out.append(plane) }
            for block in layer.statistics {
                out.append(UInt64(block.count))
                out.append(block.minimum.bitPattern)
                out.append(block.maximum.bitPattern)
                out.append(block.sum.bitPattern)
                out.append(block.deviations.bitPattern)
            }
        }
        return out
    }

    /// Reads header and directories.
    ///
    /// - Parameters:
    ///   - bytes: the blob's beginning; `directoryBytes` of it are enough.
    ///   - byteCount: the blob's length; every part must lie inside it.
    /// - Throws: `RasterError` if the bytes are not a blob or point outside it.
    public init(parsing bytes: UnsafeRawBufferPointer, byteCount: Int) throws {
        var reader = LittleEndianReader(bytes, limit: byteCount)
        let magic = try reader.bytes(Self.magic.count)
        let hasFields = magic == Self.fieldMagic
        guard magic == Self.magic || hasFields else {
            throw RasterError("a task result does not start with the expected bytes")
        }
        let layerCount = Int(try reader.uint32())
        columns = Int(try reader.uint32())
        rows = Int(try reader.uint32())
        taskEdge = Int(try reader.uint32())
        let provenance = try reader.uint32() != 0
        guard
            (1...max(OutputLayer.maximumCount + OutputLayer.maxLets, PlannedFunction.maxRasters)).contains(
                layerCount),
            (512...65_536).contains(taskEdge),
            taskEdge.nonzeroBitCount == 1, (1...taskEdge).contains(columns), (1...taskEdge).contains(rows)
        else {
            throw RasterError("a result has an impossible size: \(columns) × \(rows), \(layerCount) indices")
        }
        layers = []
        guard !hasFields else {
            fields = try (0..<layerCount).map { _ in try reader.part() }
            return
        }
        let blocks = Self.level(0, columns: columns, rows: rows)
        for _ in 0..<layerCount {
            var layer = Layer()
            layer.counts = try reader.counts(of: columns * rows)
            layer.remnant = try reader.part()
            for number in 0..<Self.levelCount(taskEdge: taskEdge) {
                let level = Self.level(number, columns: columns, rows: rows)
                layer.levels.append(try (0..<level.blockCount).map { _ in try reader.part() })
            }
            layer.palette = try (0..<blocks.blocksDown).map { _ in try reader.part() }
            layer.reasons = try (0..<blocks.blockCount).map { _ in try reader.plane() }
            if provenance { layer.scenes = try (0..<blocks.blockCount).map { _ in try reader.plane() } }
            layer.statistics = try (0..<blocks.blockCount).map { _ in
                try reader.statistics(of: columns * rows)
            }
            layers.append(layer)
        }
    }
}

/// Takes values off the front of bytes that may be damaged; every failure is an error, never a read outside.
private struct LittleEndianReader {
    private let source: UnsafeRawBufferPointer
    private let limit: Int
    private var position = 0

    init(_ source: UnsafeRawBufferPointer, limit: Int) {
        self.source = source
        self.limit = limit
    }

    mutating func bytes(_ count: Int) throws -> [UInt8] {
        guard position + count <= source.count else {
            throw RasterError("a task result is truncated in its block index")
        }
        defer { position += count }
        return [UInt8](source[position..<position + count])
    }

    mutating func uint32() throws -> UInt32 {
        guard position + 4 <= source.count else {
            throw RasterError("a task result is truncated in its block index")
        }
        defer { position += 4 }
        return UInt32(littleEndian: source.loadUnaligned(fromByteOffset: position, as: UInt32.self))
    }

    mutating func uint64() throws -> UInt64 {
        guard position + 8 <= source.count else {
            throw RasterError("a task result is truncated in its block index")
        }
        defer { position += 8 }
        return UInt64(littleEndian: source.loadUnaligned(fromByteOffset: position, as: UInt64.self))
    }

    mutating func part() throws -> Blob.Part {
        let offset = try uint64()
        let length = Int(try uint32())
        guard offset <= UInt64(limit), length <= limit - Int(offset) else {
            throw RasterError("the block index of a task result points beyond its end")
        }
        return Blob.Part(offset: Int(offset), length: length)
    }

    mutating func plane() throws -> Blob.Plane {
        let part = try part()
        let constant = try uint32()
        return part.length > 0 ? .compressed(part) : .constant(UInt16(truncatingIfNeeded: constant))
    }

    /// Reads pixel counts, whose sum must not exceed `pixels`.
    mutating func counts(of pixels: Int) throws -> ReasonCounts {
        var counts = ReasonCounts()
        for reason in Reason.allCases { counts[reason] = try count(atMost: pixels - counts.total) }
        return counts
    }

    mutating func statistics(of pixels: Int) throws -> PixelStatistics {
        PixelStatistics(
            count: try count(atMost: pixels), minimum: Float(bitPattern: try uint32()),
            maximum: Float(bitPattern: try uint32()), sum: Double(bitPattern: try uint64()),
            deviations: Double(bitPattern: try uint64()))
    }

    private mutating func count(atMost limit: Int) throws -> Int {
        let count = try uint64()
        guard count <= UInt64(limit) else {
            throw RasterError("a task result reports more pixels than it contains")
        }
        return Int(count)
    }
}

extension [UInt8] {
    fileprivate mutating func append<Value: FixedWidthInteger>(_ value: Value) {
        Swift.withUnsafeBytes(of: value.littleEndian) { append(contentsOf: $0) }
    }

    fileprivate mutating func append(_ part: Blob.Part) {
        append(UInt64(part.offset))
        append(UInt32(part.length))
    }

    fileprivate mutating func append(_ plane: Blob.Plane) {
        switch plane {
        case .constant(let value):
            append(Blob.Part.none)
            append(UInt32(value))
        case .compressed(let part):
            append(part)
            append(UInt32(0))
        }
    }
}

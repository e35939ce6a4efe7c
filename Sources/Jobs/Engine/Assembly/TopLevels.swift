import Basics
import Foundation
import Platform
import Synchronization
import Writers

/// Builds the coarse COG overviews whose blocks span several tasks. The input is each task's remnant, a small
/// downsampled copy of its pixels and the only float pixels that assembly handles (Outputs.md).
///
/// Works depth first from the smallest overview down, so that a block of each level is in memory at a time,
/// whatever the size of the mosaic. Compressed blocks go to a spool file in the order in which they are made.
final class TopLevels<Coder: BlockCoder> {
    typealias Pixel = Coder.Pixel

    private let layout: CogLayout
    private let firstLevel: Int
    private let remnant:
        (_ column: Int, _ row: Int, _ into: UnsafeMutablePointer<Pixel>) throws -> (Int, Int)?
    private let spool: SpoolFile
    private let coder: Coder
    private let isDiscrete: Bool
    private let sink = ByteSink()
    private(set) var locations: [LevelBlock: BlockLocation] = [:]

    private static var edge: Int { Grid.blockEdge }

    /// - Parameters:
    ///   - firstLevel: the first level whose blocks span several tasks.
    ///   - remnant: fills the pixels of a task's remnant, at most 256 × 256 and row by row without gaps, and
    ///     returns their columns and rows, or nil if all are NaN.
    init(
        coder: Coder, layout: CogLayout, firstLevel: Int, isDiscrete: Bool, spool: SpoolFile,
        remnant:
            @escaping (_ column: Int, _ row: Int, _ into: UnsafeMutablePointer<Pixel>) throws -> (Int, Int)?
    ) {
        self.coder = coder
        self.layout = layout
        self.isDiscrete = isDiscrete
        self.firstLevel = firstLevel
        self.spool = spool
        self.remnant = remnant
    }

    /// Makes all blocks of the levels from `firstLevel` on.
    func make() throws {
        guard layout.levels.count > firstLevel else { return }
        _ = try block(level: layout.levels.count - 1, row: 0, column: 0)
    }

    /// Encodes one block from four blocks of the finer level. Returns its pixels at half the resolution for
    /// the next level, or nil if all are NaN.
    private func block(level: Int, row: Int, column: Int) throws -> (
        pixels: [Pixel], columns: Int, rows: Int
    )? {
        let edge = Self.edge
        let size = layout.levels[level]
        let columns = min(edge, size.columns - column * edge)
        let rows = min(edge, size.rows - row * edge)
        guard columns > 0, rows > 0 else { return nil }
        // Most blocks of a sparse mosaic stay empty.
        var pixels: [Pixel] = []
        for quarter in 0..<4 {
            let (down, across) = (quarter / 2, quarter % 2)
            let part: (pixels: [Pixel], columns: Int, rows: Int)?
            if level == firstLevel {
                part = try readRemnant(row * 2 + down, column * 2 + across)
            } else {
                part = try block(level: level - 1, row: row * 2 + down, column: column * 2 + across)
            }
            guard let part else { continue }
            if pixels.isEmpty { pixels = [Pixel](repeating: .missing, count: columns * rows) }
            for line in 0..<part.rows {
                let target = (down * edge / 2 + line) * columns + across * edge / 2
                pixels.replaceSubrange(
                    target..<target + part.columns,
                    with: part.pixels[line * part.columns..<(line + 1) * part.columns])
            }
        }
        guard !pixels.isEmpty else { return nil }
        sink.truncate()
        if let length = coder.encode(pixels, stride: columns, columns: columns, rows: rows, into: sink) {
            locations[LevelBlock(level: level, row: row, column: column)] = try spool.append(
                sink.bytes.prefix(length))
        }
        return Overview.halved(pixels, columns: columns, rows: rows, isDiscrete: isDiscrete)
    }

    private func readRemnant(_ row: Int, _ column: Int) throws -> (pixels: [Pixel], columns: Int, rows: Int)?
    {
        var size: (Int, Int)?
        let pixels = try [Pixel](unsafeUninitializedCapacity: Self.edge * Self.edge / 4) { buffer, count in
            size = try remnant(column, row, buffer.baseAddress!)
            count = size.map { $0.0 * $0.1 } ?? 0
        }
        return size.map { (pixels, $0.0, $0.1) }
    }
}

/// A block of a level of a COG.
struct LevelBlock: Hashable {
    let level: Int
    let row: Int
    let column: Int
}

/// A nameless temporary file that is only appended to and read back by position.
final class SpoolFile: Sendable {
    let descriptor: Int32
    private let length = Mutex(0)

    /// - Parameter folder: a folder on a disk with enough free space.
    /// - Throws: `EngineError` when it cannot be made.
    init(in folder: String) throws {
        var template = Array("\(folder)/.arbutus-spool-XXXXXX".utf8CString)
        descriptor = mkstemp(&template)
        guard descriptor >= 0 else {
            throw EngineError(
                "cannot write to \(folder): \(String(cString: strerror(errno))); choose another folder")
        }
        unlink(template)
    }

    deinit { close(descriptor) }

    func append(_ bytes: Slice<UnsafeRawBufferPointer>) throws -> BlockLocation {
        try length.withLock { length in
            let location = BlockLocation(fileDescriptor: descriptor, offset: length, length: bytes.count)
            try OutputFile(descriptor: descriptor, path: "the overviews' temporary file").write(
                UnsafeRawBufferPointer(rebasing: bytes), at: length)
            length += bytes.count
            return location
        }
    }
}

import Basics
import Platform

/// A decoded block that did not fit in memory, and is kept on disk until a task needs it.
final class SpilledBlock: Sendable {
    let jobWindow: PixelWindow?
    let count: Int
    private let width: Int
    private let offset: Int
    private let file: SpillFile

    /// - Throws: `RasterError` when the disk is full.
    init(_ block: DecodedBlock, in file: SpillFile) throws {
        jobWindow = block.jobWindow
        count = block.bytes.count
        width = block.width
        self.file = file
        offset = try file.allocate(count)
        try withExtendedLifetime(block) { try file.write(block.bytes.baseAddress!, count: count, at: offset) }
    }

    deinit { file.release(count, at: offset) }

    func load(from pool: BufferPool) throws -> DecodedBlock {
        let block = DecodedBlock(
            byteCount: count, width: width, jobWindow: jobWindow, pool: pool, isOneOfMany: true)
        try withExtendedLifetime(self) {
            try file.read(into: block.bytes.baseAddress!, count: count, at: offset)
        }
        return block
    }
}

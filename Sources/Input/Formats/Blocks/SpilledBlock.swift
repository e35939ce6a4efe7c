import Mosaic

/// A block of a cube that waits on the disk for its task.
final class SpilledBlock: Sendable {
    let jobWindow: PixelWindow?
    let count: Int
    private let width: Int
    private let offset: Int
    private let file: SpillFile

    /// - Throws: `RasterError` when the disk takes no more.
    init(_ block: DecodedBlock, in file: SpillFile) throws {
        (jobWindow, count, width, self.file) = (block.jobWindow, block.bytes.count, block.width, file)
        offset = try file.take(count)
        try withExtendedLifetime(block) { try file.write(block.bytes.baseAddress!, count: count, at: offset) }
    }

    deinit { file.give(count, at: offset) }

    func load(from pool: BufferPool) throws -> DecodedBlock {
        let block = DecodedBlock(
            byteCount: count, width: width, jobWindow: jobWindow, pool: pool, isOneOfMany: true)
        try withExtendedLifetime(self) {
            try file.read(into: block.bytes.baseAddress!, count: count, at: offset)
        }
        return block
    }
}

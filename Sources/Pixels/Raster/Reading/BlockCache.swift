public import Mosaic
import Threads

/// A decoded block of a source band: samples in the file's own type, row by row, native byte order. Its
/// memory comes from a `BufferPool` and goes back there.
final class DecodedBlock: Sendable {
    /// Samples in a row of the buffer.
    let width: Int
    /// The pixels of the job grid that may want it; nil when nobody knows.
    let jobWindow: PixelWindow?
    private let buffer: BufferPool.Buffer
    private let pool: BufferPool

    var bytes: UnsafeMutableRawBufferPointer { buffer.bytes }

    init(byteCount: Int, width: Int, jobWindow: PixelWindow?, pool: BufferPool) {
        buffer = BufferPool.Buffer(bytes: pool.take(byteCount))
        self.width = width
        self.jobWindow = jobWindow
        self.pool = pool
    }

    deinit { pool.give(buffer.bytes) }
}

/// Which block of which band of which file.
struct BlockKey: Hashable, Sendable {
    let address: String
    let band: Int
    let column: Int
    let row: Int
    /// As the band has them.
    var halvings: Int?
}

/// Decoded source blocks that all workers share, so that each block is decoded once a node.
///
/// Mosaic windows do not align with source blocks: neighbours want the same block at nearly the same time
/// (Reading.md). The cache is bounded in bytes. It first forgets the blocks that no unfinished task can want
/// and, when it is full, those used longest ago. A block that one thread is decoding is waited for,
/// not decoded again.
public final class BlockCache: Sendable {
    private struct Entry {
        /// Nil while somebody decodes it.
        var block: DecodedBlock?
        var lastUse: UInt64
    }

    private struct State {
        var entries: [BlockKey: Entry] = [:]
        var held = 0
        /// Bytes above which it next looks for blocks to forget.
        var nextLook: Int
        var clock: UInt64 = 0
        var decodedCount = 0

        /// The block is going to be decoded by whoever asks.
        mutating func claim(_ key: BlockKey) {
            clock += 1
            entries[key] = Entry(block: nil, lastUse: clock)
        }

        mutating func forget(_ key: BlockKey, _ block: DecodedBlock) {
            held -= block.bytes.count
            entries[key] = nil
        }
    }

    /// What forgotten blocks leave for the next ones, inside the same limit.
    let pool: BufferPool
    private let state: Monitor<State>
    private let limit: Int
    private let tidyingAbove: Int
    private let isWanted: @Sendable (_ file: String, PixelWindow) -> Bool

    /// - Parameters:
    ///   - limit: bytes of decoded samples to keep.
    ///   - tidyingAbove: bytes from which on it forgets what no unfinished work wants; at the limit it does
    ///     so anyway.
    ///   - isWanted: whether unfinished work reads a file in a window of the job grid; called with the cache
    ///     locked.
    public init(
        limit: Int, tidyingAbove: Int = .max,
        isWanted: @escaping @Sendable (_ file: String, PixelWindow) -> Bool = { _, _ in true }
    ) {
        self.limit = limit
        self.tidyingAbove = min(limit, tidyingAbove)
        state = Monitor(State(nextLook: min(limit, tidyingAbove)))
        pool = BufferPool(limit: limit)
        self.isWanted = isWanted
    }

    /// Blocks decoded so far; equal to the number of different blocks asked for unless the cache was too
    /// small.
    public var decoded: Int { state.withLock { $0.decodedCount } }

    /// The block under `key`, decoded by `decode` when nobody has done so.
    func block(_ key: BlockKey, decode: () throws -> DecodedBlock) throws -> DecodedBlock {
        let known = state.wait { state -> DecodedBlock?? in
            guard let entry = state.entries[key] else {
                state.claim(key)
                return .some(nil)
            }
            guard let block = entry.block else { return nil }
            state.clock += 1
            state.entries[key]?.lastUse = state.clock
            return block
        }
        return try known ?? fill(key, decode)
    }

    /// Whether somebody has decoded the block under `key`, or is at it.
    func has(_ key: BlockKey) -> Bool { state.withLock { $0.entries[key] != nil } }

    /// Decodes the block under `key`, unless somebody has done so or is at it.
    func decodeAhead(_ key: BlockKey, decode: () throws -> DecodedBlock) throws {
        let isFree = state.withLock { state in
            guard state.entries[key] == nil else { return false }
            state.claim(key)
            return true
        }
        if isFree { _ = try fill(key, decode) }
    }

    /// Forgets blocks that a task is through with, unless other work wants them. So the next scene is decoded
    /// into memory that the processor still has at hand.
    ///
    /// - Parameter windows: of the job grid, that have all they need of the blocks.
    func release(_ keys: some Sequence<BlockKey>, usedFor windows: [PixelWindow]) {
        state.withLock { state in
            for key in keys {
                guard let block = state.entries[key]?.block, let window = block.jobWindow else { continue }
                let rest = windows.reduce([window]) { rest, used in rest.flatMap { $0.without(used) } }
                if !rest.contains(where: { isWanted(key.address, $0) }) { state.forget(key, block) }
            }
        }
    }

    /// Decodes the block under `key`, which this thread has claimed.
    private func fill(_ key: BlockKey, _ decode: () throws -> DecodedBlock) throws -> DecodedBlock {
        let block: DecodedBlock
        do { block = try decode() } catch {
            state.change { $0.entries[key] = nil }
            throw error
        }
        state.change { state in
            state.entries[key]?.block = block
            state.held += block.bytes.count
            state.decodedCount += 1
            if state.held > state.nextLook { evict(&state) }
        }
        return block
    }

    /// Forgets what nobody wants, then until a tenth of the limit is free, so that the sort is rare.
    private func evict(_ state: inout State) {
        let goal = limit - limit / 10
        // Not at each block, when all of them are wanted.
        defer {
            let growth = max(tidyingAbove / 2, state.held / 8)
            state.nextLook = min(limit, max(tidyingAbove, state.held + growth))
        }
        for (key, entry) in state.entries {
            guard let block = entry.block, let window = block.jobWindow, !isWanted(key.address, window) else {
                continue
            }
            state.forget(key, block)
        }
        guard state.held > goal else { return }
        let ready = state.entries.filter { $0.value.block != nil }
            .sorted { $0.value.lastUse < $1.value.lastUse }
        for (key, entry) in ready.dropLast() {
            guard state.held > goal, let block = entry.block else { return }
            state.forget(key, block)
        }
    }
}

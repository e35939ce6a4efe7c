import Foundation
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
    private let isCut: Bool

    var bytes: UnsafeMutableRawBufferPointer { buffer.bytes }

    /// - Parameter isOneOfMany: of a cube, which holds thousands of its size at once.
    init(byteCount: Int, width: Int, jobWindow: PixelWindow?, pool: BufferPool, isOneOfMany: Bool = false) {
        let cut = isOneOfMany ? pool.takeCut(byteCount) : nil
        (buffer, isCut) = (BufferPool.Buffer(bytes: cut ?? pool.take(byteCount)), cut != nil)
        self.width = width
        self.jobWindow = jobWindow
        self.pool = pool
    }

    deinit { if isCut { pool.give(cut: buffer) } else { pool.give(buffer.bytes) } }
}

/// Which block of which band of which file.
struct BlockKey: Hashable, Sendable {
    let address: String
    let band: Int
    let column: Int
    let row: Int
    /// As the band has them.
    var halvings: Int?
    /// Of a block of a cube, whose `column` and `row` are pixels.
    var size = SIMD2<Int32>.zero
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
        /// It stays until nobody wants it, for a whole chunk would have to be decoded again.
        var isPinned = false
    }

    private struct State {
        var entries: [BlockKey: Entry] = [:]
        var held = 0
        var pinned = 0
        var spilled: [BlockKey: SpilledBlock] = [:]
        var spilledBytes = 0
        var nextSpillLook = 0
        /// Tiles of cubes that a thread is decoding.
        var tiles: Set<BlockKey> = []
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
            if entries.removeValue(forKey: key)?.isPinned == true { pinned -= block.bytes.count }
        }

        mutating func forgetSpilled(_ key: BlockKey) {
            spilledBytes -= spilled.removeValue(forKey: key)?.count ?? 0
        }
    }

    /// What forgotten blocks leave for the next ones, inside the same limit.
    let pool: BufferPool
    private let state: Monitor<State>
    private let limit: Int
    private let spill: SpillFile
    /// Whether it serves a look at some pixels, and keeps of a chunk only what is asked for.
    let isProbing: Bool
    private let tidyingAbove: Int
    private let isWanted: @Sendable (_ file: String, PixelWindow) -> Bool

    /// - Parameters:
    ///   - limit: bytes of decoded samples to keep.
    ///   - tidyingAbove: bytes from which on it forgets what no unfinished work wants; at the limit it does
    ///     so anyway.
    ///   - spillFolder: where blocks of cubes wait for which there is no memory; nil: it is probing.
    ///   - isWanted: whether unfinished work reads a file in a window of the job grid; called with the cache
    ///     locked.
    public init(
        limit: Int, tidyingAbove: Int = .max, spillFolder: String? = nil,
        isWanted: @escaping @Sendable (_ file: String, PixelWindow) -> Bool = { _, _ in true }
    ) {
        self.limit = limit
        (spill, isProbing) = (SpillFile(in: spillFolder ?? NSTemporaryDirectory()), spillFolder == nil)
        self.tidyingAbove = min(limit, tidyingAbove)
        state = Monitor(State(nextLook: min(limit, tidyingAbove)))
        pool = BufferPool(limit: limit, isCache: true)
        self.isWanted = isWanted
        MemoryBudget.shared.onShortage(.blocks, of: self) { $0.shrink(by: $1) }
    }

    /// Returns a fraction of its memory to the system, the blocks that were used longest ago first.
    private func shrink(by fraction: Double) {
        guard fraction > 0 else { return }
        let goal = Int(Double(pool.held) * (1 - fraction))
        state.withLock { evict(&$0, to: goal) }
        pool.trim()
    }

    /// Forgets all blocks in memory, also those that are costly to decode again.
    func removeAll() {
        state.withLock { state in
            for (key, entry) in state.entries { if let block = entry.block { state.forget(key, block) } }
        }
        pool.trim()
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
                guard !rest.contains(where: { isWanted(key.address, $0) }) else { continue }
                state.forget(key, block)
                state.forgetSpilled(key)
            }
        }
    }

    /// Decodes the block under `key`, which this thread has claimed.
    private func fill(_ key: BlockKey, _ decode: () throws -> DecodedBlock) throws -> DecodedBlock {
        MemoryBudget.shared.relieve()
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
    private func evict(_ state: inout State, to size: Int? = nil) {
        let goal = size ?? limit - limit / 10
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
        let ready = state.entries.filter { $0.value.block != nil && !$0.value.isPinned }
            .sorted { $0.value.lastUse < $1.value.lastUse }
        for (key, entry) in ready.dropLast() {
            guard state.held > goal, let block = entry.block else { return }
            state.forget(key, block)
        }
    }
}

// The blocks of cubes, which are decoded many at once.
extension BlockCache {
    /// Beyond this, blocks stay in memory only while the process has some to spare.
    private static let minPinnedBytes = 24 << 20

    private enum Lookup {
        case ready(DecodedBlock)
        case spilled(SpilledBlock)
        case claimed, busy
    }

    /// The block under `key`; nil if another thread decodes its tile, unless this one `waits`.
    ///
    /// - Parameter decode: gives it, and has the cache `keep` the other blocks of the tile.
    func block(_ key: BlockKey, of tile: BlockKey, waits: Bool, decode: () throws -> DecodedBlock) throws
        -> DecodedBlock?
    {
        MemoryBudget.shared.relieve()
        let found = state.wait { state -> Lookup? in
            if let block = state.entries[key]?.block { return .ready(block) }
            if let block = state.spilled[key] { return .spilled(block) }
            guard state.tiles.insert(tile).inserted else { return waits ? nil : .busy }
            state.decodedCount += 1
            return .claimed
        }
        switch found {
        case .ready(let block): return block
        case .busy: return nil
        case .spilled(let spilled):
            let block = try spilled.load(from: pool)
            _ = hold(block, as: key, isPinned: false)
            return block
        case .claimed:
            defer { state.change { _ = $0.tiles.remove(tile) } }
            let block = try decode()
            if !isProbing { keep(block, as: key) }
            _ = hold(block, as: key, isPinned: false)
            return block
        }
    }

    /// Whether unfinished work reads a block that it has not.
    func wants(_ key: BlockKey, in jobWindow: PixelWindow?) -> Bool {
        state.withLock {
            $0.entries[key] == nil && $0.spilled[key] == nil
                && jobWindow.map { isWanted(key.address, $0) } ?? true
        }
    }

    /// Keeps a block in memory, else on the disk. Where that is full too, its chunk is decoded again.
    func keep(_ block: DecodedBlock, as key: BlockKey) {
        let mayPin = state.withLock { $0.pinned } < Self.minPinnedBytes || MemoryBudget.shared.spare > 0
        guard !(mayPin && hold(block, as: key, isPinned: true)),
            let spilled = try? SpilledBlock(block, in: spill)
        else {
            return
        }
        state.withLock { state in
            state.spilledBytes +=
                spilled.count - (state.spilled.updateValue(spilled, forKey: key)?.count ?? 0)
            guard state.spilledBytes > state.nextSpillLook else { return }
            for (key, block) in state.spilled
            where block.jobWindow.map({ isWanted(key.address, $0) }) == false { state.forgetSpilled(key) }
            // Series need the other half of the room. Much of what fills it waits for tasks that other nodes
            // take.
            if state.spilledBytes > spill.room / 5 * 2 { (state.spilled, state.spilledBytes) = ([:], 0) }
            state.nextSpillLook = min(spill.room / 2, limit + 2 * state.spilledBytes)
        }
    }

    /// - Returns: false when there is no room for another pinned block.
    private func hold(_ block: DecodedBlock, as key: BlockKey, isPinned: Bool) -> Bool {
        state.withLock { state in
            guard state.entries[key] == nil else { return true }
            guard !isPinned || state.pinned + block.bytes.count <= limit / 4 * 3 else { return false }
            state.clock += 1
            state.entries[key] = Entry(block: block, lastUse: state.clock, isPinned: isPinned)
            state.held += block.bytes.count
            if isPinned { state.pinned += block.bytes.count }
            if state.held > state.nextLook { evict(&state) }
            return true
        }
    }
}

public import Basics
import Foundation
import Platform
import Threads

/// A decoded block of a source band: samples in the file's own type, row by row, native byte order. Its
/// memory comes from a `BufferPool` and goes back there.
final class DecodedBlock: Sendable {
    /// Samples in a row of the buffer.
    let width: Int
    /// The pixels of the output grid that depend on this block, or nil if they are unknown.
    let jobWindow: PixelWindow?
    private let buffer: BufferPool.Buffer
    private let pool: BufferPool
    private let isSlice: Bool

    var bytes: UnsafeMutableRawBufferPointer { buffer.bytes }

    /// - Parameter isOneOfMany: whether it belongs to a data cube, which keeps thousands of equal-sized
    ///   blocks at once.
    init(byteCount: Int, width: Int, jobWindow: PixelWindow?, pool: BufferPool, isOneOfMany: Bool = false) {
        let slice = isOneOfMany ? pool.takeSlice(byteCount) : nil
        buffer = BufferPool.Buffer(bytes: slice ?? pool.take(byteCount))
        isSlice = slice != nil
        self.width = width
        self.jobWindow = jobWindow
        self.pool = pool
    }

    deinit { if isSlice { pool.recycle(slice: buffer) } else { pool.recycle(buffer.bytes) } }
}

/// Identifies a block of a band of a file in the cache.
struct BlockKey: Hashable, Sendable {
    let address: String
    let band: Int
    let column: Int
    let row: Int
    /// How many times the band's resolution is halved.
    var halvings: Int?
    /// The size of a data cube's block. Its `column` and `row` are then in pixels.
    var size = SIMD2<Int32>.zero
}

/// Caches the decoded source blocks that all workers share, so that each block is decoded once per node.
///
/// Mosaic windows do not align with source blocks: neighbours want the same block at nearly the same time
/// (Reading.md). The cache is bounded in bytes. It first forgets the blocks that no unfinished task can want
/// and, when it is full, those used longest ago. A block that one thread is decoding is waited for,
/// not decoded again.
public final class BlockCache: Sendable {
    private struct Entry {
        /// The block is nil while a thread decodes it.
        var block: DecodedBlock?
        var lastUse: UInt64
        /// A pinned block stays while any task needs it, because a whole chunk would have to be decoded
        /// again.
        var isPinned = false
    }

    private struct State {
        var entries: [BlockKey: Entry] = [:]
        var heldBytes = 0
        var pinnedBytes = 0
        var spilled: [BlockKey: SpilledBlock] = [:]
        var spilledBytes = 0
        var nextSpillEviction = 0
        /// Tiles of cubes that a thread is decoding.
        var tilesBeingDecoded: Set<BlockKey> = []
        /// The size in bytes that triggers the next eviction.
        var nextEviction: Int
        var useCounter: UInt64 = 0
        var decodedCount = 0

        /// Records that the calling thread will decode the block.
        mutating func claim(_ key: BlockKey) {
            useCounter += 1
            entries[key] = Entry(block: nil, lastUse: useCounter)
        }

        mutating func forget(_ key: BlockKey, _ block: DecodedBlock) {
            heldBytes -= block.bytes.count
            if entries.removeValue(forKey: key)?.isPinned == true { pinnedBytes -= block.bytes.count }
        }

        mutating func forgetSpilled(_ key: BlockKey) {
            spilledBytes -= spilled.removeValue(forKey: key)?.count ?? 0
        }
    }

    /// Recycles the memory of evicted blocks, within the same limit.
    let pool: BufferPool
    private let state: Monitor<State>
    private let limit: Int
    private let spill: SpillFile
    /// Whether the cache serves a query of a few pixels, and keeps only the requested part of a chunk.
    package let isForPointQuery: Bool
    private let trimThreshold: Int
    private let spillsAllBlocks: Bool
    private let outlivesPlans: Bool
    /// Whether wavelet levels are only looked at, so that their speed matters more than thin lines of nodata.
    package let hasRoughLevels: Bool
    private let isWanted: @Sendable (_ file: String, PixelWindow) -> Bool

    /// - Parameters:
    ///   - limit: bytes of decoded samples to keep.
    ///   - trimThreshold: the size in bytes above which blocks that no task needs are evicted, ahead of the
    ///     limit.
    ///   - spillFolder: where blocks of cubes go when memory is full. nil sets `isForPointQuery`.
    ///   - spillsAllBlocks: whether blocks of ordinary rasters go there too. A function's task reads all
    ///     dates before its neighbour begins, so the blocks that they share rarely fit in memory.
    ///   - outlivesPlans: keeps the blocks that tasks have finished with, for later plans.
    ///   - isWanted: whether unfinished work reads a file in a window of the job grid; called with the cache
    ///     locked.
    public init(
        limit: Int, trimThreshold: Int = .max, spillFolder: String? = nil, spillsAllBlocks: Bool = false,
        outlivesPlans: Bool = false, hasRoughLevels: Bool = false,
        isWanted: @escaping @Sendable (_ file: String, PixelWindow) -> Bool = { _, _ in true }
    ) {
        self.limit = limit
        self.spillsAllBlocks = spillsAllBlocks
        self.outlivesPlans = outlivesPlans
        self.hasRoughLevels = hasRoughLevels
        spill = SpillFile(in: spillFolder ?? NSTemporaryDirectory())
        isForPointQuery = spillFolder == nil
        self.trimThreshold = min(limit, trimThreshold)
        state = Monitor(State(nextEviction: min(limit, trimThreshold)))
        pool = BufferPool(limit: limit, isCache: true)
        self.isWanted = isWanted
        MemoryBudget.shared.onShortage(.blocks, of: self) { $0.shrink(by: $1) }
    }

    /// Frees a fraction of the cache's memory, starting with the least recently used blocks.
    private func shrink(by fraction: Double) {
        guard fraction > 0 else { return }
        let goal = Int(Double(pool.held) * (1 - fraction))
        state.withLock { evict(&$0, to: goal) }
        pool.trim()
    }

    /// Forgets all blocks in memory, also those that are costly to decode again.
    package func removeAll() {
        state.withLock { state in
            for (key, entry) in state.entries { if let block = entry.block { state.forget(key, block) } }
        }
        pool.trim()
    }

    /// Blocks decoded so far; equal to the number of different blocks asked for unless the cache was too
    /// small.
    public var decoded: Int { state.withLock { $0.decodedCount } }

    /// Returns the block under `key`, and calls `decode` unless another thread has decoded or is decoding it.
    func block(_ key: BlockKey, decode: () throws -> DecodedBlock) throws -> DecodedBlock {
        let known = state.wait { state -> DecodedBlock?? in
            guard let entry = state.entries[key] else {
                state.claim(key)
                return .some(nil)
            }
            guard let block = entry.block else { return nil }
            state.useCounter += 1
            state.entries[key]?.lastUse = state.useCounter
            return block
        }
        return try known ?? fill(key, decode)
    }

    /// Whether the block is cached or being decoded.
    func has(_ key: BlockKey) -> Bool {
        state.withLock { $0.entries[key] != nil || $0.spilled[key] != nil }
    }

    /// Decodes the block, unless it is cached or being decoded.
    func decodeAhead(_ key: BlockKey, decode: () throws -> DecodedBlock) throws {
        let isFree = state.withLock { state in
            guard state.entries[key] == nil, state.spilled[key] == nil else { return false }
            state.claim(key)
            return true
        }
        if isFree { _ = try fill(key, decode) }
    }

    /// Evicts blocks that a task has finished with, unless others need them. The next scene is then decoded
    /// into memory that is still in the CPU cache.
    ///
    /// - Parameter windows: the windows of the job grid that no longer need the blocks.
    func release(_ keys: some Sequence<BlockKey>, usedFor windows: [PixelWindow]) {
        guard !outlivesPlans else { return }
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
        MemoryBudget.shared.shrinkCaches()
        let spilled = spillsAllBlocks ? state.withLock { $0.spilled[key] } : nil
        let block: DecodedBlock
        do { block = try spilled?.load(from: pool) ?? decode() } catch {
            state.change { $0.entries[key] = nil }
            throw error
        }
        let mustBeKept = spillsAllBlocks && spilled == nil
        let wantsPin = mustBeKept && mayPin
        let isPinned = state.change { state in
            let isPinned = wantsPin && state.pinnedBytes + block.bytes.count <= pinnedLimit
            state.entries[key]?.block = block
            state.entries[key]?.isPinned = isPinned
            state.heldBytes += block.bytes.count
            if isPinned { state.pinnedBytes += block.bytes.count }
            if spilled == nil { state.decodedCount += 1 }
            if state.heldBytes > state.nextEviction { evict(&state) }
            return isPinned
        }
        if mustBeKept, !isPinned { writeToDisk(block, as: key) }
        return block
    }

    /// Evicts unneeded blocks, and then the oldest until a tenth of the limit is free, so that sorting is
    /// rare.
    private func evict(_ state: inout State, to size: Int? = nil) {
        let goal = size ?? limit - limit / 10
        // Raising the threshold avoids a scan for each new block when all blocks are needed.
        defer {
            let growth = max(trimThreshold / 2, state.heldBytes / 8)
            state.nextEviction = min(limit, max(trimThreshold, state.heldBytes + growth))
        }
        for (key, entry) in state.entries {
            guard let block = entry.block, let window = block.jobWindow, !isWanted(key.address, window) else {
                continue
            }
            state.forget(key, block)
        }
        guard state.heldBytes > goal else { return }
        let ready = state.entries.filter { $0.value.block != nil && !$0.value.isPinned }
            .sorted { $0.value.lastUse < $1.value.lastUse }
        for (key, entry) in ready.dropLast() {
            guard state.heldBytes > goal, let block = entry.block else { return }
            state.forget(key, block)
        }
    }
}

// Caches the blocks of data cubes, where decoding one tile yields many blocks.
extension BlockCache {
    /// Once this many bytes are pinned, further blocks are pinned only while the process has spare memory.
    private static let minPinnedBytes = 24 << 20

    private enum Lookup {
        case ready(DecodedBlock)
        case spilled(SpilledBlock)
        case claimed, busy
    }

    /// Returns the block under `key`, or nil if another thread is decoding its tile and `waits` is false.
    ///
    /// - Parameter decode: returns the block, and passes the other blocks of the tile to `keep`.
    func block(_ key: BlockKey, of tile: BlockKey, waits: Bool, decode: () throws -> DecodedBlock) throws
        -> DecodedBlock?
    {
        MemoryBudget.shared.shrinkCaches()
        let found = state.wait { state -> Lookup? in
            if let block = state.entries[key]?.block { return .ready(block) }
            if let block = state.spilled[key] { return .spilled(block) }
            guard state.tilesBeingDecoded.insert(tile).inserted else { return waits ? nil : .busy }
            state.decodedCount += 1
            return .claimed
        }
        switch found {
        case .ready(let block): return block
        case .busy: return nil
        case .spilled(let spilled):
            let block = try spilled.load(from: pool)
            _ = insertInMemory(block, as: key, isPinned: false)
            return block
        case .claimed:
            defer { state.change { _ = $0.tilesBeingDecoded.remove(tile) } }
            let block = try decode()
            if !isForPointQuery { keep(block, as: key) }
            _ = insertInMemory(block, as: key, isPinned: false)
            return block
        }
    }

    /// Whether a block is missing from the cache and an unfinished task needs it.
    func wants(_ key: BlockKey, in jobWindow: PixelWindow?) -> Bool {
        state.withLock {
            $0.entries[key] == nil && $0.spilled[key] == nil
                && jobWindow.map { isWanted(key.address, $0) } ?? true
        }
    }

    /// Keeps a block in memory, or else on disk. If both are full, its chunk has to be decoded again.
    func keep(_ block: DecodedBlock, as key: BlockKey) {
        if !(mayPin && insertInMemory(block, as: key, isPinned: true)) { writeToDisk(block, as: key) }
    }

    private var mayPin: Bool {
        state.withLock { $0.pinnedBytes } < Self.minPinnedBytes || MemoryBudget.shared.spare > 0
    }

    private var pinnedLimit: Int { limit / 4 * 3 }

    private func writeToDisk(_ block: DecodedBlock, as key: BlockKey) {
        guard let spilled = try? SpilledBlock(block, in: spill) else { return }
        state.withLock { state in
            state.spilledBytes +=
                spilled.count - (state.spilled.updateValue(spilled, forKey: key)?.count ?? 0)
            guard state.spilledBytes > state.nextSpillEviction else { return }
            for (key, block) in state.spilled
            where block.jobWindow.map({ isWanted(key.address, $0) }) == false { state.forgetSpilled(key) }
            // Time series need the other half of the disk space. Many spilled blocks are for tasks that other
            // nodes will run.
            if state.spilledBytes > spill.capacity / 5 * 2 {
                state.spilled = [:]
                state.spilledBytes = 0
            }
            state.nextSpillEviction = min(spill.capacity / 2, limit + 2 * state.spilledBytes)
        }
    }

    /// - Returns: false if the block is to be pinned, and pinned blocks have reached their limit.
    private func insertInMemory(_ block: DecodedBlock, as key: BlockKey, isPinned: Bool) -> Bool {
        state.withLock { state in
            guard state.entries[key] == nil else { return true }
            guard !isPinned || state.pinnedBytes + block.bytes.count <= pinnedLimit else { return false }
            state.useCounter += 1
            state.entries[key] = Entry(block: block, lastUse: state.useCounter, isPinned: isPinned)
            state.heldBytes += block.bytes.count
            if isPinned { state.pinnedBytes += block.bytes.count }
            if state.heldBytes > state.nextEviction { evict(&state) }
            return true
        }
    }
}

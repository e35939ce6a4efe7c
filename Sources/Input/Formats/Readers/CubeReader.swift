import Basics
import Files
import Requests

/// Reads the blocks of a data cube for one worker thread. When it decodes a chunk, it caches every date in it
/// that tasks still need, so each chunk is decoded once (Cubes.md).
struct CubeReader {
    let planes: CubePlanes
    let access: SourceAccess
    /// The bands that the job reads.
    let wanted: Set<Int>

    /// Hands `body` each block that touches a window.
    ///
    /// - Parameters:
    ///   - jobWindow: returns the pixels of the output grid that depend on a block.
    ///   - attempt: runs a read of the file, and may repeat it.
    /// - Returns: the bytes that were read from the file.
    func forEachBlock(
        of band: Band, in window: PixelWindow, _ cache: BlockCache, _ tools: DecodingTools,
        jobWindow: (PixelWindow) throws -> PixelWindow?, attempt: (() throws -> Void) throws -> Void,
        _ body: (BlockKey, PixelWindow, DecodedBlock) throws -> Void
    ) throws -> Int {
        let name = band.cacheName
        let first = planes.first(beside: band.number)
        var bytes = 0
        func blocks(of tile: PixelWindow) -> [PixelWindow] {
            cache.isForPointQuery ? [tile.intersection(window)] : planes.blocks(of: tile)
        }
        func visit(_ block: PixelWindow, of tile: PixelWindow, waits: Bool) throws -> Bool {
            let key = BlockKey(name, band.number, block)
            let found = try cache.block(key, of: BlockKey(band.file.address, first, tile), waits: waits) {
                let windows = planes.chunks(in: tile)
                let buffer = tools.chunks(windows.count * planes.header.chunkBytes)
                var chunks: [CubePlanes.Chunk] = []
                try attempt {
                    chunks = try access.use {
                        try planes.decode(windows, of: band.number, into: buffer, with: tools)
                    }
                }
                bytes += chunks.reduce(0) { $0 + $1.layout.bytesRead }
                try cacheOtherBands(
                    chunks, as: blocks(of: tile).map { ($0, try jobWindow($0)) }, beside: key, of: band, cache
                )
                return cut(
                    block, try jobWindow(block), at: planes.position(of: band.number), from: chunks, cache)
            }
            if let found { try body(key, block, found) }
            return found != nil
        }
        // Threads on neighbouring dates need the same tiles, so each starts with those that no other is
        // decoding.
        var busy: [(PixelWindow, PixelWindow)] = []
        for tile in planes.tiles(in: window) {
            for block in blocks(of: tile) where !block.intersection(window).isEmpty {
                if try !visit(block, of: tile, waits: false) { busy.append((block, tile)) }
            }
        }
        for (block, tile) in busy { _ = try visit(block, of: tile, waits: true) }
        return bytes
    }

    /// Returns what to download for a window of a band, without the tiles that are decoded already.
    ///
    /// - Parameter announced: the tiles of earlier calls. The dates in one chunk need it only once.
    func ranges(
        of band: Band, in window: PixelWindow, _ cache: BlockCache, _ tools: DecodingTools,
        announced: inout Set<BlockKey>
    ) throws -> [ServerRange] {
        let tiles = planes.tiles(in: window).filter { tile in
            announced.insert(BlockKey(band.file.address, planes.first(beside: band.number), tile)).inserted
                && !planes.blocks(of: tile).contains { cache.has(BlockKey(band.cacheName, band.number, $0)) }
        }
        return try access.use {
            try tiles.flatMap(planes.chunks).compactMap {
                try planes.array.range(ofChunk: planes.index(of: $0, band: band.number), with: tools)
            }
        }
    }

    private func cacheOtherBands(
        _ chunks: [CubePlanes.Chunk], as blocks: [(PixelWindow, PixelWindow?)], beside asked: BlockKey,
        of band: Band, _ cache: BlockCache
    ) {
        for (number, position) in planes.bands(beside: band.number) where wanted.contains(number) {
            let name = band.cacheName(of: number)
            for (block, jobWindow) in blocks {
                let key = BlockKey(name, number, block)
                if key != asked, cache.wants(key, in: jobWindow) {
                    cache.keep(cut(block, jobWindow, at: position, from: chunks, cache), as: key)
                }
            }
        }
    }

    private func cut(
        _ block: PixelWindow, _ jobWindow: PixelWindow?, at position: [Int], from chunks: [CubePlanes.Chunk],
        _ cache: BlockCache
    ) -> DecodedBlock {
        let decoded = DecodedBlock(
            byteCount: block.count * planes.sample.bytes, width: block.width, jobWindow: jobWindow,
            pool: cache.pool, isOneOfMany: planes.depth > 1 && !cache.isForPointQuery)
        planes.copy(block, at: position, from: chunks, to: decoded.bytes)
        return decoded
    }
}

extension BlockKey {
    fileprivate init(_ name: String, _ band: Int, _ window: PixelWindow) {
        self.init(
            address: name, band: band, column: window.x, row: window.y,
            size: [Int32(clamping: window.width), Int32(clamping: window.height)])
    }
}

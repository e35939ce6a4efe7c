import Mosaic

/// One worker's way to the blocks of a cube. Who decodes a chunk gives the cache all of its dates that tasks
/// still want, so it is decoded once (Cubes.md, Chunks).
struct CubeReader {
    let planes: CubePlanes
    let access: SourceAccess
    /// The bands that the job reads.
    let wanted: Set<Int>

    /// Hands `body` each block that touches a window.
    ///
    /// - Parameters:
    ///   - jobWindow: the pixels of the job grid that may want a block.
    ///   - attempt: runs a read of the file, and may repeat it.
    /// - Returns: the bytes that were read from the file.
    func forEachBlock(
        of band: Band, in window: PixelWindow, _ cache: BlockCache, _ tools: DecodingTools,
        jobWindow: (PixelWindow) throws -> PixelWindow?, attempt: (() throws -> Void) throws -> Void,
        _ body: (BlockKey, PixelWindow, DecodedBlock) throws -> Void
    ) throws -> Int {
        let (name, first) = (band.cacheName, planes.first(beside: band.number))
        var bytes = 0
        func blocks(of tile: PixelWindow) -> [PixelWindow] {
            cache.isProbing ? [tile.intersection(window)] : planes.blocks(of: tile)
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
                bytes += chunks.reduce(0) { $0 + $1.form.bytesRead }
                try share(
                    chunks, as: blocks(of: tile).map { ($0, try jobWindow($0)) }, beside: key, of: band, cache
                )
                return cut(
                    block, try jobWindow(block), at: planes.place(of: band.number), from: chunks, cache)
            }
            if let found { try body(key, block, found) }
            return found != nil
        }
        // Threads at neighbouring dates want the same tiles, so each first takes those at which nobody is.
        var busy: [(PixelWindow, PixelWindow)] = []
        for tile in planes.tiles(in: window) {
            for block in blocks(of: tile) where !block.intersection(window).isEmpty {
                if try !visit(block, of: tile, waits: false) { busy.append((block, tile)) }
            }
        }
        for (block, tile) in busy { _ = try visit(block, of: tile, waits: true) }
        return bytes
    }

    private func share(
        _ chunks: [CubePlanes.Chunk], as blocks: [(PixelWindow, PixelWindow?)], beside asked: BlockKey,
        of band: Band, _ cache: BlockCache
    ) {
        for (number, place) in planes.bands(beside: band.number) where wanted.contains(number) {
            let name = band.cacheName(of: number)
            for (block, jobWindow) in blocks {
                let key = BlockKey(name, number, block)
                if key != asked, cache.wants(key, in: jobWindow) {
                    cache.keep(cut(block, jobWindow, at: place, from: chunks, cache), as: key)
                }
            }
        }
    }

    private func cut(
        _ block: PixelWindow, _ jobWindow: PixelWindow?, at place: [Int], from chunks: [CubePlanes.Chunk],
        _ cache: BlockCache
    ) -> DecodedBlock {
        let decoded = DecodedBlock(
            byteCount: block.count * planes.sample.bytes, width: block.width, jobWindow: jobWindow,
            pool: cache.pool, isOneOfMany: planes.depth > 1 && !cache.isProbing)
        planes.copy(block, at: place, from: chunks, to: decoded.bytes)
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

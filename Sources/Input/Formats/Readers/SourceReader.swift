package import Basics
import CKernels
package import Files
import Projection
package import Requests
import Threads

/// Reads windows of source bands for one worker thread. It has its own GDAL handles and buffers, and shares
/// the node's cache of decoded blocks.
public final class SourceReader {
    private struct OpenReader {
        let reader: any BlockSource
        var lastUse: Int
    }

    private struct BandKey: Hashable {
        let address: String
        let number: Int
        let halvings: Int?

        init(_ band: Band) {
            address = band.file.address
            number = band.number
            halvings = band.halvings
        }
    }

    private let cache: BlockCache
    private let sources: any SourceOpener
    private let jobGrid: Grid
    private var transforms: [CRS: CoordinateTransform] = [:]
    private let tools = DecodingTools()
    private var datasets: [String: Dataset] = [:]
    private var readers: [BandKey: OpenReader] = [:]
    private var cubes = BoundedCache<String, CubeReader>(limit: SourceReader.maxOpen / 4)
    private let listCubeBands: () -> [Band]
    /// The numbers of the bands that the job reads of each cube.
    private lazy var cubeBands = listCubeBands().reduce(into: [String: Set<Int>]()) {
        $0[$1.file.address, default: []].insert($1.number)
    }
    private var useCounter = 0
    private var announcedTiles: Set<BlockKey> = []
    /// The files in which a block has failed. Reads of their other blocks are not retried, to save time.
    private var failedFiles: Set<String> = []
    /// Files kept open by a worker; the ones used longest ago are closed.
    private static let maxOpen = 96

    /// The reads since the last call of `takeReads`.
    private var reads = SourceReads()
    private var usedBlocks: Set<BlockKey> = []

    /// - Parameters:
    ///   - sources: decides how this process reaches the files.
    ///   - grid: the grid of the job.
    ///   - cubeBands: lists the bands that the job reads from data cubes.
    package init(cache: BlockCache, sources: any SourceOpener, grid: Grid, cubeBands: @escaping () -> [Band])
    {
        self.cache = cache
        self.sources = sources
        listCubeBands = cubeBands
        jobGrid = grid
    }

    /// Returns the reads since the last call.
    package func takeReads() -> SourceReads {
        defer {
            reads = SourceReads()
            usedBlocks = []
        }
        return reads
    }

    /// Closes all files except the multi-band files and cubes just read, which may also hold the next date.
    package func closeFiles() {
        let read = reads.files.keys.map(\.address)
        readers = [:]
        datasets = datasets.filter { $1.bandCount > 1 && read.contains($0) }
        if cubes.count > read.count { cubes.removeAll { !read.contains($0) } }
    }

    /// Tells the cache that these windows no longer need the blocks that were read since `takeReads`.
    package func releaseBlocks(usedFor windows: [PixelWindow]) { cache.release(usedBlocks, usedFor: windows) }

    /// Reads `window` of `band` as float32 digital numbers, NaN where the band has no data.
    ///
    /// - Parameters:
    ///   - window: must be inside the band's grid.
    ///   - target: the window's first sample; rows are `stride` floats apart.
    /// - Throws: `RasterError` when a block cannot be read.
    package func read(
        _ band: Band, _ window: PixelWindow, into target: UnsafeMutablePointer<Float>, stride: Int
    )
        throws
    {
        try forEachBlock(of: band, in: window) { part, source, sourceStride, hasFloats in
            let start = target + (part.y - window.y) * stride + part.x - window.x
            guard !hasFloats else {
                for row in 0..<part.height {
                    arb_to_float(
                        source + row * sourceStride, ARB_F32, start + row * stride, part.width, 0, 0, 1)
                }
                return
            }
            let fillCount = band.convert(
                source, strideBytes: sourceStride, into: start, stride: stride, columns: part.width,
                rows: part.height)
            if fillCount > 0 {
                reads.fill[SourceReads.Part(address: band.file.address, band: band.number, window: part)] =
                    fillCount
            }
        }
    }

    /// Reads `window` of a classification or mask as SCL classes. Values outside a byte become 255, which is
    /// not a class.
    package func readClasses(
        _ band: Band, _ window: PixelWindow, into target: UnsafeMutablePointer<UInt8>, stride: Int
    ) throws {
        if band.parts != nil { return try readParts(of: band, window, into: target, stride: stride) }
        if case .flags(let coding) = band.decoding {
            return try decode(band, by: coding, window, into: target, stride: stride)
        }
        guard band.sample == .uint8, band.decoding == nil else {
            // A mask in a multi-band file has the sample type of the other bands, so read it as floats.
            var numbers = [Float](repeating: 0, count: window.count)
            try numbers.withUnsafeMutableBufferPointer {
                if let start = $0.baseAddress { try read(band, window, into: start, stride: window.width) }
            }
            if case .numbers(let mapping) = band.decoding {
                let classes = (0...255).map { mapping.sclClass(of: Float($0)) }
                for index in numbers.indices {
                    let value = numbers[index]
                    let isByte = value >= 0 && value <= 255 && value == value.rounded()
                    target[index / window.width * stride + index % window.width] =
                        value.isNaN ? 0 : isByte ? classes[Int(value)] : mapping.sclClass(of: value)
                }
                return
            }
            for index in numbers.indices {
                let value = numbers[index]
                target[index / window.width * stride + index % window.width] =
                    value.isNaN ? 0 : value >= 0 && value < 256 ? UInt8(value) : 255
            }
            return
        }
        try forEachBlock(of: band, in: window) { part, source, sourceStride, _ in
            for row in 0..<part.height {
                let line = target + (part.y - window.y + row) * stride + part.x - window.x
                line.update(
                    from: (source + row * sourceStride).assumingMemoryBound(to: UInt8.self), count: part.width
                )
            }
        }
    }

    /// Returns the pixels of the output grid that a window of `source` can affect with the widest resampling
    /// kernel, or nil if PROJ cannot transform the window.
    private func jobWindow(of window: PixelWindow, in source: Grid) throws -> PixelWindow? {
        if let offset = source.offset(in: jobGrid) { return window.offset(x: offset.x, y: offset.y) }
        var extent = source.bounds(of: window)
        if source.crs != jobGrid.crs {
            let transform =
                try transforms[source.crs] ?? CoordinateTransform(from: source.crs, to: jobGrid.crs)
            transforms[source.crs] = transform
            let middle = extent.centre
            var x = [extent.left, middle.x, extent.right].flatMap { [$0, $0, $0] }
            var y = [extent.bottom, middle.y, extent.top]
            y += y + y
            transform.transform(x: &x, y: &y)
            transform.wrapLongitudes(&x, near: jobGrid.bounds.centre.x)
            guard !x.contains(where: \.isNaN) else { return nil }
            extent = Bounds(left: x.min()!, bottom: y.min()!, right: x.max()!, top: y.max()!)
        }
        let covered = jobGrid.windowCovering(extent)
        let halo = 4 + 3 * covered.width / max(1, window.width)
        return PixelWindow(
            x: covered.x - halo, y: covered.y - halo, width: covered.width + 2 * halo,
            height: covered.height + 2 * halo)
    }

    /// Decodes the costly blocks of `window` in advance, except those that another thread is decoding.
    ///
    /// - Parameter window: must be inside the band's grid.
    package func decodeAhead(_ band: Band, _ window: PixelWindow) throws {
        guard !window.isEmpty, band.chunks == nil else { return }
        let reader = try reader(of: band)
        guard reader.isSlow else { return }
        for whole in blocks(of: reader, in: window) {
            try cache.decodeAhead(key(of: whole, reader)) {
                try TaskMeter.reading(from: reader.access.origin) { try decode(whole, reader) }
            }
        }
    }

    /// Returns how many times a band's resolution can be halved, and whether by overviews or wavelet levels.
    package func halvings(of band: Band) throws -> (times: Int, by: CoarserLevels) {
        band.chunks != nil
            ? (0, .wavelet) : try (readers[BandKey(band)]?.reader as? BandReader ?? opened(band)).halvings
    }

    /// Works like `halvings`, but also counts overviews that are good enough only for looking at them.
    package func approximateHalvings(of band: Band) throws -> (times: Int, by: CoarserLevels) {
        guard band.chunks == nil, band.parts == nil, band.months == nil else { return (0, .overview) }
        let reader = try opened(band)
        let count = reader.overviewCount
        return count > 0 ? (count, .overview) : reader.halvings
    }

    /// Whether blocks of a band are costly to decode.
    package func isSlow(_ band: Band) throws -> Bool { try band.chunks == nil && reader(of: band).isSlow }

    /// Whether `window` can be read without waiting for a server.
    ///
    /// - Parameter window: must be inside the band's grid.
    package func isLocal(_ band: Band, _ window: PixelWindow) throws -> Bool {
        guard !window.isEmpty else { return true }
        guard band.chunks == nil else { return false }
        let reader = try reader(of: band)
        guard Location(reader.access.path).isRemote else { return true }
        return reader.access.use {
            blocks(of: reader, in: window).allSatisfy { block in
                let (column, row) = (block.x / block.width, block.y / block.height)
                return cache.has(key(of: block, reader)) || reader.isLocal(column: column, row: row)
                    || reader.part(column: column, row: row).map(ServerReads.shared.isCached) ?? false
            }
        }
    }

    /// Returns the byte ranges to download for the blocks of `window` that are not decoded yet.
    ///
    /// - Parameter window: must be inside the band's grid.
    package func rangesToPrefetch(_ band: Band, _ window: PixelWindow) throws -> [ServerRange] {
        guard !window.isEmpty else { return [] }
        if let chunks = band.chunks {
            let access = try sources.access(to: band.file)
            guard chunks.isVariable, Location(access.containingFile.path).isAtServer else { return [] }
            return try cube(of: band, chunks, by: access).ranges(
                of: band, in: window, cache, tools, announced: &announcedTiles)
        }
        let reader = try reader(of: band)
        let missing = blocks(of: reader, in: window).filter { !cache.has(key(of: $0, reader)) }
        return reader.access.use {
            missing.compactMap { reader.part(column: $0.x / $0.width, row: $0.y / $0.height) }
        }
    }

    /// Calls `body` with the part of `window` in each block, and that part's first sample as stored. The
    /// stride is negative in a south-up file.
    package func forEachBlock(
        of band: Band, in window: PixelWindow,
        _ body: (
            _ part: PixelWindow, _ source: UnsafeRawPointer, _ strideBytes: Int, _ hasFloats: Bool
        ) throws -> Void
    ) throws {
        guard !window.isEmpty else { return }
        precondition(band.grid.window.contains(window), "window \(window) outside \(band.grid)")
        if let chunks = band.chunks {
            return try forEachBlock(ofCube: band, chunks, in: window) { key, whole, block in
                usedBlocks.insert(key)
                let part = window.intersection(whole)
                let start = ((part.y - whole.y) * block.width + part.x - whole.x) * band.sample.bytes
                try withExtendedLifetime(block) {
                    try body(part, block.bytes.baseAddress! + start, block.width * band.sample.bytes, false)
                }
            }
        }
        let reader = try reader(of: band)
        let sampleBytes = reader.hasFloats ? 4 : band.sample.bytes
        for whole in blocks(of: reader, in: window) {
            let key = key(of: whole, reader)
            let block = try cached(key, whole, reader)
            usedBlocks.insert(key)
            let part = band.flipped(window).intersection(whole)
            let (row, step) = band.file.isSouthUp == true ? (part.endY - 1, -1) : (part.y, 1)
            let start = ((row - whole.y) * block.width + part.x - whole.x) * sampleBytes
            try withExtendedLifetime(block) {
                try body(
                    band.flipped(part), UnsafeRawPointer(block.bytes.baseAddress!) + start,
                    step * block.width * sampleBytes,
                    reader.hasFloats)
            }
        }
    }

    private func forEachBlock(
        ofCube band: Band, _ chunks: BandChunks, in window: PixelWindow,
        _ body: (BlockKey, PixelWindow, DecodedBlock) throws -> Void
    ) throws {
        let address = band.file.address
        func read(by access: SourceAccess) throws {
            let cube = try cube(of: band, chunks, by: access)
            let grid = band.grid
            let bytes = try cube.forEachBlock(
                of: band, in: window, cache, tools, jobWindow: { try jobWindow(of: $0, in: grid) },
                attempt: { read in
                    try TaskMeter.reading(from: access.origin) {
                        try failedFiles.contains(address)
                            ? read() : ServerFile.retryingIfDamaged(with: access.containingFile.path, read)
                    }
                }, body)
            reads.bytes += bytes
        }
        let access =
            try cubes[address].flatMap { $0.access.isExpiring ? nil : $0.access }
            ?? sources.access(to: band.file)
        do { try read(by: access) } catch let error as RasterError {
            // A signed URL may expire during a long job.
            guard failedFiles.insert(address).inserted, error.failure?.isRefusal == true else { throw error }
            try read(by: sources.access(to: band.file, insteadOf: access))
            failedFiles.remove(address)
        }
    }

    private func cube(of band: Band, _ chunks: BandChunks, by access: SourceAccess) throws -> CubeReader {
        let address = band.file.address
        let cube =
            try cubes[address].flatMap { $0.access == access ? $0 : nil } ?? opened(band, chunks, by: access)
        cubes[address] = cube
        reads.files[band.file] = access
        guard band.number <= cube.planes.bandCount, band.sample == cube.planes.sample,
            (band.grid.columns, band.grid.rows) == (cube.planes.x.size, cube.planes.y.size)
        else { throw access.changedError }
        return cube
    }

    private func opened(_ band: Band, _ chunks: BandChunks, by access: SourceAccess) throws -> CubeReader {
        reads.opened += 1
        let planes =
            try chunks.isVariable
            ? Cube.at(access, planned: band.file).planes
            : CubePlanes(
                StackArray(BandReader(dataset: sources.open(planned: band.file), band: band), chunks),
                band.sample, x: 1, y: 0, isSouthUp: band.file.isSouthUp == true)
        return CubeReader(planes: planes, access: access, wanted: cubeBands[band.file.address] ?? [])
    }

    /// The blocks that touch `window`, as the file stores them; those at the edges reach beyond the raster.
    private func blocks(of reader: any BlockSource, in window: PixelWindow) -> [PixelWindow] {
        let (width, height) = (reader.blockWidth, reader.blockHeight)
        let window = reader.band.flipped(window)
        return (window.y / height...(window.endY - 1) / height).flatMap { row in
            (window.x / width...(window.endX - 1) / width).map { column in
                PixelWindow(x: column * width, y: row * height, width: width, height: height)
            }
        }
    }

    private func key(of block: PixelWindow, _ reader: any BlockSource) -> BlockKey {
        BlockKey(
            address: reader.band.file.address, band: reader.band.number, column: block.x / block.width,
            row: block.y / block.height, halvings: reader.band.halvings)
    }

    /// Returns a block. Waiting for another thread that downloads it counts as waiting for its source.
    private func cached(_ key: BlockKey, _ window: PixelWindow, _ reader: any BlockSource) throws
        -> DecodedBlock
    {
        var start: ContinuousClock.Instant? = .now
        let block = try cache.block(key) {
            start = nil
            return try TaskMeter.reading(from: reader.access.origin) { try decode(window, reader) }
        }
        if let waited = start?.duration(to: .now), waited > .milliseconds(20), !reader.access.origin.isEmpty {
            TaskMeter.waited(waited / .seconds(1), for: reader.access.origin)
        }
        return block
    }

    private func decode(_ block: PixelWindow, _ reader: any BlockSource) throws -> DecodedBlock {
        let band = reader.band
        let file = reader.band.file
        // The file may have been reopened while the previous block was read.
        let reader = readers[BandKey(band)]?.reader ?? reader
        do {
            do {
                return try decodeOnce(block, reader)
            } catch let error as RasterError where error.failure?.isRefusal == true {
                // A signed URL may expire during a long job.
                guard !failedFiles.contains(file.address), try renew(reader.access, of: file) else {
                    throw error
                }
                return try decodeOnce(block, self.reader(of: band))
            }
        } catch {
            failedFiles.insert(file.address)
            throw error
        }
    }

    private func decodeOnce(_ block: PixelWindow, _ reader: any BlockSource) throws -> DecodedBlock {
        let jobWindow = try jobWindow(of: reader.band.flipped(block), in: reader.band.grid)
        let read = {
            try reader.decode(
                column: block.x / block.width, row: block.y / block.height, with: self.tools,
                jobWindow: jobWindow, from: self.cache.pool)
        }
        let hasFailed = failedFiles.contains(reader.band.file.address)
        let decoded = try reader.access.use {
            hasFailed ? try read() : try ServerFile.retryingIfDamaged(with: reader.access.path, read)
        }
        reads.bytes += decoded.bytesRead
        return decoded.block
    }

    private func reader(of band: Band) throws -> any BlockSource {
        useCounter += 1
        let key = BandKey(band)
        if let access = readers[key]?.reader.access ?? datasets[key.address]?.access, access.isExpiring {
            _ = try renew(access, of: band.file)
        }
        let reader =
            try readers[key]?.reader
            ?? TaskMeter.reading(from: readers[key]?.reader.access.origin ?? "") {
                try openedByLayout(band) ?? opened(band)
            }
        readers[key]?.lastUse = useCounter
        reads.files[band.file] = reader.access
        return reader
    }

    /// Returns nil if GDAL has to open the file.
    private func openedByLayout(_ band: Band) throws -> (any BlockSource)? {
        guard datasets[band.file.address] == nil, let layout = try TiffLayout.of(band.file, from: sources),
            TiffBandReader.suits(band, layout)
        else { return nil }
        return try TiffBandReader(band, layout, by: sources.access(to: band.file)).map(register)
    }

    private func opened(_ band: Band) throws -> BandReader {
        let companions = try band.nodata.companions.map(dataset(of:))
        return register(
            try BandReader(
                dataset: dataset(of: band.file), band: band, companions: companions,
                isRough: cache.hasRoughLevels))
    }

    private func register<Reader: BlockSource>(_ reader: Reader) -> Reader {
        // A multi-band time series has a reader for each date, so the number of readers is limited too.
        if readers.count >= 8 * Self.maxOpen { closeFiles() }
        if max(readers.count, datasets.count) >= Self.maxOpen,
            Set(readers.keys.map(\.address)).union(datasets.keys).count >= Self.maxOpen
        {
            closeOldest()
        }
        readers[BandKey(reader.band)] = OpenReader(reader: reader, lastUse: useCounter)
        reads.opened += 1
        return reader
    }

    private func dataset(of file: SourceFile) throws -> Dataset {
        // Each open file with large blocks keeps a buffer of that size.
        if let bytes = file.blockMemory, datasets[file.address] == nil {
            let others = readers.values.map(\.reader.band.file).filter { $0.blockMemory != nil }
            if MemoryBudget.shared.spare < bytes * others.count {
                for other in others { close(other.address) }
            }
        }
        let dataset = try datasets[file.address] ?? sources.open(planned: file)
        datasets[file.address] = dataset
        return dataset
    }

    /// Reopens a file whose access was refused or is expiring.
    ///
    /// - Returns: false if no new access is available.
    private func renew(_ former: SourceAccess, of file: SourceFile) throws -> Bool {
        let fresh = try sources.access(to: file, insteadOf: former)
        guard fresh != former else { return false }
        close(file.address)
        datasets[file.address] = try Dataset(opening: fresh).checked(as: file)
        return true
    }

    private func close(_ address: String) {
        for key in readers.keys where key.address == address { readers[key] = nil }
        datasets[address] = nil
    }

    private func closeOldest() {
        guard let oldest = readers.min(by: { $0.value.lastUse < $1.value.lastUse })?.value.reader.band else {
            return
        }
        for file in oldest.files
        where file == oldest.file || !readers.keys.contains(where: { $0.address == file.address }) {
            close(file.address)
        }
    }
}

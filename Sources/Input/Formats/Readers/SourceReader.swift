import CKernels
public import Mosaic
import Threads

/// One worker's way to the scenes: its own GDAL handles and buffers over the node's shared cache of decoded
/// blocks.
public final class SourceReader {
    private struct Open {
        let reader: any BlockSource
        var lastUse: Int
    }

    private struct BandKey: Hashable {
        let address: String
        let number: Int
        let halvings: Int?

        init(_ band: Band) {
            (address, number, halvings) = (band.file.address, band.number, band.halvings)
        }
    }

    private let cache: BlockCache
    private let sources: any SourceOpener
    private let job: Grid
    private var transforms: [CRS: CoordinateTransform] = [:]
    private let tools = DecodingTools()
    private var datasets: [String: Dataset] = [:]
    private var open: [BandKey: Open] = [:]
    private var cubes: [String: CubeReader] = [:]
    private let plan: MosaicPlan
    /// The numbers of the bands that the job reads of each cube.
    private lazy var cubeBands = plan.cubeBands.reduce(into: [String: Set<Int>]()) {
        $0[$1.file.address, default: []].insert($1.number)
    }
    private var uses = 0
    /// Files of which a block could not be had: for the others no time is lost on asking again.
    private var givenUp: Set<String> = []
    /// Files kept open by a worker; the ones used longest ago are closed.
    private static let maxOpen = 96

    /// Since `takeReads`.
    private var reads = SourceReads()
    private var usedBlocks: Set<BlockKey> = []

    /// - Parameters:
    ///   - sources: says how files are read here.
    ///   - plan: of the job that the blocks are for.
    public init(cache: BlockCache, sources: any SourceOpener, plan: MosaicPlan) {
        self.cache = cache
        self.sources = sources
        (self.plan, job) = (plan, plan.grid)
    }

    /// What was read since the last call.
    func takeReads() -> SourceReads {
        defer { (reads, usedBlocks) = (SourceReads(), []) }
        return reads
    }

    /// Closes all but the files that were just read and may have the next date, too.
    func closeFiles() {
        let read = reads.files.keys.map(\.address)
        open = [:]
        datasets = datasets.filter { $1.bandCount > 1 && read.contains($0) }
        if cubes.count > read.count { cubes = cubes.filter { read.contains($0.key) } }
    }

    /// The blocks that were read since `takeReads` are of no use to these windows of the job grid any more.
    func releaseBlocks(usedFor windows: [PixelWindow]) { cache.release(usedBlocks, usedFor: windows) }

    /// Reads `window` of `band` as float32 digital numbers, NaN where the band has no data.
    ///
    /// - Parameters:
    ///   - window: inside the band's grid.
    ///   - target: the window's first sample; rows are `stride` floats apart.
    /// - Throws: `RasterError` when a block cannot be read.
    func read(_ band: Band, _ window: PixelWindow, into target: UnsafeMutablePointer<Float>, stride: Int)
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
            let met = band.convert(
                source, strideBytes: sourceStride, into: start, stride: stride, columns: part.width,
                rows: part.height)
            if met > 0 {
                reads.fill[SourceReads.Part(address: band.file.address, band: band.number, window: part)] =
                    met
            }
        }
    }

    /// Reads `window` of a classification or mask as SCL classes; what no byte can hold is 255, which is no
    /// class.
    func readClasses(
        _ band: Band, _ window: PixelWindow, into target: UnsafeMutablePointer<UInt8>, stride: Int
    ) throws {
        if band.parts != nil { return try readParts(of: band, window, into: target, stride: stride) }
        if let coding = band.coding ?? band.flags?.coding {
            return try decode(band, by: coding, window, into: target, stride: stride)
        }
        guard band.sample == .uint8, band.maskNumbers == nil else {
            // Stacks of bands have one sample type for all.
            var numbers = [Float](repeating: 0, count: window.count)
            try numbers.withUnsafeMutableBufferPointer {
                if let start = $0.baseAddress { try read(band, window, into: start, stride: window.width) }
            }
            if let own = band.maskNumbers {
                let classes = (0...255).map { own.sclClass(of: Float($0)) }
                for place in numbers.indices {
                    let value = numbers[place]
                    let isByte = value >= 0 && value <= 255 && value == value.rounded()
                    target[place / window.width * stride + place % window.width] =
                        value.isNaN ? 0 : isByte ? classes[Int(value)] : own.sclClass(of: value)
                }
                return
            }
            for place in numbers.indices {
                let value = numbers[place]
                target[place / window.width * stride + place % window.width] =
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

    /// The pixels of the job grid that samples of a window of `source` may reach through the widest kernel;
    /// nil when PROJ has no answer.
    private func jobWindow(of window: PixelWindow, in source: Grid) throws -> PixelWindow? {
        if let offset = source.offset(in: job) { return window.offset(x: offset.x, y: offset.y) }
        var extent = source.bounds(of: window)
        if source.crs != job.crs {
            let transform = try transforms[source.crs] ?? CoordinateTransform(from: source.crs, to: job.crs)
            transforms[source.crs] = transform
            let middle = extent.centre
            var x = [extent.left, middle.x, extent.right].flatMap { [$0, $0, $0] }
            var y = [extent.bottom, middle.y, extent.top]
            y += y + y
            transform.transform(x: &x, y: &y)
            transform.turn(&x, near: job.bounds.centre.x)
            guard !x.contains(where: \.isNaN) else { return nil }
            extent = Bounds(left: x.min()!, bottom: y.min()!, right: x.max()!, top: y.max()!)
        }
        let covered = job.windowCovering(extent)
        let halo = 4 + 3 * covered.width / max(1, window.width)
        return PixelWindow(
            x: covered.x - halo, y: covered.y - halo, width: covered.width + 2 * halo,
            height: covered.height + 2 * halo)
    }

    /// Decodes the blocks of `window` that are costly and at which nobody is, so that they are there when the
    /// window is read.
    ///
    /// - Parameter window: inside the band's grid.
    func decodeAhead(_ band: Band, _ window: PixelWindow) throws {
        guard !window.isEmpty, band.chunks == nil else { return }
        let reader = try reader(of: band)
        guard reader.isSlow else { return }
        for whole in blocks(of: reader, in: window) {
            try cache.decodeAhead(key(of: whole, reader)) {
                try TaskMeter.reading(from: reader.access.origin) { try decode(whole, reader) }
            }
        }
    }

    /// How often a band can be `halved`, and by what.
    func halvings(of band: Band) throws -> (times: Int, by: CoarserLevels) {
        band.chunks != nil
            ? (0, .wavelet) : try (open[BandKey(band)]?.reader as? BandReader ?? opened(band)).halvings
    }

    /// Whether blocks of a band are costly to decode.
    func isSlow(_ band: Band) throws -> Bool { try band.chunks == nil && reader(of: band).isSlow }

    /// Whether `window` can be read without waiting for a server.
    ///
    /// - Parameter window: inside the band's grid.
    func isNear(_ band: Band, _ window: PixelWindow) throws -> Bool {
        guard !window.isEmpty else { return true }
        guard band.chunks == nil else { return false }
        let reader = try reader(of: band)
        guard ServerRange.isRemote(reader.access.path) else { return true }
        return reader.access.use {
            blocks(of: reader, in: window).allSatisfy { block in
                let (column, row) = (block.x / block.width, block.y / block.height)
                return cache.has(key(of: block, reader)) || reader.isNear(column: column, row: row)
                    || reader.part(column: column, row: row).map(ServerReads.shared.isHere) ?? false
            }
        }
    }

    /// Where the blocks of `window` lie at a server, but for those that are decoded.
    ///
    /// - Parameter window: inside the band's grid.
    func partsAhead(_ band: Band, _ window: PixelWindow) throws -> [ServerRange] {
        guard !window.isEmpty, band.chunks == nil else { return [] }
        let reader = try reader(of: band)
        let missing = blocks(of: reader, in: window).filter { !cache.has(key(of: $0, reader)) }
        return reader.access.use {
            missing.compactMap { reader.part(column: $0.x / $0.width, row: $0.y / $0.height) }
        }
    }

    /// Hands `body` the part of `window` in each block, with its first sample as the file stores it.
    func forEachBlock(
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
            let part = window.intersection(whole)
            let start = ((part.y - whole.y) * block.width + part.x - whole.x) * sampleBytes
            try withExtendedLifetime(block) {
                try body(
                    part, UnsafeRawPointer(block.bytes.baseAddress!) + start, block.width * sampleBytes,
                    reader.hasFloats)
            }
        }
    }

    private func forEachBlock(
        ofCube band: Band, _ chunks: BandChunks, in window: PixelWindow,
        _ body: (BlockKey, PixelWindow, DecodedBlock) throws -> Void
    ) throws {
        let address = band.file.address
        if cubes.count >= Self.maxOpen / 4, cubes[address] == nil { cubes = [:] }
        func read(by access: SourceAccess) throws {
            let cube =
                try cubes[address].flatMap { $0.access == access ? $0 : nil }
                ?? opened(band, chunks, by: access)
            (cubes[address], reads.files[band.file]) = (cube, access)
            let grid = band.grid
            guard band.number <= cube.planes.bandCount, band.sample == cube.planes.sample,
                (grid.columns, grid.rows) == (cube.planes.x.size, cube.planes.y.size)
            else { throw access.change }
            let bytes = try cube.forEachBlock(
                of: band, in: window, cache, tools, jobWindow: { try jobWindow(of: $0, in: grid) },
                attempt: { read in
                    try TaskMeter.reading(from: access.origin) {
                        try givenUp.contains(address)
                            ? read() : ServerFile.persisting(with: access.ofFile.path, read)
                    }
                }, body)
            reads.bytes += bytes
        }
        let access =
            try cubes[address].flatMap { $0.access.isEnding ? nil : $0.access }
            ?? sources.access(to: band.file)
        do { try read(by: access) } catch let error as RasterError {
            // A signature may end in the middle of a long job.
            guard givenUp.insert(address).inserted, error.failure?.isRefusal == true else { throw error }
            try read(by: sources.access(to: band.file, insteadOf: access))
            givenUp.remove(address)
        }
    }

    private func opened(_ band: Band, _ chunks: BandChunks, by access: SourceAccess) throws -> CubeReader {
        reads.opened += 1
        let planes =
            try chunks.isVariable
            ? Cube.at(access, planned: band.file).planes
            : CubePlanes(
                StackArray(BandReader(dataset: sources.open(planned: band.file), band: band), chunks),
                band.sample, x: 1, y: 0)
        return CubeReader(planes: planes, access: access, wanted: cubeBands[band.file.address] ?? [])
    }

    /// The blocks that touch `window`, row by row; those at the edges reach beyond the raster.
    private func blocks(of reader: any BlockSource, in window: PixelWindow) -> [PixelWindow] {
        let (width, height) = (reader.blockWidth, reader.blockHeight)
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
        let (band, file) = (reader.band, reader.band.file)
        // It may have been opened anew for the block before.
        let reader = open[BandKey(band)]?.reader ?? reader
        do {
            do {
                return try decodeOnce(block, reader)
            } catch let error as RasterError where error.failure?.isRefusal == true {
                // A signature may end in the middle of a long job.
                guard !givenUp.contains(file.address), try renew(reader.access, of: file) else {
                    throw error
                }
                return try decodeOnce(block, self.reader(of: band))
            }
        } catch {
            givenUp.insert(file.address)
            throw error
        }
    }

    private func decodeOnce(_ block: PixelWindow, _ reader: any BlockSource) throws -> DecodedBlock {
        let jobWindow = try jobWindow(of: block, in: reader.band.grid)
        let read = {
            try reader.decode(
                column: block.x / block.width, row: block.y / block.height, with: self.tools,
                jobWindow: jobWindow, from: self.cache.pool)
        }
        let isHopeless = givenUp.contains(reader.band.file.address)
        let decoded = try reader.access.use {
            isHopeless ? try read() : try ServerFile.persisting(with: reader.access.path, read)
        }
        reads.bytes += decoded.bytesRead
        return decoded.block
    }

    private func reader(of band: Band) throws -> any BlockSource {
        uses += 1
        let key = BandKey(band)
        if let access = open[key]?.reader.access ?? datasets[key.address]?.access, access.isEnding {
            _ = try renew(access, of: band.file)
        }
        let reader =
            try open[key]?.reader
            ?? TaskMeter.reading(from: open[key]?.reader.access.origin ?? "") {
                try openedByLayout(band) ?? opened(band)
            }
        open[key]?.lastUse = uses
        reads.files[band.file] = reader.access
        return reader
    }

    /// nil where GDAL has to open the file.
    private func openedByLayout(_ band: Band) throws -> (any BlockSource)? {
        guard datasets[band.file.address] == nil, let layout = try TiffLayout.of(band.file, from: sources),
            TiffBandReader.suits(band, layout)
        else { return nil }
        return try TiffBandReader(band, layout, by: sources.access(to: band.file)).map(keep)
    }

    private func opened(_ band: Band) throws -> BandReader {
        let companions = try (band.companions ?? []).map(dataset(of:))
        return keep(try BandReader(dataset: dataset(of: band.file), band: band, companions: companions))
    }

    private func keep<Reader: BlockSource>(_ reader: Reader) -> Reader {
        // A stack has a reader for each of its dates.
        if open.count >= 8 * Self.maxOpen { closeFiles() }
        if max(open.count, datasets.count) >= Self.maxOpen,
            Set(open.keys.map(\.address)).union(datasets.keys).count >= Self.maxOpen
        {
            closeOldest()
        }
        open[BandKey(reader.band)] = Open(reader: reader, lastUse: uses)
        reads.opened += 1
        return reader
    }

    private func dataset(of file: SourceFile) throws -> Dataset {
        // Each open file with large blocks keeps a buffer of that size.
        if let bytes = file.blockMemory, datasets[file.address] == nil {
            let others = open.values.map(\.reader.band.file).filter { $0.blockMemory != nil }
            if MemoryBudget.shared.spare < bytes * others.count {
                for other in others { close(other.address) }
            }
        }
        let dataset = try datasets[file.address] ?? sources.open(planned: file)
        datasets[file.address] = dataset
        return dataset
    }

    /// Opens a file anew where there is another access to it than one that is refused, or ends.
    ///
    /// - Returns: whether there is.
    private func renew(_ former: SourceAccess, of file: SourceFile) throws -> Bool {
        let fresh = try sources.access(to: file, insteadOf: former)
        guard fresh != former else { return false }
        close(file.address)
        datasets[file.address] = try Dataset(opening: fresh).checked(as: file)
        return true
    }

    private func close(_ address: String) {
        for key in open.keys where key.address == address { open[key] = nil }
        datasets[address] = nil
    }

    private func closeOldest() {
        guard let oldest = open.min(by: { $0.value.lastUse < $1.value.lastUse })?.value.reader.band else {
            return
        }
        for file in oldest.files
        where file == oldest.file || !open.keys.contains(where: { $0.address == file.address }) {
            close(file.address)
        }
    }
}

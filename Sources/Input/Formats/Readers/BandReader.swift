import Basics
import CGDAL
import CKernels
import Files
import Platform
import Requests

/// Reads blocks of one band of one open file, by the fastest way that the file allows.
///
/// A tiled deflate GeoTIFF is read raw: GDAL tells where each block lies in the file, ISA-L inflates it and
/// the predictor is undone here (Reading.md, GeoTIFF). Sentinel-2's JPEG 2000 is decoded
/// here, too. Everything else goes through GDAL. Used by one thread at a time.
final class BandReader: BlockSource {
    let dataset: Dataset
    let band: Band
    var access: SourceAccess { dataset.access }
    private let handle: GDALRasterBandH
    private let raw: RawBlocks?
    private let tiles: Jpeg2000Tiles?
    /// The file's own mask, where it has one: 0 is no data, whatever the sample says.
    private let mask: GDALRasterBandH?
    let hasFloats: Bool
    /// The block index of a TIFF. It is read when GDAL is first asked for a block.
    private var index: TiffBlockIndex?
    /// Whether the sources of a VRT, or the end of a JP2, have been checked for damage.
    private var isIntegrityChecked = false
    var isSlow: Bool { raw == nil }
    let blockWidth: Int
    let blockHeight: Int
    /// Whether `blockWidth` × `blockHeight` is the file's own block.
    private let usesFileBlocks: Bool
    private let isRemote: Bool
    /// Whether the file declares a nodata value.
    private let declaresNodata: Bool

    /// The files of the scene's other bands, which are read to tell whether a 0 is a dark pixel or fill.
    private let companions: [Dataset]
    /// See `BlockCache.hasRoughLevels`.
    private let isRough: Bool

    init(dataset: Dataset, band: Band, companions: [Dataset] = [], isRough: Bool = false) throws {
        self.isRough = isRough
        self.companions = companions
        self.dataset = dataset
        self.band = band
        isRemote = Location(dataset.path).isRemote
        handle = try Self.handle(of: band, in: dataset)
        declaresNodata = Dataset.nodata(of: handle) != nil
        let size = dataset.size
        let planned = (columns: band.grid.columns, rows: band.grid.rows)
        guard (band.count(of: size.columns), band.count(of: size.rows)) == planned else {
            throw RasterError(
                "\(dataset.shownAddress) has \(size.columns) × \(size.rows) pixels, but had "
                    + "\(planned.columns) × \(planned.rows) when the job was planned; restore the "
                    + "file or submit the job again", .changed)
        }
        guard Int(GDALGetDataTypeSizeBytes(GDALGetRasterDataType(handle))) == band.sample.bytes else {
            throw RasterError(
                "the sample type of \(dataset.shownAddress) has changed since the job was "
                    + "planned; restore the file or submit the job again", .changed)
        }
        // GDAL may mistake a spectral band for alpha, so the plan decides whether the mask applies.
        mask =
            band.nodata.zero == .value || band.nodata.zero == .fill ? nil : try dataset.mask(of: band.number)
        hasFloats = band.nodata.needsOtherBands
        var width: Int32 = 0
        var height: Int32 = 0
        GDALGetBlockSize(handle, &width, &height)
        raw = RawBlocks(dataset: dataset, band: handle)
        let area = Int(width) * Int(height)
        usesFileBlocks = raw != nil || (width >= 64 && height >= 64 && area <= 1 << 22)
        tiles =
            usesFileBlocks && raw == nil
            ? Jpeg2000Tiles(
                dataset: dataset, sample: band.sample, blockWidth: Int(width), blockHeight: Int(height),
                halvings: band.halvings ?? 0)
            : nil
        guard band.halvings == nil || tiles != nil || band.coarser == .overview else {
            throw RasterError(
                "cannot read \(dataset.shownAddress) at a lower resolution; restore the file or "
                    + "submit the job again",
                .changed)
        }
        let isOverview = band.coarser == .overview
        blockWidth =
            usesFileBlocks ? isOverview ? Int(width) : band.count(of: Int(width)) : min(1024, size.columns)
        blockHeight =
            usesFileBlocks ? isOverview ? Int(height) : band.count(of: Int(height)) : min(256, size.rows)
    }

    func decode(
        column: Int, row: Int, with tools: DecodingTools, jobWindow: PixelWindow?, from pool: BufferPool
    ) throws -> (block: DecodedBlock, bytesRead: Int) {
        let block = DecodedBlock(
            byteCount: blockWidth * blockHeight * band.sample.bytes, width: blockWidth, jobWindow: jobWindow,
            pool: pool)
        let x = column * blockWidth
        let y = row * blockHeight
        let window = PixelWindow(
            x: x, y: y, width: min(blockWidth, band.grid.columns - x),
            height: min(blockHeight, band.grid.rows - y))
        let decode = { [self] in
            try decodeRaw(column: column, row: row, into: block.bytes, with: tools)
                ?? decodeTile(window, column: column, row: row, into: block.bytes, with: tools)
                ?? decodeByGDAL(window, column: column, row: row, into: block.bytes)
        }
        let read =
            isRemote
            ? try ServerReads.shared.reading(part(column: column, row: row), decode)
            : try decode()
        if hasFloats { return (try floats(block, window, from: pool), read) }
        if let mask { applyMask(where: try self.read(mask, window), window, in: block.bytes) }
        return (block, read)
    }

    func isLocal(column: Int, row: Int) -> Bool { !isRemote }

    func part(column: Int, row: Int) -> ServerRange? {
        guard isRemote, usesFileBlocks else { return nil }
        let bytes =
            dataset.driver == "GTiff"
            ? RawBlocks.bytes(column: column, row: row, of: handle) : tiles?.bytes(column: column, row: row)
        return bytes.map { ServerRange(access: dataset.access, bytes: $0) }
    }

    /// How many times the resolution can be halved, and whether by overviews or wavelet levels.
    var halvings: (times: Int, by: CoarserLevels) {
        let isUInt16WithZeroNodata =
            band.sample == .uint16 && (band.nodata.value ?? 0) == 0 && band.nodata.includesZero
            && band.nodata.gaps == nil
        guard isUInt16WithZeroNodata, raw != nil else {
            return (isUInt16WithZeroNodata && band.file.isSouthUp == nil ? tiles?.halvings ?? 0 : 0, .wavelet)
        }
        // Without a nodata value, an overview mixes empty pixels into the values at the edge.
        return (declaresNodata ? overviewCount : 0, .overview)
    }

    /// The number of usable overviews in the file, however they were resampled.
    var overviewCount: Int {
        guard dataset.driver == "GTiff", mask == nil, !hasFloats else { return 0 }
        var times = 0
        while Self.overview(times + 1, of: handle, in: dataset) != nil { times += 1 }
        // The rows of a south-up overview must also line up with the northern edge.
        return band.file.isSouthUp == true ? min(times, dataset.size.rows.trailingZeroBitCount) : times
    }

    /// Returns the GDAL band, or its overview if `band` has a reduced resolution.
    private static func handle(of band: Band, in dataset: Dataset) throws -> GDALRasterBandH {
        let whole = try dataset.band(band.number)
        guard band.coarser == .overview, let times = band.halvings else { return whole }
        guard let found = overview(times, of: whole, in: dataset) else {
            throw RasterError(
                "\(dataset.shownAddress) has no overviews any more; restore the file or submit the job again",
                .changed)
        }
        return found
    }

    /// The overview with half the columns and rows `times` times, if the file itself holds one.
    private static func overview(_ times: Int, of band: GDALRasterBandH, in dataset: Dataset)
        -> GDALRasterBandH?
    {
        let cell = 1 << times
        let size = dataset.size
        let wanted = ((size.columns + cell - 1) / cell, (size.rows + cell - 1) / cell)
        return (0..<GDALGetOverviewCount(band)).lazy.compactMap { GDALGetOverview(band, $0) }.first {
            (Int(GDALGetRasterBandXSize($0)), Int(GDALGetRasterBandYSize($0))) == wanted
                && GDALGetRasterDataType($0) == GDALGetRasterDataType(band)
                && isStored(GDALGetBandDataset($0), like: dataset)
        }
    }

    /// Whether an overview lies in the raster's own file, not in an `.ovr`, and is compressed the same way.
    private static func isStored(_ overview: GDALDatasetH?, like dataset: Dataset) -> Bool {
        let files = GDALGetFileList(dataset.handle)
        defer { CSLDestroy(files) }
        let names = StringList.strings(files).map { $0.lowercased() }
        guard let overview, !names.contains(where: { $0.hasSuffix(".ovr") || $0.hasSuffix(".aux") }) else {
            return false
        }
        return ["COMPRESSION", "PREDICTOR"].allSatisfy { key in
            let both = [overview, dataset.handle].map { handle in
                GDALGetMetadataItem(handle, key, "IMAGE_STRUCTURE").map { String(cString: $0) }
            }
            return both[0] == both[1]
        }
    }

    /// The samples of a block as floats, NaN without data.
    private func floats(_ block: DecodedBlock, _ window: PixelWindow, from pool: BufferPool) throws
        -> DecodedBlock
    {
        let count = blockWidth * blockHeight
        let result = DecodedBlock(
            byteCount: count * 4, width: blockWidth, jobWindow: block.jobWindow, pool: pool)
        let values = result.bytes.bindMemory(to: Float.self)
        if let source = block.bytes.baseAddress, let target = values.baseAddress {
            _ = band.convert(source, strideBytes: 0, into: target, stride: 0, columns: count, rows: 1)
        }
        let validity = try mask.map { try read($0, window) } ?? firstNonzero(window, values)
        for index in validity.indices where validity[index] == 0 {
            values[index / window.width * blockWidth + index % window.width] = .nan
        }
        return result
    }

    /// Returns the first nonzero value of any band for each pixel of `window`, or 0 where all bands are 0.
    private func firstNonzero(_ window: PixelWindow, _ values: UnsafeMutableBufferPointer<Float>) throws
        -> [Float]
    {
        var found = (0..<window.count).map { values[$0 / window.width * blockWidth + $0 % window.width] }
        let others = try (1...dataset.bandCount).filter { $0 != band.number }.map(dataset.band)
        for other in try others + companions.map({ try $0.band(1) }) {
            guard found.contains(0) else { break }
            let other = try read(other, window)
            for index in found.indices where found[index] == 0 { found[index] = other[index] }
        }
        return found
    }

    /// - Returns: the compressed bytes read, or nil if GDAL reports no offset because the block is sparse or
    ///   the directory is damaged.
    private func decodeRaw(
        column: Int, row: Int, into target: UnsafeMutableRawBufferPointer, with tools: DecodingTools
    ) throws -> Int? {
        guard let raw, let byteRange = RawBlocks.bytes(column: column, row: row, of: handle) else {
            return nil
        }
        try raw.decode(byteRange, column: column, row: row, into: target, with: tools)
        return byteRange.count
    }

    /// - Returns: the compressed bytes read; nil where GDAL should read.
    private func decodeTile(
        _ window: PixelWindow, column: Int, row: Int, into target: UnsafeMutableRawBufferPointer,
        with tools: DecodingTools
    ) throws -> Int? {
        guard let tiles else { return nil }
        try checkIntegrity(window)
        let read = try tiles.decode(column: column, row: row, into: target, with: tools)
        guard let times = band.halvings else { return read }
        let level = WaveletLevel(
            samples: target.bindMemory(to: UInt16.self), stride: blockWidth, columns: window.width,
            rows: window.height, halvings: times)
        func decodeWhole(_ whole: UnsafeMutableRawBufferPointer) throws -> Bool {
            try tiles.decode(column: column, row: row, isWhole: true, into: whole, with: tools) != nil
        }
        guard read != nil,
            try level.repairZeros(reach: band.reach, of: tiles.tileSize, isRough: isRough, by: decodeWhole)
        else {
            throw RasterError(
                "cannot read \(dataset.shownAddress): its JPEG 2000 is damaged; restore the file or "
                    + "remove it from the job", .damaged)
        }
        return read
    }

    /// - Returns: an estimate of the bytes read, from the window's fraction of the file.
    private func decodeByGDAL(
        _ window: PixelWindow, column: Int, row: Int, into target: UnsafeMutableRawBufferPointer
    ) throws -> Int {
        try checkIntegrity(window)
        let sampleBytes = band.sample.bytes
        let read = { [self] in
            usesFileBlocks
                ? GDALReadBlock(handle, Int32(column), Int32(row), target.baseAddress)
                : GDALRasterIOEx(
                    handle, GF_Read, Int32(window.x), Int32(window.y), Int32(window.width),
                    Int32(window.height), target.baseAddress, Int32(window.width), Int32(window.height),
                    GDALGetRasterDataType(handle), Int64(sampleBytes), Int64(blockWidth * sampleBytes), nil)
        }
        let outcome = GDALRuntime.capturing {
            dataset.driver == "VRT"
                ? Dataset.withSideCars(of: dataset.path, read) : dataset.decoding(handle, read)
        }
        guard outcome.value == CE_None, outcome.message == nil else { throw failure(window, outcome) }
        // GDAL returns zeros for sparse blocks if the file has no nodata value.
        if !band.sample.isInteger, !declaresNodata {
            for hole in index?.sparseWindows(in: window, band: band.number) ?? [] {
                fillEmpty(hole, of: window, in: target)
            }
        }
        // If the file is read raw, only sparse blocks get here, and they have no bytes.
        guard raw == nil else { return 0 }
        let whole = Double(band.grid.window.count) * Double(sampleBytes)
        let compressionRatio = band.file.size.map { min(1, Double($0) / whole) } ?? 1
        return Int(Double(window.count * sampleBytes) * compressionRatio)
    }

    /// Reads a window of all bands of the file, one band after the other.
    func readAllBands(_ window: PixelWindow, into target: UnsafeMutableRawBufferPointer) throws {
        try checkIntegrity(window)
        if !band.sample.isInteger, !declaresNodata,
            index?.sparseWindows(in: window, band: band.number).isEmpty == false
        {
            _ = target.initializeMemory(as: UInt8.self, repeating: 0xFF)
            return
        }
        let (width, height) = (Int32(window.width), Int32(window.height))
        let outcome = GDALRuntime.capturing {
            GDALDatasetRasterIO(
                dataset.handle, GF_Read, Int32(window.x), Int32(window.y), width, height, target.baseAddress,
                width, height, GDALGetRasterDataType(handle), Int32(dataset.bandCount), nil, 0, 0, 0)
        }
        guard outcome.value == CE_None, outcome.message == nil else { throw failure(window, outcome) }
    }

    /// Fills the window `hole` with the nodata value: 0 for integers, and NaN for floats.
    private func fillEmpty(
        _ hole: PixelWindow, of window: PixelWindow, in samples: UnsafeMutableRawBufferPointer
    ) {
        let size = band.sample.bytes
        for y in hole.y..<hole.endY {
            let start = ((y - window.y) * blockWidth + hole.x - window.x) * size
            // A float with all bits set is a NaN.
            for byte in start..<start + hole.width * size {
                samples[byte] = band.sample.isInteger ? 0 : 0xFF
            }
        }
    }

    /// Sets the samples that the file's mask excludes to the nodata value.
    private func applyMask(
        where validity: [Float], _ window: PixelWindow, in samples: UnsafeMutableRawBufferPointer
    ) {
        for index in validity.indices where validity[index] == 0 {
            let pixel = PixelWindow(
                x: window.x + index % window.width, y: window.y + index / window.width, width: 1, height: 1)
            fillEmpty(pixel, of: window, in: samples)
        }
    }

    /// Reads another band or the mask as floats, because an alpha band may hold fractions that would round to
    /// 0.
    private func read(_ other: GDALRasterBandH, _ window: PixelWindow) throws -> [Float] {
        var values = [Float](repeating: 0, count: window.count)
        let outcome = GDALRuntime.capturing {
            GDALRasterIO(
                other, GF_Read, Int32(window.x), Int32(window.y), Int32(window.width), Int32(window.height),
                &values, Int32(window.width), Int32(window.height), GDT_Float32, 0, 0)
        }
        guard outcome.value == CE_None, outcome.message == nil else { throw failure(window, outcome) }
        return values
    }

    private func failure(_ window: PixelWindow, _ outcome: Captured<CPLErr>) -> RasterError {
        dataset.access.error(at: "pixel \(window.x),\(window.y)", outcome, "GDAL gave no reason")
    }

    /// Detects damage that GDAL would silently read as nodata, such as a block without an offset.
    ///
    /// - Throws: `RasterError` when the file's directory does not tell where a block of `window` lies, or
    ///   that of a TIFF which a VRT names is damaged.
    private func checkIntegrity(_ window: PixelWindow) throws {
        switch dataset.driver {
        case "GTiff" where band.coarser != .overview:
            let index = try self.index ?? TiffBlockIndex(reading: dataset.path, called: dataset.address)
            self.index = index
            guard let damagedBlock = index.firstDamaged(in: window, band: band.number) else { return }
            throw damaged(dataset.shownAddress, "at pixel \(damagedBlock.x),\(damagedBlock.y)")
        case "JP2OpenJPEG" where !isIntegrityChecked:
            guard try !VirtualFile.endsInZeros(dataset.path) else {
                throw RasterError(
                    "cannot read \(dataset.shownAddress): the end of the file is empty, probably because a "
                        + "download was not finished; download it again or remove it from the job", .damaged)
            }
            isIntegrityChecked = true
        case "VRT" where !isIntegrityChecked:
            for part in dataset.dependencies where try VirtualFile.isTiff(part) {
                let name = Location.restoringPaths(in: part)
                guard try TiffBlockIndex(reading: part, called: name).isIntact else {
                    throw damaged(name.onOneLine, "for \(dataset.shownAddress)")
                }
            }
            isIntegrityChecked = true
        default: return
        }
    }

    private func damaged(_ file: String, _ position: String) -> RasterError {
        RasterError(
            "cannot read \(file) \(position): its TIFF directory does not specify the position of a "
                + "block; restore the file or remove it from the job", .damaged, file: file)
    }
}

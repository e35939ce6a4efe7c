import CGDAL
public import Mosaic
import Threads

/// What an open raster says of itself: its grid and, for each band, how samples are stored and what they
/// mean.
public struct RasterInfo: Hashable, Sendable {
    /// How one band is stored and what its samples mean.
    public struct Band: Hashable, Sendable {
        /// From 1.
        public var number: Int
        public var sample: SampleType
        public var nodata: Double?
        /// Whether a mask or an alpha band says where it has data.
        public var hasMask: Bool
        /// The file's own scale and offset (value = scale · sample + offset); nil where the file has none.
        public var scale: Double?
        public var offset: Double?
        public var description: String?
        /// Columns × rows of a stored block.
        public var blockColumns: Int
        public var blockRows: Int
        /// Columns and rows of each overview, finest first.
        public var overviews: [[Int]]
        /// Those of `RasterInfo.tagNames` that it has, or that the file has for it.
        public var tags: [String: String] = [:]
        /// Whether it has a table of colours, or names for its numbers.
        public var hasLegend = false
    }

    /// The bands of a raster. Those of a variable are all alike, and may be millions.
    public struct Bands: RandomAccessCollection, Hashable, Sendable {
        private let own: [Band]
        public let startIndex = 0
        public let endIndex: Int

        init(_ bands: [Band]) { (own, endIndex) = (bands, bands.count) }
        init(repeating band: Band, count: Int) { (own, endIndex) = ([band], count) }

        /// The band with the number `place + 1`.
        public subscript(place: Int) -> Band {
            var band = own[own.count == endIndex ? place : 0]
            band.number = place + 1
            return band
        }
    }

    public var file: SourceFile
    /// GDAL's short name of the format: `GTiff`, `JP2OpenJPEG`.
    public var driver: String
    public var grid: Grid
    public var bands: Bands
    /// The number of the alpha band, as GDAL sees it; nil without one.
    public var alpha: Int?
    /// GDAL's `IMAGE_STRUCTURE` metadata: `COMPRESSION`, `INTERLEAVE`, `PREDICTOR` where the driver tells.
    public var structure: [String: String]
    /// Of a variable of NetCDF or Zarr: its name, and what its bands count.
    public var variable: CubeVariable?
    /// Of a variable, and of a GeoTIFF whose blocks hold all bands.
    public var chunks: BandChunks?
    /// What a raster of several bands says of their dates.
    public var tags: [String: String] = [:]

    /// The attributes of the CF conventions that say what numbers mean, those that our outputs have, and
    /// those that date a band.
    static let tagNames = [
        "_fillvalue", "missing_value", "valid_range", "valid_min", "valid_max", "scale_factor", "add_offset",
        "units", "unit", "flag_values", "flag_masks", "arbutus_version", "kind", "period", "start_datetime",
        "end_datetime", "grib_element", "grib_short_name", "grib_valid_time", "grib_unit", "netcdf_dim_time",
        "netcdf_varname",
    ]
}

extension Dataset {
    /// Describes the raster.
    ///
    /// - Throws: `RasterError` for a raster without bands or coordinate reference system, one that is rotated
    ///   or stored south-up, and one with samples that are no real numbers of at most 64 bits.
    public func describe() throws -> RasterInfo {
        try access.use {
            let isTiff = driver == "GTiff" && !PeerAddress.isArchived(path)
            let directory = isTiff ? GDALRuntime.capturing { TiffEntries(opening: path) }.value : nil
            var info = try description(directory)
            let isRaw = TiffLayout.remember(self, as: info.file, directory)
            if isRaw, PeerAddress.isOnDisk(path) { info.file.hasRawBlocks = true }
            info.file.blockMemory = blockMemory
            return info
        }
    }

    private func description(_ directory: TiffEntries?) throws -> RasterInfo {
        guard bandCount > 0 else {
            let rasters = subdatasets.prefix(4).map { "'\($0.onOneLine)'" }.joined(separator: ", ")
            throw RasterError(
                "cannot use \(shownAddress): it has no raster itself; "
                    + (rasters.isEmpty
                        ? "give another file" : "choose one of its rasters, such as \(rasters)"))
        }
        // A stack may have the attributes of the first file that it was made of.
        let shared = bandCount == 1 ? Self.tags(of: handle) : [:]
        // For a GeoTIFF without a unit, GDAL would ask PROJ for that of heights.
        let hasUnits =
            directory.map { directory in GDALRuntime.capturing { directory.namesUnit }.value } ?? true
        let structure = GDALMetadataList(handle, "IMAGE_STRUCTURE")
        var info = RasterInfo(
            file: try sourceFile(), driver: driver, grid: try grid(in: system(directory)),
            bands: RasterInfo.Bands(
                try (1...bandCount).map { try describeBand($0, shared, hasUnit: hasUnits) }),
            alpha: alpha,
            structure: StringList.dictionary(structure))
        guard bandCount > 1 else { return info }
        info.tags = Self.tags(of: handle, ["dates", "daysofyear", "time#units", "time#calendar"])
        if driver == "GTiff", !isBandInterleaved, let band = info.bands.first, !band.hasMask {
            info.chunks = BandChunks(
                columns: min(band.blockColumns, size.columns), rows: min(band.blockRows, size.rows),
                depth: bandCount, count: bandCount, isVariable: false)
        }
        return info
    }

    /// Whether a block holds one of several bands; formats without blocks of their own say nothing.
    var isBandInterleaved: Bool {
        GDALGetMetadataItem(handle, "INTERLEAVE", "IMAGE_STRUCTURE").map { String(cString: $0) } == "BAND"
    }

    /// The address as a message may show it.
    var shownAddress: String { address.onOneLine }

    /// GDAL's short name of the format.
    var driver: String {
        guard let driver = GDALGetDatasetDriver(handle), let name = GDALGetDriverShortName(driver) else {
            return ""
        }
        return String(cString: name)
    }

    private typealias System = (crs: CRS, isGeographic: Bool)

    /// The systems of GeoTIFFs by their geokeys. The files of a series have the same, and PROJ takes longer
    /// for them than GDAL for all else of a file, most of all on a thread that has not used it yet.
    private static let systems = Monitor(Systems())

    private struct Systems {
        var known: [[[UInt8]]: System] = [:]
        /// A thread is at each of these.
        var asked: Set<[[UInt8]]> = []
    }

    private func system(_ directory: TiffEntries?) throws -> System {
        guard let keys = GDALRuntime.capturing({ directory?.geoKeys }).value, !hasSideCars else {
            return try ownSystem()
        }
        let known = Self.systems.wait { systems -> System?? in
            if let known = systems.known[keys] { return known }
            return systems.asked.insert(keys).inserted ? .some(nil) : nil
        }
        if let known { return known }
        defer { Self.systems.change { _ = $0.asked.remove(keys) } }
        let system = try ownSystem()
        Self.systems.withLock { systems in
            if systems.known.count >= 1024 { systems.known = [:] }
            systems.known[keys] = system
        }
        return system
    }

    /// Whether GDAL reads files beside this one: an `.aux.xml` may name another system.
    private var hasSideCars: Bool {
        guard PeerAddress.isOnDisk(path) else { return false }
        let names = GDALRuntime.capturing { GDALGetFileList(handle) }.value
        defer { CSLDestroy(names) }
        return CSLCount(names) != 1
    }

    private func ownSystem() throws -> System {
        guard let reference = GDALGetSpatialRef(handle) else {

            let hint =
                GDALGetGCPCount(handle) > 0 ? " (only ground control points: rectify it with gdalwarp)" : ""
            throw RasterError(
                "cannot use \(shownAddress): it has no coordinate reference system\(hint); "
                    + "assign one with gdal_edit.py -a_srs EPSG:n, or remove the file from the job")
        }
        guard let copy = OSRClone(reference) else {
            throw RasterError("cannot use \(shownAddress): its coordinate reference system cannot be read")
        }
        defer { OSRDestroySpatialReference(copy) }
        return (try CoordinateSystem.canonical(copy, called: "\(shownAddress)"), OSRIsGeographic(copy) != 0)
    }

    private func grid(in system: System) throws -> Grid {
        var t = [Double](repeating: 0, count: 6)
        // The last is GDAL's way to say that there is none.
        guard GDALGetGeoTransform(handle, &t) == CE_None, t.allSatisfy(\.isFinite), t[1] != 0, t[5] != 0,
            t != [0, 1, 0, 0, 0, 1]
        else {
            throw RasterError(
                "cannot use \(shownAddress): its position is unknown (no geotransform); rectify "
                    + "it with gdalwarp, or remove the file from the job")
        }
        // A shear that moves the far corner by less than a thousandth of a pixel is rounding.
        let (columns, rows) = size
        guard abs(t[2]) * Double(rows) < abs(t[1]) * 1e-3, abs(t[4]) * Double(columns) < abs(t[5]) * 1e-3
        else {
            throw RasterError(
                "cannot use \(shownAddress): its grid is rotated; convert it to north-up with "
                    + "gdalwarp, or remove the file from the job")
        }
        guard t[1] > 0, t[5] < 0 else {
            let way = t[5] > 0 ? "south-up" : "mirrored"
            throw RasterError(
                "cannot use \(shownAddress): its grid is \(way); convert it to north-up with "
                    + "gdalwarp, or remove the file from the job")
        }
        let grid = Grid(
            crs: system.crs, originX: t[0], originY: t[3], pixelWidth: t[1], pixelHeight: -t[5],
            columns: columns,
            rows: rows)
        if system.isGeographic { try checkOnGlobe(grid.bounds) }
        return grid
    }

    /// Degrees may run half a pixel past a pole, as global grids do, and longitudes to 360 or past 180.
    private func checkOnGlobe(_ bounds: Bounds) throws {
        guard bounds.top <= 91, bounds.bottom >= -91, bounds.left >= -541, bounds.right <= 541 else {
            throw RasterError(
                "cannot use \(shownAddress): its coordinate system is in degrees, but its "
                    + "corners \(bounds.left),\(bounds.bottom) and \(bounds.right),\(bounds.top) are "
                    + "not on the globe; assign the right one with gdal_edit.py -a_srs EPSG:n, or "
                    + "remove the file from the job")
        }
    }

    private static func tags(of object: GDALMajorObjectH, _ names: [String] = RasterInfo.tagNames) -> [String:
        String]
    {
        // The whole list would need PROJ. GDAL finds a name in any case.
        names.reduce(into: [:]) { tags, name in
            tags[name] = GDALGetMetadataItem(object, name, nil).map { String(cString: $0) }
        }
    }

    /// The value that a band names for no data, as its samples have it.
    static func nodata(of band: GDALRasterBandH) -> Double? {
        var has: Int32 = 0
        let value =
            switch GDALGetRasterDataType(band) {
            case GDT_Int64: Double(GDALGetRasterNoDataValueAsInt64(band, &has))
            case GDT_UInt64: Double(GDALGetRasterNoDataValueAsUInt64(band, &has))
            default: GDALGetRasterNoDataValue(band, &has)
            }
        return has == 0 ? nil : signed([value], of: band)[0]
    }

    /// GDAL before 3.7 gives signed bytes as unsigned ones.
    static func signed(_ values: [Double], of band: GDALRasterBandH) -> [Double] {
        hidesSign(band) ? values.map { (128...255).contains($0) ? $0 - 256 : $0 } : values
    }

    private static func hidesSign(_ band: GDALRasterBandH) -> Bool {
        GDALGetRasterDataType(band) == GDALByte
            && GDALGetMetadataItem(band, "PIXELTYPE", "IMAGE_STRUCTURE").map { String(cString: $0) }
                == "SIGNEDBYTE"
    }

    private func describeBand(_ number: Int, _ shared: [String: String], hasUnit: Bool) throws
        -> RasterInfo.Band
    {
        let band = try band(number)
        var hasScale: Int32 = 0
        var hasOffset: Int32 = 0
        let scale = GDALGetRasterScale(band, &hasScale)
        let offset = GDALGetRasterOffset(band, &hasOffset)
        var blockColumns: Int32 = 0
        var blockRows: Int32 = 0
        GDALGetBlockSize(band, &blockColumns, &blockRows)
        let sample = try sampleType(of: band, number: number)
        try checkBlock(Int(blockColumns), Int(blockRows), sample)
        let description = GDALGetDescription(band).map { String(cString: $0) } ?? ""
        let overviewCount = Self.alone(path) { GDALGetOverviewCount(band) }
        let overviews = (0..<overviewCount).compactMap { index -> [Int]? in
            GDALGetOverview(band, index).map {
                [Int(GDALGetRasterBandXSize($0)), Int(GDALGetRasterBandYSize($0))]
            }
        }
        var tags = shared.merging(Self.tags(of: band)) { $1 }
        if let unit = tags["grib_unit"] { tags["units"] = unit.filter { !"[]".contains($0) } }
        if hasUnit, let unit = GDALGetRasterUnitType(band), unit.pointee != 0 {
            tags["units"] = String(cString: unit)
        }
        return RasterInfo.Band(
            number: number, sample: sample,
            nodata: Self.nodata(of: band), hasMask: try mask(of: number) != nil,
            scale: hasScale != 0 ? scale : nil, offset: hasOffset != 0 ? offset : nil,
            description: description.isEmpty ? nil : description, blockColumns: Int(blockColumns),
            blockRows: Int(blockRows), overviews: overviews, tags: tags,
            hasLegend: GDALGetRasterColorTable(band) != nil || GDALGetRasterCategoryNames(band) != nil)
    }

    /// Refuses blocks that no file of this size has and blocks that no machine should hold: GDAL takes memory
    /// for a whole one before it reads a byte of it, whatever the job may use.
    private func checkBlock(_ blockColumns: Int, _ blockRows: Int, _ sample: SampleType) throws {
        let (columns, rows) = size
        // As real numbers: a file may say anything.
        let area = Double(blockColumns) * Double(blockRows)
        let bytes = area * Double(sample.bytes * (isBandInterleaved ? 1 : bandCount))
        guard bytes > Self.usualBlockBytes else { return }
        // Writers keep their usual blocks, however small the raster is.
        guard area <= max(0x1p20, 4 * Double(columns) * Double(rows)) else {
            throw RasterError(
                "cannot use \(shownAddress): its directory specifies blocks of \(blockColumns) "
                    + "× \(blockRows) pixels, but the raster has \(columns) × \(rows); restore the "
                    + "file or remove it from the job")
        }
        guard bytes <= Self.maxBlockBytes else {
            throw RasterError(
                "cannot use \(shownAddress): its blocks of \(blockColumns) × \(blockRows) "
                    + "pixels take \(Int(bytes / 0x1p20)) MiB each; rewrite it in smaller ones with "
                    + "gdal_translate -co TILED=YES\(bandCount > 1 ? " -co INTERLEAVE=BAND" : "")")
        }
    }

    /// Blocks up to this size are nothing to ask about.
    private static let usualBlockBytes = 0x1p26
    /// A granule of doubles in one strip has less.
    private static let maxBlockBytes = 0x1p30

    private func sampleType(of band: GDALRasterBandH, number: Int) throws -> SampleType {
        let type = GDALGetRasterDataType(band)
        let name = String(cString: GDALGetDataTypeName(type))
        if type == GDALByte { return Self.hidesSign(band) ? .int8 : .uint8 }
        guard let sample = SampleType(rawValue: name.lowercased()) else {
            throw RasterError(
                "cannot use \(shownAddress): band \(number) has \(name) samples; convert it to "
                    + "integers or floating point with gdal_translate -ot Float32")
        }
        return sample
    }
}

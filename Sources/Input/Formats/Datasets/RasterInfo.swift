public import Basics
import CGDAL
import Files
import Projection
public import Requests
import Threads

/// The metadata of a raster: its pixel grid and, for each band, how samples are stored and what they mean.
public struct RasterInfo: Hashable, Sendable {
    /// How one band is stored and what its samples mean.
    public struct Band: Hashable, Sendable {
        /// The band number, starting at 1.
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
        /// The metadata items of the band or its file that `RasterInfo.tagNames` lists.
        public var tags: [String: String] = [:]
        /// Whether it has a colour table or category names.
        public var hasLegend = false
        /// The classes that these list.
        public var classes: [OutputClass]?
    }

    /// The bands of a raster. A NetCDF or Zarr variable may have millions, which share one description.
    public struct Bands: RandomAccessCollection, Hashable, Sendable {
        private let stored: [Band]
        public let startIndex = 0
        public let endIndex: Int

        init(_ bands: [Band]) {
            stored = bands
            endIndex = bands.count
        }
        init(repeating band: Band, count: Int) {
            stored = [band]
            endIndex = count
        }

        /// The band with the number `index + 1`.
        public subscript(index: Int) -> Band {
            var band = stored[stored.count == endIndex ? index : 0]
            band.number = index + 1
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
    /// The name and the non-spatial axes, if the raster is a NetCDF or Zarr variable.
    public var variable: CubeVariable?
    /// The chunk layout of a variable, or of a GeoTIFF whose blocks hold all bands.
    public var chunks: BandChunks?
    /// The metadata items that give the dates of a multi-band raster.
    public var tags: [String: String] = [:]

    /// The metadata items that are kept: the CF attributes that describe values, the tags of Arbutus's
    /// outputs, and the tags that date a band.
    static let tagNames = [
        "_fillvalue", "missing_value", "valid_range", "valid_min", "valid_max", "scale_factor", "add_offset",
        "units", "unit", "flag_values", "flag_masks", "arbutus_version", "kind", "period", "start_datetime",
        "end_datetime", "grib_element", "grib_short_name", "grib_valid_time", "grib_unit", "netcdf_dim_time",
        "netcdf_varname", "valid_range_type", "classes", "cell_methods", "grib_steptype",
        "class_colors", "flag_meanings", "inferred",
    ]
}

extension Dataset {
    /// Describes the raster.
    ///
    /// - Throws: `RasterError` for a raster without bands or coordinate reference system, one that is rotated
    ///   or mirrored, and one with samples that are no real numbers of at most 64 bits.
    public func describe() throws -> RasterInfo {
        try access.use {
            let isTiff = driver == "GTiff" && !Location(path).isArchived
            let directory = isTiff ? GDALRuntime.capturing { TiffEntries(opening: path) }.value : nil
            var info = try description(directory)
            let isRaw = TiffLayout.remember(self, as: info.file, directory)
            if isRaw, Location(fileOf: path).isOnDisk { info.file.hasRawBlocks = true }
            info.file.blockMemory = blockMemory
            if Location(fileOf: path).isAtServer, let band = info.bands.first {
                info.file.blocks = SourceFile.Blocks(
                    columns: band.blockColumns, rows: band.blockRows, overviews: band.overviews.count)
            }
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
        // For a GeoTIFF without a unit, GDAL would ask PROJ for the vertical unit.
        let hasUnits =
            directory.map { directory in GDALRuntime.capturing { directory.declaresUnit }.value } ?? true
        // GDAL replaces this list when it loads a sidecar file, so it is copied at once.
        let structure = StringList.dictionary(GDALMetadataList(handle, "IMAGE_STRUCTURE"))
        let grib = driver == "GRIB" ? try GribFile(access) : nil
        var file = try sourceFile()
        let (grid, isSouthUp) = try grid(in: system(directory), grib)
        file.isSouthUp = isSouthUp ? true : nil
        var bands = try (1...bandCount).map { try describeBand($0, shared, hasUnit: hasUnits) }
        for (index, tags) in (try grib?.corrected(bands.map(\.tags)) ?? []).enumerated() {
            bands[index].tags = tags
        }
        var info = RasterInfo(
            file: file, driver: driver, grid: grid, bands: RasterInfo.Bands(bands), alpha: alpha,
            structure: structure)
        guard bandCount > 1 else { return info }
        info.tags = Self.tags(of: handle, ["dates", "daysofyear", "time#units", "time#calendar"])
        if driver == "GTiff", !isBandInterleaved, let band = info.bands.first, !band.hasMask {
            info.chunks = BandChunks(
                columns: min(band.blockColumns, size.columns), rows: min(band.blockRows, size.rows),
                depth: bandCount, count: bandCount, isVariable: false)
        }
        return info
    }

    /// Whether GDAL reports band interleaving, so that a block holds only one band. Formats without blocks of
    /// their own report no interleaving.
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

    private typealias CRSInfo = (crs: CRS, isGeographic: Bool)

    /// Caches the CRS of GeoTIFFs by their geokeys, which the files of a series share. PROJ takes longer to
    /// identify a CRS than GDAL takes for the rest of the file, especially on a new thread.
    private static let systems = Monitor(CRSCache())

    private struct CRSCache {
        var known = BoundedCache<[[UInt8]], CRSInfo>(limit: 1024)
        /// The geokeys that some thread is identifying now.
        var pending: Set<[[UInt8]]> = []
    }

    private func system(_ directory: TiffEntries?) throws -> CRSInfo {
        guard let keys = GDALRuntime.capturing({ directory?.geoKeys }).value, !hasSideCars else {
            return try readCRS()
        }
        if let crs = CRS(utmGeoKeys: keys) { return (crs, isGeographic: false) }
        let known = Self.systems.wait { systems -> CRSInfo?? in
            if let known = systems.known[keys] { return known }
            return systems.pending.insert(keys).inserted ? .some(nil) : nil
        }
        if let known { return known }
        defer { Self.systems.change { _ = $0.pending.remove(keys) } }
        let system = try readCRS()
        Self.systems.withLock { $0.known[keys] = system }
        return system
    }

    /// Whether GDAL reads sidecar files. An `.aux.xml` may override the CRS.
    private var hasSideCars: Bool {
        guard Location(fileOf: path).isOnDisk else { return false }
        let names = GDALRuntime.capturing { GDALGetFileList(handle) }.value
        defer { CSLDestroy(names) }
        return CSLCount(names) != 1
    }

    private func readCRS() throws -> CRSInfo {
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

    private func grid(in system: CRSInfo, _ grib: GribFile?) throws -> (Grid, isSouthUp: Bool) {
        var t = [Double](repeating: 0, count: 6)
        // GDAL returns the identity for a file without a geotransform.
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
        guard t[1] > 0 else {
            throw RasterError(
                "cannot use \(shownAddress): its grid is mirrored; convert it to north-up with "
                    + "gdalwarp, or remove the file from the job")
        }
        var grid = Grid(
            crs: system.crs, originX: t[0], originY: t[3] + max(0, t[5]) * Double(rows), pixelWidth: t[1],
            pixelHeight: abs(t[5]),
            columns: columns,
            rows: rows)
        if let grib { grid = try grib.corrected(grid) }
        if system.isGeographic { try checkOnGlobe(grid) }
        return (grid, t[5] > 0)
    }

    /// Degrees may run half a pixel past a pole, as global grids do, and longitudes to 360 or past 180.
    private func checkOnGlobe(_ grid: Grid) throws {
        let bounds = grid.bounds
        let limit = max(91, 90.001 + grid.pixelHeight / 2)
        guard bounds.top <= limit, bounds.bottom >= -limit, bounds.left >= -541, bounds.right <= 541 else {
            throw RasterError(
                "cannot use \(shownAddress): its CRS is in degrees, but its corners "
                    + "\(bounds.left),\(bounds.bottom) and \(bounds.right),\(bounds.top) are not on the "
                    + "globe; assign the right CRS with gdal_edit.py -a_srs EPSG:n, or remove the file from "
                    + "the job"
            )
        }
    }

    private static func tags(of object: GDALMajorObjectH, _ names: [String] = RasterInfo.tagNames) -> [String:
        String]
    {
        // Listing all items would need PROJ. GDAL's lookup by name ignores case.
        names.reduce(into: [:]) { tags, name in
            tags[name] = GDALGetMetadataItem(object, name, nil).map { String(cString: $0) }
        }
    }

    /// Returns the nodata value of a band, in the range of its sample type.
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

    /// Converts the values of a signed 8-bit band, which GDAL before 3.7 reports as unsigned.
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
        let overviewCount = Self.withoutRemoteSideCars(path) { GDALGetOverviewCount(band) }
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
            hasLegend: GDALGetRasterColorTable(band) != nil || GDALGetRasterCategoryNames(band) != nil,
            classes: Self.classes(of: band))
    }

    /// Refuses implausible or huge blocks. GDAL allocates a whole block before it reads any of it, regardless
    /// of the job's memory limit.
    private func checkBlock(_ blockColumns: Int, _ blockRows: Int, _ sample: SampleType) throws {
        let (columns, rows) = size
        // Doubles cannot overflow, whatever sizes the file claims.
        let area = Double(blockColumns) * Double(blockRows)
        let bytes = area * Double(sample.bytes * (isBandInterleaved ? 1 : bandCount))
        guard bytes > Self.usualBlockBytes else { return }
        // Writers keep their usual block size even for a small raster, so a block may exceed the raster.
        guard area <= max(0x1p20, 4 * Double(columns) * Double(rows)) else {
            throw RasterError(
                "cannot use \(shownAddress): its header specifies implausibly large blocks of "
                    + "\(blockColumns) × \(blockRows) pixels, but the raster has \(columns) × \(rows); "
                    + "restore the file or remove it from the job")
        }
        guard bytes <= Self.maxBlockBytes else {
            throw RasterError(
                "cannot use \(shownAddress): its blocks of \(blockColumns) × \(blockRows) "
                    + "pixels take \(Int(bytes / 0x1p20)) MiB each; rewrite it with smaller blocks using "
                    + "gdal_translate -co TILED=YES\(bandCount > 1 ? " -co INTERLEAVE=BAND" : "")")
        }
    }

    /// Blocks up to this size are accepted without further checks.
    private static let usualBlockBytes = 0x1p26
    /// This limit allows a Sentinel-2 granule of doubles in one strip.
    private static let maxBlockBytes = 0x1p30

    private func sampleType(of band: GDALRasterBandH, number: Int) throws -> SampleType {
        let type = GDALGetRasterDataType(band)
        let name = String(cString: GDALGetDataTypeName(type))
        if type == GDALByte { return Self.hidesSign(band) ? .int8 : .uint8 }
        guard let sample = SampleType(rawValue: name.lowercased()) else {
            let remedy =
                GDALDataTypeIsComplex(type) != 0
                ? ", which are complex numbers; convert them to amplitude or intensity first"
                : "; convert them with gdal_translate -ot Float32"
            throw RasterError("cannot use \(shownAddress): band \(number) has \(name) samples\(remedy)")
        }
        return sample
    }
}

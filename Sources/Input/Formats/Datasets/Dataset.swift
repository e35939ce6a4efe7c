import Basics
package import CGDAL
public import Files

/// An open raster file: one GDAL handle, used by one thread at a time (Reading.md).
public final class Dataset {
    /// The file, and how GDAL reaches it.
    public let access: SourceAccess
    /// The path or URL without any signature, as messages show it.
    public var address: String { access.address }
    /// The path that GDAL has opened.
    let path: String
    package let handle: GDALDatasetH

    /// Opens a raster directly at a path.
    ///
    /// - Throws: `RasterError` with GDAL's own reason when the file is missing or not a raster.
    public convenience init(opening path: String) throws { try self.init(opening: SourceAccess(path)) }

    /// Opens a raster for reading.
    ///
    /// - Parameter mayHaveSideCars: false spares dozens of system calls, if a listing has shown that there
    ///   are none.
    /// - Throws: `RasterError` with GDAL's own reason when the file is missing or not a raster.
    public init(opening access: SourceAccess, mayHaveSideCars: Bool = true) throws {
        let endings = mayHaveSideCars ? SceneFence.rasterSideCars : []
        let path = access.path
        try access.fence.check(path, beside: endings)
        if !Location(path).isVirtual { try VirtualFile.refuseSpecial(path) }
        if mayHaveSideCars { ReadWatch.noteSideCars(of: path, endings: endings) }
        let siblings = mayHaveSideCars ? nil : path.split(separator: "/").suffix(1).map(String.init)
        handle = try access.use {
            try ServerFile.retryingIfDamaged(with: path) { try Self.open(path, access, siblings) }
        }
        self.access = access
        self.path = path
        try access.use { try access.fence.check(self) }
    }

    private static func open(_ path: String, _ access: SourceAccess, _ siblings: [String]?) throws
        -> GDALDatasetH
    {
        let address = access.address
        let flags = UInt32(GDAL_OF_RASTER) | UInt32(GDAL_OF_READONLY) | UInt32(GDAL_OF_VERBOSE_ERROR)
        HDF5Messages.silence(for: path)
        GDALRuntime.start()
        if Location(path).isCached, try !Downloads.metadata(path).hasRanges, !ServerFile.isHTMLPage(path) {
            throw RemoteFile(path).lacksRanges
        }
        let opened = withSideCars(of: path) {
            GDALRuntime.capturing { () -> GDALDatasetH? in
                let open = { () -> GDALDatasetH? in
                    guard let siblings else { return GDALOpenEx(path, flags, nil, nil, nil) }
                    return StringList.withConstant(siblings) { GDALOpenEx(path, flags, nil, nil, $0) }
                }
                // Saved plans may open NetCDF through GDAL, and xarray writes its axes without attributes.
                let options =
                    CubeAddress.isCube(path) ? ["GDAL_NETCDF_IGNORE_XY_AXIS_NAME_CHECKS": "YES"] : [:]
                let handle =
                    isJpeg2000(path)
                    ? withoutRemoteSideCars(path, open) : GDALRuntime.with(options[...], open)
                // GDAL only warns when it cannot read metadata, which may include an offset.
                guard let handle,
                    String(cString: CPLGetLastErrorMsg()).contains("IO error during reading")
                else { return handle }
                GDALClose(handle)
                return nil
            }
        }
        if let handle = opened.value { return handle }
        if let pluginError = opened.pluginError { throw pluginError }

        // The headers of a GRIB file tell why GDAL cannot open it.
        if opened.errors.contains(where: { $0.text.contains("is a grib file") }) {
            try GribFile(access).refuseFirstField()
        }
        if let fault = FileDiagnosis.reason(for: path) {
            throw RasterError(
                "cannot read \(address.onOneLine): \(fault), or remove the file from the job", .damaged)
        }
        let reason = (opened.message ?? "GDAL gave no reason").asReason(
            about: Location.removingCache(from: path))
        let failure = opened.failure ?? likelyFailure(path)
        if failure == .damaged, ServerFile.isHTMLPage(path) {
            let remedy = ReadRemedy(
                path: path, remedy: access.remedy, failure: .refused(status: 401), message: ""
            ).text
            throw RasterError(
                "cannot read \(address.onOneLine): its server returned a web page instead, probably a login "
                    + "page; \(remedy ?? "check the URL"), or remove the file from the job",
                .refused(status: 401))
        }
        let remedy =
            ReadRemedy(path: path, remedy: access.remedy, failure: failure, message: opened.message ?? "")
            .text
            ?? (failure.isRefusal ? "use a signed URL or credentials with access to it" : "check the path")
        throw RasterError(
            "cannot read \(address.onOneLine): \(reason); \(remedy), or remove the file from the job", failure
        )
    }

    /// Guesses why a file cannot be opened if GDAL gives no cause.
    private static func likelyFailure(_ path: String) -> ReadFailure {
        guard Location(fileOf: path).isOnDisk else { return .unreachable }
        return VirtualFile.status(path) == nil ? .absent : .damaged
    }

    deinit { GDALClose(handle) }

    /// Whether GDAL recognises the file as a raster.
    public static func isRaster(_ address: String) -> Bool {
        withSideCars(of: address) {
            GDALRuntime.capturing {
                GDALIdentifyDriverEx(address, UInt32(GDAL_OF_RASTER), nil, nil) != nil
            }.value
        }
    }

    /// Runs `body`, in which GDAL opens a raster or a source of a VRT. Sidecar files with masks and metadata
    /// are read on disks, but not looked for on servers.
    static func withSideCars<T>(of address: String, _ body: () throws -> T) rethrows -> T {
        // With TRUE, GDAL tries sidecars by name without listing the folder. With EMPTY_DIR, it tries none.
        let areSideCarsCheap = Location(fileOf: address).isOnDisk || Location(address).isArchived
        return try GDALRuntime.with(
            "GDAL_DISABLE_READDIR_ON_OPEN", areSideCarsCheap ? "TRUE" : "EMPTY_DIR", body)
    }

    /// Runs `body` with all other remote files hidden from GDAL. When it opens a JPEG 2000 or is asked for
    /// masks and overviews, GDAL would request nine missing sidecar files, even if told not to.
    static func withoutRemoteSideCars<T>(_ path: String, _ body: () throws -> T) rethrows -> T {
        guard Location(path).isAtServer else { return try body() }
        return try ServerFileSystem.$onlyVisiblePath.withValue(path, operation: body)
    }

    private static func isJpeg2000(_ path: String) -> Bool {
        CubeAddress.name(path).hasSuffix(".jp2")
    }

    /// The raster's size in pixels.
    public var size: (columns: Int, rows: Int) {
        (Int(GDALGetRasterXSize(handle)), Int(GDALGetRasterYSize(handle)))
    }

    /// Bands in the file; their numbers start at 1.
    public var bandCount: Int { Int(GDALGetRasterCount(handle)) }

    /// Returns the file's mask band or alpha band, if it has one. 0 means nodata there.
    func mask(of number: Int) throws -> GDALRasterBandH? {
        let band = try band(number)
        let mask = Self.withoutRemoteSideCars(path) {
            GDALGetMaskFlags(band) & GMF_PER_DATASET != 0 ? GDALGetMaskBand(band) : nil
        }
        if let mask { return mask }
        // GDAL takes the alpha band for a mask only in files of two and four bands.
        return try alpha.flatMap { $0 == number ? nil : try self.band($0) }
    }

    /// The number of the alpha band. GDAL assumes that the last of four 8-bit bands is alpha, even if it is
    /// near infrared.
    var alpha: Int? {
        guard bandCount > 1 else { return nil }
        return (1...bandCount).first {
            GDALGetRasterColorInterpretation(GDALGetRasterBand(handle, Int32($0))) == GCI_AlphaBand
        }
    }

    /// The handle of band `number`, counted from 1.
    package func band(_ number: Int) throws -> GDALRasterBandH {
        guard number >= 1, number <= bandCount, let band = GDALGetRasterBand(handle, Int32(number)) else {
            throw RasterError("\(shownAddress) has no band \(number); its last band is \(bandCount)")
        }
        return band
    }
}

extension Dataset {
    /// The names of the rasters in a file that holds several; empty for others.
    public var subdatasets: [String] {
        let items = StringList.dictionary(GDALMetadataList(handle, "SUBDATASETS"))
        return (1...max(1, items.count)).compactMap { items["SUBDATASET_\($0)_NAME"] }.map {
            Location.removingCache(from: $0)
        }
    }
}

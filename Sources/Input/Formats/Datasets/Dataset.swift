import CGDAL

/// An open raster file: one GDAL handle, used by one thread at a time (Reading.md, Threads and GDAL).
public final class Dataset {
    /// The file, and how GDAL reaches it.
    public let access: SourceAccess
    /// The file's own address; used in every message.
    public var address: String { access.address }
    /// What GDAL has opened.
    let path: String
    let handle: GDALDatasetH

    /// Opens a raster at a path as it stands.
    ///
    /// - Throws: `RasterError` with GDAL's own reason when the file is missing or no raster.
    public convenience init(opening path: String) throws { try self.init(opening: SourceAccess(path)) }

    /// Opens a raster for reading.
    ///
    /// - Parameter mayHaveSideCars: false spares dozens of system calls, if a listing has shown that there
    ///   are none.
    /// - Throws: `RasterError` with GDAL's own reason when the file is missing or no raster.
    public init(opening access: SourceAccess, mayHaveSideCars: Bool = true) throws {
        let endings = mayHaveSideCars ? SceneFence.besideRasters : []
        let path = access.path
        try access.fence.check(path, beside: endings)
        if !path.hasPrefix("/vsi") { try VirtualFile.refuseSpecial(path) }
        if mayHaveSideCars { ReadWatch.noteSideCars(of: path, endings: endings) }
        let siblings = mayHaveSideCars ? nil : path.split(separator: "/").suffix(1).map(String.init)
        handle = try access.use {
            try ServerFile.persisting(with: path) { try Self.open(path, access, siblings) }
        }
        (self.access, self.path) = (access, path)
        try access.use { try access.fence.check(self) }
    }

    private static func open(_ path: String, _ access: SourceAccess, _ siblings: [String]?) throws
        -> GDALDatasetH
    {
        let address = access.address
        let flags = UInt32(GDAL_OF_RASTER) | UInt32(GDAL_OF_READONLY) | UInt32(GDAL_OF_VERBOSE_ERROR)
        HDF5Messages.silence(for: path)
        GDALRuntime.start()
        if ServerPath.isServed(path), try !Downloads.facts(path).hasRanges, !ServerFile.isPage(path) {
            throw RemoteFile(path).lacksRanges
        }
        let opened = withSideCars(of: path) {
            GDALRuntime.capturing { () -> GDALDatasetH? in
                let open = { () -> GDALDatasetH? in
                    guard let siblings else { return GDALOpenEx(path, flags, nil, nil, nil) }
                    return StringList.withConstant(siblings) { GDALOpenEx(path, flags, nil, nil, $0) }
                }
                // Stored plans read NetCDF here, whose axes xarray writes without attributes.
                let options =
                    CubeAddress.isNamed(path) ? ["GDAL_NETCDF_IGNORE_XY_AXIS_NAME_CHECKS": "YES"] : [:]
                let handle = isJpeg2000(path) ? alone(path, open) : GDALRuntime.with(options[...], open)
                // GDAL goes on without metadata that it could not read, an offset among them, with a
                // warning.
                guard let handle,
                    String(cString: CPLGetLastErrorMsg()).contains("IO error during reading")
                else { return handle }
                GDALClose(handle)
                return nil
            }
        }
        if let handle = opened.value { return handle }
        if let carried = opened.carried { throw carried }

        if let fault = FileFault.reason(for: path) {
            throw RasterError(
                "cannot read \(address.onOneLine): \(fault), or remove the file from the job", .damaged)
        }
        let reason = (opened.message ?? "GDAL gave no reason").asReason(about: ServerPath.plain(path))
        let failure = opened.failure ?? usualFailure(path)
        if failure == .damaged, ServerFile.isPage(path) {
            let remedy = ReadRemedy(
                path: path, remedy: access.remedy, failure: .refused(status: 401), words: ""
            ).text
            throw RasterError(
                "cannot read \(address.onOneLine): its server gives a web page instead, as for a login; "
                    + "\(remedy ?? "check the address"), or remove the file from the job",
                .refused(status: 401))
        }
        let remedy =
            ReadRemedy(path: path, remedy: access.remedy, failure: failure, words: opened.message ?? "").text
            ?? (failure.isRefusal ? "give a signature or keys that open it" : "check the path")
        throw RasterError(
            "cannot read \(address.onOneLine): \(reason); \(remedy), or remove the file from the job", failure
        )
    }

    /// What is the matter with a file of which GDAL does not tell it.
    private static func usualFailure(_ path: String) -> ReadFailure {
        guard PeerAddress.isOnDisk(path) else { return .unreachable }
        return VirtualFile.status(path) == nil ? .absent : .damaged
    }

    deinit { GDALClose(handle) }

    /// Whether GDAL knows a file's format as one of rasters.
    public static func isRaster(_ address: String) -> Bool {
        withSideCars(of: address) {
            GDALRuntime.capturing {
                GDALIdentifyDriverEx(address, UInt32(GDAL_OF_RASTER), nil, nil) != nil
            }.value
        }
    }

    /// Runs `body`, in which GDAL opens a raster or, reading from a VRT, one that it names: masks and
    /// metadata beside them count on disks, and are not looked for on servers.
    static func withSideCars<T>(of address: String, _ body: () throws -> T) rethrows -> T {
        // TRUE: they are tried by name, the folder is not listed; EMPTY_DIR: they are not tried at all.
        let isCheap = PeerAddress.isOnDisk(address) || PeerAddress.isArchived(address)
        return try GDALRuntime.with("GDAL_DISABLE_READDIR_ON_OPEN", isCheap ? "TRUE" : "EMPTY_DIR", body)
    }

    /// Runs `body`, in which GDAL opens a JPEG 2000 or is asked for masks and overviews: it then looks for
    /// files beside this one, also where it was told not to, and asks servers for nine that are not there.
    static func alone<T>(_ path: String, _ body: () throws -> T) rethrows -> T {
        guard ServerRange.isAtServer(path) else { return try body() }
        return try ServerFileSystem.$only.withValue(path, operation: body)
    }

    private static func isJpeg2000(_ path: String) -> Bool {
        CubeAddress.name(path).hasSuffix(".jp2")
    }

    /// Columns × rows.
    public var size: (columns: Int, rows: Int) {
        (Int(GDALGetRasterXSize(handle)), Int(GDALGetRasterYSize(handle)))
    }

    /// Bands in the file; their numbers start at 1.
    public var bandCount: Int { Int(GDALGetRasterCount(handle)) }

    /// What says where a band has data, 0 meaning nowhere: the file's mask or its alpha band; nil where there
    /// is none.
    func mask(of number: Int) throws -> GDALRasterBandH? {
        let band = try band(number)
        let mask = Self.alone(path) {
            GDALGetMaskFlags(band) & GMF_PER_DATASET != 0 ? GDALGetMaskBand(band) : nil
        }
        if let mask { return mask }
        // GDAL takes the alpha band for a mask only in files of two and four bands.
        return try alpha.flatMap { $0 == number ? nil : try self.band($0) }
    }

    /// The number of the band that says where the others have data. GDAL takes the last band of any 8-bit
    /// file of four for it, also near infrared.
    var alpha: Int? {
        guard bandCount > 1 else { return nil }
        return (1...bandCount).first {
            GDALGetRasterColorInterpretation(GDALGetRasterBand(handle, Int32($0))) == GCI_AlphaBand
        }
    }

    /// The handle of band `number`, counted from 1.
    func band(_ number: Int) throws -> GDALRasterBandH {
        guard number >= 1, number <= bandCount, let band = GDALGetRasterBand(handle, Int32(number)) else {
            throw RasterError("\(shownAddress) has no band \(number); it has \(bandCount)")
        }
        return band
    }
}

extension Dataset {
    /// The names of the rasters in a file that holds several; empty for others.
    public var subdatasets: [String] {
        let items = StringList.dictionary(GDALMetadataList(handle, "SUBDATASETS"))
        return (1...max(1, items.count)).compactMap { items["SUBDATASET_\($0)_NAME"] }.map(ServerPath.plain)
    }
}

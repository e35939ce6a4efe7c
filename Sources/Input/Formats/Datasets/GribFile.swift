import Basics
import CGDAL
import Files
import Projection
import Synchronization

/// Corrects what GDAL says about a GRIB file from the file's own headers (Cubes.md, GRIB).
struct GribFile {
    private let access: SourceAccess
    private let fields: [GribField]
    /// The true units of the parameters that GDAL calls Celsius, by their table and name.
    private static let temperatureUnits = Mutex([String: String]())

    /// - Throws: `RasterError` for a damaged file, and for a grid that cannot be read.
    init(_ access: SourceAccess) throws {
        let read = GDALRuntime.capturing { RandomAccessFile(opening: access.path).flatMap(GribField.all) }
        if let error = read.pluginError { throw error }
        guard let fields = read.value, !fields.isEmpty else {
            throw RasterError(
                "cannot read \(access.address.onOneLine): one of its GRIB messages is damaged or "
                    + "incomplete; download the file again", .damaged)
        }
        self.access = access
        self.fields = fields
        if let kind = fields[0].unsupportedGrid { throw refusal(kind) }
    }

    /// Explains why GDAL has failed to read a file, if the packing of a field is the likely cause.
    private func checkPacking() throws {
        guard let packing = fields.lazy.compactMap(\.rarePacking).first else { return }
        throw RasterError(refusal(packedWith: packing))
    }

    /// Explains why GDAL has failed to open the file, which it does by decoding the first field.
    func refuseFirstField() throws -> Never {
        try checkPacking()
        let template =
            fields[0].edition == 1 ? "" : ", which has GRIB template 4.\(fields[0].product.template)"
        throw RasterError(
            "cannot read \(access.address.onOneLine): GDAL cannot decode its first field\(template); convert "
                + "the file to NetCDF, or remove it from the job")
    }

    private func refusal(packedWith packing: String) -> String {
        "cannot read \(access.address.onOneLine): it has fields that are packed with \(packing), which this "
            + "GDAL cannot decode; repack it with ecCodes: "
            + "grib_set -r -s packingType=grid_simple \(access.address.quoted) simple.grib"
    }

    private func refusal(_ kind: String) -> RasterError {
        RasterError(
            "cannot use \(access.address.onOneLine): it has \(kind); convert it to a regular grid, for "
                + "example with cdo remapbil"
        )
    }

    /// GDAL spaces the rows of a Gaussian grid like its columns. Equal steps between the first and the last
    /// row miss the true latitudes by a hundredth of a pixel.
    func corrected(_ grid: Grid) throws -> Grid {
        guard !fields[0].isRotated || grid.crs.hasRotatedPole else {
            throw refusal("a rotated pole that this GDAL ignores")
        }
        guard fields[0].isGaussian, grid.rows > 1, grid.columns > 1 else { return grid }
        let (first, last) = fields[0].corners
        guard first.y != last.y else { throw refusal("a Gaussian grid without latitudes") }
        var grid = grid
        let west = grid.originX + grid.pixelWidth / 2
        grid.pixelWidth = (last.x - first.x + (last.x <= first.x ? 360 : 0)) / Double(grid.columns - 1)
        if abs(grid.pixelWidth * Double(grid.columns) - 360) < 0.01 {
            grid.pixelWidth = 360 / Double(grid.columns)
        }
        grid.pixelHeight = abs(first.y - last.y) / Double(grid.rows - 1)
        (grid.originX, grid.originY) = (
            west - grid.pixelWidth / 2, max(first.y, last.y) + grid.pixelHeight / 2
        )
        return grid
    }

    /// Returns the tags of all bands with their true units, times and ensemble members, and marks on those
    /// that cannot be decoded or lie on another grid than the first.
    func corrected(_ tags: [[String: String]]) throws -> [[String: String]] {
        guard tags.count == fields.count else {
            try checkPacking()
            throw RasterError(
                "cannot use \(access.address.onOneLine): GDAL reads \(tags.count) of its \(fields.count) "
                    + "GRIB fields; extract those that you need with grib_copy")
        }
        var tags = zip(fields, tags).map { $0.product.corrected($1) }
        let undecodable = try undecodablePackings()
        let keys = zip(fields, tags).map { "\($0.product.table) \($1["grib_element"] ?? "")" }
        var units = Self.temperatureUnits.withLock { $0 }
        for (index, field) in fields.enumerated() {
            if !field.hasGrid(of: fields[0]) {
                tags[index]["grib_other_grid"] = "yes"
            } else if let packing = field.rarePacking, undecodable.contains(packing) {
                tags[index]["grib_refusal"] = refusal(packedWith: packing)
            } else if tags[index]["units"] == "C", units[keys[index]] == nil {
                units[keys[index]] = try temperatureUnit(of: field)
            }
        }
        Self.temperatureUnits.withLock { $0.merge(units) { $1 } }
        for index in tags.indices where tags[index]["units"] == "C" {
            tags[index]["units"] = units[keys[index]]
        }
        return tags
    }

    /// Returns the packings that GDAL fails on or, in edition 1, silently decodes to wrong values. Only some
    /// builds have CCSDS. Its longest message is tried, because a constant field may need no decoder.
    private func undecodablePackings() throws -> Set<String> {
        var packings = Set(fields.compactMap(\.rarePacking))
        let compressed = fields.filter { $0.rarePacking?.hasPrefix("CCSDS") == true }
        if let field = compressed.max(by: { $0.message.count < $1.message.count }),
            let packing = field.rarePacking, try decode(field, convertsUnit: false) != nil
        {
            packings.remove(packing)
        }
        return packings
    }

    /// GDAL labels all temperatures as Celsius, but converts only those of some tables. Decoding a field with
    /// and without the conversion shows which. Returns nil for a field without values.
    private func temperatureUnit(of field: GribField) throws -> String? {
        let decodings = try [true, false].compactMap { try decode(field, convertsUnit: $0) }
        return decodings.count < 2 ? nil : decodings[decodings[0].lowest == decodings[1].lowest ? 1 : 0].unit
    }

    private func decode(_ field: GribField, convertsUnit: Bool) throws -> (lowest: Double, unit: String)? {
        let path = Location(bytes: field.message, of: access.path).path
        func decode() -> (lowest: Double, unit: String)? {
            let flags = UInt32(GDAL_OF_RASTER)
            guard let dataset = StringList.withConstant(["GRIB"], { GDALOpenEx(path, flags, $0, nil, nil) })
            else { return nil }
            defer { GDALClose(dataset) }
            guard let band = GDALGetRasterBand(dataset, Int32(field.number)) else { return nil }
            var range = [Double.nan, .nan]
            GDALComputeRasterMinMax(band, 0, &range)
            guard CPLGetLastErrorType() != CE_Failure, let unit = GDALGetMetadataItem(band, "GRIB_UNIT", nil)
            else { return nil }
            return (range[0], String(cString: unit).filter { !"[]".contains($0) })
        }
        let read = ReadWatch.$current.withValue(nil) {
            ServerFileSystem.$onlyVisiblePath.withValue(ServerFile.container(access.path)) {
                GDALRuntime.with("GRIB_NORMALIZE_UNITS", convertsUnit ? "YES" : "NO") {
                    GDALRuntime.capturing(decode)
                }
            }
        }
        if let error = read.pluginError { throw error }
        return read.value
    }
}

extension Dataset {
    /// Runs `read`, which reads the samples of a band. GDAL takes each meteorological field of a GRIB
    /// template that it does not know for a temperature, and would subtract 273.15 even from rain.
    func decoding<T>(_ band: GDALRasterBandH, _ read: () -> T) -> T {
        guard driver == "GRIB", let level = GDALGetMetadataItem(band, "GRIB_SHORT_NAME", nil),
            String(cString: level) == "unknown"
        else { return read() }
        return GDALRuntime.with("GRIB_NORMALIZE_UNITS", "NO", read)
    }
}

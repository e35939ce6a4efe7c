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
    func checkPacking() throws {
        let names = [42: "CCSDS", 61: "logarithms", 200: "run lengths"]
        guard let packing = fields.map(\.packing).first(where: { ![0, 2, 3, 4, 40, 41].contains($0) }) else {
            return
        }
        throw RasterError(
            "cannot read \(access.address.onOneLine): it is packed with \(names[packing] ?? "a rare method") "
                + "(GRIB template 5.\(packing)), which this GDAL cannot decode; repack it with ecCodes: "
                + "grib_set -r -s packingType=grid_simple \(access.address.quoted) simple.grib2")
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

    /// Returns the tags of all bands with their true units, their ensemble members, and a mark on those that
    /// lie on another grid than the first.
    func corrected(_ tags: [[String: String]]) throws -> [[String: String]] {
        guard tags.count == fields.count else {
            try checkPacking()
            throw RasterError(
                "cannot use \(access.address.onOneLine): GDAL reads \(tags.count) of its \(fields.count) "
                    + "GRIB fields; extract those that you need with grib_copy")
        }
        var tags = tags
        var band = Int32(0)
        let keys = zip(fields, tags).map { "\($0.table) \($1["grib_element"] ?? "")" }
        var units = Self.temperatureUnits.withLock { $0 }
        for (index, field) in fields.enumerated() {
            band = index > 0 && fields[index - 1].message == field.message ? band + 1 : 1
            tags[index]["grib_member"] = field.member.map(String.init)
            tags[index]["grib_interval"] = field.interval.map(String.init)
            if !field.hasGrid(of: fields[0]) {
                tags[index]["grib_other_grid"] = "yes"
            } else if tags[index]["units"] == "C", units[keys[index]] == nil {
                units[keys[index]] = try temperatureUnit(of: field, band: band)
            }
        }
        Self.temperatureUnits.withLock { $0.merge(units) { $1 } }
        for index in tags.indices where tags[index]["units"] == "C" {
            tags[index]["units"] = units[keys[index]]
        }
        return tags
    }

    /// GDAL labels all temperatures as Celsius, but converts only those of some tables. Decoding a field with
    /// and without the conversion shows which. Returns nil for a field without values.
    private func temperatureUnit(of field: GribField, band number: Int32) throws -> String? {
        let path = Location(bytes: field.message, of: access.path).path
        func decode() -> (lowest: Double, unit: String)? {
            let flags = UInt32(GDAL_OF_RASTER)
            guard let dataset = StringList.withConstant(["GRIB"], { GDALOpenEx(path, flags, $0, nil, nil) })
            else { return nil }
            defer { GDALClose(dataset) }
            guard let band = GDALGetRasterBand(dataset, number) else { return nil }
            var range = [Double.nan, .nan]
            GDALComputeRasterMinMax(band, 0, &range)
            guard CPLGetLastErrorType() != CE_Failure, let unit = GDALGetMetadataItem(band, "GRIB_UNIT", nil)
            else { return nil }
            return (range[0], String(cString: unit).filter { !"[]".contains($0) })
        }
        let decodings = try ["YES", "NO"].compactMap { converts in
            let read = ReadWatch.$current.withValue(nil) {
                ServerFileSystem.$onlyVisiblePath.withValue(ServerFile.container(access.path)) {
                    GDALRuntime.with("GRIB_NORMALIZE_UNITS", converts) { GDALRuntime.capturing(decode) }
                }
            }
            if let error = read.pluginError { throw error }
            return read.value
        }
        return decodings.count < 2 ? nil : decodings[decodings[0].lowest == decodings[1].lowest ? 1 : 0].unit
    }
}

import CGDAL

/// A variable of a NetCDF file, which GDAL opens as a raster with a band for each step of its further axes.
public struct NetCDFVariable: Hashable, Sendable {
    /// A dimension beside the two of the map.
    public struct Axis: Hashable, Sendable {
        public let name: String
        /// As the CF conventions write them: `days since 1990-01-01`, `noleap`.
        public let units: String?
        public let calendar: String?
        /// For each band its place on the axis; nil where the file does not say.
        public let values: [Double?]
    }

    public let name: String
    public let axes: [Axis]
}

extension Dataset {
    private var metadata: [String: String] { StringList.dictionary(GDALMetadataList(handle, "")) }

    /// nil for a raster of another kind.
    func variable() throws -> NetCDFVariable? {
        func item(_ key: String, of number: Int) throws -> String? {
            GDALGetMetadataItem(try band(number), key, nil).map { String(cString: $0) }
        }
        guard driver == "netCDF", let name = try item("NETCDF_VARNAME", of: 1) else { return nil }
        let all = metadata
        let names = (all["NETCDF_DIM_EXTRA"] ?? "").split { "{,}".contains($0) }.map { String($0) }
        let axes = try names.map { axis in
            NetCDFVariable.Axis(
                name: axis, units: all["\(axis)#units"], calendar: all["\(axis)#calendar"],
                values: try (1...bandCount).map {
                    try item("NETCDF_DIM_\(axis)", of: $0).flatMap(Double.init)
                })
        }
        return NetCDFVariable(name: name, axes: axes)
    }

    /// Whether a NetCDF file has longitudes and latitudes, which the CF conventions allow without a system.
    var hasAxesInDegrees: Bool {
        guard driver == "netCDF" else { return false }
        let units = Set(metadata.filter { $0.key.hasSuffix("#units") }.values.map { $0.lowercased() })
        return ["east", "north"].allSatisfy { side in
            ["degrees_", "degree_"].contains {
                units.contains($0 + side) || units.contains($0 + side.prefix(1))
            }
        }
    }
}

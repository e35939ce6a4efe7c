/// GDAL's name for one raster of a file that holds several: `NETCDF:"cube.nc":red`,
/// `HDF4_EOS:EOS_GRID:"MOD09GA.hdf":MODIS_Grid_500m_2D:sur_refl_b01_1`.
public struct SubdatasetName: Hashable, Sendable {
    /// `NETCDF:`, with the kind where the format has several.
    private let prefix: String
    /// The file's path as it stands, with GDAL's quotation marks around it or without.
    private let isQuoted: Bool
    /// The file that holds the raster.
    public let file: String
    /// All behind the file, `:red`.
    private let suffix: String

    /// Formats whose names begin with a path; after these two comes the kind of the raster.
    private static let formats = [
        "NETCDF", "ZARR", "HDF5", "SENTINEL2_L1C", "SENTINEL2_L2A", "HDF4_EOS", "HDF4_SDS",
    ]

    /// nil for any other address.
    public init?(_ address: String) {
        guard address.utf8.first != UInt8(ascii: "/"), let colon = address.firstIndex(of: ":"),
            Self.formats.contains(String(address[..<colon]))
        else {
            return nil
        }
        var start = address.index(after: colon)
        if address.hasPrefix("HDF4_") {
            guard let kind = address[start...].firstIndex(of: ":") else { return nil }
            start = address.index(after: kind)
        }
        let rest = address[start...]
        prefix = String(address[..<start])
        isQuoted = rest.hasPrefix("\"")
        let inner = isQuoted ? rest.dropFirst() : rest
        guard let end = inner.firstIndex(of: isQuoted ? "\"" : ":"), end > inner.startIndex else {
            return nil
        }
        file = String(inner[..<end])
        suffix = String(inner[end...].dropFirst(isQuoted ? 1 : 0))
        guard suffix.hasPrefix(":"), suffix.count > 1 else { return nil }
    }

    /// What the raster is called in its file: `red`, `sur_refl_b01_1`.
    public var variable: String {
        suffix.split(whereSeparator: { ":/".contains($0) }).last.map { String($0) }
            ?? String(file.split(separator: "/").last ?? "")
    }

    /// The same with its groups.
    var path: String { String(suffix.drop { ":/".contains($0) }).replacing("\"", with: "") }

    /// Whether it is a variable of NetCDF or Zarr, which other nodes can read.
    public var isCube: Bool { prefix == "NETCDF:" || prefix == "ZARR:" }

    /// Metres a pixel of a raster of a Sentinel-2 product, `:10m:EPSG_32633`; nil for other formats.
    public var sentinel2Metres: Int? {
        guard prefix.hasPrefix("SENTINEL2_"), let match = suffix.firstMatch(of: /^:([0-9]{2})m/) else {
            return nil
        }
        return Int(match.1)
    }

    /// Whether it is a part of a Sentinel-2 product, named by the product's XML.
    public var isSentinel2: Bool { prefix.hasPrefix("SENTINEL2_") }

    /// The same raster in the file at another address.
    public func moved(to file: String) -> String {
        prefix + (isQuoted ? "\"\(file)\"" : file) + suffix
    }
}

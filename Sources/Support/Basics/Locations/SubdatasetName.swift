/// GDAL's name for one raster of a file that holds several: `NETCDF:"cube.nc":red`,
/// `HDF4_EOS:EOS_GRID:"MOD09GA.hdf":MODIS_Grid_500m_2D:sur_refl_b01_1`.
public struct SubdatasetName: Hashable, Sendable {
    /// The text before the path, such as `NETCDF:` or `HDF4_EOS:EOS_GRID:`.
    private let prefix: String
    private let isQuoted: Bool
    /// The file that holds the raster.
    public let file: String
    /// The text after the path, such as `:red`.
    private let suffix: String

    /// The supported formats. The two HDF4 formats put the kind of raster before the path.
    private static let formats = [
        "NETCDF", "ZARR", "HDF5", "SENTINEL2_L1C", "SENTINEL2_L2A", "HDF4_EOS", "HDF4_SDS",
    ]

    /// Returns nil if the text is not a subdataset name.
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

    /// The name of the raster with its groups.
    package var path: String { String(suffix.drop { ":/".contains($0) }).replacing("\"", with: "") }

    /// Whether it is a variable of NetCDF or Zarr, which other nodes can read.
    public var isCube: Bool { prefix == "NETCDF:" || prefix == "ZARR:" }

    /// The pixel size in a Sentinel-2 name such as `:10m:EPSG_32633`, or nil for other formats.
    public var sentinel2Metres: Int? {
        guard prefix.hasPrefix("SENTINEL2_"), let match = suffix.firstMatch(of: /^:([0-9]{2})m/) else {
            return nil
        }
        return Int(match.1)
    }

    /// Whether it is a part of a Sentinel-2 product, named by the product's XML.
    public var isSentinel2: Bool { prefix.hasPrefix("SENTINEL2_") }

    /// Returns the subdataset name with another file path.
    public func moved(to file: String) -> String {
        prefix + (isQuoted ? "\"\(file)\"" : file) + suffix
    }
}

extension Location {
    /// Parses a GDAL path, or the path of the file in a subdataset name.
    package init(fileOf address: String) { self.init(SubdatasetName(address)?.file ?? address) }

    /// Returns the path or subdataset name at which GDAL reads an address through the download cache.
    package static func cachedPath(of address: String) -> String {
        SubdatasetName(address).map { $0.moved(to: cachedPath(of: $0.file)) } ?? Location(address).cached.path
    }
}

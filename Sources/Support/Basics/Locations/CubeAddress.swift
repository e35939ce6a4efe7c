/// Recognises NetCDF files and Zarr stores by their paths or URLs.
public enum CubeAddress {
    private static let endings = [".nc", ".nc4", ".cdf"]

    /// Whether a path or URL names a Zarr store, or a group or array in one.
    public static func isZarr(_ address: String) -> Bool {
        let name = name(address)
        return address.hasPrefix("ZARR:") || name.hasSuffix(".zarr")
            || name.containsBytes(of: ".zarr/") && !name.reversed().prefix { $0 != "/" }.contains(".")
    }

    /// Whether a path, URL or subdataset name refers to NetCDF or Zarr.
    public static func isCube(_ address: String) -> Bool {
        address.hasPrefix("NETCDF:")
            || endings.contains(where: name(address).hasSuffix) || isZarr(address)
    }

    /// Returns an address without its query, and with its ASCII letters in lower case.
    package static func name(_ address: String) -> String {
        let bytes = Array(address.utf8).prefix { $0 != UInt8(ascii: "?") }
        return String(decoding: bytes.map { (65...90).contains($0) ? $0 + 32 : $0 }, as: UTF8.self)
    }
}

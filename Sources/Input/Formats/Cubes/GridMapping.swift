import Basics
import CGDAL
import Files
import Foundation
import Projection
import Threads

/// Finds the CRS and the geotransform of a NetCDF or Zarr variable in the attributes of the variable, its CF
/// grid mapping and its groups.
struct GridMapping {
    struct ResolvedCRS: Sendable {
        let crs: CRS
        let isGeographic: Bool
        let metresPerUnit: Double
    }

    private var mapping: Attributes = [:]
    /// The attributes of the grid mapping, the variable and its groups, in this order.
    private let attributeSets: [Attributes]
    private let axes: CubeAxes
    private let access: SourceAccess

    /// The CRS attributes of CF and rioxarray, GDAL's Zarr, GeoZarr, and ESA's EOPF.
    private static let standardNames = [
        "crs_wkt", "spatial_ref", "_crs.wkt", "proj:code", "proj:epsg", "proj:wkt2",
        "other_metadata.horizontal_crs_code",
    ]
    /// The attributes that are tried if there are no CF projection parameters.
    private static let fallbackNames = [
        "crs", "epsg_code", "epsg", "srid", "esri_pe_string", "proj4", "proj4text", "proj4_params",
    ]
    /// Caches each CRS, because the files of a series share it and PROJ is slow to identify it.
    private static let known = SharedCache<Attributes, ResolvedCRS>(limit: 256)

    init(_ header: ArrayHeader, _ axes: CubeAxes, in file: ArrayFile) throws {
        self.axes = axes
        access = file.access
        // Arithmetic in xarray drops the attribute, and keeps the variable that it named.
        for name in header.attributes.names("grid_mapping").prefix(1)
            + (axes.areGeographic ? [] : ["spatial_ref", "crs"]) where mapping.isEmpty
        {
            mapping = try file.array(name, near: header)?.header.attributes ?? [:]
        }
        attributeSets =
            [mapping, header.attributes]
            + (try ArrayFile.groups(above: header.path).map(file.store.attributes))
    }

    /// The geotransform, with its coefficients in GDAL's order.
    var transform: [Double]? {
        attributeSets.lazy.compactMap { attributes -> [Double]? in
            let affine = attributes.numbers("spatial:transform") + attributes.numbers("proj:transform")
            let found =
                affine.count >= 6
                ? [2, 0, 1, 5, 3, 4].map { affine[$0] } : attributes.numbers("geotransform")
            return found.count == 6 && found.allSatisfy { abs($0) < 1e12 } && found[1] != 0 && found[5] != 0
                ? found : nil
        }.first
    }

    var isRotated: Bool { transform.map { abs($0[2] / $0[1]) + abs($0[4] / $0[5]) > 1e-7 } ?? false }

    /// Returns the factor that converts a coordinate to the units of the CRS.
    func unit(of coordinate: ArrayHeader, in system: ResolvedCRS) throws -> Double {
        let units = coordinate.attributes["units"]?.lowercased().trimmed ?? ""
        guard !system.isGeographic else { return units.hasPrefix("rad") ? 180 / .pi : 1 }
        let height = mapping.numbers("perspective_point_height").first ?? 1
        if units.hasPrefix("rad") || units.hasPrefix("microrad") {
            return units.first == "r" ? height : height / 1e6
        }
        // Writers leave these units unchanged whatever the unit of the CRS is, so they imply no conversion.
        if ["", "1", "-", "m", "none", "unknown"].contains(units)
            || ["met", "degree"].contains(where: units.hasPrefix)
        {
            return 1
        }
        let factor = units.prefix { $0.isNumber || $0 == "." }
        let name = units.dropFirst(factor.count).filter(\.isLetter)
        guard let metres = Self.metres[name] ?? Self.metres[String(name.dropLast(name.last == "s" ? 1 : 0))]
        else {
            throw RasterError(
                "cannot use \(access.address.onOneLine): the unit \(units.quoted) of its coordinate "
                    + "\(coordinate.name.onOneLine) is unknown; save it in m or km")
        }
        let ratio = (Double(factor) ?? 1) * metres / system.metresPerUnit
        return abs(ratio - 1) < 1e-5 ? 1 : ratio
    }

    private static let metres: [String: Double] = [
        "m": 1, "meter": 1, "metre": 1, "km": 1000, "kilometer": 1000, "kilometre": 1000, "ft": 0.3048,
        "foot": 0.3048, "feet": 0.3048,
        "ussurveyfoot": 1200 / 3937, "ussurveyfeet": 1200 / 3937, "usft": 1200 / 3937, "ftus": 1200 / 3937,
        "footus": 1200 / 3937,
    ]

    /// Returns the CRS, or nil if the file declares none.
    func system() throws -> ResolvedCRS? {
        let found =
            try Self.system(sideCar()) ?? named(by: Self.standardNames) ?? systemOfParameters
            ?? named(by: Self.fallbackNames)
        if found == nil, !axes.areGeographic, let name = mapping["grid_mapping_name"] {
            throw RasterError(
                "cannot use \(access.address.onOneLine): its grid mapping \(name.quoted) is unknown or "
                    + "incomplete; assign a CRS, for example with rioxarray's rio.write_crs"
            )
        }
        // A file that was regridded to degrees may keep the attributes of its former CRS.
        let isStale = axes.areGeographic && found?.isGeographic != true && (found == nil || mapping.isEmpty)
        return isStale ? Self.system(CRS.wgs84.name) : found
    }

    private var systemOfParameters: ResolvedCRS? {
        guard let name = mapping["grid_mapping_name"]?.lowercased() else { return nil }
        var parameters = mapping
        parameters["units"] = axes.coordinates[axes.x]?.header.attributes["units"] ?? "m"
        // GDAL needs a radius for a rotated pole, although no position depends on it.
        if name == "rotated_latitude_longitude", mapping["earth_radius"] ?? mapping["semi_major_axis"] == nil
        {
            parameters["earth_radius"] = "6371229"
        }
        let system = Self.system(for: parameters) { Self.wkt(parameters) }
        // For a projection that it does not know, GDAL returns the ellipsoid alone.
        return system?.isGeographic == true && !name.contains("latitude") && !axes.areGeographic
            ? nil : system
    }

    /// Returns the CRS that GDAL's tools have assigned in a sidecar file.
    private func sideCar() throws -> String? {
        let file = access.moved { $0 + ".aux.xml" }
        guard Location(fileOf: file.path).isOnDisk, access.fence.allows(file.path),
            try VirtualFile.checkedStatus(file.path) != nil
        else { return nil }
        return String(decoding: try VirtualFile.read(file, limit: 64 << 20), as: UTF8.self).firstMatch(
            of: /<SRS[^>]*>([^<]+)/
        ).map { String($0.1) }
    }

    private func named(by names: [String]) -> ResolvedCRS? {
        attributeSets.flatMap { attributes in names.compactMap { attributes[$0] } }.lazy.compactMap { text in
            Self.system(
                Double(text).flatMap { Int(exactly: $0) }.map { "EPSG:\($0)" }
                    ?? text.replacing("+init=", with: ""))
        }.first
    }

    private static func system(_ text: String?) -> ResolvedCRS? {
        text.flatMap { text in system(for: ["": text]) { text } }
    }

    private static func system(for key: Attributes, _ text: () -> String?) -> ResolvedCRS? {
        if let system = known[key] { return system }
        guard let text = text(), let parsed = try? CoordinateSystem(text: text) else { return nil }
        let system = ResolvedCRS(
            crs: parsed.crs, isGeographic: parsed.isGeographic, metresPerUnit: parsed.metresPerUnit)
        known[key] = system
        return system
    }

    /// Converts CF projection parameters to WKT. Only GDAL's NetCDF driver can, so it is given a tiny file.
    private static func wkt(_ parameters: Attributes) -> String? {
        let bytes = minimalFile(parameters)
        let path = Location(.memory, "mapping-\(UUID().uuidString).nc").path
        guard let copy = VSIMalloc(bytes.count) else { return nil }
        copy.copyMemory(from: bytes, byteCount: bytes.count)
        GDALFileClose(GDALFileTaking(copy, bytes.count, path))
        defer { VSIUnlink(path) }
        return HDF5Library.locked {
            guard let dataset = GDALOpenEx(path, UInt32(GDAL_OF_RASTER), nil, nil, nil) else { return nil }
            defer { GDALClose(dataset) }
            guard let system = GDALGetSpatialRef(dataset).flatMap(OSRClone) else { return nil }
            defer { OSRDestroySpatialReference(system) }
            return try? CoordinateSystem.canonical(system, called: path).name
        }
    }

    /// Builds a NetCDF 3 file of four pixels with these projection parameters.
    private static func minimalFile(_ parameters: Attributes) -> [UInt8] {
        func int32s(_ numbers: [Int]) -> [UInt8] {
            numbers.flatMap { withUnsafeBytes(of: UInt32($0).bigEndian, Array.init) }
        }
        func doubles(_ numbers: [Double]) -> [UInt8] {
            numbers.flatMap { withUnsafeBytes(of: $0.bitPattern.bigEndian, Array.init) }
        }
        func text(_ text: String) -> [UInt8] {
            int32s([text.utf8.count]) + Array(text.utf8) + [UInt8](repeating: 0, count: -text.utf8.count & 3)
        }
        let chars = 2
        let double = 6
        let dimensionList = 10
        let variableList = 11
        let attributeList = 12
        let units = parameters["units"] ?? ""
        let variables: [(String, [Int], Attributes)] = [
            (
                "y", [0],
                ["standard_name": "projection_y_coordinate", "units": units.replacing("east", with: "north")]
            ),
            ("x", [1], ["standard_name": "projection_x_coordinate", "units": units]),
            ("crs", [], parameters.filter { $0.key.first?.isLetter == true && $0.key.utf8.count < 64 }),
            ("v", [0, 1], ["grid_mapping": "crs"]),
        ]
        func header(_ start: Int) -> [UInt8] {
            var parts = [
                [0x43, 0x44, 0x46, 1], int32s([0, dimensionList, 2]), text("y"), int32s([2]), text("x"),
                int32s([2, 0, 0, variableList, 4]),
            ]
            for (index, (name, dimensions, attributes)) in variables.enumerated() {
                parts += [
                    text(name), int32s([dimensions.count] + dimensions + [attributeList, attributes.count]),
                ]
                for (key, value) in attributes {
                    let numbers = attributes.numbers(key)
                    parts +=
                        numbers.isEmpty
                        ? [text(key), int32s([chars]), text(value)]
                        : [text(key), int32s([double, numbers.count]), doubles(numbers)]
                }
                parts.append(int32s([double, 8 << dimensions.count, start + 16 * index]))
            }
            return parts.flatMap(\.self)
        }
        // The library reads the header in whole pages.
        return header(header(0).count) + doubles([0, 1, 0, 1]) + [UInt8](repeating: 0, count: 8192)
    }
}

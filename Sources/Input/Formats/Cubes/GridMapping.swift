import CGDAL
import Foundation
import Mosaic
import Synchronization

/// What the attributes of a variable, of its grid mapping and of its groups say of its coordinate system.
struct GridMapping {
    struct System: Sendable {
        let crs: CRS
        let isGeographic: Bool
        let metresPerUnit: Double
    }

    private var mapping: Attributes = [:]
    /// Those of the mapping, the variable and its groups, in this order.
    private let holders: [Attributes]
    private let axes: CubeAxes
    private let access: SourceAccess

    /// CF and rioxarray, GDAL's Zarr, GeoZarr, and ESA's EOPF.
    private static let exact = [
        "crs_wkt", "spatial_ref", "_crs.wkt", "proj:code", "proj:epsg", "proj:wkt2",
        "other_metadata.horizontal_crs_code",
    ]
    /// These count where there are no parameters of CF.
    private static let loose = [
        "crs", "epsg_code", "epsg", "srid", "esri_pe_string", "proj4", "proj4text", "proj4_params",
    ]
    /// The files of a series have the same, and PROJ takes long to identify one.
    private static let known = Mutex<[Attributes: System]>([:])

    init(_ header: ArrayHeader, _ axes: CubeAxes, in file: ArrayFile) throws {
        (self.axes, access) = (axes, file.access)
        // Arithmetic in xarray drops the attribute, and keeps the variable that it named.
        for name in header.attributes.words("grid_mapping").prefix(1)
            + (axes.areGeographic ? [] : ["spatial_ref", "crs"]) where mapping.isEmpty
        {
            mapping = try file.array(name, near: header)?.header.attributes ?? [:]
        }
        holders =
            [mapping, header.attributes]
            + (try ArrayFile.groups(above: header.path).map(file.store.attributes))
    }

    /// In GDAL's order.
    var transform: [Double]? {
        holders.lazy.compactMap { holder -> [Double]? in
            let affine = holder.numbers("spatial:transform") + holder.numbers("proj:transform")
            let found =
                affine.count >= 6 ? [2, 0, 1, 5, 3, 4].map { affine[$0] } : holder.numbers("geotransform")
            return found.count == 6 && found.allSatisfy { abs($0) < 1e12 } && found[1] != 0 && found[5] != 0
                ? found : nil
        }.first
    }

    var isRotated: Bool { transform.map { abs($0[2] / $0[1]) + abs($0[4] / $0[5]) > 1e-7 } ?? false }

    /// Units of the system in one of a coordinate.
    func unit(of coordinate: ArrayHeader, in system: System) -> Double {
        let units = coordinate.attributes["units"]?.lowercased() ?? ""
        guard !system.isGeographic else { return 1 }
        if units == "km" || units.hasPrefix("kilomet") { return 1000 / system.metresPerUnit }
        let height = mapping.numbers("perspective_point_height").first ?? 1
        return units.hasPrefix("rad") ? height : units.hasPrefix("microrad") ? height / 1e6 : 1
    }

    /// nil where nothing says it.
    func system() throws -> System? {
        var parameters = mapping
        parameters["units"] = axes.coordinates[axes.x]?.header.attributes["units"] ?? "m"
        let found =
            try Self.system(sideCar()) ?? named(by: Self.exact)
            ?? (mapping["grid_mapping_name"] == nil
                ? nil : Self.system(for: parameters) { Self.wkt(parameters) }) ?? named(by: Self.loose)
        // A file that was regridded to degrees may keep the attributes of its former system.
        let isStale = axes.areGeographic && found?.isGeographic != true && (found == nil || mapping.isEmpty)
        return isStale ? Self.system(CRS.wgs84.name) : found
    }

    /// GDAL's tools write a system that they assign beside the file.
    private func sideCar() throws -> String? {
        let file = access.moved { $0 + ".aux.xml" }
        guard PeerAddress.isOnDisk(file.path), access.fence.allows(file.path),
            try VirtualFile.found(file.path) != nil
        else { return nil }
        return String(decoding: try VirtualFile.read(file, limit: 64 << 20), as: UTF8.self).firstMatch(
            of: /<SRS[^>]*>([^<]+)/
        ).map { String($0.1) }
    }

    private func named(by names: [String]) -> System? {
        holders.flatMap { holder in names.compactMap { holder[$0] } }.lazy.compactMap { text in
            Self.system(
                Double(text).flatMap { Int(exactly: $0) }.map { "EPSG:\($0)" }
                    ?? text.replacing("+init=", with: ""))
        }.first
    }

    private static func system(_ text: String?) -> System? {
        text.flatMap { text in system(for: ["": text]) { text } }
    }

    private static func system(for key: Attributes, _ text: () -> String?) -> System? {
        if let system = known.withLock({ $0[key] }) { return system }
        guard let text = text(), let own = try? CoordinateSystem(text: text) else { return nil }
        let system = System(crs: own.crs, isGeographic: own.isGeographic, metresPerUnit: own.metresPerUnit)
        known.withLock { known in
            if known.count >= 256 { known = [:] }
            known[key] = system
        }
        return system
    }

    /// GDAL knows the parameters of CF in its driver for NetCDF alone, so it gets a tiny file with them.
    private static func wkt(_ parameters: Attributes) -> String? {
        let (bytes, path) = (standIn(parameters), "/vsimem/mapping-\(UUID().uuidString).nc")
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

    /// A file of NetCDF 3 with four pixels.
    private static func standIn(_ parameters: Attributes) -> [UInt8] {
        func words(_ numbers: [Int]) -> [UInt8] {
            numbers.flatMap { withUnsafeBytes(of: UInt32($0).bigEndian, Array.init) }
        }
        func doubles(_ numbers: [Double]) -> [UInt8] {
            numbers.flatMap { withUnsafeBytes(of: $0.bitPattern.bigEndian, Array.init) }
        }
        func text(_ text: String) -> [UInt8] {
            words([text.utf8.count]) + Array(text.utf8) + [UInt8](repeating: 0, count: -text.utf8.count & 3)
        }
        let (chars, double, dimensionList, variableList, attributeList) = (2, 6, 10, 11, 12)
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
                [0x43, 0x44, 0x46, 1], words([0, dimensionList, 2]), text("y"), words([2]), text("x"),
                words([2, 0, 0, variableList, 4]),
            ]
            for (place, (name, dimensions, attributes)) in variables.enumerated() {
                parts += [
                    text(name), words([dimensions.count] + dimensions + [attributeList, attributes.count]),
                ]
                for (key, value) in attributes {
                    let numbers = attributes.numbers(key)
                    parts +=
                        numbers.isEmpty
                        ? [text(key), words([chars]), text(value)]
                        : [text(key), words([double, numbers.count]), doubles(numbers)]
                }
                parts.append(words([double, 8 << dimensions.count, start + 16 * place]))
            }
            return parts.flatMap(\.self)
        }
        // The library reads the header in whole pages.
        return header(header(0).count) + doubles([0, 1, 0, 1]) + [UInt8](repeating: 0, count: 8192)
    }
}

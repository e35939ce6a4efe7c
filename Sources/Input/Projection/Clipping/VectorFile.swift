package import Basics
package import CGDAL
import Files
import Foundation

/// An open vector dataset of GDAL, such as a GeoPackage or GeoJSON text. It is not thread-safe.
package final class VectorFile {
    package let handle: GDALDatasetH
    /// The path of the in-memory file, if it was opened from text.
    private let name: String?
    /// An in-memory folder that is deleted when the dataset closes.
    package var folder: String?
    /// The layer name to report for an in-memory Shapefile.
    package var title: String?
    /// The error messages that GDAL has reported.
    package var errorMessages: [String] = []
    private var longGeometries = LongGeometries()

    /// The polygons of a layer, in the layer's CRS.
    package struct Layer {
        package let name: String
        /// The CRS is nil unless the file has a projected or geographic one.
        package let crs: CRS?
        package let polygons: PolygonList
        /// The number of features without a polygon.
        package let nonPolygonCount: Int

        package init(name: String, crs: CRS?, polygons: PolygonList, nonPolygonCount: Int) {
            self.name = name
            self.crs = crs
            self.polygons = polygons
            self.nonPolygonCount = nonPolygonCount
        }
    }

    /// Opens GeoJSON text.
    ///
    /// - Parameter option: the request option to name in errors.
    /// - Throws: `RasterError` when GDAL takes it for something else.
    package init(geoJSON text: String, for option: String = "clip") throws {
        let name = Location(.memory, "clip-\(UUID().uuidString).geojson").path
        var bytes = Array(text.utf8)
        longGeometries = try LongGeometries(takingFrom: &bytes)
        let opened = Self.copy(bytes, to: name) ? Self.open(name, drivers: ["GeoJSON"]) : nil
        guard let opened, let handle = opened.handle else {
            VSIUnlink(name)
            throw RasterError(
                "\(option == "clip" ? "the clip" : "the text") is not GeoJSON; give `\(option)` a "
                    + "FILE.geojson with a polygon")
        }
        self.handle = handle
        self.name = name
        errorMessages = opened.errors
    }

    /// Opens a GeoPackage, Shapefile, FlatGeobuf or GeoJSON file in place, without copying it.
    ///
    /// - Parameter option: the request option to name in errors.
    /// - Throws: `RasterError` with GDAL's reason.
    package init(opening path: String, for option: String = "clip", options: [String] = []) throws {
        let drivers = ["GPKG", "ESRI Shapefile", "FlatGeobuf", "GeoJSON"]
        let end = Location(path).queryStart
        let opened = ServerFileSystem.$query.withValue(String(path[end...])) {
            let opened = Self.open(String(path[..<end]), drivers: drivers, options: options)
            guard end < path.endIndex, let layer = opened.handle.flatMap({ GDALDatasetGetLayer($0, 0) })
            else { return opened }
            // Read the CRS now, or GDAL would open a Shapefile's .prj later, without the signature.
            return (opened.handle, opened.errors + Self.collecting { OGR_L_GetSpatialRef(layer) }.1)
        }
        guard let handle = opened.handle else {
            let reason = opened.errors.last.map {
                $0.saysUnknownFormat ? " (unknown vector format)" : " (\($0.asReason(about: path)))"
            }
            // The wheel's GDAL lacks this driver.
            let limit =
                GDALGetDriverByName("FlatGeobuf") == nil
                ? ". This installation cannot read FlatGeobuf; export such a file as a GeoPackage" : ""
            throw RasterError(
                "GDAL cannot open it\(reason ?? ""); export it again, or check `\(option)`\(limit)"
            )
        }
        self.handle = handle
        name = nil
        errorMessages = opened.errors
    }

    /// Opens a file with the given driver only.
    ///
    /// - Throws: `RasterError` with GDAL's reason.
    package init(_ path: String, driver: String, options: [String]) throws {
        let opened = Self.open(path, drivers: [driver], options: options)
        guard let handle = opened.handle else { throw Self.damaged(opened.errors.last ?? "") }
        self.handle = handle
        name = nil
        errorMessages = opened.errors
    }

    deinit {
        GDALClose(handle)
        if let name { VSIUnlink(name) }
        if let folder { VSIRmdirRecursive(folder) }
    }

    private static func open(_ path: String, drivers: [String], options: [String] = []) -> (
        handle: GDALDatasetH?, errors: [String]
    ) {
        let flags = UInt32(GDAL_OF_VECTOR) | UInt32(GDAL_OF_READONLY) | UInt32(GDAL_OF_VERBOSE_ERROR)
        return collecting {
            StringList.withConstant(drivers) { drivers in
                StringList.withConstant(options) { GDALOpenEx(path, flags, drivers, $0, nil) }
            }
        }
    }

    /// Copies bytes to an in-memory file of GDAL, which the caller must unlink.
    package static func copy(_ bytes: [UInt8], to name: String) -> Bool {
        bytes.withUnsafeBufferPointer { source -> Bool in
            // GDAL owns and frees the copy.
            guard let start = source.baseAddress, let copy = VSIMalloc(source.count) else { return false }
            memcpy(copy, start, source.count)
            return GDALFileTaking(copy, source.count, name).map { GDALFileClose($0) == 0 } ?? false
        }
    }

    /// Returns the polygons of all layers, regardless of their CRS.
    ///
    /// - Throws: `RasterError` when there is none.
    func polygons() throws -> PolygonList {
        let all = PolygonList()
        for layer in try layers() { all.take(layer.polygons) }
        guard !all.isEmpty else { throw Self.empty }
        return all
    }

    package static let empty = RasterError("the clip has no polygon; check `clip`")

    /// Returns the layers that have features.
    ///
    /// - Parameter thin: receives a layer's polygons after each feature. It may drop some, or throw to stop.
    /// - Throws: any error that `thin` throws.
    package func layers(thin: (PolygonList, CRS?) throws -> Void = { _, _ in }) throws -> [Layer] {
        let (layers, found) = Self.collecting {
            Result {
                try (0..<GDALDatasetGetLayerCount(handle)).compactMap { number in
                    try GDALDatasetGetLayer(handle, number).flatMap { try read($0, thin) }
                }
            }
        }
        errorMessages += found
        return try layers.get()
    }

    /// Copies the polygons of a feature into a list.
    package func copyPolygons(of feature: OGRFeatureH, to list: PolygonList) {
        guard let geometry = OGR_F_GetGeometryRef(feature) else { return }
        guard let polygons = longGeometries.polygons(for: geometry) else { return list.copy(of: geometry) }
        for rings in polygons { list.copy(rings) }
    }

    private func read(_ layer: OGRLayerH, _ thin: (PolygonList, CRS?) throws -> Void) throws -> Layer? {
        let polygons = PolygonList()
        let crs = OGR_L_GetSpatialRef(layer).flatMap(Self.system)
        var features = 0
        var nonPolygons = 0
        OGR_L_ResetReading(layer)
        while let feature = OGR_L_GetNextFeature(layer) {
            defer { OGR_F_Destroy(feature) }
            let before = polygons.count
            copyPolygons(of: feature, to: polygons)
            features += 1
            if polygons.count == before { nonPolygons += 1 }
            try thin(polygons, crs)
        }
        guard features > 0 else { return nil }
        return Layer(
            name: title ?? String(cString: OGR_L_GetName(layer)), crs: crs, polygons: polygons,
            nonPolygonCount: nonPolygons
        )
    }

    package static func system(_ reference: OGRSpatialReferenceH) -> CRS? {
        guard let clone = OSRClone(reference) else { return nil }
        defer { OSRDestroySpatialReference(clone) }
        do {
            return try CoordinateSystem.canonical(clone, called: "the clip")
        } catch {
            // An engineering or unknown CRS counts as missing.
            return nil
        }
    }

    // MARK: Errors

    package static func damaged(_ message: String) -> RasterError {
        // This covers other SQLite databases, and GeoPackages with only rasters.
        guard !message.saysUnknownFormat, !message.contains("required GeoPackage tables") else {
            return RasterError("it has no layer with points, lines or polygons; export one as a GeoPackage")
        }
        return RasterError("it is damaged or incomplete (\(reason(message))); export it again")
    }

    /// Returns GDAL's message without the path of an in-memory file.
    package static func reason(_ message: String) -> String {
        let text = message.replacing(/\/vsimem\/[^\s\/]+\/places/, with: "the file").asReason
        return text.isEmpty ? "GDAL gave no reason" : text
    }

    /// Runs `body` and collects all error messages. GDAL itself keeps only the last.
    package static func collecting<T>(_ body: () -> T) -> (T, [String]) {
        GDALRuntime.start()
        let log = ErrorLog()
        CPLPushErrorHandlerEx(
            { kind, _, message in
                guard kind.rawValue >= CE_Failure.rawValue, let message,
                    let userData = CPLGetErrorHandlerUserData()
                else { return }
                Unmanaged<ErrorLog>.fromOpaque(userData).takeUnretainedValue().lines.append(
                    Location.restoringPaths(in: String(cString: message)))
            }, Unmanaged.passUnretained(log).toOpaque())
        let value = withExtendedLifetime(log, body)
        CPLPopErrorHandler()
        return (value, log.lines)
    }

    private final class ErrorLog {
        var lines: [String] = []
    }
}

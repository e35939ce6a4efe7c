package import CGDAL
import Foundation
package import Mosaic

/// A vector file that GDAL has open. Used by one thread.
package final class VectorFile {
    package let handle: GDALDatasetH
    /// In memory, for a text.
    private let name: String?
    /// A folder in memory with its files, which vanishes with it.
    package var folder: String?
    /// What the layer of a Shapefile in memory is called.
    package var title: String?
    /// What GDAL could not read, in its own words.
    package var complaints: [String] = []
    private var long = LongGeometries()

    /// A layer's polygons, in its own system.
    package struct Layer {
        package let name: String
        /// nil where the file names none that lies on the Earth.
        package let crs: CRS?
        package let polygons: PolygonList
        /// Its features without a polygon.
        package let others: Int

        package init(name: String, crs: CRS?, polygons: PolygonList, others: Int) {
            (self.name, self.crs, self.polygons, self.others) = (name, crs, polygons, others)
        }
    }

    /// Opens GeoJSON text.
    ///
    /// - Parameter option: gave the text.
    /// - Throws: `RasterError` when GDAL takes it for something else.
    package init(geoJSON text: String, for option: String = "clip") throws {
        let name = "/vsimem/clip-\(UUID().uuidString).geojson"
        var bytes = Array(text.utf8)
        long = try LongGeometries(takingFrom: &bytes)
        let opened = Self.copy(bytes, to: name) ? Self.open(name, drivers: ["GeoJSON"]) : nil
        guard let opened, let handle = opened.handle else {
            VSIUnlink(name)
            throw RasterError(
                "\(option == "clip" ? "the clip" : "the text") is not GeoJSON; give `\(option)` a "
                    + "FILE.geojson with a polygon")
        }
        (self.handle, self.name, complaints) = (handle, name, opened.complaints)
    }

    /// Opens a GeoPackage, Shapefile, FlatGeobuf or GeoJSON where it lies.
    ///
    /// - Parameter option: named the file.
    /// - Throws: `RasterError` with GDAL's reason.
    package init(opening path: String, for option: String = "clip", options: [String] = []) throws {
        let drivers = ["GPKG", "ESRI Shapefile", "FlatGeobuf", "GeoJSON"]
        let opened = Self.open(path, drivers: drivers, options: options)
        guard let handle = opened.handle else {
            let reason = opened.complaints.last.map { " (\($0.asReason(about: path)))" } ?? ""
            throw RasterError(
                "GDAL cannot open it\(reason); export it again, or check `\(option)`"
            )
        }
        (self.handle, name, complaints) = (handle, nil, opened.complaints)
    }

    /// Opens a file that somebody gave as one kind of file and as nothing else.
    ///
    /// - Throws: `RasterError` with GDAL's reason.
    package init(_ path: String, driver: String, options: [String]) throws {
        let opened = Self.open(path, drivers: [driver], options: options)
        guard let handle = opened.handle else { throw Self.damaged(opened.complaints.last ?? "") }
        (self.handle, name, complaints) = (handle, nil, opened.complaints)
    }

    deinit {
        GDALClose(handle)
        if let name { VSIUnlink(name) }
        if let folder { VSIRmdirRecursive(folder) }
    }

    private static func open(_ path: String, drivers: [String], options: [String] = []) -> (
        handle: GDALDatasetH?, complaints: [String]
    ) {
        let flags = UInt32(GDAL_OF_VECTOR) | UInt32(GDAL_OF_READONLY) | UInt32(GDAL_OF_VERBOSE_ERROR)
        return collecting {
            StringList.withConstant(drivers) { drivers in
                StringList.withConstant(options) { GDALOpenEx(path, flags, drivers, $0, nil) }
            }
        }
    }

    /// Has GDAL see bytes as a file in memory; whoever calls unlinks it.
    package static func copy(_ bytes: [UInt8], to name: String) -> Bool {
        bytes.withUnsafeBufferPointer { source -> Bool in
            // GDAL owns and frees the copy.
            guard let start = source.baseAddress, let copy = VSIMalloc(source.count) else { return false }
            memcpy(copy, start, source.count)
            return GDALFileTaking(copy, source.count, name).map { GDALFileClose($0) == 0 } ?? false
        }
    }

    /// The polygons of all layers, whatever their systems.
    ///
    /// - Throws: `RasterError` when there is none.
    func polygons() throws -> PolygonList {
        let all = PolygonList()
        for layer in try layers() { all.take(layer.polygons) }
        guard !all.isEmpty else { throw Self.empty }
        return all
    }

    package static let empty = RasterError("the clip has no polygon; check `clip`")

    /// The layers that have features.
    ///
    /// - Parameter thin: sees a layer's polygons after each feature, and may drop some, or end the reading.
    /// - Throws: what `thin` throws.
    package func layers(thin: (PolygonList, CRS?) throws -> Void = { _, _ in }) throws -> [Layer] {
        let (layers, found) = Self.collecting {
            Result {
                try (0..<GDALDatasetGetLayerCount(handle)).compactMap { number in
                    try GDALDatasetGetLayer(handle, number).flatMap { try read($0, thin) }
                }
            }
        }
        complaints += found
        return try layers.get()
    }

    /// Copies the polygons of a feature into a list.
    package func copyPolygons(of feature: OGRFeatureH, to list: PolygonList) {
        guard let geometry = OGR_F_GetGeometryRef(feature) else { return }
        guard let polygons = long.polygons(for: geometry) else { return list.copy(of: geometry) }
        for rings in polygons { list.copy(rings) }
    }

    private func read(_ layer: OGRLayerH, _ thin: (PolygonList, CRS?) throws -> Void) throws -> Layer? {
        let (polygons, crs) = (PolygonList(), OGR_L_GetSpatialRef(layer).flatMap(Self.system))
        var (features, others) = (0, 0)
        OGR_L_ResetReading(layer)
        while let feature = OGR_L_GetNextFeature(layer) {
            defer { OGR_F_Destroy(feature) }
            let before = polygons.count
            copyPolygons(of: feature, to: polygons)
            features += 1
            if polygons.count == before { others += 1 }
            try thin(polygons, crs)
        }
        guard features > 0 else { return nil }
        return Layer(
            name: title ?? String(cString: OGR_L_GetName(layer)), crs: crs, polygons: polygons, others: others
        )
    }

    package static func system(_ layers: OGRSpatialReferenceH) -> CRS? {
        guard let own = OSRClone(layers) else { return nil }
        defer { OSRDestroySpatialReference(own) }
        do {
            return try CoordinateSystem.canonical(own, called: "the clip")
        } catch {
            // A system of an engine room or an unknown one: the layer has none that helps.
            return nil
        }
    }

    // MARK: Complaints

    package static func damaged(_ complaint: String) -> RasterError {
        // Other databases of SQLite, and GeoPackages that hold pictures alone.
        guard !complaint.saysUnknownFormat, !complaint.contains("required GeoPackage tables") else {
            return RasterError("it has no layer with points, lines or polygons; export one as a GeoPackage")
        }
        return RasterError("it is damaged or incomplete (\(reason(complaint))); export it again")
    }

    /// GDAL's words without the name of a file in memory.
    package static func reason(_ complaint: String) -> String {
        let text = complaint.replacing(/\/vsimem\/[^\s\/]+\/places/, with: "the file").asReason
        return text.isEmpty ? "GDAL gave no reason" : text
    }

    /// All that GDAL reports while `body` runs: of several errors it remembers the last.
    package static func collecting<T>(_ body: () -> T) -> (T, [String]) {
        GDALRuntime.start()
        let heard = Heard()
        CPLPushErrorHandlerEx(
            { kind, _, message in
                guard kind.rawValue >= CE_Failure.rawValue, let message,
                    let place = CPLGetErrorHandlerUserData()
                else { return }
                Unmanaged<Heard>.fromOpaque(place).takeUnretainedValue().lines.append(
                    PeerAddress.named(String(cString: message)))
            }, Unmanaged.passUnretained(heard).toOpaque())
        let value = withExtendedLifetime(heard, body)
        CPLPopErrorHandler()
        return (value, heard.lines)
    }

    private final class Heard {
        var lines: [String] = []
    }
}

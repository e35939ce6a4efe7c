import CGDAL
public import Features
import Foundation
import Mosaic
import Raster

/// The places of a GeoPackage or Shapefile, in longitude and latitude whatever their system was.
public struct PlaceFile {
    /// In degrees.
    public private(set) var layers: [FeatureLayer] = []
    /// Sentences for the person who has the file.
    public private(set) var warnings: [String] = []
    private let isShapefile: Bool
    private var tables: [String] = []

    /// Reads a file from memory.
    ///
    /// - Parameter parts: bytes by the endings of their names: `gpkg`, or `shp` with `dbf`, `prj` and others.
    /// - Throws: `RasterError` with the reason and what to do.
    public init(_ parts: [String: [UInt8]], maxFeatures: Int) throws {
        isShapefile = parts["shp"] != nil
        try read(try VectorFile.open(parts, warnings: &warnings), maxFeatures)
    }

    /// A layer of a text that names its system, in degrees.
    ///
    /// - Throws: `RasterError` when PROJ does not know the system.
    public static func inDegrees(_ layer: FeatureLayer) throws -> FeatureLayer {
        let crs = try layer.crs
        let transform = try CoordinateTransform(from: crs, to: .wgs84)
        var layer = layer
        layer.system = nil
        for (number, feature) in layer.features.enumerated() {
            guard case .shape(let shape) = feature.geometry else { continue }
            layer.features[number].geometry =
                Feature(at: feature.place, []) {
                    try shape.moved { positions in
                        var (x, y) = (positions.map(\.longitude), positions.map(\.latitude))
                        transform.transform(x: &x, y: &y)
                        guard !x.contains(where: \.isNaN) else {
                            throw FeatureError("it is outside the area of \(crs.name.prefix(40))")
                        }
                        // Seven digits are a centimetre.
                        return zip(x, y).map {
                            Position(($0 * 1e7).rounded() / 1e7, ($1 * 1e7).rounded() / 1e7)
                        }
                    }
                }.geometry
        }
        return layer
    }

    private mutating func read(_ file: VectorFile, _ maxFeatures: Int) throws {
        let all = (0..<GDALDatasetGetLayerCount(file.handle)).compactMap {
            GDALDatasetGetLayer(file.handle, $0)
        }
        let count = all.reduce(0) { $0 + Int(OGR_L_GetFeatureCount($1, 1)) }
        guard count <= maxFeatures else {
            throw RasterError(
                "it has \(count) features, more than \(maxFeatures); export only those that you need, for "
                    + "example the selected ones in QGIS")
        }
        var complaints: [String] = []
        for layer in all {
            let (read, heard) = VectorFile.collecting { Result { try features(of: layer) } }
            complaints += heard
            if let features = try read.get() { layers.append(FeatureLayer(features)) }
        }
        if let complaint = complaints.first {
            let hasPlaces = layers.contains { $0.features.contains { !$0.parts.isEmpty } }
            guard hasPlaces else { throw VectorFile.damaged(complaint) }
            warnings.append(
                "Part of the file cannot be read (\(VectorFile.reason(complaint))). Export it again to get "
                    + "all of it."
            )
        }
        guard !layers.isEmpty else {
            throw RasterError(
                tables.isEmpty
                    ? "it has no layers; close it in other programs, and save or export it again"
                    : "its tables (\(tables.joined(separator: ", ").onOneLine)) have no geometries; export a "
                        + "layer with points, lines or polygons")
        }
        if !tables.isEmpty {
            warnings.append(
                "Tables without geometries were left out: \(tables.joined(separator: ", ").onOneLine).")
        }
    }

    // MARK: Layers

    /// Tables in which QGIS keeps how a map looks.
    private static let styleTables: Set<String> = ["layer_styles", "qgis_projects"]

    /// The features of a layer; nil for a table without geometries.
    private mutating func features(of layer: OGRLayerH) throws -> [Feature]? {
        let name = String(cString: OGR_L_GetName(layer))
        guard OGR_L_GetGeomType(layer) != wkbNone else {
            if !Self.styleTables.contains(name) { tables.append(name) }
            return nil
        }
        let crs = OGR_L_GetSpatialRef(layer).flatMap(VectorFile.system)
        let transform = try crs.flatMap { $0 == .wgs84 ? nil : try CoordinateTransform(from: $0, to: .wgs84) }
        let columns = LayerColumn.all(of: layer)
        var (features, lost): ([Feature], Int) = ([], 0)
        OGR_L_ResetReading(layer)
        while let feature = OGR_L_GetNextFeature(layer) {
            defer { OGR_F_Destroy(feature) }
            let fields = columns.map {
                ($0.name, $0.text(feature).trimmingCharacters(in: .whitespacesAndNewlines))
            }
            let place = "feature \(features.count + lost + 1)"
            guard let shape = OGR_F_GetGeometryRef(feature), OGR_G_IsEmpty(shape) == 0 else {
                features.append(Feature(at: place, fields) { nil })
                continue
            }
            if crs == nil { try checkDegrees(shape, of: name) }
            guard let text = Self.text(shape, transform) else {
                lost += 1
                continue
            }
            features.append(Feature(at: place, fields) { try FeatureShape(geoJSON: Json(text)) })
        }
        if crs == nil, !features.isEmpty {
            warnings.append(
                "\(isShapefile ? "The file" : "The layer “\(name.onOneLine)”") does not name its coordinate "
                    + "system; the coordinates were read as degrees (WGS 84).")
        }
        if lost > 0, let crs {
            warnings.append(
                "\(lost) features of \(isShapefile ? "the file" : name.onOneLine) are outside the area of "
                    + "their coordinate system (\(crs.name.prefix(40))) and were left out.")
        }
        return features
    }

    /// - Throws: `RasterError` when a geometry without a system is not in degrees.
    private func checkDegrees(_ shape: OGRGeometryH, of layer: String) throws {
        var box = OGREnvelope()
        OGR_G_GetEnvelope(shape, &box)
        guard box.MinX < -360 || box.MaxX > 360 || box.MinY < -90 || box.MaxY > 90 else { return }
        throw RasterError(
            isShapefile
                ? "its coordinate system is missing; upload the .prj file together with the .shp file, or "
                    + "assign the system in QGIS and export it again"
                : "the layer “\(layer.onOneLine)” does not name its coordinate system; assign it in QGIS and "
                    + "export it again")
    }

    /// A geometry as GeoJSON in degrees: flat, with chains of short edges for arcs; nil when a corner has no
    /// place on the Earth.
    private static func text(_ shape: OGRGeometryH, _ transform: CoordinateTransform?) -> [UInt8]? {
        guard var own = OGR_G_GetLinearGeometry(shape, 0, nil) else { return nil }
        defer { OGR_G_DestroyGeometry(own) }
        if [wkbPolyhedralSurface, wkbTIN, wkbTriangle].contains(OGR_GT_Flatten(OGR_G_GetGeometryType(own))) {
            own = OGR_G_ForceToMultiPolygon(own)
        }
        OGR_G_FlattenTo2D(own)
        if let transform {
            let done = GDALRuntime.capturing { OGR_G_Transform(own, transform.handle) }
            guard done.value == OGRERR_NONE else { return nil }
        }
        // Seven digits are a centimetre.
        let written = StringList.with(["COORDINATE_PRECISION=7"]) { OGR_G_ExportToJsonEx(own, $0) }
        guard let written else { return nil }
        defer { VSIFree(written) }
        return Array(String(cString: written).utf8)
    }
}

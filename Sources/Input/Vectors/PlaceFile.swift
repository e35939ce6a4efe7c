import Basics
import CGDAL
public import Features
import Files
import Foundation
import Projection

/// Reads the features of an uploaded GeoPackage or Shapefile and reprojects them to longitude and latitude.
public struct PlaceFile {
    /// The layers, with coordinates in degrees.
    public private(set) var layers: [FeatureLayer] = []
    /// Warnings for the user who supplied the file.
    public private(set) var warnings: [String] = []
    private let isShapefile: Bool
    /// The names of the tables without geometries.
    private var plainTables: [String] = []

    /// Reads a file from memory.
    ///
    /// - Parameter parts: file contents by extension: `gpkg`, or `shp` with `dbf`, `prj` and others.
    /// - Throws: `RasterError` with the reason and what to do.
    public init(_ parts: [String: [UInt8]], maxFeatures: Int) throws {
        isShapefile = parts["shp"] != nil
        try read(try VectorFile.open(parts, warnings: &warnings), maxFeatures)
    }

    /// Reprojects a layer that was read from a text format from its declared CRS to WGS 84.
    ///
    /// - Throws: `RasterError` if PROJ does not know the CRS.
    public static func inDegrees(_ layer: FeatureLayer) throws -> FeatureLayer {
        let crs = try layer.parsedCRS
        let transform = try CoordinateTransform(from: crs, to: .wgs84)
        var layer = layer
        layer.crs = nil
        for (number, feature) in layer.features.enumerated() {
            guard case .shape(let shape) = feature.geometry else { continue }
            layer.features[number].geometry =
                Feature(at: feature.position, []) {
                    try shape.moved { positions in
                        var (x, y) = (positions.map(\.longitude), positions.map(\.latitude))
                        transform.transform(x: &x, y: &y)
                        guard !x.contains(where: \.isNaN) else {
                            throw FeatureError("it is outside the area of \(crs.name.prefix(40))")
                        }
                        // Seven decimals of a degree are about a centimetre.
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
        var gdalErrors: [String] = []
        for layer in all {
            let (read, messages) = VectorFile.collecting { Result { try features(of: layer) } }
            gdalErrors += messages
            if let features = try read.get() { layers.append(FeatureLayer(features)) }
        }
        if let firstError = gdalErrors.first {
            let hasPlaces = layers.contains { $0.features.contains { !$0.parts.isEmpty } }
            guard hasPlaces else { throw VectorFile.damaged(firstError) }
            warnings.append(
                "Part of the file cannot be read (\(VectorFile.reason(firstError))). Export it again to get "
                    + "all of it."
            )
        }
        guard !layers.isEmpty else {
            throw RasterError(
                plainTables.isEmpty
                    ? "it has no layers; close it in other programs, and save or export it again"
                    : "its tables (\(plainTables.joined(separator: ", ").onOneLine)) have no geometries; "
                        + "export a layer with points, lines or polygons")
        }
        if !plainTables.isEmpty {
            warnings.append(
                "Tables without geometries were left out: \(plainTables.joined(separator: ", ").onOneLine)."
            )
        }
    }

    // MARK: Layers

    /// The tables in which QGIS stores styles and projects.
    private static let styleTables: Set<String> = ["layer_styles", "qgis_projects"]

    /// The features of a layer; nil for a table without geometries.
    private mutating func features(of layer: OGRLayerH) throws -> [Feature]? {
        let name = String(cString: OGR_L_GetName(layer))
        guard OGR_L_GetGeomType(layer) != wkbNone else {
            if !Self.styleTables.contains(name) { plainTables.append(name) }
            return nil
        }
        let crs = OGR_L_GetSpatialRef(layer).flatMap(VectorFile.system)
        let transform = try crs.flatMap { $0 == .wgs84 ? nil : try CoordinateTransform(from: $0, to: .wgs84) }
        let columns = LayerColumn.all(of: layer)
        var (features, skipped): ([Feature], Int) = ([], 0)
        OGR_L_ResetReading(layer)
        while let feature = OGR_L_GetNextFeature(layer) {
            defer { OGR_F_Destroy(feature) }
            let fields = columns.map {
                ($0.name, $0.text(feature).trimmingCharacters(in: .whitespacesAndNewlines))
            }
            let position = "feature \(features.count + skipped + 1)"
            guard let shape = OGR_F_GetGeometryRef(feature), OGR_G_IsEmpty(shape) == 0 else {
                features.append(Feature(at: position, fields) { nil })
                continue
            }
            if crs == nil { try checkDegrees(shape, of: name) }
            guard let text = Self.text(shape, transform) else {
                skipped += 1
                continue
            }
            features.append(Feature(at: position, fields) { try FeatureShape(geoJSON: Json(text)) })
        }
        if crs == nil, !features.isEmpty {
            warnings.append(
                "\(isShapefile ? "The file" : "The layer “\(name.onOneLine)”") does not name its CRS; the "
                    + "coordinates were read as degrees (WGS 84)."
            )
        }
        if skipped > 0, let crs {
            warnings.append(
                "\(skipped) features of \(isShapefile ? "the file" : name.onOneLine) are outside the area of "
                    + "their CRS (\(crs.name.prefix(40))) and were left out."
            )
        }
        return features
    }

    /// - Throws: `RasterError` if a geometry without a CRS is not in degrees.
    private func checkDegrees(_ shape: OGRGeometryH, of layer: String) throws {
        var box = OGREnvelope()
        OGR_G_GetEnvelope(shape, &box)
        guard box.MinX < -360 || box.MaxX > 360 || box.MinY < -90 || box.MaxY > 90 else { return }
        throw RasterError(
            isShapefile
                ? "its CRS is missing; upload the .prj file together with the .shp file, or assign the CRS "
                    + "in QGIS and export it again"
                : "the layer “\(layer.onOneLine)” does not name its CRS; assign it in QGIS and export "
                    + "it again"
        )
    }

    /// Returns a geometry as 2D GeoJSON in degrees, with arcs approximated by line segments, or nil if a
    /// vertex cannot be transformed.
    private static func text(_ shape: OGRGeometryH, _ transform: CoordinateTransform?) -> [UInt8]? {
        guard var linear = OGR_G_GetLinearGeometry(shape, 0, nil) else { return nil }
        defer { OGR_G_DestroyGeometry(linear) }
        if [wkbPolyhedralSurface, wkbTIN, wkbTriangle].contains(OGR_GT_Flatten(OGR_G_GetGeometryType(linear)))
        {
            linear = OGR_G_ForceToMultiPolygon(linear)
        }
        OGR_G_FlattenTo2D(linear)
        if let transform {
            let done = GDALRuntime.capturing { OGR_G_Transform(linear, transform.handle) }
            guard done.value == OGRERR_NONE else { return nil }
        }
        // Seven decimals of a degree are about a centimetre.
        let written = StringList.with(["COORDINATE_PRECISION=7"]) { OGR_G_ExportToJsonEx(linear, $0) }
        guard let written else { return nil }
        defer { VSIFree(written) }
        return Array(String(cString: written).utf8)
    }
}

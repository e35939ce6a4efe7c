import CGDAL
import Foundation
import Mosaic
import Raster

/// The places of a GeoPackage or Shapefile, in longitude and latitude whatever their system was.
public struct PlaceFile {
    /// A geometry as GeoJSON, nil where there is none; and the columns that have a value.
    public typealias Feature = (geometry: [UInt8]?, fields: [(name: String, value: String)])

    /// The features of each layer.
    public private(set) var layers: [[Feature]] = []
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
        let folder = "/vsimem/places-\(UUID().uuidString)"
        defer { VSIRmdirRecursive(folder) }
        for (ending, bytes) in parts {
            let own = ending == "gpkg" ? withoutLog(bytes) : bytes
            guard VectorFile.copy(own, to: "\(folder)/places.\(ending)") else {
                throw RasterError("there is not enough memory for it; split the file")
            }
        }
        let encoding = isShapefile ? DbfEncoding(dbf: parts["dbf"], cpg: parts["cpg"]) : nil
        if encoding?.isGuess == true {
            warnings.append(
                "The file does not name its encoding and was read as Windows-1252. Check letters such as "
                    + "“ä” and “é”."
            )
        }
        // The index can be made again.
        let file = try GDALRuntime.with("SHAPE_RESTORE_SHX", parts["shx"] == nil ? "YES" : "NO") {
            try VectorFile(
                "\(folder)/places.\(isShapefile ? "shp" : "gpkg")",
                driver: isShapefile ? "ESRI Shapefile" : "GPKG",
                options: encoding?.name.map { ["ENCODING=\($0)"] } ?? [])
        }
        try read(file, maxFeatures)
        if isShapefile, parts["dbf"] == nil {
            warnings.append("The names are in the .dbf file. Upload it together with the .shp file.")
        }
    }

    /// A GeoPackage that a program has open keeps its latest changes in a file beside it (SQLite's WAL mode).
    /// Without that file SQLite opens it only when the header says that there is none.
    private mutating func withoutLog(_ bytes: [UInt8]) -> [UInt8] {
        guard bytes.count > 19, bytes[18] == 2 || bytes[19] == 2 else { return bytes }
        warnings.append(
            "If another program has the GeoPackage open, its latest changes are missing. Close it there, and "
                + "upload it again.")
        var bytes = bytes
        (bytes[18], bytes[19]) = (1, 1)
        return bytes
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
            if let features = try read.get() { layers.append(features) }
        }
        if let complaint = complaints.first {
            let hasPlaces = layers.contains { $0.contains { $0.geometry != nil } }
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
        let columns = Column.all(of: layer)
        var (features, lost): ([Feature], Int) = ([], 0)
        OGR_L_ResetReading(layer)
        while let feature = OGR_L_GetNextFeature(layer) {
            defer { OGR_F_Destroy(feature) }
            let fields = columns.compactMap { column in column.text(feature).map { (column.name, $0) } }
            guard let shape = OGR_F_GetGeometryRef(feature), OGR_G_IsEmpty(shape) == 0 else {
                features.append((nil, fields))
                continue
            }
            if crs == nil { try checkDegrees(shape, of: name) }
            if let text = Self.text(shape, transform) { features.append((text, fields)) } else { lost += 1 }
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

/// A column of a layer.
private struct Column {
    let name: String
    private let place: Int32
    private let type: OGRFieldType
    private let isFlag: Bool

    /// All that have texts or numbers.
    static func all(of layer: OGRLayerH) -> [Column] {
        let definition = OGR_L_GetLayerDefn(layer)
        return (0..<OGR_FD_GetFieldCount(definition)).compactMap { place in
            let field = OGR_FD_GetFieldDefn(definition, place)
            let type = OGR_Fld_GetType(field)
            guard type != OFTBinary else { return nil }
            return Column(
                name: String(cString: OGR_Fld_GetNameRef(field)), place: place, type: type,
                isFlag: OGR_Fld_GetSubType(field) == OFSTBoolean)
        }
    }

    /// What a feature has there; nil for nothing.
    func text(_ feature: OGRFeatureH) -> String? {
        guard OGR_F_IsFieldSetAndNotNull(feature, place) != 0 else { return nil }
        if isFlag { return OGR_F_GetFieldAsInteger(feature, place) == 0 ? "false" : "true" }
        var text = String(cString: OGR_F_GetFieldAsString(feature, place))
        if type == OFTDate || type == OFTDateTime { text = text.replacing("/", with: "-") }
        // A .dbf has room for so many bytes, which may end within a letter.
        while text.last == "\u{FFFD}" { text.removeLast() }
        text = text.trimmingCharacters(in: .whitespacesAndNewlines)
        // Columns of a .dbf have as many decimals as there is room.
        if type == OFTReal, text.contains("."), !text.contains("e") {
            text = String(text.reversed().drop { $0 == "0" }.drop { $0 == "." }.reversed())
        }
        return text.isEmpty ? nil : text
    }
}

public import Basics
import CGDAL
import Features
public import Files
public import Projection

// Reads a clip, the polygons to which a mosaic is cropped, from a vector file.

extension Clip {
    /// If the clip's GeoJSON exceeds this size, polygons far from the scenes are dropped.
    private static let targetBytes = 16 << 20
    /// The vertex count above which the GeoJSON exceeds `targetBytes`.
    private static let targetVertices = 1_700_000
    /// The vertex count above which it exceeds `VectorFile.maxBytes`.
    private static let maxVertices = 6_800_000
    private static let tooLarge = RasterError(
        "its polygons near the scenes exceed a job's size limit of \(VectorFile.maxBytes >> 20) MiB; "
            + "simplify them with ogr2ogr -simplify")

    /// Reads a clip in any CRS and any format that `FeatureFile` supports.
    ///
    /// A plan stores its clip as GeoJSON in longitude and latitude. Such input is kept verbatim, and all
    /// other input is converted.
    ///
    /// - Parameter area: the bounding box of the scenes.
    /// - Throws: `RasterError` when the file cannot be read, has no polygon, or one that is broken.
    public static func read(_ path: String, near area: Area) throws -> Clip {
        try read(SourceAccess(path), near: area)
    }

    /// Reads a clip from a local or remote file, or from inline GeoJSON given in place of an address.
    ///
    /// - Throws: `RasterError` when the file cannot be read, has no polygon, or one that is broken.
    public static func read(_ access: SourceAccess, near area: Area) throws -> Clip {
        try read(VectorSource(access, for: "clip"), near: area)
    }

    /// Reads a clip from the bytes of an uploaded file.
    ///
    /// - Throws: `RasterError` when the file cannot be read, has no polygon, or one that is broken.
    public static func read(uploaded bytes: [UInt8]) throws -> Clip {
        try read(VectorSource(bytes), near: Area(west: -180, south: -90, east: 180, north: 90))
    }

    private static func read(_ source: VectorSource, near area: Area) throws -> Clip {
        switch source.content {
        case .text(let bytes):
            guard VectorSource.isJSON(bytes), !isSequence(bytes) else {
                return try converted(layers(ofText: bytes), near: area)
            }
            let text = String(decoding: bytes, as: UTF8.self)
            return try read(VectorFile(geoJSON: text), geoJSON: text, near: area)
        case .files(let files):
            let layers = try files.flatMap { try self.layers(of: $0, near: area) }
            for file in files { try file.checkFullyRead() }
            let names = layers.filter { !$0.polygons.isEmpty }.map(\.name)
            guard names.count < 2 else { throw RasterError(inLayers: names, of: "polygons", for: "clip") }
            return try converted(layers, near: area)
        }
    }

    /// Returns whether the text is newline-delimited JSON, with one feature per line.
    private static func isSequence(_ text: [UInt8]) -> Bool {
        guard let end = text.firstIndex(of: 0x0A), text[end...].contains(where: { $0 > 0x20 }) else {
            return false
        }
        return (try? Json(Array(text[..<end]))) != nil
    }

    private static func layers(ofText text: [UInt8]) throws -> [VectorFile.Layer] {
        let maxFeatures = FieldLimit.nodeLimit.rows
        let file: FeatureFile
        do { file = try FeatureFile(text: text, limit: maxFeatures) } catch {
            throw RasterError("\(error) (`clip` takes \(FeatureFile.formats))")
        }
        return try file.layers.map { layer in
            guard layer.features.count <= maxFeatures else {
                throw RasterError(
                    "it has more than \(maxFeatures) features; convert it: ogr2ogr new.gpkg FILE")
            }
            let polygons = PolygonList()
            for feature in layer.features {
                if case .broken(let reason) = feature.geometry { throw RasterError(reason) }
                feature.copyPolygons(to: polygons)
            }
            return VectorFile.Layer(
                name: "1", crs: try layer.parsedCRS, polygons: polygons, nonPolygonCount: 0)
        }
    }

    /// Reads a file's layers. From a large file, only the polygons near `area` are kept.
    private static func layers(of file: VectorFile, near area: Area) throws -> [VectorFile.Layer] {
        // `filtered` marks how much of the list has been checked against `area`. It starts after the first
        // polygon, which is kept to distinguish a distant layer from an empty one.
        var filtered: (list: PolygonList?, count: Int, vertices: Int) = (nil, 1, 0)
        var reservedVertices = 0
        return try file.layers { polygons, crs in
            try VectorSource.reserve(100 * max(0, polygons.vertexCount - reservedVertices))
            reservedVertices = max(reservedVertices, polygons.vertexCount)
            if filtered.list !== polygons { filtered = (polygons, 1, 0) }
            guard polygons.vertexCount > filtered.vertices + targetVertices else { return }
            let transform = try crs.flatMap {
                $0 == .wgs84 ? nil : try CoordinateTransform(from: $0, to: .wgs84)
            }
            polygons.keep(from: filtered.count) { polygon in
                guard var outer = OGR_G_GetGeometryRef(polygon, 0).map(Ring.init) else { return false }
                transform?.transform(x: &outer.x, y: &outer.y)
                return outer.x.contains { !$0.isFinite } || touches([outer], area)
            }
            filtered = (polygons, polygons.count, polygons.vertexCount)
            guard polygons.vertexCount <= maxVertices else { throw tooLarge }
        }
    }

    private static func read(_ file: VectorFile, geoJSON text: String, near area: Area) throws -> Clip {
        let layers = try file.layers()
        // GDAL may silently omit a polygon that has an invalid vertex.
        let isComplete =
            file.errorMessages.isEmpty && !layers.isEmpty && layers.allSatisfy { $0.nonPolygonCount == 0 }
        if !isComplete, let fault = GeoJSONFault.first(in: text) { throw RasterError(fault) }
        guard layers.allSatisfy({ $0.crs == .wgs84 && !$0.polygons.hadOpenRings }) else {
            return try converted(layers, near: area)
        }
        for layer in layers { try layer.checkDegrees() }
        let polygons = PolygonList()
        for layer in layers { polygons.take(layer.polygons) }
        guard !polygons.isEmpty else { throw VectorFile.empty }
        return Clip(text: text, polygons: polygons)
    }

    /// Converts the layers' polygons to GeoJSON in longitude and latitude.
    private static func converted(_ layers: [VectorFile.Layer], near area: Area) throws -> Clip {
        let nonEmpty = layers.filter { !$0.polygons.isEmpty }
        guard !nonEmpty.isEmpty else { throw VectorFile.empty }
        let polygons = try nonEmpty.flatMap { try $0.inDegrees() }
        guard
            let text = Self.text(of: polygons, within: targetBytes)
                ?? Self.text(of: polygons.filter { Self.touches($0, area) }, within: VectorFile.maxBytes)
        else { throw tooLarge }
        let list = PolygonList()
        for rings in polygons { list.append(rings) }
        return Clip(text: text, polygons: list)
    }

    private static func touches(_ rings: [Ring], _ area: Area) -> Bool {
        guard let outer = rings.first, let low = outer.y.min(), let high = outer.y.max(),
            let west = outer.x.min(), let east = outer.x.max(), low <= area.north, area.south <= high
        else { return false }
        return [-360.0, 0, 360].contains { west + $0 <= area.unwrappedEast && area.west <= east + $0 }
    }

    /// Encodes a MultiPolygon, whose members may overlap. Returns nil if it exceeds `bytes`.
    private static func text(of polygons: [[Ring]], within bytes: Int) -> String? {
        var text = "{\"type\":\"MultiPolygon\",\"coordinates\":["
        for (number, rings) in polygons.enumerated() {
            text += number == 0 ? "[" : ",["
            for (index, ring) in rings.enumerated() {
                text += index == 0 ? "[" : ",["
                for vertex in ring.x.indices {
                    text += vertex == 0 ? "[" : ",["
                    text += "\(ring.x[vertex]),\(ring.y[vertex])]"
                    guard text.utf8.count + 4 <= bytes else { return nil }
                }
                text += "]"
            }
            text += "]"
        }
        return text + "]}"
    }
}

extension VectorFile.Layer {
    /// - Throws: `RasterError` if the layer, which is assumed to be in WGS 84, has coordinates outside the
    ///   range of longitudes and latitudes.
    fileprivate func checkDegrees() throws {
        for extent in polygons.map(Bounds.init(of:)) {
            guard extent.left >= -540, extent.right <= 540, extent.bottom >= -90.001, extent.top <= 90.001
            else {
                throw RasterError(
                    "\(extent.left),\(extent.bottom) is not a longitude and latitude, and the file specifies "
                        + "no other CRS; assign one: ogr2ogr -a_srs EPSG:n new.gpkg old-file"
                )
            }
        }
    }

    /// The polygons in longitude and latitude with closed rings, to a tenth of a millimetre.
    ///
    /// - Throws: `RasterError` if a vertex cannot be transformed.
    fileprivate func inDegrees() throws -> [[Ring]] {
        if crs == nil || crs == .wgs84 { try checkDegrees() }
        let system = try crs.map { try CoordinateSystem($0) }
        // A straight projected edge is curved in degrees, by centimetres over a kilometre.
        let step = system.map { $0.isGeographic ? .infinity : 1000 / $0.metresPerUnit } ?? .infinity
        let transform = try crs.flatMap { $0 == .wgs84 ? nil : try CoordinateTransform(from: $0, to: .wgs84) }
        return try polygons.map { polygon in
            if step.isFinite {
                let extent = Bounds(of: polygon)
                let longest = max(extent.right - extent.left, extent.top - extent.bottom)
                OGR_G_Segmentize(polygon, max(step, longest / 10_000))
            }
            return try Ring.all(of: polygon).map { ring in
                var (x, y) = (ring.x, ring.y)
                transform?.transform(x: &x, y: &y)
                guard let first = x.first, !x.contains(where: { !$0.isFinite }) else {
                    throw RasterError(
                        "a polygon of layer \(name.quoted) has a vertex with coordinates out of range")
                }
                // A polygon across 180° stays in one piece.
                return Ring(
                    x: x.map { Self.rounded($0 - (($0 - first) / 360).rounded() * 360) },
                    y: y.map(Self.rounded))
            }
        }
    }

    private static func rounded(_ degrees: Double) -> Double { (degrees * 1e9).rounded() / 1e9 }
}

extension RasterError {
    /// Creates the error for a file in which several layers could be meant.
    init(inLayers names: [String], of shapes: String, for option: String) {
        let remedy =
            option == "fields"
            ? "choose one with `field_layer`"
            : names.contains { $0.lowercased().hasSuffix(".shp") }
                ? "unpack it, and set `\(option)` to one of them"
                : "export one of them: ogr2ogr \(option).gpkg FILE LAYER"
        self.init(
            "it has \(shapes) in \(names.count) layers (\(names.joined(separator: ", ").onOneLine)); "
                + remedy
        )
    }
}

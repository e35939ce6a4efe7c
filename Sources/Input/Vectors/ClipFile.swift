import CGDAL
import Features
public import Mosaic
public import Raster

extension Clip {
    /// Beyond it, polygons far from the scenes stay behind.
    private static let usualBytes = 16 << 20
    /// More corners than these take more than `usualBytes`, and than `VectorFile.maxBytes`.
    private static let (usualCorners, maxCorners) = (1_700_000, 6_800_000)
    private static let tooLarge = RasterError(
        "its polygons near the scenes take more than the \(VectorFile.maxBytes >> 20) MiB that a job can "
            + "carry; simplify them with ogr2ogr -simplify")

    /// Reads a file as a user has it: whatever `FeatureFile` knows, in any system.
    ///
    /// GeoJSON in longitude and latitude stays as it is written. All else is written anew in that form, in
    /// which a plan carries it.
    ///
    /// - Parameter area: where the scenes lie.
    /// - Throws: `RasterError` when the file cannot be read, has no polygon, or one that is broken.
    public static func read(_ path: String, near area: Area) throws -> Clip {
        try read(SourceAccess(path), near: area)
    }

    /// The same by the way that this process has to the file; an address that is GeoJSON itself is the text.
    ///
    /// - Throws: `RasterError` when the file cannot be read, has no polygon, or one that is broken.
    public static func read(_ access: SourceAccess, near area: Area) throws -> Clip {
        try read(VectorSource(access, for: "clip"), near: area)
    }

    /// The same for a file that was uploaded.
    ///
    /// - Throws: `RasterError` when the file cannot be read, has no polygon, or one that is broken.
    public static func read(uploaded bytes: [UInt8]) throws -> Clip {
        try read(VectorSource(bytes), near: Area(west: -180, south: -90, east: 180, north: 90))
    }

    private static func read(_ source: VectorSource, near area: Area) throws -> Clip {
        switch source.content {
        case .text(let bytes):
            guard VectorSource.isJSON(bytes), !isSequence(bytes) else {
                return try written(layers(ofText: bytes), near: area)
            }
            let text = String(decoding: bytes, as: UTF8.self)
            return try read(VectorFile(geoJSON: text), geoJSON: text, near: area)
        case .files(let files):
            let layers = try files.flatMap { try self.layers(of: $0, near: area) }
            for file in files { try file.checkWhole() }
            let names = layers.filter { !$0.polygons.isEmpty }.map(\.name)
            guard names.count < 2 else { throw RasterError(inLayers: names, of: "polygons", for: "clip") }
            return try written(layers, near: area)
        }
    }

    /// Whether JSON has a feature a line.
    private static func isSequence(_ text: [UInt8]) -> Bool {
        guard let end = text.firstIndex(of: 0x0A), text[end...].contains(where: { $0 > 0x20 }) else {
            return false
        }
        return (try? Json(Array(text[..<end]))) != nil
    }

    private static func layers(ofText text: [UInt8]) throws -> [VectorFile.Layer] {
        let most = FieldLimit.ofNodes.rows
        let file: FeatureFile
        do { file = try FeatureFile(text: text, limit: most) } catch {
            throw RasterError("\(error) (`clip` takes \(FeatureFile.formats))")
        }
        return try file.layers.map { layer in
            guard layer.features.count <= most else {
                throw RasterError("it has more than \(most) features; convert it: ogr2ogr new.gpkg FILE")
            }
            let polygons = PolygonList()
            for feature in layer.features {
                if case .broken(let reason) = feature.geometry { throw RasterError(reason) }
                feature.copyPolygons(to: polygons)
            }
            return VectorFile.Layer(name: "1", crs: try layer.crs, polygons: polygons, others: 0)
        }
    }

    /// The layers of a file; of a large one, only the polygons near an area.
    private static func layers(of file: VectorFile, near area: Area) throws -> [VectorFile.Layer] {
        // The first polygon stays, so that a layer that lies elsewhere is told from an empty one.
        var seen: (list: PolygonList?, count: Int, corners: Int) = (nil, 1, 0)
        var reservedCorners = 0
        return try file.layers { polygons, crs in
            try VectorSource.reserve(100 * max(0, polygons.corners - reservedCorners))
            reservedCorners = max(reservedCorners, polygons.corners)
            if seen.list !== polygons { seen = (polygons, 1, 0) }
            guard polygons.corners > seen.corners + usualCorners else { return }
            let transform = try crs.flatMap {
                $0 == .wgs84 ? nil : try CoordinateTransform(from: $0, to: .wgs84)
            }
            polygons.keep(from: seen.count) { polygon in
                guard var outer = OGR_G_GetGeometryRef(polygon, 0).map(Ring.init) else { return false }
                transform?.transform(x: &outer.x, y: &outer.y)
                return outer.x.contains { !$0.isFinite } || touches([outer], area)
            }
            seen = (polygons, polygons.count, polygons.corners)
            guard polygons.corners <= maxCorners else { throw tooLarge }
        }
    }

    private static func read(_ file: VectorFile, geoJSON text: String, near area: Area) throws -> Clip {
        let layers = try file.layers()
        // GDAL leaves out a polygon with a broken corner, and may not say so.
        let isWhole = file.complaints.isEmpty && !layers.isEmpty && layers.allSatisfy { $0.others == 0 }
        if !isWhole, let fault = GeoJSONFault.first(in: text) { throw RasterError(fault) }
        guard layers.allSatisfy({ $0.crs == .wgs84 && !$0.polygons.hadOpenRings }) else {
            return try written(layers, near: area)
        }
        for layer in layers { try layer.checkDegrees() }
        let polygons = PolygonList()
        for layer in layers { polygons.take(layer.polygons) }
        guard !polygons.isEmpty else { throw VectorFile.empty }
        return Clip(text: text, polygons: polygons)
    }

    /// Writes the polygons of a file's layers anew.
    private static func written(_ layers: [VectorFile.Layer], near area: Area) throws -> Clip {
        let drawn = layers.filter { !$0.polygons.isEmpty }
        guard !drawn.isEmpty else { throw VectorFile.empty }
        let polygons = try drawn.flatMap { try $0.inDegrees() }
        guard
            let text = Self.text(of: polygons, within: usualBytes)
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

    /// A MultiPolygon, whose members may overlap; nil when it takes more bytes.
    private static func text(of polygons: [[Ring]], within bytes: Int) -> String? {
        var text = "{\"type\":\"MultiPolygon\",\"coordinates\":["
        for (number, rings) in polygons.enumerated() {
            text += number == 0 ? "[" : ",["
            for (place, ring) in rings.enumerated() {
                text += place == 0 ? "[" : ",["
                for corner in ring.x.indices {
                    text += corner == 0 ? "[" : ",["
                    text += "\(ring.x[corner]),\(ring.y[corner])]"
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
    /// - Throws: `RasterError` when the layer, which names no other system, has coordinates that are no
    ///   longitudes and latitudes.
    fileprivate func checkDegrees() throws {
        for extent in polygons.map(Bounds.init(of:)) {
            guard extent.left >= -540, extent.right <= 540, extent.bottom >= -90.001, extent.top <= 90.001
            else {
                throw RasterError(
                    "\(extent.left),\(extent.bottom) is not a longitude and latitude, and the "
                        + "file specifies no other coordinate system; assign one: ogr2ogr -a_srs "
                        + "EPSG:n new.gpkg old-file")
            }
        }
    }

    /// The polygons in longitude and latitude with closed rings, to a tenth of a millimetre.
    ///
    /// - Throws: `RasterError` when a corner has no place there.
    fileprivate func inDegrees() throws -> [[Ring]] {
        if crs == nil || crs == .wgs84 { try checkDegrees() }
        let system = try crs.map { try CoordinateSystem($0) }
        // A straight edge of a map is none in degrees: over a kilometre the two lie centimetres apart.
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
                        "a polygon of layer \(name.quoted) has a corner that is not on the Earth")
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
    /// Of a file that leaves open which of its layers is meant.
    init(inLayers names: [String], of shapes: String, for option: String) {
        let remedy =
            option == "fields"
            ? "choose one with `field_layer`"
            : names.contains { $0.lowercased().hasSuffix(".shp") }
                ? "unpack it, and give `\(option)` one of them"
                : "export one of them: ogr2ogr \(option).gpkg FILE LAYER"
        self.init(
            "it has \(shapes) in \(names.count) layers (\(names.joined(separator: ", ").onOneLine)); "
                + remedy
        )
    }
}

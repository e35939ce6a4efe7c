import CGDAL
import Mosaic

/// The long polygons of a GeoJSON text, taken out before GDAL reads it. GDAL needs 400 bytes for each corner
/// of a geometry, a gigabyte for a coast; here a corner takes 16. A mark stays in the place of each.
package struct LongGeometries {
    /// Values of a text at most: five million corners.
    static let maxValues = 16_000_000
    /// The same for what GDAL is given at once.
    private static let maxValuesAtOnce = 2_000_000
    /// Bytes of coordinates from which they are taken out.
    private static let long = 64 << 10
    /// The second coordinate of a mark; the first is its number.
    private static let mark = -1e300

    /// The polygons of each.
    private var taken: [[[Ring]]] = []

    init() {}

    /// - Throws: `RasterError` when the text is more than a node can read.
    init(takingFrom text: inout [UInt8]) throws {
        guard text.count > Self.long else { return }
        try Self.check(text)
        var isCollection = Self.isReadByFeature(text)
        // GDAL also takes some texts that are no JSON.
        if !text.starts(with: [0xEF]), let root = try? Json(text) {
            isCollection = isCollection && root["type"]?.string == "FeatureCollection"
            var (short, from) = ([UInt8](), 0)
            for geometry in root["features"]?.array?.compactMap({ $0["geometry"] }) ?? [
                root["geometry"] ?? root
            ] {
                guard let (coordinates, mark) = take(geometry) else { continue }
                short += text[from..<coordinates.start]
                short += mark.utf8
                from = coordinates.start + coordinates.text.count
            }
            if from > 0 { text = short + text[from...] }
        }
        guard isCollection || JsonSize(text).values <= Self.maxValuesAtOnce else {
            throw Self.tooLarge("\(Self.maxValuesAtOnce) values beside its polygons")
        }
    }

    /// - Throws: `RasterError` when a text has more values than a node can hold.
    package static func check(_ text: [UInt8]) throws {
        guard text.count <= long || JsonSize(text).values <= maxValues else {
            throw tooLarge("\(maxValues) values")
        }
    }

    package static func tooLarge(_ limit: String) -> RasterError {
        RasterError("it is GeoJSON of more than \(limit); simplify it with ogr2ogr -simplify")
    }

    /// Whether GDAL reads a text that begins so one feature after the other, with a limit for each.
    package static func isReadByFeature(_ start: [UInt8]) -> Bool {
        String(decoding: start.prefix(6000), as: UTF8.self).contains("\"features\"")
    }

    /// - Returns: its coordinates and what replaces them; nil for what is short, no polygon, or broken.
    private mutating func take(_ geometry: Json) -> (Json, String)? {
        guard let coordinates = geometry["coordinates"], coordinates.text.count > Self.long,
            let kind = geometry["type"]?.string, kind == "Polygon" || kind == "MultiPolygon",
            let parts = kind == "Polygon" ? [coordinates] : coordinates.array
        else { return nil }
        var polygons: [[Ring]] = []
        for part in parts {
            guard let written = part.array else { return nil }
            let rings = written.compactMap(Self.ring)
            guard rings.count == written.count else { return nil }
            polygons.append(rings)
        }
        let ring =
            "[[[\(taken.count),\(Self.mark)]" + String(repeating: ",[\(taken.count),\(Self.mark)]", count: 3)
            + "]]"
        taken.append(polygons)
        return (coordinates, kind == "Polygon" ? ring : "[\(ring)]")
    }

    private static func ring(_ written: Json) -> Ring? {
        guard let corners = written.array else { return nil }
        var ring = Ring(x: [], y: [])
        for corner in corners {
            guard let pair = corner.array, pair.count >= 2, let x = pair[0].number, let y = pair[1].number
            else {
                return nil
            }
            ring.x.append(x)
            ring.y.append(y)
        }
        return ring
    }

    /// The polygons for which a geometry of GDAL's stands; nil when it is no mark.
    func polygons(for geometry: OGRGeometryH) -> [[Ring]]? {
        guard !taken.isEmpty else { return nil }
        let extent = Bounds(of: geometry)
        guard extent.bottom == Self.mark, let number = Int(exactly: extent.left),
            taken.indices.contains(number)
        else { return nil }
        return taken[number]
    }
}

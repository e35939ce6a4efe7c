import Mosaic
import Raster

/// Finds what GDAL leaves out of a GeoJSON text without saying where it stands.
enum GeoJSONFault {
    /// A sentence about the first polygon with a coordinate that is none; nil when all are sound.
    static func first(in text: String) -> String? {
        guard let root = try? Json(Array(text.utf8)) else { return nil }
        guard let features = root["features"]?.array else { return fault(root) }
        for (number, feature) in features.enumerated() {
            if let fault = fault(feature) { return "feature \(number + 1) of the file: \(fault)" }
        }
        return nil
    }

    private static func fault(_ object: Json?) -> String? {
        guard let object else { return nil }
        switch object["type"]?.string {
        case "Feature": return fault(object["geometry"])
        case "GeometryCollection": return object["geometries"]?.array?.lazy.compactMap { fault($0) }.first
        case "Polygon": return fault(rings: object["coordinates"])
        case "MultiPolygon":
            guard let polygons = object["coordinates"]?.array else {
                return "its MultiPolygon has no coordinates"
            }
            return polygons.lazy.compactMap(fault(rings:)).first
        default: return nil
        }
    }

    private static func fault(rings: Json?) -> String? {
        guard let rings = rings?.array else { return "its polygon has no coordinates" }
        for ring in rings {
            guard let corners = ring.array else { return "its polygon has \(shown(ring)) instead of a ring" }
            for corner in corners where corner.array?.prefix(2).compactMap(\.number).count != 2 {
                return
                    "its polygon has \(shown(corner)) instead of a corner [longitude, latitude]; correct it"
            }
        }
        return nil
    }

    private static func shown(_ value: Json) -> String {
        if let list = value.array { return "[" + list.prefix(4).map(shown).joined(separator: ", ") + "]" }
        if let text = value.string { return "\"\(text.onOneLine.prefix(40))\"" }
        return value.fields == nil ? String(decoding: value.text.prefix(40), as: UTF8.self) : "an object"
    }
}

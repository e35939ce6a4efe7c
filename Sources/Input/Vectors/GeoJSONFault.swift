import Basics

/// Locates malformed polygons in GeoJSON, which GDAL skips without saying where they are.
enum GeoJSONFault {
    /// Returns an error message for the first polygon with an invalid coordinate, or nil if all are valid.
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
            guard let vertices = ring.array else {
                return "its polygon has \(excerpt(ring)) instead of a ring"
            }
            for vertex in vertices where vertex.array?.prefix(2).compactMap(\.number).count != 2 {
                return
                    "its polygon has \(excerpt(vertex)) instead of a vertex [longitude, latitude]; correct it"
            }
        }
        return nil
    }

    private static func excerpt(_ value: Json) -> String {
        if let list = value.array { return "[" + list.prefix(4).map(excerpt).joined(separator: ", ") + "]" }
        if let text = value.string { return "\"\(text.onOneLine.prefix(40))\"" }
        return value.fields == nil ? String(decoding: value.text.prefix(40), as: UTF8.self) : "an object"
    }
}

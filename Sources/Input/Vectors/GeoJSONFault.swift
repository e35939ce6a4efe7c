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

    private static func fault(_ object: Json) -> String? {
        func fail(_ fault: GeoJSON.Fault<Json>) throws { throw RasterError(message(fault)) }
        do {
            for geometry in GeoJSON.geometries(in: object) {
                for polygon in try GeoJSON.polygons(of: geometry, onFault: fail) {
                    _ = try GeoJSON.rings(polygon, onFault: fail)
                }
            }
            return nil
        } catch {
            return "\(error)"
        }
    }

    private static func message(_ fault: GeoJSON.Fault<Json>) -> String {
        switch fault {
        case .noCoordinates(.multiPolygon): "its MultiPolygon has no coordinates"
        case .noCoordinates, .notAPolygon: "its polygon has no coordinates"
        case .notALine(let ring): "its polygon has \(excerpt(ring)) instead of a ring"
        case .notAPosition(let vertex):
            "its polygon has \(excerpt(vertex)) instead of a vertex [longitude, latitude]; correct it"
        }
    }

    private static func excerpt(_ value: Json) -> String {
        if let list = value.array { return "[" + list.prefix(4).map(excerpt).joined(separator: ", ") + "]" }
        if let text = value.string { return "\"\(text.onOneLine.prefix(40))\"" }
        return value.fields == nil ? String(decoding: value.text.prefix(40), as: UTF8.self) : "an object"
    }
}

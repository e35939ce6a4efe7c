import Foundation
import Mosaic

extension RequestRules {
    /// The fields of a request as a job has them, and the box around them. Only names and the corners of
    /// polygons are taken: no path of a file, and no `crs`, which GDAL may look up on a server.
    ///
    /// - Parameter value: a GeoJSON object, or its text.
    static func table(_ value: Any) throws(RequestError) -> (text: String, area: Area) {
        var whole = value
        if let text = value as? String,
            let read = try? JSONSerialization.jsonObject(with: Data(text.utf8))
        {
            whole = read
        }
        // A collection, a single feature, or a geometry without one.
        let object = whole as? [String: Any] ?? [:]
        let features = object["features"] as? [[String: Any]] ?? [object]
        // A square of a metre gives points an area.
        let dots = features.flatMap(points).flatMap { [$0, $0.map { $0 + 1e-5 }] }
        guard let area = area(of: polygons(of: whole) + dots),
            let text = try? JSONSerialization.data(
                withJSONObject: ["type": "FeatureCollection", "features": features.map(feature)],
                options: .sortedKeys)
        else {
            throw RequestError(
                "`fields` has no polygons or points; use GeoJSON in longitude and latitude")
        }
        return (String(decoding: text, as: UTF8.self), area)
    }

    private static func feature(_ given: [String: Any]) -> [String: Any] {
        var feature: [String: Any] = ["type": "Feature", "properties": given["properties"] ?? NSNull()]
        if let id = given["id"] { feature["id"] = id }
        let polygons = polygons(of: given)
        let (type, shapes) =
            polygons.isEmpty ? ("MultiPoint", points(of: given) as [Any]) : ("MultiPolygon", polygons)
        feature["geometry"] =
            shapes.isEmpty ? NSNull() : ["type": type, "coordinates": shapes] as [String: Any]
        return feature
    }

    /// The coordinates of a feature or a geometry that is a point, or several.
    private static func points(of given: [String: Any]) -> [[Double]] {
        let geometry = given["geometry"] as? [String: Any] ?? given
        switch geometry["type"] as? String {
        case "Point": return [geometry["coordinates"] as? [Double]].compactMap(\.self)
        case "MultiPoint": return geometry["coordinates"] as? [[Double]] ?? []
        default: return []
        }
    }
}

import Basics
import Foundation

/// Sanitises the `fields` (geometries for zonal statistics) of a request from the database.
extension RequestRules {
    /// Returns the fields as GeoJSON, and their bounding box. Only ids, properties and coordinates are kept:
    /// no file path, and no `crs`, which GDAL may look up on a server.
    ///
    /// - Parameter value: a GeoJSON object, or its text.
    static func table(_ value: Any) throws(RequestError) -> (text: String, area: Area) {
        var geoJSON = value
        if let text = value as? String,
            let read = try? JSONSerialization.jsonObject(with: Data(text.utf8))
        {
            geoJSON = read
        }
        // The input may be a collection, a single feature, or a bare geometry.
        let object = geoJSON as? [String: Any] ?? [:]
        let features = object["features"] as? [[String: Any]] ?? [object]
        // Each point is widened by about a metre, so that the bounding box is not empty.
        let pointBoxes = features.flatMap(points).flatMap { [$0, $0.map { $0 + 1e-5 }] }
        guard let area = area(of: polygons(of: geoJSON) + pointBoxes),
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

    /// Returns the coordinates of the points in a GeoJSON feature or geometry.
    private static func points(of given: [String: Any]) -> [[Double]] {
        let geometry = given["geometry"] as? [String: Any] ?? given
        switch geometry["type"] as? String {
        case "Point": return [geometry["coordinates"] as? [Double]].compactMap(\.self)
        case "MultiPoint": return geometry["coordinates"] as? [[Double]] ?? []
        default: return []
        }
    }
}

import Basics
import Foundation

/// Sanitises the `fields` (geometries for zonal statistics) of a request from the database.
extension RequestRules {
    /// Returns the fields as GeoJSON, and their bounding box. Only ids, properties and coordinates are kept:
    /// no file path, and no `crs`, which GDAL may look up on a server.
    ///
    /// - Parameter value: a GeoJSON object, or its text.
    static func table(_ value: JSONValue) throws(RequestError) -> (text: String, area: Area) {
        let geoJSON = value.text.flatMap { try? JSONValue(copying: Json(Array($0.utf8))) } ?? value
        // The input may be a collection, a single feature, or a bare geometry.
        let listed = geoJSON["features"]?.list.flatMap { $0.allSatisfy { $0.fields != nil } ? $0 : nil }
        let features = listed ?? [geoJSON]
        // Each point is widened by about a metre, so that the bounding box is not empty.
        let pointBoxes = features.flatMap(points).flatMap { [$0, $0.map { $0 + 1e-5 }] }
        let collection: JSONValue = ["type": "FeatureCollection", "features": .list(features.map(feature))]
        guard let area = area(of: polygons(of: geoJSON) + pointBoxes.map(JSONValue.numbers)),
            let text = try? collection.written(escapingSlashes: true)
        else {
            throw RequestError(
                "`fields` has no polygons or points; use GeoJSON in longitude and latitude")
        }
        return (text, area)
    }

    private static func feature(_ given: JSONValue) -> JSONValue {
        let polygons = polygons(of: given)
        let type = polygons.isEmpty ? "MultiPoint" : "MultiPolygon"
        let shapes = polygons.isEmpty ? points(of: given).map(JSONValue.numbers) : polygons
        var feature: [String: JSONValue] = [
            "type": "Feature", "properties": given["properties"] ?? JSONValue.none,
            "geometry": shapes.isEmpty ? .none : ["type": .text(type), "coordinates": .list(shapes)],
        ]
        feature["id"] = given["id"]
        return .object(feature)
    }

    /// Returns the coordinates of the points in a GeoJSON feature or geometry, or none if any is malformed.
    private static func points(of given: JSONValue) -> [[Double]] {
        let geometry = given["geometry"]?.fields.map(JSONValue.object) ?? given
        guard let type = GeoJSON.GeometryType(of: geometry), type == .point || type == .multiPoint else {
            return []
        }
        let written = GeoJSON.coordinates(of: geometry, as: type) { _ in }
        let points = written.map { ($0.list ?? []).compactMap(coordinate) }
        return zip(written, points).allSatisfy { $0.list?.count == $1.count } ? points : []
    }

    /// Foundation rounds long numbers differently from `JSONValue.number`, and task keys depend on its
    /// result.
    private static func coordinate(_ value: JSONValue) -> Double? {
        guard case .longNumber(let digits) = value else { return value.number }
        return NSDecimalNumber(string: digits).doubleValue
    }
}

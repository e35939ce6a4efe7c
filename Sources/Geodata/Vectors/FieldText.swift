import Foundation
import Mosaic
import Raster

extension FieldFile {
    /// GeoJSON with the fields, their names and nothing else. Who reads it finds the same fields: corners
    /// keep all digits, and systems with an EPSG code stay what they are (GeoJSON 2008, section 3).
    ///
    /// - Throws: `RasterError` when a corner has no place on the Earth.
    public func geoJSON() throws -> String {
        let code = crs.name.hasPrefix("EPSG:") ? crs.name.dropFirst(5) : nil
        let transform = code == nil && crs != .wgs84 ? try CoordinateTransform(from: crs, to: .wgs84) : nil
        var text = #"{"type":"FeatureCollection","#
        if let code, crs != .wgs84 {
            text += #""crs":{"type":"name","properties":{"name":"urn:ogc:def:crs:EPSG::\#(code)"}},"#
        }
        text += #""features":["#
        for (number, field) in fields.enumerated() {
            let name = String(decoding: try JSONEncoder().encode(field.name), as: UTF8.self)
            text += number == 0 ? "" : ","
            text += #"{"type":"Feature","properties":{"field":\#(name)},"geometry":"#
            if field.polygons.isEmpty {
                text += "null}"
                continue
            }
            let polygons = try field.polygons.map { try $0.map { try Self.text($0, transform) } }
            text += #"{"type":"MultiPolygon","coordinates":["#
            text += polygons.map { "[\($0.joined(separator: ","))]" }.joined(separator: ",")
            text += "]}}"
        }
        return text + "]}"
    }

    private static func text(_ ring: Ring, _ transform: CoordinateTransform?) throws -> String {
        var (x, y) = (ring.x, ring.y)
        transform?.transform(x: &x, y: &y)
        guard !x.contains(where: { !$0.isFinite }) else {
            throw RasterError("a field has a corner that is not on the Earth")
        }
        return "[" + zip(x, y).map { "[\($0),\($1)]" }.joined(separator: ",") + "]"
    }
}

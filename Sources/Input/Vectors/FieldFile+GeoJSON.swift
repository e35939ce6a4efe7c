import Basics
import Foundation
import Plans
import Projection

// Exports fields, the polygons or points of zonal statistics, as GeoJSON.

extension FieldFile {
    /// The property of `geoJSON` that has the names.
    public var nameProperty: String {
        nameColumn ?? ["field", "row"].first { name in !kept.contains { $0.name == name } } ?? "row number"
    }

    /// Returns GeoJSON with only the geometries, names and kept columns. It reads back as the same fields,
    /// because vertices keep all digits and a CRS with an EPSG code is preserved (GeoJSON 2008, section 3).
    ///
    /// - Throws: `RasterError` if a vertex cannot be transformed.
    public func geoJSON() throws -> String {
        try geoJSON(in: crs.name.hasPrefix("EPSG:") ? crs : .wgs84, kept.filter { $0.name != nameProperty })
    }

    /// Returns the fields in WGS 84 for a web map, or nil if `geoJSON` already uses WGS 84.
    ///
    /// - Throws: `RasterError` if a vertex cannot be transformed.
    public func geoJSONInDegrees() throws -> String? {
        crs == .wgs84 || !crs.name.hasPrefix("EPSG:") ? nil : try geoJSON(in: .wgs84, [])
    }

    private func geoJSON(in target: CRS, _ others: [FieldColumn]) throws -> String {
        let transform = target == crs ? nil : try CoordinateTransform(from: crs, to: target)
        let encoder = JSONEncoder()
        let columns = [FieldColumn(name: nameProperty, values: names)] + others
        func quoted(_ text: String) throws -> String {
            String(decoding: try encoder.encode(text), as: UTF8.self)
        }
        let keys = try columns.map { try quoted($0.name) }
        var text = #"{"type":"FeatureCollection","#
        if target != .wgs84 {
            let code = target.name.dropFirst("EPSG:".count)
            text += #""crs":{"type":"name","properties":{"name":"urn:ogc:def:crs:EPSG::\#(code)"}},"#
        }
        let kinds = try kept.compactMap { column in
            try column.kind.map { "\(try quoted(column.name)):\"\($0)\"" }
        }
        if !kept.isEmpty { text += #""arbutus:kinds":{\#(kinds.joined(separator: ","))},"# }
        text += #""features":["#
        for (number, shape) in shapes.enumerated() {
            let properties = try zip(keys, columns).map { "\($0):\(try quoted($1.values[number]))" }
            text += number == 0 ? "" : ","
            text += #"{"type":"Feature","properties":{\#(properties.joined(separator: ","))},"geometry":"#
            if shape.isEmpty {
                text += "null}"
            } else if shape.polygons.isEmpty {
                text += #"{"type":"MultiPoint","coordinates":\#(try Self.text(shape.points, transform))}}"#
            } else {
                let polygons = try shape.polygons.map { try $0.map { try Self.text($0, transform) } }
                text += #"{"type":"MultiPolygon","coordinates":["#
                text += polygons.map { "[\($0.joined(separator: ","))]" }.joined(separator: ",")
                text += "]}}"
            }
        }
        return text + "]}"
    }

    private static func text(_ ring: Ring, _ transform: CoordinateTransform?) throws -> String {
        var (x, y) = (ring.x, ring.y)
        transform?.transform(x: &x, y: &y)
        guard !x.contains(where: { !$0.isFinite }) else {
            throw RasterError("a field has a vertex with coordinates out of range")
        }
        return "[" + zip(x, y).map { "[\($0),\($1)]" }.joined(separator: ",") + "]"
    }
}

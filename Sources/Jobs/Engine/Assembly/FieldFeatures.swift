import Basics
public import Foundation
public import Plans
import Projection

/// Exports the fields of a zonal statistics plan as GeoJSON (RFC 7946) for the web map, in longitude and
/// latitude and in the order of the table's rows.
public enum FieldFeatures {
    /// - Throws: `RasterError` if PROJ cannot transform the plan's CRS to longitude and latitude.
    public static func geoJSON(of plan: MosaicPlan) throws -> Data {
        let transform = try CoordinateTransform(from: plan.grid.crs, to: .wgs84)
        guard case .tables(let tables, _) = plan.result else {
            return try JSONEncoder().encode(Collection(features: []))
        }
        let features = tables.fields.names.enumerated().map { number, name in
            Feature(
                id: number, properties: ["field": name],
                geometry: Geometry(
                    coordinates: polygons(of: number, in: tables.fields, on: plan.grid, by: transform)))
        }
        return try JSONEncoder().encode(Collection(features: features))
    }

    private typealias Position = [Double]

    /// Returns a field's polygons, outer rings first. Rings that cannot be transformed are omitted.
    private static func polygons(
        of field: Int, in fields: FieldOutlines, on grid: Grid, by transform: CoordinateTransform
    ) -> [[[Position]]] {
        let rings: [FieldOutlines.Ring] = fields.withVertices(of: field) { x, y, ends in
            var begin = 0
            return ends.map { end in
                defer { begin = Int(end) }
                let vertices = begin..<Int(end)
                return FieldOutlines.Ring(x: vertices.map { x[$0] }, y: vertices.map { y[$0] })
            }
        }
        // A hole has the opposite winding order to its outer ring.
        let isOuter = rings.map { ($0.signedArea < 0) == ((rings.first?.signedArea ?? 0) < 0) }
        var polygons: [[[Position]]] = []
        for number in rings.indices {
            var x = rings[number].x.map { grid.originX + $0 * grid.pixelWidth }
            var y = rings[number].y.map { grid.originY - $0 * grid.pixelHeight }
            transform.transform(x: &x, y: &y)
            let positions = zip(x, y).map { [rounded($0), rounded($1)] }
            guard !positions.joined().contains(where: \.isNaN) else { continue }
            if isOuter[number] {
                polygons.append([positions])
            } else if !polygons.isEmpty {
                polygons[polygons.count - 1].append(positions)
            }
        }
        return polygons
    }

    /// Rounds degrees to about a centimetre.
    private static func rounded(_ degrees: Double) -> Double { (degrees * 1e7).rounded() / 1e7 }

    private struct Collection: Encodable {
        let type = "FeatureCollection"
        let features: [Feature]
    }

    private struct Feature: Encodable {
        let type = "Feature"
        let id: Int
        let properties: [String: String]
        let geometry: Geometry
    }

    private struct Geometry: Encodable {
        let type = "MultiPolygon"
        let coordinates: [[[Position]]]
    }
}

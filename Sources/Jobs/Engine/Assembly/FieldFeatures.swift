public import Foundation
public import Mosaic
import Raster

/// The fields of a plan as GeoJSON (RFC 7946), for maps: in longitude and latitude, in the order of a table's
/// rows.
public enum FieldFeatures {
    /// - Throws: a sentence when PROJ knows no way from the plan's grid to longitude and latitude.
    public static func geoJSON(of plan: MosaicPlan) throws -> Data {
        let transform = try CoordinateTransform(from: plan.grid.crs, to: .wgs84)
        let fields = plan.fields.map { fields in
            fields.names.indices.map { number in
                Feature(
                    id: number, properties: ["field": fields.names[number]],
                    geometry: Geometry(
                        coordinates: polygons(of: number, in: fields, on: plan.grid, by: transform)))
            }
        }
        return try JSONEncoder().encode(Collection(features: fields ?? []))
    }

    private typealias Place = [Double]

    /// Polygons with their outer rings first; what has no place on the Earth is left out.
    private static func polygons(
        of field: Int, in fields: FieldOutlines, on grid: Grid, by transform: CoordinateTransform
    ) -> [[[Place]]] {
        let rings: [FieldOutlines.Ring] = fields.withCorners(of: field) { x, y, ends in
            var begin = 0
            return ends.map { end in
                defer { begin = Int(end) }
                let corners = begin..<Int(end)
                return FieldOutlines.Ring(x: corners.map { x[$0] }, y: corners.map { y[$0] })
            }
        }
        // Holes run in the other direction than the ring around them.
        let isOuter = rings.map { ($0.signedArea < 0) == ((rings.first?.signedArea ?? 0) < 0) }
        var polygons: [[[Place]]] = []
        for number in rings.indices {
            var x = rings[number].x.map { grid.originX + $0 * grid.pixelWidth }
            var y = rings[number].y.map { grid.originY - $0 * grid.pixelHeight }
            transform.transform(x: &x, y: &y)
            let places = zip(x, y).map { [rounded($0), rounded($1)] }
            guard !places.joined().contains(where: \.isNaN) else { continue }
            if isOuter[number] {
                polygons.append([places])
            } else if !polygons.isEmpty {
                polygons[polygons.count - 1].append(places)
            }
        }
        return polygons
    }

    /// To a centimetre.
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
        let coordinates: [[[Place]]]
    }
}

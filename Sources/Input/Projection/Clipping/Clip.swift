public import Basics
package import CGDAL

/// The polygons that a mosaic is clipped to, in longitude and latitude. It is not thread-safe.
public final class Clip {
    /// The polygons as GeoJSON (RFC 7946), which the job's plan carries to every node.
    public let text: String
    let polygons: PolygonList

    package init(text: String, polygons: PolygonList) {
        self.text = text
        self.polygons = polygons
    }

    /// Parses the GeoJSON of a plan.
    ///
    /// - Throws: `RasterError` when it holds no polygon.
    convenience init(text: String) throws {
        self.init(text: text, polygons: try VectorFile(geoJSON: text).polygons())
    }

    /// Returns the bounding box of the polygons within `area`, or nil if none is there.
    public func area(within area: Area) -> Area? {
        let box = Bounds(left: area.west, bottom: area.south, right: area.unwrappedEast, top: area.north)
        let parts = polygons.map(Bounds.init(of:)).flatMap { extent in
            [-360.0, 0, 360].map { extent.shifted(by: $0).intersection(box) }.filter { !$0.isEmpty }
        }
        guard let first = parts.first else { return nil }
        let all = parts.reduce(first) { $0.union($1) }
        let (west, east) =
            box.right - box.left < 360 ? (all.left, all.right) : Self.longitudeRange(around: parts)
        return Area(west: west, south: all.bottom, east: east > 180 ? east - 360 : east, north: all.top)
    }

    /// Returns the shortest range of longitudes that covers all parts. It may cross the antimeridian, as for
    /// Fiji.
    private static func longitudeRange(around parts: [Bounds]) -> (west: Double, east: Double) {
        let sorted = parts.sorted { $0.left < $1.left }
        var eastmost = sorted[0].right
        var widestGap = 0.0
        var rangeAroundGap = (west: sorted[0].left, east: 0.0)
        for part in sorted.dropFirst() {
            if part.left - eastmost > widestGap {
                widestGap = part.left - eastmost
                rangeAroundGap = (part.left, eastmost + 360)
            }
            eastmost = max(eastmost, part.right)
        }
        return sorted[0].left + 360 - eastmost >= widestGap ? (sorted[0].left, eastmost) : rangeAroundGap
    }

    /// Returns the bounding box of the polygons within `bounds`, in `crs`.
    ///
    /// - Throws: `RasterError` when no polygon is there, or one cannot be projected.
    public func extent(in crs: CRS, within bounds: Bounds) throws -> Bounds {
        let outline = try ClipOutline(self, in: crs, near: bounds)
        let turns = try CoordinateSystem(crs).isGeographic ? [-360.0, 0, 360] : [0]
        let parts = outline.extents.flatMap { extent in
            turns.map { extent.shifted(by: $0).intersection(bounds) }.filter { !$0.isEmpty }
        }
        guard let first = parts.first else { throw ClipOutline.outside }
        return parts.reduce(first) { $0.union($1) }
    }
}

extension Bounds {
    package init(of geometry: OGRGeometryH) {
        var extent = OGREnvelope()
        OGR_G_GetEnvelope(geometry, &extent)
        self.init(left: extent.MinX, bottom: extent.MinY, right: extent.MaxX, top: extent.MaxY)
    }

    fileprivate func shifted(by degrees: Double) -> Bounds {
        Bounds(left: left + degrees, bottom: bottom, right: right + degrees, top: top)
    }
}

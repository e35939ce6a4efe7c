package import CGDAL
public import Mosaic

/// The polygons that cut a mosaic, in longitude and latitude. Used by one thread.
public final class Clip {
    /// GeoJSON (RFC 7946) with all of them: what a plan carries to every node.
    public let text: String
    let polygons: PolygonList

    package init(text: String, polygons: PolygonList) {
        self.text = text
        self.polygons = polygons
    }

    /// Reads the text of a plan.
    ///
    /// - Throws: `RasterError` when it holds no polygon.
    convenience init(text: String) throws {
        self.init(text: text, polygons: try VectorFile(geoJSON: text).polygons())
    }

    /// The smallest area around what of the polygons lies in `area`; nil when nothing does.
    public func area(within area: Area) -> Area? {
        let box = Bounds(left: area.west, bottom: area.south, right: area.unwrappedEast, top: area.north)
        let parts = polygons.map(Bounds.init(of:)).flatMap { extent in
            [-360.0, 0, 360].map { extent.turned(by: $0).intersection(box) }.filter { !$0.isEmpty }
        }
        guard let first = parts.first else { return nil }
        let all = parts.reduce(first) { $0.union($1) }
        let (west, east) =
            box.right - box.left < 360 ? (all.left, all.right) : Self.shortestWay(around: parts)
        return Area(west: west, south: all.bottom, east: east > 180 ? east - 360 : east, north: all.top)
    }

    /// From west to east over all of the parts, leaving out the widest gap on the globe: Fiji lies on both
    /// sides of the seam of a global raster.
    private static func shortestWay(around parts: [Bounds]) -> (west: Double, east: Double) {
        let sorted = parts.sorted { $0.left < $1.left }
        var (reach, widest) = (sorted[0].right, 0.0)
        var way = (west: sorted[0].left, east: 0.0)
        for part in sorted.dropFirst() {
            if part.left - reach > widest {
                widest = part.left - reach
                way = (part.left, reach + 360)
            }
            reach = max(reach, part.right)
        }
        return sorted[0].left + 360 - reach >= widest ? (sorted[0].left, reach) : way
    }

    /// The rectangle around what of the polygons lies in `bounds` of a system.
    ///
    /// - Throws: `RasterError` when nothing does, or PROJ cannot bring a polygon there.
    public func extent(in crs: CRS, within bounds: Bounds) throws -> Bounds {
        let outline = try ClipOutline(self, in: crs, near: bounds)
        let turns = try CoordinateSystem(crs).isGeographic ? [-360.0, 0, 360] : [0]
        let parts = outline.extents.flatMap { extent in
            turns.map { extent.turned(by: $0).intersection(bounds) }.filter { !$0.isEmpty }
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

    fileprivate func turned(by degrees: Double) -> Bounds {
        Bounds(left: left + degrees, bottom: bottom, right: right + degrees, top: top)
    }
}

import CGDAL
import Mosaic

/// The polygons of a clip in the system of a mosaic, as far as they lie near it. Any thread may read it.
///
/// A window of the mosaic meets a small part of a long border. `polygons(in:)` leaves out the
/// rest in a way that changes no pixel: the edges that count are those of the polygon, to the bit.
final class ClipOutline: Sendable {
    /// Around each polygon.
    let extents: [Bounds]
    private let polygons: [[Ring]]

    static let outside = RasterError(
        "the clip is outside the mosaic; check `clip` (longitude, latitude) and `bbox`")

    /// Edges are cut in pieces of a thousandth of a degree before they are projected, so that long ones bend
    /// as they should, with at most 10,000 pieces an edge.
    ///
    /// Of each polygon only what lies near `bounds` is projected: a far corner has no place in most systems,
    /// and a polygon around the world would turn inside out.
    ///
    /// - Throws: `RasterError` when a polygon has no place in `crs`.
    init(_ clip: Clip, in crs: CRS, near bounds: Bounds) throws {
        let transform = try CoordinateTransform(from: .wgs84, to: crs)
        let near = try Surroundings(of: bounds, in: crs)
        let members = PolygonList()
        try clip.polygons.visit { polygon in
            try near.parts(of: polygon).visit { part in
                let extent = Bounds(of: part)
                let longest = max(extent.right - extent.left, extent.top - extent.bottom)
                OGR_G_Segmentize(part, max(0.001, longest / 10_000))
                guard OGR_G_Transform(part, transform.handle) == OGRERR_NONE else {
                    throw RasterError("cannot convert the clip polygon to \(crs); choose another `crs`")
                }
                members.copy(of: part)
            }
        }
        polygons = members.map(Ring.all)
        extents = members.map(Bounds.init(of:))
    }

    /// The polygons that touch `window`, without the corners that lie far from it.
    ///
    /// - Parameter window: a little larger than the pixels that are to be drawn.
    func polygons(in window: Bounds) -> [[Ring]] {
        polygons.indices.compactMap { number in
            let extent = extents[number]
            guard extent.left <= window.right, window.left <= extent.right, extent.bottom <= window.top,
                window.bottom <= extent.top
            else { return nil }
            return polygons[number].map { $0.shortened(around: window) }
        }
    }
}

extension Ring {
    /// The ring without the corners that change nothing inside `window`.
    ///
    /// Where a chain of edges stays on one side of the window, the straight way between its ends does so,
    /// too, and crosses every line through the window as often as the chain does, up to an even number.
    fileprivate func shortened(around window: Bounds) -> Ring {
        guard x.count > 8 else { return self }
        var short = Ring(x: [], y: [])
        x.withUnsafeBufferPointer { x in
            y.withUnsafeBufferPointer { y in
                var (kept, end) = (0, 0)
                func side(_ place: Int) -> UInt8 {
                    (x[place] < window.left ? 1 : x[place] > window.right ? 2 : 0)
                        | (y[place] < window.bottom ? 4 : y[place] > window.top ? 8 : 0)
                }
                func keep(_ place: Int) {
                    short.x.append(x[place])
                    short.y.append(y[place])
                    kept = place
                }
                var common = side(0)
                keep(0)
                for place in 1..<x.count {
                    let here = side(place)
                    if common & here == 0, end != kept {
                        keep(end)
                        common = side(end)
                    }
                    // An edge that leaves its side may go through the window.
                    if common & here == 0 { keep(place) }
                    common = kept == place ? here : common & here
                    end = place
                }
                if end != kept { keep(end) }
            }
        }
        return short
    }
}

/// The part of the globe around the bounds of a mosaic, a tenth of their size wider on each side.
private struct Surroundings {
    private let area: Bounds

    init(of bounds: Bounds, in crs: CRS) throws {
        let degrees = try Area(covering: bounds, in: crs)
        let width = degrees.unwrappedEast - degrees.west
        let height = degrees.north - degrees.south
        area = Bounds(
            left: degrees.west - width / 10, bottom: max(-90, degrees.south - height / 10),
            right: degrees.unwrappedEast + width / 10, top: min(90, degrees.north + height / 10))
    }

    /// What of a polygon lies in the area, also when it counts longitudes a turn further.
    func parts(of polygon: OGRGeometryH) throws -> PolygonList {
        let shape = Bounds(of: polygon)
        let parts = PolygonList()
        for turn in [-360.0, 0, 360] {
            let box = Bounds(
                left: area.left - turn, bottom: area.bottom, right: area.right - turn, top: area.top)
            guard shape.intersects(box) else { continue }
            let isInside =
                box.left <= shape.left && shape.right <= box.right && box.bottom <= shape.bottom
                && shape.top <= box.top
            if let part = isInside ? OGR_G_Clone(polygon) : try cut(polygon, to: box) { parts.append(part) }
        }
        return parts
    }

    /// nil when nothing of the polygon lies in the box. Rings that cross themselves are mended first.
    private func cut(_ polygon: OGRGeometryH, to box: Bounds) throws -> OGRGeometryH? {
        let frame = PolygonList()
        frame.append([
            Ring(
                x: [box.left, box.right, box.right, box.left, box.left],
                y: [box.bottom, box.bottom, box.top, box.top, box.bottom])
        ])
        let whole = OGR_G_MakeValid(polygon)
        defer { if let whole { OGR_G_DestroyGeometry(whole) } }
        let found = GDALRuntime.capturing { frame.map { OGR_G_Intersection(whole ?? polygon, $0) } }
        guard let part = found.value[0] else {
            throw RasterError(
                "cannot crop a polygon of the clip to the mosaic: "
                    + "\((found.message ?? "GDAL gave no reason").asReason); repair the file with "
                    + "ogr2ogr -makevalid")
        }
        guard OGR_G_IsEmpty(part) == 0, OGR_G_GetDimension(part) == 2 else {
            OGR_G_DestroyGeometry(part)
            return nil
        }
        return part
    }
}

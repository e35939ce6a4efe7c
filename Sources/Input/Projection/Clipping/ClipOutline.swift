import Basics
import CGDAL
import Files

/// The clip polygons near a mosaic, projected to its CRS. Any thread may read it.
///
/// A window of the mosaic meets only a small part of a long border. `polygons(in:)` drops the rest, and keeps
/// the relevant edges exactly, so no pixel changes.
final class ClipOutline: Sendable {
    /// The bounding box of each polygon.
    let extents: [Bounds]
    private let polygons: [[Ring]]

    static let outside = RasterError(
        "the clip is outside the mosaic; check `clip` (longitude, latitude) and `bbox`")

    /// Edges are cut in pieces of a thousandth of a degree before they are projected, so that long ones bend
    /// as they should, with at most 10,000 pieces an edge.
    ///
    /// Only the parts near `bounds` are projected. Most projections fail for distant vertices, and a polygon
    /// around the world would turn inside out.
    ///
    /// - Throws: `RasterError` when a polygon cannot be transformed to `crs`.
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

    /// Returns the polygons that touch `window`, without the vertices that are far from it.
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
    /// Returns the ring without the vertices that change nothing inside `window`.
    ///
    /// Where a chain of edges stays on one side of the window, the straight way between its ends does so,
    /// too, and crosses every line through the window as often as the chain does, up to an even number.
    fileprivate func shortened(around window: Bounds) -> Ring {
        guard x.count > 8 else { return self }
        var short = Ring(x: [], y: [])
        x.withUnsafeBufferPointer { x in
            y.withUnsafeBufferPointer { y in
                var lastKept = 0
                var end = 0
                func outsideBits(_ index: Int) -> UInt8 {
                    (x[index] < window.left ? 1 : x[index] > window.right ? 2 : 0)
                        | (y[index] < window.bottom ? 4 : y[index] > window.top ? 8 : 0)
                }
                func keep(_ index: Int) {
                    short.x.append(x[index])
                    short.y.append(y[index])
                    lastKept = index
                }
                var sharedSides = outsideBits(0)
                keep(0)
                for index in 1..<x.count {
                    let sides = outsideBits(index)
                    if sharedSides & sides == 0, end != lastKept {
                        keep(end)
                        sharedSides = outsideBits(end)
                    }
                    // An edge whose ends are not on the same side of the window may cross it.
                    if sharedSides & sides == 0 { keep(index) }
                    sharedSides = lastKept == index ? sides : sharedSides & sides
                    end = index
                }
                if end != lastKept { keep(end) }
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

    /// Returns the parts of a polygon in the area, even if its longitudes are shifted by 360°.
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

    /// Returns the intersection, or nil if it is empty. Self-intersecting rings are repaired first.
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

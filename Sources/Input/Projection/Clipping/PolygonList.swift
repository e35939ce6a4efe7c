package import CGDAL

/// Polygons that GDAL holds, each by itself: where two of them overlap is inside, too, and not a hole. They
/// vanish with the list. Used by one thread.
package final class PolygonList {
    private var handles: [OGRGeometryH] = []
    /// Whether a ring lacked its last corner, which is the first again.
    package private(set) var hadOpenRings = false
    /// Of all rings.
    package private(set) var corners = 0

    package init() {}

    deinit { for handle in handles { OGR_G_DestroyGeometry(handle) } }

    package var count: Int { handles.count }
    package var isEmpty: Bool { handles.isEmpty }

    /// What `body` makes of each polygon.
    package func map<T>(_ body: (OGRGeometryH) throws -> T) rethrows -> [T] { try handles.map(body) }

    /// Goes through the polygons; none of them outlives the list.
    package func visit(_ body: (OGRGeometryH) throws -> Void) rethrows {
        for handle in handles { try body(handle) }
    }

    /// The handles as GDAL takes many at once.
    func withAll<T>(_ body: (inout [OGRGeometryH?]) throws -> T) rethrows -> T {
        var all: [OGRGeometryH?] = handles
        return try body(&all)
    }

    /// Takes a polygon over.
    package func append(_ polygon: OGRGeometryH) {
        handles.append(polygon)
        corners += Self.corners(of: polygon)
    }

    /// Drops the polygons from a place on that are not wanted.
    package func keep(from start: Int, where isWanted: (OGRGeometryH) -> Bool) {
        let rest = Array(handles[start...])
        handles.removeLast(rest.count)
        for polygon in rest {
            corners -= Self.corners(of: polygon)
            if isWanted(polygon) { append(polygon) } else { OGR_G_DestroyGeometry(polygon) }
        }
    }

    private static func corners(of polygon: OGRGeometryH) -> Int {
        (0..<OGR_G_GetGeometryCount(polygon)).reduce(0) {
            $0 + Int(OGR_G_GetPointCount(OGR_G_GetGeometryRef(polygon, $1)))
        }
    }

    /// Makes a polygon of its rings, the outer one first.
    package func append(_ rings: [Ring]) {
        guard let polygon = OGR_G_CreateGeometry(wkbPolygon) else { return }
        for ring in rings {
            let line = OGR_G_CreateGeometry(wkbLinearRing)
            OGR_G_SetPoints(line, Int32(ring.x.count), ring.x, 8, ring.y, 8, nil, 0)
            OGR_G_AddGeometryDirectly(polygon, line)
        }
        append(polygon)
    }

    /// The same with its rings closed; nothing where they enclose nothing.
    package func copy(_ rings: [Ring]) {
        let one = PolygonList()
        one.append(rings)
        one.visit(copy(of:))
    }

    /// Takes over all polygons of another list, which is empty then.
    package func take(_ other: PolygonList) {
        handles += other.handles
        corners += other.corners
        (other.handles, other.corners) = ([], 0)
    }

    /// Copies the polygons of a geometry of any kind; arcs become chains of short edges. Lines, points and
    /// polygons without an area enclose nothing and are left out.
    package func copy(of geometry: OGRGeometryH) {
        let kind = OGR_GT_Flatten(OGR_G_GetGeometryType(geometry))
        if OGR_G_HasCurveGeometry(geometry, 0) != 0 {
            guard let straight = OGR_G_GetLinearGeometry(geometry, 0, nil) else { return }
            defer { OGR_G_DestroyGeometry(straight) }
            return copy(of: straight)
        }
        if [wkbPolyhedralSurface, wkbTIN, wkbTriangle].contains(kind) {
            guard let flat = OGR_G_ForceToMultiPolygon(OGR_G_Clone(geometry)) else { return }
            defer { OGR_G_DestroyGeometry(flat) }
            return copy(of: flat)
        }
        guard kind == wkbPolygon else {
            for number in 0..<OGR_G_GetGeometryCount(geometry) {
                if let member = OGR_G_GetGeometryRef(geometry, number) { copy(of: member) }
            }
            return
        }
        guard let copy = OGR_G_Clone(geometry) else { return }
        // To GDAL an open ring has no area.
        if !Self.isClosed(copy) {
            hadOpenRings = true
            OGR_G_CloseRings(copy)
        }
        if Self.hasArea(copy) { append(copy) } else { OGR_G_DestroyGeometry(copy) }
    }

    private static func isClosed(_ polygon: OGRGeometryH) -> Bool {
        (0..<OGR_G_GetGeometryCount(polygon)).allSatisfy { number in
            guard let ring = OGR_G_GetGeometryRef(polygon, number) else { return true }
            let last = OGR_G_GetPointCount(ring) - 1
            return last < 0
                || OGR_G_GetX(ring, 0) == OGR_G_GetX(ring, last)
                    && OGR_G_GetY(ring, 0) == OGR_G_GetY(ring, last)
        }
    }

    /// Rings that cross themselves may have a signed area of 0.
    private static func hasArea(_ polygon: OGRGeometryH) -> Bool {
        if OGR_G_Area(polygon) > 0 { return true }
        guard let mended = GDALRuntime.capturing({ OGR_G_MakeValid(polygon) }).value else { return false }
        defer { OGR_G_DestroyGeometry(mended) }
        return OGR_G_Area(mended) > 0
    }
}

/// The corners of a closed ring.
package struct Ring {
    package var x: [Double]
    package var y: [Double]

    package init(x: [Double], y: [Double]) {
        self.x = x
        self.y = y
    }

    /// - Parameter ring: of a polygon.
    package init(_ ring: OGRGeometryH) {
        let count = Int(OGR_G_GetPointCount(ring))
        x = [Double](repeating: 0, count: count)
        y = x
        _ = OGR_G_GetPoints(ring, &x, 8, &y, 8, nil, 0)
    }

    /// The rings of a polygon, the outer one first.
    package static func all(of polygon: OGRGeometryH) -> [Ring] {
        (0..<OGR_G_GetGeometryCount(polygon)).compactMap { OGR_G_GetGeometryRef(polygon, $0).map(Ring.init) }
    }
}

package import CGDAL
import Files

/// A list of OGR polygons, which it frees when it is released. The polygons stay separate, so an overlap
/// counts as inside and not as a hole. It is not thread-safe.
package final class PolygonList {
    private var handles: [OGRGeometryH] = []
    /// Whether a ring lacked its closing vertex.
    package private(set) var hadOpenRings = false
    /// The number of vertices in all rings.
    package private(set) var vertexCount = 0

    package init() {}

    deinit { for handle in handles { OGR_G_DestroyGeometry(handle) } }

    package var count: Int { handles.count }
    package var isEmpty: Bool { handles.isEmpty }

    package func map<T>(_ body: (OGRGeometryH) throws -> T) rethrows -> [T] { try handles.map(body) }

    /// Calls `body` with each polygon. The handles must not be used after the list is released.
    package func visit(_ body: (OGRGeometryH) throws -> Void) rethrows {
        for handle in handles { try body(handle) }
    }

    /// Runs `body` with an array of all handles, for GDAL functions that take many geometries.
    func withAll<T>(_ body: (inout [OGRGeometryH?]) throws -> T) rethrows -> T {
        var all: [OGRGeometryH?] = handles
        return try body(&all)
    }

    /// Appends a polygon, which the list will free.
    package func append(_ polygon: OGRGeometryH) {
        handles.append(polygon)
        vertexCount += Self.vertexCount(of: polygon)
    }

    /// Removes the unwanted polygons from index `start` on.
    package func keep(from start: Int, where isWanted: (OGRGeometryH) -> Bool) {
        let rest = Array(handles[start...])
        handles.removeLast(rest.count)
        for polygon in rest {
            vertexCount -= Self.vertexCount(of: polygon)
            if isWanted(polygon) { append(polygon) } else { OGR_G_DestroyGeometry(polygon) }
        }
    }

    private static func vertexCount(of polygon: OGRGeometryH) -> Int {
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

    /// Appends a polygon with its rings closed, unless it has no area.
    package func copy(_ rings: [Ring]) {
        let one = PolygonList()
        one.append(rings)
        one.visit(copy(of:))
    }

    /// Takes over all polygons of another list, which is empty then.
    package func take(_ other: PolygonList) {
        handles += other.handles
        vertexCount += other.vertexCount
        other.handles = []
        other.vertexCount = 0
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
        guard let repaired = GDALRuntime.capturing({ OGR_G_MakeValid(polygon) }).value else { return false }
        defer { OGR_G_DestroyGeometry(repaired) }
        return OGR_G_Area(repaired) > 0
    }
}

/// The vertices of a closed ring.
package struct Ring {
    package var x: [Double]
    package var y: [Double]

    package init(x: [Double], y: [Double]) {
        self.x = x
        self.y = y
    }

    /// Copies the vertices of an OGR ring.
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

import CGDAL
import Foundation
public import Mosaic
public import Raster

/// The fields of a file, in its own system: what tables have rows for. Used by one thread.
///
/// Corners keep their full precision, and edges stay straight between them, as they do for other programs
/// that turn fields into another system.
public struct FieldFile {
    let crs: CRS
    private(set) var shapes: [FieldShape]
    /// What the table calls them.
    public let names: [String]
    /// The column that has the names; nil: the rows are numbered.
    public let nameColumn: String?
    /// Columns that go along with the names.
    public let kept: [FieldColumn]
    /// What there is to say of them, in sentences.
    public private(set) var warnings: [String] = []
    /// Edges beyond so many degrees, or kilometres × 100, bend as they do on the globe: borders of countries.
    private static let longestEdge = 0.1

    /// Whether a field is a point, or several.
    public var hasPoints: Bool { shapes.contains { !$0.points.x.isEmpty } }

    /// Reads whatever `FeatureFile` knows, in any system.
    ///
    /// - Parameter limit: a file with more is refused.
    /// - Throws: `RasterError` when the file cannot be read, or has neither a polygon nor a point.
    public static func read(
        _ access: SourceAccess, _ columns: FieldColumns = FieldColumns(), limit: FieldLimit = .none
    ) throws -> FieldFile {
        try FieldFile(VectorSource(access, for: "fields"), columns, limit)
    }

    /// The same for a file that was uploaded to a node, with all its columns.
    ///
    /// - Throws: as the other.
    public static func read(uploaded bytes: [UInt8]) throws -> FieldFile {
        try FieldFile(VectorSource(bytes), FieldColumns(kept: nil), .ofNodes)
    }

    private init(_ source: VectorSource, _ columns: FieldColumns, _ limit: FieldLimit) throws {
        var warnings: [String] = []
        let all = try FieldLayer.all(of: source, columns, limit: limit, warnings: &warnings)
        let areas = all.filter { $0.rows.contains { !$0.polygons.isEmpty } }
        let layers = areas.isEmpty ? all.filter { $0.rows.contains { !$0.isEmpty } } : areas
        guard let layer = layers.first else {
            throw RasterError(
                all.lazy.flatMap(\.faults).first
                    ?? "it has no polygon and no point; lines are no fields, so check `fields`")
        }
        guard layers.count == 1 else {
            throw RasterError(
                inLayers: layers.map(\.name), of: areas.isEmpty ? "points" : "polygons", for: "fields")
        }
        let named = try columns.names(of: layer, warnings: &warnings)
        (crs, shapes, nameColumn) = (layer.crs ?? .wgs84, layer.rows, named?.name)
        names = named?.values ?? (1...layer.rows.count).map(String.init)
        kept = try columns.kept(of: layer)
        self.warnings = warnings
        try check(layer)
    }

    /// - Throws: `RasterError` when coordinates that should be degrees are none.
    private mutating func check(_ layer: FieldLayer) throws {
        let empty = zip(names, shapes).filter(\.1.isEmpty).map(\.0)
        if !empty.isEmpty {
            warnings.append(
                "\(empty.count) of \(names.count) fields \(empty.count == 1 ? "has" : "have") no "
                    + "polygon or point, and rows without numbers: \(Self.some(empty))"
                    + (layer.faults.isEmpty ? "" : " (\(layer.faults.prefix(3).joined(separator: "; ")))"))
        }
        guard crs == .wgs84 else { return }
        for shape in shapes {
            let ring = shape.polygons.first?.first ?? shape.points
            guard
                let place = ring.x.indices.first(where: { abs(ring.x[$0]) > 540 || abs(ring.y[$0]) > 90.001 })
            else { continue }
            let start = "\(ring.x[place]),\(ring.y[place]) is not a longitude and latitude"
            guard abs(ring.x[place]) > 90 || abs(ring.y[place]) > 180 else {
                throw RasterError("\(start); are latitude and longitude swapped?")
            }
            throw RasterError(
                "\(start), and the file specifies \(layer.crs != nil ? "no other" : "no") coordinate system; "
                    + "assign one: ogr2ogr -a_srs EPSG:n new.gpkg old-file")
        }
    }

    /// `a, b, c and 4 more`.
    public static func some(_ names: [String]) -> String {
        let shown = names.prefix(3).map(\.onOneLine).joined(separator: ", ")
        return names.count > 3 ? "\(shown) and \(names.count - 3) more" : shown
    }

    /// Replaces each point by a circle on the ground. Polygons stay as they are.
    ///
    /// - Throws: `RasterError` when there is no point, or one has no place on the Earth.
    public mutating func drawCircles(radius metres: Double) throws {
        guard hasPoints else {
            throw RasterError("`radius` draws circles around points, and it has none; leave it out")
        }
        let ways =
            crs == .wgs84
            ? nil
            : (try CoordinateTransform(from: crs, to: .wgs84), try CoordinateTransform(from: .wgs84, to: crs))
        for number in shapes.indices where !shapes[number].points.x.isEmpty {
            var points = shapes[number].points
            ways?.0.transform(x: &points.x, y: &points.y)
            let circles = PolygonList()
            for (longitude, latitude) in zip(points.x, points.y) {
                var ring = Ring(around: longitude, latitude, radius: metres)
                ways?.1.transform(x: &ring.x, y: &ring.y)
                guard ring.x.allSatisfy(\.isFinite), ring.y.allSatisfy(\.isFinite) else {
                    throw RasterError("the circle of field \(names[number].quoted) has no place in \(crs)")
                }
                circles.append([ring])
            }
            shapes[number] = FieldShape(
                polygons: circles.count == 1 ? circles.map(Ring.all) : FieldLayer.polygons(of: circles),
                points: Ring(x: [], y: []))
        }
    }
}

// MARK: Where the fields lie

extension FieldFile {
    /// The smallest area around the fields in `area`; nil when none lies there.
    ///
    /// - Throws: `RasterError` when PROJ cannot bring them to longitudes and latitudes.
    public func area(within area: Area) throws -> Area? {
        var extents = shapes.flatMap { shape in
            shape.polygons.compactMap { $0.first?.bounds }
                + zip(shape.points.x, shape.points.y).map { Bounds(left: $0, bottom: $1, right: $0, top: $1) }
        }
        if crs != .wgs84 {
            let transform = try CoordinateTransform(from: crs, to: .wgs84)
            var x = extents.flatMap { [$0.left, $0.left, $0.right, $0.right] }
            var y = extents.flatMap { [$0.bottom, $0.top, $0.bottom, $0.top] }
            transform.transform(x: &x, y: &y)
            extents = stride(from: 0, to: x.count, by: 4).compactMap { first in
                let corners = Ring(x: Array(x[first..<first + 4]), y: Array(y[first..<first + 4]))
                guard let box = corners.inOnePiece.bounds else { return nil }
                // Corners do not bound a shape in another system; a hundredth more on each side does.
                return box.widened(x: (box.right - box.left) / 100, y: (box.top - box.bottom) / 100)
            }
        }
        return Area(around: extents.map { $0.isEmpty ? $0.widened(x: 1e-6, y: 1e-6) : $0 }, within: area)
    }

    /// The rectangles around some fields in a system; nil for one without a shape, or without a place there.
    /// That of a point has no area.
    ///
    /// - Throws: `RasterError` when PROJ knows no way from the file's system.
    public func bounds(of numbers: some Sequence<Int>, in system: CRS) throws -> [Bounds?] {
        let (place, isGeographic) = (try placing(in: system), try CoordinateSystem(system).isGeographic)
        return numbers.map { number in
            let rings = shapes[number].polygons.compactMap(\.first).map { place($0, true) }
            let all = rings + [place(shapes[number].points, false)]
            let corners = Ring(x: all.flatMap(\.x), y: all.flatMap(\.y))
            return (isGeographic ? corners.inOnePiece : corners).bounds
        }
    }

    /// Brings rings, or points, to another system.
    private func placing(in system: CRS) throws -> (Ring, _ hasEdges: Bool) -> Ring {
        guard system != crs else { return { ring, _ in ring } }
        let (transform, own) = (try CoordinateTransform(from: crs, to: system), try CoordinateSystem(crs))
        let longest = Self.longestEdge * (own.isGeographic ? 1 : 100_000 / own.metresPerUnit)
        return { ring, hasEdges in
            var (x, y) = hasEdges ? ring.withEdges(upTo: longest) : (ring.x, ring.y)
            transform.transform(x: &x, y: &y)
            return Ring(x: x, y: y)
        }
    }

    /// All fields in pixels of a grid, with their names and columns. A point is the pixel under it.
    ///
    /// - Parameter dot: where the grid is no more than a map, the side of a point in its pixels.
    /// - Throws: `RasterError` when PROJ knows no way from the file's system to the grid's, or a field has no
    ///   place there.
    public func outlines(on grid: Grid, dot: Double? = nil) throws -> FieldOutlines {
        var outlines = try outlines(of: shapes.indices, on: grid, dot: dot) { names[$0] }
        (outlines.warnings, outlines.nameColumn, outlines.kept) = (warnings, nameColumn ?? "", kept)
        return outlines
    }

    /// Some of them, without names.
    ///
    /// - Throws: as the other.
    public func outlines(of numbers: [Int], on grid: Grid) throws -> FieldOutlines {
        try outlines(of: numbers, on: grid, dot: nil) { _ in "" }
    }

    private func outlines(of numbers: some Sequence<Int>, on grid: Grid, dot: Double?, name: (Int) -> String)
        throws -> FieldOutlines
    {
        var outlines = FieldOutlines(columns: grid.columns, rows: grid.rows)
        let (place, isGeographic) = (try placing(in: grid.crs), try CoordinateSystem(grid.crs).isGeographic)
        /// A part across 180° is counted on the side where the grid is.
        func turn(_ x: Double) -> Double {
            isGeographic ? ((grid.bounds.centre.x - x) / 360).rounded() * 360 : 0
        }
        for number in numbers {
            let parts = shapes[number].polygons.map { $0.map { place($0, true) } }
            let points = place(shapes[number].points, false)
            let corners = parts.joined().flatMap(\.x) + points.x
            if corners.contains(where: \.isNaN) {
                guard corners.allSatisfy(\.isNaN) else {
                    throw RasterError(
                        "field \(names[number].quoted) has a corner without a place in \(grid.crs); choose "
                            + "another `crs`")
                }
                // It lies on another side of the Earth, and so beside the grid.
                outlines.add(name(number), [[.square(x: -2, y: -2, side: 1)]])
                continue
            }
            var polygons = parts.map { rings in
                let own = rings.first?.x.first.map(turn) ?? 0
                return rings.enumerated().map { place, ring in
                    ring.placed(x: ring.x.map { $0 + own }, y: ring.y, on: grid, isOuter: place == 0)
                }
            }
            var seen: Set<FieldOutlines.Ring> = []
            for (x, y) in zip(points.x, points.y) {
                let (column, row) = (
                    (x + turn(x) - grid.originX) / grid.pixelWidth, (grid.originY - y) / grid.pixelHeight
                )
                // A point on an edge belongs to the pixel that begins there, also after a change of system.
                let square =
                    dot.map { FieldOutlines.Ring.square(x: column - $0 / 2, y: row - $0 / 2, side: $0) }
                    ?? .square(x: (column + 1e-6).rounded(.down), y: (row + 1e-6).rounded(.down), side: 1)
                if seen.insert(square).inserted { polygons.append([square]) }
            }
            try outlines.checkSize(of: polygons)
            outlines.add(name(number), polygons)
        }
        return outlines
    }
}

extension FieldOutlines.Ring {
    fileprivate static func square(x: Double, y: Double, side: Double) -> Self {
        Self(x: [x, x + side, x + side, x, x], y: [y, y, y + side, y + side, y])
    }
}

extension Area {
    /// The smallest area around what of some rectangles in degrees lies in `area`; nil when nothing does.
    public init?(around boxes: [Bounds], within area: Area) {
        let polygons = PolygonList()
        for box in boxes {
            polygons.append([
                Ring(
                    x: [box.left, box.right, box.right, box.left, box.left],
                    y: [box.bottom, box.bottom, box.top, box.top, box.bottom])
            ])
        }
        guard let found = Clip(text: "", polygons: polygons).area(within: area) else { return nil }
        self = found
    }
}

extension Ring {
    /// A circle on the ellipsoid of WGS 84, in degrees: 64 corners that enclose its area.
    fileprivate init(around longitude: Double, _ latitude: Double, radius: Double) {
        let (angle, squared, step) = (latitude * .pi / 180, 0.006_694_379_990_14, 2 * Double.pi / 64)
        // The radii of curvature across and along the meridian (Snyder 1987, equations 4-20 and 4-18).
        let root = (1 - squared * sin(angle) * sin(angle)).squareRoot()
        let (across, along) = (6_378_137 / root, 6_378_137 * (1 - squared) / (root * root * root))
        let reach = radius * (step / sin(step)).squareRoot() * 180 / .pi
        let turns = (0...64).map { Double($0 % 64) * step }
        self.init(
            x: turns.map { longitude + reach * cos($0) / (across * max(1e-6, cos(angle))) },
            y: turns.map { max(-90, min(90, latitude + reach * sin($0) / along)) })
    }

    /// Around its corners; nil without any, and where one has no place.
    fileprivate var bounds: Bounds? {
        guard !x.contains(where: \.isNaN), let left = x.min(), let right = x.max(), let bottom = y.min(),
            let top = y.max()
        else { return nil }
        return Bounds(left: left, bottom: bottom, right: right, top: top)
    }

    /// Longitudes counted on past 180°, where that makes the ring narrower than half of the globe.
    fileprivate var inOnePiece: Ring {
        guard let box = bounds, box.right - box.left > 180 else { return self }
        let turned = Ring(x: x.map { $0 < 0 ? $0 + 360 : $0 }, y: y)
        return turned.bounds.map { $0.right - $0.left < 180 && $0.right - $0.left > 0 } == true
            ? turned : self
    }

    /// The corners, with others between those that lie further apart than `longest`.
    fileprivate func withEdges(upTo longest: Double) -> (x: [Double], y: [Double]) {
        guard
            x.indices.dropFirst().contains(where: {
                max(abs(x[$0] - x[$0 - 1]), abs(y[$0] - y[$0 - 1])) > longest
            }
            )
        else { return (x, y) }
        var (longX, longY) = ([x[0]], [y[0]])
        for place in x.indices.dropFirst() {
            let (right, up) = (x[place] - x[place - 1], y[place] - y[place - 1])
            let pieces = min(10_000, max(1, (max(abs(right), abs(up)) / longest).rounded(.up)))
            for piece in stride(from: 1, through: pieces, by: 1) {
                longX.append(piece == pieces ? x[place] : x[place - 1] + right * piece / pieces)
                longY.append(piece == pieces ? y[place] : y[place - 1] + up * piece / pieces)
            }
        }
        return (longX, longY)
    }

    /// In pixels of a grid; outer rings run one way, holes the other.
    fileprivate func placed(x: [Double], y: [Double], on grid: Grid, isOuter: Bool) -> FieldOutlines.Ring {
        var ring = FieldOutlines.Ring(
            x: x.map { ($0 - grid.originX) / grid.pixelWidth },
            y: y.map { (grid.originY - $0) / grid.pixelHeight })
        if (ring.signedArea > 0) != isOuter { ring = .init(x: ring.x.reversed(), y: ring.y.reversed()) }
        return ring
    }
}

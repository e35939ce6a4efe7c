import CGDAL
import Features
import Foundation
public import Mosaic
public import Raster

/// The fields of a file, in its own system: what tables have rows for. Used by one thread.
///
/// Corners keep their full precision, and edges stay straight between them, as they do for other programs
/// that turn fields into another system.
public struct FieldFile {
    let crs: CRS
    var shapes: [FieldShape]
    /// What the table calls them.
    public let names: [String]
    /// The column that has the names; nil: the rows are numbered.
    public let nameColumn: String?
    /// Columns that go along with the names.
    public let kept: [FieldColumn]
    /// What there is to say of them, in sentences.
    public internal(set) var warnings: [String] = []
    /// What was chosen in reading them.
    public internal(set) var notes: [String] = []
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
        try FieldFile(VectorSource(access, for: "fields", choice: columns.choice), columns, limit)
    }

    /// The same for a file that was uploaded to a node, with all its columns.
    ///
    /// - Throws: as the other.
    public static func read(uploaded bytes: [UInt8], for request: MosaicRequest = MosaicRequest()) throws
        -> FieldFile
    {
        var columns = FieldColumns(request)
        columns.kept = nil
        return try FieldFile(VectorSource(bytes, choice: columns.choice), columns, .ofNodes)
    }

    private init(_ source: VectorSource, _ columns: FieldColumns, _ limit: FieldLimit) throws {
        var warnings: [String] = []
        let all = try FieldLayer.all(of: source, columns, limit: limit, warnings: &warnings)
        let areas = all.filter { $0.rows.contains { !$0.polygons.isEmpty } }
        let points = all.filter { $0.rows.contains { !$0.points.x.isEmpty } }
        let takesPoints =
            areas.isEmpty
            || columns.choice.prefersPoints && !points.isEmpty
                && !areas.contains { own in points.contains { $0.name == own.name } }
        let layers = takesPoints ? points : areas
        guard let layer = layers.first else {
            throw RasterError(
                all.lazy.flatMap(\.faults).first
                    ?? "it has no polygon and no point; lines are no fields, so convert them to polygons")
        }
        guard layers.count == 1 else {
            throw RasterError(
                inLayers: layers.map(\.name), of: takesPoints ? "points" : "polygons", for: "fields")
        }
        let named = try columns.names(of: layer, warnings: &warnings)
        guard columns.choice.place == nil || !layer.placeColumns.isEmpty else {
            throw RasterError("it has shapes of its own, and is no table; leave out `field_place`")
        }
        var given = FeatureLayer()
        given.system = columns.choice.system
        (crs, shapes, nameColumn) = (
            try given.system == nil ? layer.crs ?? .wgs84 : given.crs, layer.rows, named?.name
        )
        names = named?.values ?? (1...layer.rows.count).map(String.init)
        kept = try columns.kept(of: layer).map { $0.name == named?.name ? layer.asNames($0) : $0 }
        self.warnings = warnings
        describe(layer, among: all.map(\.name), isSystemGiven: given.system != nil)
        let faults = try layer.faults + (crs == .wgs84 ? checkDegrees(layer) : [])
        let empty = shapes.indices.filter { shapes[$0].isEmpty }
        guard !empty.isEmpty else { return }
        let rows = empty.map { layer.places.isEmpty ? "row \($0 + 1)" : layer.places[$0] }
        self.warnings.append(
            "\(empty.count) of \(names.count) fields \(empty.count == 1 ? "has" : "have") no "
                + "polygon or point, and rows without numbers: \(Self.some(empty.map { names[$0] }))"
                + " (\(faults.isEmpty ? Self.some(rows) : faults.prefix(3).joined(separator: "; ")))")
    }

    private mutating func describe(_ layer: FieldLayer, among layers: [String], isSystemGiven: Bool) {
        if layers.count > 1 {
            let others = Self.some(layers.filter { $0 != layer.name })
            notes.append("the layer \(layer.name.quoted) is read, not \(others) (`field_layer`)")
        }
        if !layer.placeColumns.isEmpty {
            let titles = layer.placeColumns.map(\.quoted).joined(separator: ", ")
            notes.append("places are read from \(titles) (`field_place`)")
        }
        let isGuess = !isSystemGiven && (layer.crs == nil || !layer.placeColumns.isEmpty)
        notes.append("coordinates are \(isGuess ? "taken to be " : "")in \(crs.title) (`field_crs`)")
        if layer.closedLines > 0 {
            warnings.append(
                "closed lines are measured as polygons (\(layer.closedLines) of \(names.count) fields)")
        }
    }

    /// Takes the place from single rows whose coordinates are no degrees, such as −9999.
    ///
    /// - Returns: a sentence for each.
    /// - Throws: `RasterError` when the whole file has other coordinates.
    private mutating func checkDegrees(_ layer: FieldLayer) throws -> [String] {
        var (faults, foreign) = ([String](), [String]())
        for (row, shape) in shapes.enumerated() {
            if shape.outlines.contains(where: \.jumpsAt180) {
                shapes[row].polygons = shape.polygons.map { $0.map { $0.turned(near: 180) } }
            }
            let ring = shape.polygons.first?.first ?? shape.points
            guard let (x, y) = zip(ring.x, ring.y).first(where: { abs($0) > 540 || abs($1) > 90.001 }) else {
                continue
            }
            let place = layer.places.isEmpty ? "row \(row + 1)" : layer.places[row]
            let fault = "\(place): \(x),\(y) is not a longitude and latitude"
            guard abs(x) > 90 || abs(y) > 180 else {
                throw RasterError("\(fault); are latitude and longitude swapped?")
            }
            faults.append(fault)
            if x != y { foreign.append(fault) }
            shapes[row] = FieldShape(polygons: [], points: Ring(x: [], y: []))
        }
        guard max(1, foreign.count) > shapes.count(where: { !$0.isEmpty }),
            let first = foreign.first ?? faults.first
        else { return faults }
        throw RasterError(
            "\(first), and the file specifies \(layer.crs != nil ? "no other" : "no") coordinate system; "
                + "name it with `field_crs=EPSG:…`")
    }

    /// `a, b, c and 4 more`.
    public static func some(_ names: [String], most: Int = 3) -> String {
        let shown = names.prefix(most).map(\.onOneLine).joined(separator: ", ")
        return names.count > most ? "\(shown) and \(names.count - most) more" : shown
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
            shape.outlines.compactMap(\.bounds)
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
            let rings = shapes[number].outlines.map { place($0, true) }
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
        outlines.notes = notes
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
        let isFromMap = try !CoordinateSystem(crs).isGeographic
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
            var polygons =
                (isGeographic ? parts.flatMap { Self.turned($0, onto: grid, isFromMap: isFromMap) } : parts)
                .map { rings in
                    rings.enumerated().map { $1.placed(on: grid, isOuter: $0 == 0) }
                }
            var seen: Set<FieldOutlines.Ring> = []
            for (x, y) in zip(points.x, points.y) {
                let (column, row) = grid.place(x: x, y: y, isGeographic: isGeographic)
                let square =
                    dot.map { FieldOutlines.Ring.square(x: column - $0 / 2, y: row - $0 / 2, side: $0) }
                    ?? .square(x: column.rounded(.down), y: row.rounded(.down), side: 1)
                if seen.insert(square).inserted { polygons.append([square]) }
            }
            try outlines.checkSize(of: polygons)
            outlines.add(name(number), polygons)
        }
        return outlines
    }

    /// A polygon in degrees, counted on the side of 180° where the grid is; in two parts across the seam of a
    /// grid around the globe.
    ///
    /// - Parameter isFromMap: PROJ gave its longitudes, which jump at 180°.
    private static func turned(_ polygon: [Ring], onto grid: Grid, isFromMap: Bool) -> [[Ring]] {
        guard let box = polygon.first.flatMap({ (isFromMap ? $0.inOnePiece : $0).bounds }) else {
            return [polygon]
        }
        let rings = isFromMap ? polygon.map { $0.turned(near: box.centre.x) } : polygon
        let (bounds, middle) = (grid.bounds, grid.bounds.centre.x)
        let turn = ((middle - box.centre.x) / 360).rounded() * 360
        func moved(_ turn: Double) -> [Ring] { rings.map { Ring(x: $0.x.map { $0 + turn }, y: $0.y) } }
        let (west, east) = (max(bounds.left, middle - 180), min(bounds.right, middle + 180))
        guard
            let other = [turn - 360, turn + 360].first(where: {
                box.left + $0 < east && box.right + $0 > west
            })
        else { return [moved(turn)] }
        return [turn, other].map { moved($0).map { $0.cut(to: middle - 180...middle + 180) } }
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

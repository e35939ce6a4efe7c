public import Basics
import CGDAL
import Features
public import Files
import Foundation
public import Plans
import Projection
public import Requests

/// The fields read from a vector file, in the file's CRS. A field is a polygon or point feature for which
/// zonal statistics are computed. This type is not thread-safe.
///
/// Vertices keep their full precision, and edges stay straight when they are reprojected, as in other
/// programs.
public struct FieldFile {
    let crs: CRS
    var shapes: [FieldShape]
    /// The name of each field in the output table.
    public let names: [String]
    /// The column that supplied the names, or nil if the fields are numbered.
    public let nameColumn: String?
    /// The attribute columns that are copied into the table.
    public let kept: [FieldColumn]
    /// Warnings about the fields for the user.
    public internal(set) var warnings: [String] = []
    /// Notes on how the file was interpreted, such as its layer and CRS.
    public internal(set) var notes: [String] = []
    /// Longer edges, such as country borders, are densified for reprojection. The unit is 1° or 100 km.
    private static let longestEdge = 0.1

    /// Whether any field is a point or a multipoint.
    public var hasPoints: Bool { shapes.contains { !$0.points.x.isEmpty } }

    /// Reads fields in any CRS and any format that `FeatureFile` supports.
    ///
    /// - Parameter limit: the maximum numbers of rows and vertices.
    /// - Throws: `RasterError` when the file cannot be read, or has neither a polygon nor a point.
    public static func read(
        _ access: SourceAccess, _ columns: FieldColumns = FieldColumns(), limit: FieldLimit = .none
    ) throws -> FieldFile {
        try FieldFile(VectorSource(access, for: "fields", choice: columns.choice), columns, limit)
    }

    /// Reads fields, with all their columns, from the bytes of an uploaded file.
    ///
    /// - Throws: `RasterError` when the file cannot be read, or has neither a polygon nor a point.
    public static func read(uploaded bytes: [UInt8], for request: MosaicRequest = MosaicRequest()) throws
        -> FieldFile
    {
        var columns = FieldColumns(request)
        columns.kept = nil
        return try FieldFile(VectorSource(bytes, choice: columns.choice), columns, .nodeLimit)
    }

    private init(_ source: VectorSource, _ columns: FieldColumns, _ limit: FieldLimit) throws {
        var warnings: [String] = []
        let all = try FieldLayer.all(of: source, columns, limit: limit, warnings: &warnings)
        let polygonLayers = all.filter { $0.rows.contains { !$0.polygons.isEmpty } }
        let points = all.filter { $0.rows.contains { !$0.points.x.isEmpty } }
        let takesPoints =
            polygonLayers.isEmpty
            || columns.choice.prefersPoints && !points.isEmpty
                && !polygonLayers.contains { layer in points.contains { $0.name == layer.name } }
        let layers = takesPoints ? points : polygonLayers
        guard let layer = layers.first else {
            throw RasterError(
                all.lazy.flatMap(\.faults).first
                    ?? """
                    it has no polygon and no point; lines cannot be used as fields, so convert them to \
                    polygons
                    """
            )
        }
        guard layers.count == 1 else {
            throw RasterError(
                inLayers: layers.map(\.name), of: takesPoints ? "points" : "polygons", for: "fields")
        }
        let named = try columns.names(of: layer, warnings: &warnings)
        guard columns.choice.coordinateColumns == nil || !layer.coordinateColumns.isEmpty else {
            throw RasterError(
                "it has its own geometries, so it needs no coordinate columns; leave out `field_place`")
        }
        var given = FeatureLayer()
        given.crs = columns.choice.crs
        crs = try given.crs == nil ? layer.crs ?? .wgs84 : given.parsedCRS
        shapes = layer.rows
        nameColumn = named?.name
        names = named?.values ?? (1...layer.rows.count).map(String.init)
        kept = try columns.kept(of: layer).map { $0.name == named?.name ? layer.formattedAsNames($0) : $0 }
        self.warnings = warnings
        describe(layer, among: all.map(\.name), isCRSGiven: given.crs != nil)
        let faults = try layer.faults + (crs == .wgs84 ? checkDegrees(layer) : [])
        let empty = shapes.indices.filter { shapes[$0].isEmpty }
        guard !empty.isEmpty else { return }
        let rows = empty.map { layer.rowPositions.isEmpty ? "row \($0 + 1)" : layer.rowPositions[$0] }
        let reasons = faults.isEmpty ? Self.abbreviatedList(rows) : faults.prefix(3).joined(separator: "; ")
        self.warnings.append(
            "\(empty.count) of \(names.count) fields \(empty.count == 1 ? "has" : "have") no "
                + "polygon or point, so the table has no statistics for: "
                + "\(Self.abbreviatedList(empty.map { names[$0] }))"
                + " (\(reasons))"
        )
    }

    private mutating func describe(_ layer: FieldLayer, among layers: [String], isCRSGiven: Bool) {
        if layers.count > 1 {
            let others = Self.abbreviatedList(layers.filter { $0 != layer.name })
            notes.append("the layer \(layer.name.quoted) is read, not \(others) (change with `field_layer`)")
        }
        if !layer.coordinateColumns.isEmpty {
            let titles = layer.coordinateColumns.map(\.quoted).joined(separator: ", ")
            notes.append("locations are read from \(titles) (change with `field_place`)")
        }
        let isGuess = !isCRSGiven && (layer.crs == nil || !layer.coordinateColumns.isEmpty)
        notes.append(
            "coordinates are \(isGuess ? "assumed to be " : "")in \(crs.title) (change with `field_crs`)")
        if layer.closedLines > 0 {
            warnings.append(
                "closed lines are measured as polygons (\(layer.closedLines) of \(names.count) fields)")
        }
    }

    /// Clears the geometry of rows whose coordinates are not valid degrees, such as −9999.
    ///
    /// - Returns: a message for each such row.
    /// - Throws: `RasterError` when the whole file has other coordinates.
    private mutating func checkDegrees(_ layer: FieldLayer) throws -> [String] {
        var (faults, otherCRSFaults) = ([String](), [String]())
        for (row, shape) in shapes.enumerated() {
            if shape.outlines.contains(where: \.crossesAntimeridian) {
                shapes[row].polygons = shape.polygons.map { $0.map { $0.shifted(near: 180) } }
            }
            let ring = shape.polygons.first?.first ?? shape.points
            guard let (x, y) = zip(ring.x, ring.y).first(where: { abs($0) > 540 || abs($1) > 90.001 }) else {
                continue
            }
            let position = layer.rowPositions.isEmpty ? "row \(row + 1)" : layer.rowPositions[row]
            let fault = "\(position): \(x),\(y) is not a longitude and latitude"
            guard abs(x) > 90 || abs(y) > 180 else {
                throw RasterError("\(fault); are latitude and longitude swapped?")
            }
            faults.append(fault)
            // Equal coordinates, such as −9999,−9999, are a placeholder and no sign of another CRS.
            if x != y { otherCRSFaults.append(fault) }
            shapes[row] = FieldShape(polygons: [], points: Ring(x: [], y: []))
        }
        guard max(1, otherCRSFaults.count) > shapes.count(where: { !$0.isEmpty }),
            let first = otherCRSFaults.first ?? faults.first
        else { return faults }
        throw RasterError(
            "\(first), and the file specifies \(layer.crs != nil ? "no other" : "no") CRS; name it with "
                + "`field_crs=EPSG:…`"
        )
    }

    /// Abbreviates a list of names, as in `a, b, c and 4 more`.
    public static func abbreviatedList(_ names: [String], most: Int = 3) -> String {
        let shown = names.prefix(most).map(\.onOneLine).joined(separator: ", ")
        return names.count > most ? "\(shown) and \(names.count - most) more" : shown
    }

    /// Replaces each point by a circle on the ground. Polygons stay as they are.
    ///
    /// - Throws: `RasterError` if there is no point, or a circle cannot be transformed.
    public mutating func drawCircles(radius metres: Double) throws {
        guard hasPoints else {
            throw RasterError(
                "`radius` draws circles around points, but the file has no points; leave it out")
        }
        let transforms =
            crs == .wgs84
            ? nil
            : (try CoordinateTransform(from: crs, to: .wgs84), try CoordinateTransform(from: .wgs84, to: crs))
        for number in shapes.indices where !shapes[number].points.x.isEmpty {
            var points = shapes[number].points
            transforms?.0.transform(x: &points.x, y: &points.y)
            let circles = PolygonList()
            for (longitude, latitude) in zip(points.x, points.y) {
                var ring = Ring(around: longitude, latitude, radius: metres)
                transforms?.1.transform(x: &ring.x, y: &ring.y)
                guard ring.x.allSatisfy(\.isFinite), ring.y.allSatisfy(\.isFinite) else {
                    throw RasterError(
                        "the circle of field \(names[number].quoted) cannot be reprojected to \(crs)")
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
    /// Returns the bounding box of the fields within `area`, or nil if there are none.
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
                guard let box = corners.unwrapped.bounds else { return nil }
                // Reprojected corners may not enclose the shape, so each side gets a 1 % margin.
                return box.widened(x: (box.right - box.left) / 100, y: (box.top - box.bottom) / 100)
            }
        }
        return Area(around: extents.map { $0.isEmpty ? $0.widened(x: 1e-6, y: 1e-6) : $0 }, within: area)
    }

    /// Returns the bounding boxes of the given fields in a CRS. A box is nil if the field is empty or cannot
    /// be transformed. A point's box has no area.
    ///
    /// - Throws: `RasterError` if PROJ has no transformation from the file's CRS.
    public func bounds(of numbers: some Sequence<Int>, in target: CRS) throws -> [Bounds?] {
        let reproject = try reprojection(in: target)
        let isGeographic = try CoordinateSystem(target).isGeographic
        return numbers.map { number in
            let rings = shapes[number].outlines.map { reproject($0, true) }
            let all = rings + [reproject(shapes[number].points, false)]
            let corners = Ring(x: all.flatMap(\.x), y: all.flatMap(\.y))
            return (isGeographic ? corners.unwrapped : corners).bounds
        }
    }

    /// Returns a function that reprojects rings or points to a CRS.
    private func reprojection(in target: CRS) throws -> (Ring, _ hasEdges: Bool) -> Ring {
        guard target != crs else { return { ring, _ in ring } }
        let transform = try CoordinateTransform(from: crs, to: target)
        let source = try CoordinateSystem(crs)
        let longest = Self.longestEdge * (source.isGeographic ? 1 : 100_000 / source.metresPerUnit)
        return { ring, hasEdges in
            var (x, y) = hasEdges ? ring.densified(upTo: longest) : (ring.x, ring.y)
            transform.transform(x: &x, y: &y)
            return Ring(x: x, y: y)
        }
    }

    /// All fields in pixels of a grid, with their names and columns. A point is the pixel under it.
    ///
    /// - Parameter dot: the size of a point in pixels, if the grid is used only for display.
    /// - Throws: `RasterError` if PROJ has no transformation to the grid's CRS, or a field cannot be
    ///   transformed.
    public func outlines(on grid: Grid, dot: Double? = nil) throws -> FieldOutlines {
        var outlines = try outlines(of: shapes.indices, on: grid, dot: dot) { names[$0] }
        outlines.warnings = warnings
        outlines.nameColumn = nameColumn ?? ""
        outlines.kept = kept
        outlines.notes = notes
        return outlines
    }

    /// Returns the given fields in the pixel coordinates of a grid, without names.
    ///
    /// - Throws: `RasterError` if the fields cannot be transformed to the grid's CRS.
    public func outlines(of numbers: [Int], on grid: Grid) throws -> FieldOutlines {
        try outlines(of: numbers, on: grid, dot: nil) { _ in "" }
    }

    private func outlines(of numbers: some Sequence<Int>, on grid: Grid, dot: Double?, name: (Int) -> String)
        throws -> FieldOutlines
    {
        var outlines = FieldOutlines(columns: grid.columns, rows: grid.rows)
        let reproject = try reprojection(in: grid.crs)
        let isGeographic = try CoordinateSystem(grid.crs).isGeographic
        let wasProjected = try !CoordinateSystem(crs).isGeographic
        for number in numbers {
            let parts = shapes[number].polygons.map { $0.map { reproject($0, true) } }
            let points = reproject(shapes[number].points, false)
            let corners = parts.joined().flatMap(\.x) + points.x
            if corners.contains(where: \.isNaN) {
                guard corners.allSatisfy(\.isNaN) else {
                    throw RasterError(
                        "field \(names[number].quoted) has a vertex that cannot be reprojected to "
                            + "\(grid.crs); choose another `crs`"
                    )
                }
                // The field is on the far side of the Earth, so it gets a placeholder outside the grid.
                outlines.add(name(number), [[.square(x: -2, y: -2, side: 1)]])
                continue
            }
            var polygons =
                (isGeographic
                ? parts.flatMap { Self.wrapped($0, onto: grid, wasProjected: wasProjected) } : parts)
                .map { rings in
                    rings.enumerated().map { $1.placed(on: grid, isOuter: $0 == 0) }
                }
            var seen: Set<FieldOutlines.Ring> = []
            for (x, y) in zip(points.x, points.y) {
                let (column, row) = grid.pixelCoordinates(x: x, y: y, isGeographic: isGeographic)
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

    /// Shifts a polygon's longitudes to the grid's side of the antimeridian. A polygon that crosses the edge
    /// of a global grid is split in two.
    ///
    /// - Parameter wasProjected: whether the longitudes come from PROJ, which wraps them at 180°.
    private static func wrapped(_ polygon: [Ring], onto grid: Grid, wasProjected: Bool) -> [[Ring]] {
        guard let box = polygon.first.flatMap({ (wasProjected ? $0.unwrapped : $0).bounds }) else {
            return [polygon]
        }
        let rings = wasProjected ? polygon.map { $0.shifted(near: box.centre.x) } : polygon
        let bounds = grid.bounds
        let middle = grid.bounds.centre.x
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
    /// Creates the bounding box of the parts of `boxes`, in degrees, inside `area`, or nil if there are none.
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

import CGDAL
public import Mosaic
public import Raster

/// The fields of a file, in its own system: what tables have rows for. Used by one thread.
///
/// Corners keep their full precision, and edges stay straight between them, as they do for other programs
/// that turn fields into another system.
public struct FieldFile {
    /// A row of the file.
    struct Field {
        let name: String
        /// Not overlapping, each with its outer ring first; none where the row has no polygon.
        let polygons: [[Ring]]
    }

    let crs: CRS
    let fields: [Field]
    /// What there is to say of them, in sentences.
    public private(set) var warnings: [String] = []
    /// Edges beyond so many degrees, or kilometres × 100, bend as they do on the globe: borders of countries.
    private static let longestEdge = 0.1

    /// Reads whatever a clip may be: GeoJSON, GeoPackage, Shapefile, KML or KMZ, in any system.
    ///
    /// - Parameters:
    /// - column: whose values are the fields' names; nil: the first whose values are all different, else the
    ///   rows are numbered.
    ///   - limit: a file with more is refused.
    /// - Throws: `RasterError` when the file cannot be read, or has no polygon.
    public static func read(_ access: SourceAccess, naming column: String?, limit: FieldLimit = .none) throws
        -> FieldFile
    {
        let (file, text) = try VectorFile.open(access, for: "fields")
        var layers = try VectorFile.collecting {
            Result { try FieldLayer.all(of: file, naming: column, limit: limit) }
        }.0.get()
        // GDAL leaves out a polygon with a broken corner, and may not say so.
        if let text, layers.contains(where: { $0.rows.contains(where: \.isEmpty) }),
            let fault = GeoJSONFault.first(in: text)
        {
            throw RasterError(fault)
        }
        if let complaint = file.complaints.first {
            throw RasterError(
                "GDAL cannot read all of it: \(complaint.asReason); repair it, or export it again")
        }
        layers = layers.filter { $0.rows.contains { !$0.isEmpty } }
        guard let first = layers.first else {
            throw RasterError("it has no polygon; fields are polygons, so check `fields`")
        }
        guard layers.count == 1 || file.hasFolders else {
            throw RasterError(
                "it has polygons in \(layers.count) layers "
                    + "(\(layers.map(\.name).joined(separator: ", ").onOneLine)); export one of them: "
                    + "ogr2ogr fields.gpkg FILE LAYER")
        }
        let rows = layers.flatMap(\.rows)
        let names = try FieldNames.names(of: layers, column)
        let fields = zip(names, rows).map { Field(name: $0, polygons: $1) }
        var read = FieldFile(crs: first.crs ?? .wgs84, fields: fields)
        try read.check(hasSystem: first.crs != nil)
        return read
    }

    private init(crs: CRS, fields: [Field]) { (self.crs, self.fields) = (crs, fields) }

    /// - Throws: `RasterError` when coordinates that should be degrees are none.
    private mutating func check(hasSystem: Bool) throws {
        let empty = fields.filter(\.polygons.isEmpty).map(\.name)
        if !empty.isEmpty {
            warnings.append(
                "\(empty.count) of \(fields.count) fields \(empty.count == 1 ? "has" : "have") no polygon, "
                    + "and rows without numbers: \(FieldNames.some(empty))")
        }
        guard crs == .wgs84 else { return }
        for field in fields {
            guard let ring = field.polygons.first?.first,
                let place = ring.x.indices.first(where: { abs(ring.x[$0]) > 540 || abs(ring.y[$0]) > 90.001 })
            else { continue }
            throw RasterError(
                "\(ring.x[place]),\(ring.y[place]) is not a longitude and latitude, and the file specifies "
                    + (hasSystem ? "no other" : "no")
                    + " coordinate system; assign one: ogr2ogr -a_srs EPSG:n new.gpkg old-file")
        }
    }
}

// MARK: Where the fields lie

extension FieldFile {
    /// Around each field that has a polygon, in the file's system.
    private var extents: [Bounds] {
        fields.flatMap(\.polygons).compactMap { rings in
            guard let ring = rings.first, let left = ring.x.min(), let right = ring.x.max(),
                let bottom = ring.y.min(), let top = ring.y.max()
            else { return nil }
            return Bounds(left: left, bottom: bottom, right: right, top: top)
        }
    }

    /// The smallest area around the fields in `area`; nil when none lies there.
    ///
    /// - Throws: `RasterError` when PROJ cannot bring them to longitudes and latitudes.
    public func area(within area: Area) throws -> Area? {
        var extents = extents
        if crs != .wgs84 {
            let transform = try CoordinateTransform(from: crs, to: .wgs84)
            var x = extents.flatMap { [$0.left, $0.left, $0.right, $0.right] }
            var y = extents.flatMap { [$0.bottom, $0.top, $0.bottom, $0.top] }
            transform.transform(x: &x, y: &y)
            extents = stride(from: 0, to: x.count, by: 4).compactMap { first in
                let (xs, ys) = (x[first..<first + 4], y[first..<first + 4])
                guard !xs.contains(where: \.isNaN) else { return nil }
                // Corners do not bound a shape in another system; a hundredth more on each side does.
                let (wide, high) = ((xs.max()! - xs.min()!) / 100, (ys.max()! - ys.min()!) / 100)
                return Bounds(
                    left: xs.min()! - wide, bottom: ys.min()! - high, right: xs.max()! + wide,
                    top: ys.max()! + high)
            }
        }
        let boxes = PolygonList()
        for box in extents {
            boxes.append([
                Ring(
                    x: [box.left, box.right, box.right, box.left, box.left],
                    y: [box.bottom, box.bottom, box.top, box.top, box.bottom])
            ])
        }
        return Clip(text: "", polygons: boxes).area(within: area)
    }

    /// The fields in pixels of a grid.
    ///
    /// - Throws: `RasterError` when PROJ knows no way from the file's system to the grid's, or a field has no
    ///   place there.
    public func outlines(on grid: Grid) throws -> FieldOutlines {
        var outlines = FieldOutlines(columns: grid.columns, rows: grid.rows)
        outlines.warnings = warnings
        let transform = crs == grid.crs ? nil : try CoordinateTransform(from: crs, to: grid.crs)
        let step = try CoordinateSystem(crs)
        let longest = Self.longestEdge * (step.isGeographic ? 1 : 100_000 / step.metresPerUnit)
        let centre = grid.bounds.centre
        let isGeographic = try CoordinateSystem(grid.crs).isGeographic
        for field in fields {
            let polygons = try field.polygons.map { rings in
                // A part across 180° is counted on the side where the grid is.
                var turn: Double?
                return try rings.enumerated().map { place, ring in
                    var (x, y) = transform == nil ? (ring.x, ring.y) : ring.withEdges(upTo: longest)
                    transform?.transform(x: &x, y: &y)
                    guard !x.contains(where: { !$0.isFinite }) else {
                        throw RasterError(
                            "field \(field.name.quoted) has a corner without a place in \(grid.crs); choose "
                                + "another `crs`")
                    }
                    if isGeographic {
                        let own = turn ?? ((centre.x - x[0]) / 360).rounded() * 360
                        turn = own
                        x = x.map { $0 + own }
                    }
                    return ring.placed(x: x, y: y, on: grid, isOuter: place == 0)
                }
            }
            outlines.add(field.name, polygons)
        }
        return outlines
    }
}

extension Ring {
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

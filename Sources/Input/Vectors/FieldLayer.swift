import Basics
import CGDAL
import Features
import Plans
import Projection

// Reads the geometries and attributes of fields, the features that zonal statistics are computed for.

/// The maximum numbers of rows and vertices in a vector file of fields.
public struct FieldLimit: Codable, Equatable, Sendable {
    var rows: Int
    var corners: Int

    /// No limit applies to a standalone process (`arbutus run`), which has the machine to itself.
    public static let none = FieldLimit(rows: .max, corners: .max)
    /// The limit that keeps a cluster node within one gigabyte of memory.
    public static let nodeLimit = FieldLimit(rows: 1_000_000, corners: 12_000_000)

    /// Deducts one row and its vertices from this remaining allowance. `limit` is the initial allowance.
    ///
    /// - Throws: `RasterError` past the limit.
    fileprivate mutating func take(corners: Int, of limit: FieldLimit) throws {
        try VectorSource.reserve(400 + 32 * corners)
        rows -= 1
        self.corners -= corners
        guard rows < 0 || self.corners < 0 else { return }
        throw RasterError(
            "it has more than \(limit.rows) rows or \(limit.corners) vertices, the most that a node reads; "
                + "split it, or process it without a node: arbutus run"
        )
    }
}

struct FieldShape {
    /// The polygons, which do not overlap. Each has its outer ring first.
    var polygons: [[Ring]]
    /// The points of a field without polygons. Points that accompany polygons are labels and are ignored.
    var points: Ring

    /// The outer rings of a field that disappeared when it was buffered inwards (`inset`).
    var vanished: [Ring] = []

    /// The outer rings, which determine the field's extent.
    var outlines: [Ring] { polygons.compactMap(\.first) + vanished }
    var isEmpty: Bool { polygons.isEmpty && points.x.isEmpty }
}

/// A layer of a file of fields: its shapes, and the columns that may name them. It is not thread-safe.
struct FieldLayer {
    let name: String
    /// The layer's CRS, or nil if the file declares no georeferenced one.
    let crs: CRS?
    private(set) var rows: [FieldShape] = []
    /// All columns, in the layer's order.
    private(set) var columns: [String] = []
    /// The values of the columns that may name the rows or are copied into the table.
    private(set) var values: [String: [String]] = [:]
    /// The columns that contain a non-integer number.
    private(set) var fractional: Set<String> = []
    /// The feature IDs stored outside the columns: a GeoPackage's primary key, or GeoJSON's `id`.
    private(set) var key: (name: String, values: [String])?
    /// The reasons why rows have no geometry, where they are known.
    private(set) var faults: [String] = []

    private(set) var kinds: [String: FieldColumn.Kind] = [:]
    /// The integer columns formatted without decimals, for use as names.
    private var integerColumns: [String: [String]] = [:]
    /// The table columns that supplied the coordinates.
    private(set) var coordinateColumns: [String] = []
    /// The position of each row in a text file, such as `line 12`.
    private(set) var rowPositions: [String] = []
    /// The number of rows whose closed lines became polygons.
    private(set) var closedLines = 0

    func formattedAsNames(_ column: FieldColumn) -> FieldColumn {
        FieldColumn(
            name: column.name, values: integerColumns[column.name] ?? column.values, kind: column.kind)
    }

    /// The layers of a file that have rows.
    ///
    /// - Throws: `RasterError` when the file cannot be read, and past the limit.
    static func all(
        of source: VectorSource, _ choice: FieldColumns, limit: FieldLimit, warnings: inout [String]
    ) throws -> [FieldLayer] {
        warnings += source.warnings
        let text: [UInt8]
        switch source.content {
        case .files(let files):
            let layers = try all(of: files, choice, limit: limit)
            return try VectorSource.convertingErrors { try choice.choice.layers(of: layers, name: \.name) }
        case .text(let bytes): text = bytes
        }
        guard choice.choice.layer == nil || source.isArchive else {
            throw RasterError("it has no layers; leave out `field_layer`")
        }
        let isJSON = VectorSource.isJSON(text)
        if isJSON { try LongGeometries.check(text) }
        let file: FeatureFile
        do { file = try FeatureFile(text: text, limit: limit.rows, choice: choice.choice) } catch {
            // GDAL accepts slightly invalid JSON, such as the NaN that Python writes for missing numbers.
            guard isJSON, (try? Json(text)) == nil,
                let lenient = try? VectorFile(geoJSON: String(decoding: text, as: UTF8.self), for: "fields")
            else {
                let isAboutCoordinates = ["no column has", "several columns have"].contains(
                    where: "\(error)".hasPrefix)
                throw RasterError("\(error)" + (isAboutCoordinates ? ", or give `field_place=X,Y`" : ""))
            }
            return try all(of: [lenient], choice, limit: limit)
        }
        warnings += file.kind == .table ? file.warnings : []
        let layers = try file.layers.map { try FieldLayer($0, of: file, limit: limit) }
        guard file.kind != .table, let fault = layers.lazy.flatMap(\.faults).first else { return layers }
        throw RasterError(
            (isJSON ? GeoJSONFault.first(in: String(decoding: text, as: UTF8.self)) : nil) ?? fault)
    }

    private static func all(of files: [VectorFile], _ choice: FieldColumns, limit: FieldLimit) throws
        -> [FieldLayer]
    {
        var remaining = limit
        return try files.flatMap { file in
            let (layers, gdalErrors) = VectorFile.collecting {
                Result {
                    try (0..<GDALDatasetGetLayerCount(file.handle)).compactMap { number in
                        try GDALDatasetGetLayer(file.handle, number).map { layer in
                            try FieldLayer(layer, of: file, choice) {
                                try remaining.take(corners: $0, of: limit)
                            }
                        }
                    }
                }
            }
            file.errorMessages += gdalErrors
            let read = try layers.get()
            try file.checkFullyRead()
            return read.filter { !$0.rows.isEmpty }
        }
    }

    private init(_ layer: FeatureLayer, of file: FeatureFile, limit: FieldLimit) throws {
        let kind = file.kind
        coordinateColumns = file.coordinateColumns
        rowPositions = layer.features.map(\.position)
        kinds = layer.kinds.compactMapValues(FieldColumn.Kind.init)
        name = layer.crs ?? "degrees"
        crs = try layer.parsedCRS
        var remaining = limit
        for (row, feature) in layer.features.enumerated() {
            let polygons = PolygonList()
            feature.copyPolygons(to: polygons)
            let points = feature.parts.compactMap { if case .point(let point) = $0 { point } else { nil } }
            if polygons.isEmpty {
                let lines = feature.parts.compactMap { if case .line(let line) = $0 { line } else { nil } }
                // A GPS receiver begins a new segment after each pause.
                for line in kind == .gpx ? [Array(lines.joined())] : lines {
                    let ring = Ring(x: line.map(\.longitude), y: line.map(\.latitude))
                    if let closed = ring.closed(within: kind == .gpx || kind == .kml ? 0.05 : 0) {
                        polygons.copy([closed])
                    }
                }
                if !polygons.isEmpty { closedLines += 1 }
            }
            try remaining.take(corners: polygons.vertexCount + points.count, of: limit)
            add(polygons, Ring(x: points.map(\.longitude), y: points.map(\.latitude)))
            if case .broken(let reason) = feature.geometry { faults.append(reason) }
            for (column, value) in feature.attributes {
                if values[column] == nil { columns.append(column) }
                let known = values[column, default: []].count
                if known <= row {
                    values[column, default: []] += repeatElement("", count: row - known) + [value]
                }
            }
        }
        for column in columns {
            let missing = rows.count - values[column, default: []].count
            values[column, default: []] += repeatElement("", count: missing)
        }
        if let typed = layer.fractional {
            fractional = typed
        } else {
            readNumbers(besides: layer.isTable ? nil : "name")
        }
        // Whatever their order, a placemark's name is the first of its columns.
        if kind != .geoJSON, !layer.isTable, let index = columns.firstIndex(of: "name") {
            columns.insert(columns.remove(at: index), at: 0)
        }
        let ids = layer.features.map { $0.id ?? "" }
        guard values["id"] == nil, ids.contains(where: { !$0.isEmpty }) else { return }
        if layer.hasNumberedIDs {
            key = ("id", ids)
        } else {
            columns.insert("id", at: 0)
            values["id"] = ids
        }
    }

    /// Detects the numeric columns in a format that stores all values as text.
    ///
    /// - Parameter name: a column that is always treated as text.
    private mutating func readNumbers(besides name: String?) {
        for column in columns where column != name {
            let texts = values[column, default: []]
            let isNumeric = texts.allSatisfy { text in
                text.isEmpty
                    || text.utf8.allSatisfy { "-.,0123456789".utf8.contains($0) }
                        && Double(text.replacing(",", with: ".")) != nil
            }
            guard isNumeric else { continue }
            // 1,000 and 1.000 may mean a thousand, so they are not reduced to the integer 1.
            let whole = texts.map {
                $0.suffix(4).first.map(".,".contains) == true
                    ? $0 : $0.replacing(",", with: ".").asIntegerText ?? $0
            }
            if whole.contains(where: { $0.contains { ".,".contains($0) } }) {
                fractional.insert(column)
            } else {
                integerColumns[column] = whole
            }
        }
    }

    /// - Parameter count: receives the number of vertices of each row.
    private init(_ layer: OGRLayerH, of file: VectorFile, _ choice: FieldColumns, count: (Int) throws -> Void)
        throws
    {
        name = file.title ?? String(cString: OGR_L_GetName(layer))
        crs = OGR_L_GetSpatialRef(layer).flatMap(VectorFile.system)
        let all = LayerColumn.all(of: layer)
        columns = all.map(\.name)
        for column in all { kinds[column.name] = column.kind }
        let needed = choice.named(among: columns)
        var keptColumns = all.indices.filter { choice.id == nil || needed.contains(all[$0].name) }
        var seen = all.map { _ in Set<String>() }
        var found = all.map { _ in [String]() }
        var ids = [String]()
        let driver = String(cString: GDALGetDriverShortName(GDALGetDatasetDriver(file.handle)))
        let keyName = driver == "GeoJSON" ? "id" : String(cString: OGR_L_GetFIDColumn(layer))
        var areIDsRowNumbers = true
        OGR_L_ResetReading(layer)
        while let feature = OGR_L_GetNextFeature(layer) {
            defer { OGR_F_Destroy(feature) }
            let polygons = PolygonList()
            var points = Ring(x: [], y: [])
            file.copyPolygons(of: feature, to: polygons)
            if polygons.isEmpty, let shape = OGR_F_GetGeometryRef(feature) {
                Self.copyPoints(of: shape, to: &points)
            }
            try count(polygons.vertexCount + points.x.count)
            areIDsRowNumbers = areIDsRowNumbers && OGR_F_GetFID(feature) == rows.count
            if !keyName.isEmpty { ids.append("\(OGR_F_GetFID(feature))") }
            add(polygons, points)
            keptColumns.removeAll { index in
                let column = all[index]
                let value = all[index].text(feature)
                found[index].append(value)
                if column.hasFraction(feature) { fractional.insert(column.name) }
                guard !needed.contains(column.name) else { return false }
                // Empty or repeated values cannot name rows, so most columns drop out early.
                return value.isEmpty || !seen[index].insert(value).inserted
            }
        }
        for index in keptColumns { values[columns[index]] = found[index] }
        // GDAL counts features without an id from 0.
        if !keyName.isEmpty, !columns.contains(keyName), driver != "GeoJSON" || !areIDsRowNumbers {
            key = (keyName, ids)
        }
    }

    private mutating func add(_ polygons: PolygonList, _ points: Ring) {
        let rings = Self.polygons(of: polygons)
        rows.append(FieldShape(polygons: rings, points: rings.isEmpty ? points : Ring(x: [], y: [])))
    }

    private static func copyPoints(of shape: OGRGeometryH, to points: inout Ring) {
        switch OGR_GT_Flatten(OGR_G_GetGeometryType(shape)) {
        case wkbPoint where OGR_G_IsEmpty(shape) == 0:
            points.x.append(OGR_G_GetX(shape, 0))
            points.y.append(OGR_G_GetY(shape, 0))
        case wkbMultiPoint, wkbGeometryCollection:
            for number in 0..<OGR_G_GetGeometryCount(shape) {
                if let part = OGR_G_GetGeometryRef(shape, number) { copyPoints(of: part, to: &points) }
            }
        default: break
        }
    }

    /// Repairs and merges a row's polygons, so that overlapping areas count once.
    static func polygons(of parts: PolygonList) -> [[Ring]] {
        guard !parts.isEmpty, !areValid(parts) else { return parts.map(Ring.all) }
        let repaired = PolygonList()
        parts.visit { part in
            guard let valid = OGR_G_MakeValid(part) else { return }
            defer { OGR_G_DestroyGeometry(valid) }
            repaired.copy(of: valid)
        }
        return whole(repaired) { whole in
            guard let joined = OGR_G_UnionCascaded(whole) else { return repaired.map(Ring.all) }
            defer { OGR_G_DestroyGeometry(joined) }
            let result = PolygonList()
            result.copy(of: joined)
            return result.map(Ring.all)
        }
    }

    private static func areValid(_ parts: PolygonList) -> Bool {
        parts.count == 1
            ? parts.map { OGR_G_IsValid($0) != 0 }[0] : whole(parts) { OGR_G_IsValid($0) != 0 }
    }

    /// Calls `body` with the polygons combined into one geometry.
    private static func whole<T>(_ parts: PolygonList, _ body: (OGRGeometryH?) -> T) -> T {
        let whole = OGR_G_CreateGeometry(wkbMultiPolygon)
        defer { OGR_G_DestroyGeometry(whole) }
        parts.visit { _ = OGR_G_AddGeometry(whole, $0) }
        return body(whole)
    }
}

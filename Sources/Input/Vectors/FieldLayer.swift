import CGDAL
import Features
import Mosaic
import Raster

/// How much a file of fields may hold.
public struct FieldLimit: Codable, Equatable, Sendable {
    var rows: Int
    var corners: Int

    /// For a run that has the machine to itself.
    public static let none = FieldLimit(rows: .max, corners: .max)
    /// What a node reads within its gigabyte.
    public static let ofNodes = FieldLimit(rows: 1_000_000, corners: 12_000_000)

    /// Counts a row against what is left of `whole`.
    ///
    /// - Throws: `RasterError` past the limit.
    fileprivate mutating func take(corners: Int, of whole: FieldLimit) throws {
        try VectorSource.reserve(400 + 32 * corners)
        (rows, self.corners) = (rows - 1, self.corners - corners)
        guard rows < 0 || self.corners < 0 else { return }
        throw RasterError(
            "it has more than \(whole.rows) rows or \(whole.corners) corners, the most that a node reads; "
                + "split it, or use arbutus run")
    }
}

/// Where a field is.
struct FieldShape {
    /// Not overlapping, each with its outer ring first.
    var polygons: [[Ring]]
    /// Of a row without polygons: beside them, a point is the place of a label.
    var points: Ring

    /// The outer rings of a field of which `inset` has left nothing.
    var vanished: [Ring] = []

    /// What tells where its polygons lie.
    var outlines: [Ring] { polygons.compactMap(\.first) + vanished }
    var isEmpty: Bool { polygons.isEmpty && points.x.isEmpty }
}

/// A layer of a file of fields: its shapes, and the columns that may name them. Used by one thread.
struct FieldLayer {
    let name: String
    /// nil where the file names none that lies on the Earth.
    let crs: CRS?
    private(set) var rows: [FieldShape] = []
    /// All columns, in the layer's order.
    private(set) var columns: [String] = []
    /// The values of those that may name the rows, or are kept.
    private(set) var values: [String: [String]] = [:]
    /// Those that hold a number with a fraction.
    private(set) var fractional: Set<String> = []
    /// What the format keeps beside the columns: the key of a GeoPackage, the ids of GeoJSON.
    private(set) var key: (name: String, values: [String])?
    /// Why rows have no shape, where the file tells more than that.
    private(set) var faults: [String] = []

    private(set) var kinds: [String: FieldColumn.Kind] = [:]
    /// Columns of whole numbers without their decimals, as names have them.
    private var wholeNumbers: [String: [String]] = [:]
    /// The columns of a table that gave the places.
    private(set) var placeColumns: [String] = []
    /// Where a text has each row, as `line 12`.
    private(set) var places: [String] = []
    /// Rows whose closed lines became polygons.
    private(set) var closedLines = 0

    func asNames(_ column: FieldColumn) -> FieldColumn {
        FieldColumn(name: column.name, values: wholeNumbers[column.name] ?? column.values, kind: column.kind)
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
            return try VectorSource.worded { try choice.choice.layers(of: layers, name: \.name) }
        case .text(let bytes): text = bytes
        }
        guard choice.choice.layer == nil || source.isArchive else {
            throw RasterError("it has no layers; leave out `field_layer`")
        }
        let isJSON = VectorSource.isJSON(text)
        if isJSON { try LongGeometries.check(text) }
        let file: FeatureFile
        do { file = try FeatureFile(text: text, limit: limit.rows, choice: choice.choice) } catch {
            // GDAL takes NaN, which Python writes for missing numbers, and other slips.
            guard isJSON, (try? Json(text)) == nil,
                let lenient = try? VectorFile(geoJSON: String(decoding: text, as: UTF8.self), for: "fields")
            else {
                let isPlace = ["no column has", "several columns have"].contains(where: "\(error)".hasPrefix)
                throw RasterError("\(error)" + (isPlace ? ", or give `field_place=X,Y`" : ""))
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
        var left = limit
        return try files.flatMap { file in
            let (layers, complaints) = VectorFile.collecting {
                Result {
                    try (0..<GDALDatasetGetLayerCount(file.handle)).compactMap { number in
                        try GDALDatasetGetLayer(file.handle, number).map { layer in
                            try FieldLayer(layer, of: file, choice) { try left.take(corners: $0, of: limit) }
                        }
                    }
                }
            }
            file.complaints += complaints
            let read = try layers.get()
            try file.checkWhole()
            return read.filter { !$0.rows.isEmpty }
        }
    }

    private init(_ layer: FeatureLayer, of file: FeatureFile, limit: FieldLimit) throws {
        let kind = file.kind
        (placeColumns, places) = (file.placeColumns, layer.features.map(\.place))
        kinds = layer.kinds.compactMapValues(FieldColumn.Kind.init)
        (name, crs) = (layer.system ?? "degrees", try layer.crs)
        var left = limit
        for (row, feature) in layer.features.enumerated() {
            let polygons = PolygonList()
            feature.copyPolygons(to: polygons)
            let points = feature.parts.compactMap { if case .point(let place) = $0 { place } else { nil } }
            if polygons.isEmpty {
                let lines = feature.parts.compactMap { if case .line(let line) = $0 { line } else { nil } }
                // A receiver begins a new segment after each pause.
                for line in kind == .gpx ? [Array(lines.joined())] : lines {
                    let ring = Ring(x: line.map(\.longitude), y: line.map(\.latitude))
                    if let closed = ring.closed(within: kind == .gpx || kind == .kml ? 0.05 : 0) {
                        polygons.copy([closed])
                    }
                }
                if !polygons.isEmpty { closedLines += 1 }
            }
            try left.take(corners: polygons.corners + points.count, of: limit)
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
        if kind != .geoJSON, !layer.isTable, let place = columns.firstIndex(of: "name") {
            columns.insert(columns.remove(at: place), at: 0)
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

    /// Where all values are text, a column is one of numbers when all of them look so.
    ///
    /// - Parameter name: a column that is text all the same.
    private mutating func readNumbers(besides name: String?) {
        for column in columns where column != name {
            let texts = values[column, default: []]
            let isNumeric = texts.allSatisfy { text in
                text.isEmpty
                    || text.utf8.allSatisfy { "-.,0123456789".utf8.contains($0) }
                        && Double(text.replacing(",", with: ".")) != nil
            }
            guard isNumeric else { continue }
            // 1,000 and 1.000 may be a thousand.
            let whole = texts.map {
                $0.suffix(4).first.map(".,".contains) == true
                    ? $0 : $0.replacing(",", with: ".").asWholeNumber ?? $0
            }
            if whole.contains(where: { $0.contains { ".,".contains($0) } }) {
                fractional.insert(column)
            } else {
                wholeNumbers[column] = whole
            }
        }
    }

    /// - Parameter count: gets the corners of each row.
    private init(_ layer: OGRLayerH, of file: VectorFile, _ choice: FieldColumns, count: (Int) throws -> Void)
        throws
    {
        name = file.title ?? String(cString: OGR_L_GetName(layer))
        crs = OGR_L_GetSpatialRef(layer).flatMap(VectorFile.system)
        let all = LayerColumn.all(of: layer)
        columns = all.map(\.name)
        for column in all { kinds[column.name] = column.kind }
        let needed = choice.named(among: columns)
        var open = all.indices.filter { choice.id == nil || needed.contains(all[$0].name) }
        var (seen, found, ids) = (all.map { _ in Set<String>() }, all.map { _ in [String]() }, [String]())
        let driver = String(cString: GDALGetDriverShortName(GDALGetDatasetDriver(file.handle)))
        let keyName = driver == "GeoJSON" ? "id" : String(cString: OGR_L_GetFIDColumn(layer))
        var isCounted = true
        OGR_L_ResetReading(layer)
        while let feature = OGR_L_GetNextFeature(layer) {
            defer { OGR_F_Destroy(feature) }
            let polygons = PolygonList()
            var points = Ring(x: [], y: [])
            file.copyPolygons(of: feature, to: polygons)
            if polygons.isEmpty, let shape = OGR_F_GetGeometryRef(feature) {
                Self.copyPoints(of: shape, to: &points)
            }
            try count(polygons.corners + points.x.count)
            isCounted = isCounted && OGR_F_GetFID(feature) == rows.count
            if !keyName.isEmpty { ids.append("\(OGR_F_GetFID(feature))") }
            add(polygons, points)
            open.removeAll { place in
                let (column, value) = (all[place], all[place].text(feature))
                found[place].append(value)
                if column.hasFraction(feature) { fractional.insert(column.name) }
                guard !needed.contains(column.name) else { return false }
                // Most columns drop out after a few rows.
                return value.isEmpty || !seen[place].insert(value).inserted
            }
        }
        for place in open { values[columns[place]] = found[place] }
        // GDAL counts features without an id from 0.
        if !keyName.isEmpty, !columns.contains(keyName), driver != "GeoJSON" || !isCounted {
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

    /// The polygons of a row without overlaps: what several of them cover counts once.
    static func polygons(of parts: PolygonList) -> [[Ring]] {
        guard !parts.isEmpty, !isSound(parts) else { return parts.map(Ring.all) }
        let mended = PolygonList()
        parts.visit { part in
            guard let valid = OGR_G_MakeValid(part) else { return }
            defer { OGR_G_DestroyGeometry(valid) }
            mended.copy(of: valid)
        }
        return whole(mended) { whole in
            guard let joined = OGR_G_UnionCascaded(whole) else { return mended.map(Ring.all) }
            defer { OGR_G_DestroyGeometry(joined) }
            let result = PolygonList()
            result.copy(of: joined)
            return result.map(Ring.all)
        }
    }

    private static func isSound(_ parts: PolygonList) -> Bool {
        parts.count == 1
            ? parts.map { OGR_G_IsValid($0) != 0 }[0] : whole(parts) { OGR_G_IsValid($0) != 0 }
    }

    /// Hands `body` the polygons as one geometry.
    private static func whole<T>(_ parts: PolygonList, _ body: (OGRGeometryH?) -> T) -> T {
        let whole = OGR_G_CreateGeometry(wkbMultiPolygon)
        defer { OGR_G_DestroyGeometry(whole) }
        parts.visit { _ = OGR_G_AddGeometry(whole, $0) }
        return body(whole)
    }
}

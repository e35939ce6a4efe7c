import CGDAL
import Mosaic
import Raster

/// How much a file of fields may hold.
public struct FieldLimit: Equatable, Sendable {
    var rows: Int
    var corners: Int

    /// For a run that has the machine to itself.
    public static let none = FieldLimit(rows: .max, corners: .max)
    /// What a node reads within its gigabyte.
    public static let ofNodes = FieldLimit(rows: 1_000_000, corners: 12_000_000)
}

/// A layer of a file of fields: its polygons, and the columns that may name them. Used by one thread.
struct FieldLayer {
    let name: String
    /// nil where the file names none that lies on the Earth.
    let crs: CRS?
    /// The polygons of each row.
    private(set) var rows: [[[Ring]]] = []
    /// All columns, in the layer's order.
    private(set) var columns: [String] = []
    /// The values of those that may name the rows.
    private(set) var values: [String: [String]] = [:]

    /// The layers that have rows.
    ///
    /// - Parameter column: the one that names them; nil: one with different values.
    /// - Throws: `RasterError` past the limit.
    static func all(of file: VectorFile, naming column: String?, limit: FieldLimit) throws -> [FieldLayer] {
        var left = limit
        return try (0..<GDALDatasetGetLayerCount(file.handle)).compactMap { number in
            try GDALDatasetGetLayer(file.handle, number).map { layer in
                try FieldLayer(layer, naming: column) { feature in
                    let parts = PolygonList()
                    file.copyPolygons(of: feature, to: parts)
                    left = FieldLimit(rows: left.rows - 1, corners: left.corners - parts.corners)
                    guard left.rows >= 0, left.corners >= 0 else {
                        throw RasterError(
                            "it has more than \(limit.rows) rows or \(limit.corners) corners, the most that "
                                + "a node reads; split it, or use arbutus run")
                    }
                    return parts
                }
            }
        }.filter { !$0.rows.isEmpty }
    }

    private init(_ layer: OGRLayerH, naming column: String?, parts: (OGRFeatureH) throws -> PolygonList)
        throws
    {
        name = String(cString: OGR_L_GetName(layer))
        crs = OGR_L_GetSpatialRef(layer).flatMap(VectorFile.system)
        let definition = OGR_L_GetLayerDefn(layer)
        columns = (0..<OGR_FD_GetFieldCount(definition)).map {
            String(cString: OGR_Fld_GetNameRef(OGR_FD_GetFieldDefn(definition, $0)))
        }
        let wanted = column.map { FieldNames.column($0, of: columns) }
        var open = columns.indices.filter { place in
            wanted.map { $0 == columns[place] } ?? !FieldNames.isRowNumber(columns[place])
        }
        var seen = columns.map { _ in Set<String>() }
        var found = columns.map { _ in [String]() }
        OGR_L_ResetReading(layer)
        while let feature = OGR_L_GetNextFeature(layer) {
            defer { OGR_F_Destroy(feature) }
            rows.append(Self.polygons(of: try parts(feature)))
            open.removeAll { place in
                let isThere = OGR_F_IsFieldSetAndNotNull(feature, Int32(place)) != 0
                let value = isThere ? String(cString: OGR_F_GetFieldAsString(feature, Int32(place))) : ""
                found[place].append(value)
                guard wanted == nil else { return false }
                // Most columns drop out after a few rows.
                return value.isEmpty || !seen[place].insert(value).inserted
            }
        }
        for place in open { values[columns[place]] = found[place] }
    }

    /// The polygons of a row without overlaps: what several of them cover counts once.
    private static func polygons(of parts: PolygonList) -> [[Ring]] {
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

/// What a table calls its fields.
enum FieldNames {
    /// Columns in which formats and programs number the rows.
    static func isRowNumber(_ column: String) -> Bool {
        ["fid", "ogc_fid", "objectid", "fid_"].contains(column.lowercased())
    }

    /// A column by its name in any case; the text itself when there is none.
    static func column(_ text: String, of columns: [String]) -> String {
        columns.first { $0 == text } ?? columns.first { $0.lowercased() == text.lowercased() } ?? text
    }

    /// The names of all rows of a file's layers.
    ///
    /// - Throws: `RasterError` when the column asked for is missing, or does not tell the rows apart.
    static func names(of layers: [FieldLayer], _ wanted: String?) throws -> [String] {
        let count = layers.reduce(0) { $0 + $1.rows.count }
        guard let wanted else {
            let shared = layers[0].columns.first { column in
                let values = layers.flatMap { $0.values[column] ?? [] }
                return values.count == count && Set(values).count == count
            }
            return shared.map { column in layers.flatMap { $0.values[column] ?? [] } }
                ?? (1...count).map(String.init)
        }
        let values = try layers.flatMap { layer in
            guard let values = layer.values[column(wanted, of: layer.columns)] else {
                throw RasterError(
                    "it has no column \(wanted.quoted); `field_id` may name one of "
                        + layer.columns.joined(separator: ", ").onOneLine)
            }
            return values
        }
        if let row = values.firstIndex(of: "") {
            throw RasterError(
                "the column \(wanted.quoted) is empty in row \(row + 1); choose another `field_id`, or leave "
                    + "it out")
        }
        var first: [String: Int] = [:]
        for (row, value) in values.enumerated() {
            if let earlier = first.updateValue(row, forKey: value) {
                throw RasterError(
                    "the column \(wanted.quoted) has \(value.quoted) in rows \(earlier + 1) and \(row + 1), "
                        + "and names each field once; choose another `field_id`, or leave it out")
            }
        }
        return values
    }

    /// `a, b, c and 4 more`.
    static func some(_ names: [String]) -> String {
        let shown = names.prefix(3).map(\.onOneLine).joined(separator: ", ")
        return names.count > 3 ? "\(shown) and \(names.count - 3) more" : shown
    }
}

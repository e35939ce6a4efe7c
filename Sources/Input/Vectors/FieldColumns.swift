import Basics
import Features
import Plans
public import Requests

/// Selects the attribute columns that a zonal statistics table takes from a vector file of fields, the
/// polygons or points to measure.
public struct FieldColumns: Sendable {
    /// The column that names the fields. The default is the first column with unique, non-fractional values,
    /// then the feature IDs, then the row numbers.
    public var id: String?
    /// The additional columns to copy into the table, or nil for all.
    public var kept: [String]?

    var choice = FeatureReadOptions()

    /// Takes the selection from a request's field options.
    public init(_ request: MosaicRequest) {
        id = request.fieldID
        kept = request.keep ?? []
        choice.layer = request.fieldLayer
        choice.coordinateColumns = request.fieldPlace
        choice.crs = request.fieldCRS
        choice.prefersPoints = request.radius != nil
    }

    /// Selects columns by name, ignoring case.
    public init(id: String? = nil, kept: [String]? = []) {
        self.id = id
        self.kept = kept
    }

    /// Returns the requested columns among a layer's columns.
    func named(among columns: [String]) -> Set<String> {
        Set(((kept ?? columns) + [id].compactMap(\.self)).compactMap { Self.column($0, of: columns) })
    }

    private static func column(_ text: String, of columns: [String]) -> String? {
        columns.first { $0 == text } ?? columns.first { $0.lowercased() == text.lowercased() }
    }

    /// Finds an attribute column or the primary key of a layer by name.
    ///
    /// - Parameter option: the request option that named the column, for error messages.
    /// - Throws: `RasterError` when no column has that name.
    private static func find(_ text: String, in layer: FieldLayer, for option: String) throws -> FieldColumn {
        let all = layer.columns + (layer.key.map { [$0.name] } ?? [])
        guard let name = column(text, of: all), let values = layer.values[name] ?? layer.key?.values else {
            throw RasterError(
                "it has no column \(text.quoted); "
                    + (all.isEmpty
                        ? "leave out `\(option)`"
                        : "`\(option)` may name one of " + all.joined(separator: ", ").onOneLine))
        }
        return FieldColumn(name: name, values: values, kind: layer.kinds[name])
    }

    /// Returns the additional columns to copy into the table.
    ///
    /// - Throws: `RasterError` when one is missing.
    func kept(of layer: FieldLayer) throws -> [FieldColumn] {
        try (kept ?? layer.columns + (layer.key.map { [$0.name] } ?? [])).map {
            try Self.find($0, in: layer, for: "keep")
        }
    }

    /// Returns the column that names a layer's rows, or nil if they are to be numbered.
    ///
    /// - Throws: `RasterError` when the column asked for is missing, or does not tell the rows apart.
    func names(of layer: FieldLayer, warnings: inout [String]) throws -> FieldColumn? {
        guard let id else { return choose(in: layer, &warnings) }
        let column = layer.formattedAsNames(try Self.find(id, in: layer, for: "field_id"))
        if let namingProblem = Self.namingProblem(of: column.values) {
            throw RasterError(
                "the column \(id.quoted) \(namingProblem); choose another `field_id`, or leave it out")
        }
        return column
    }

    /// Returns why the values cannot identify the fields, or nil if they can.
    private static func namingProblem(of values: [String]) -> String? {
        if let row = values.firstIndex(of: "") { return "is empty in row \(row + 1)" }
        var first: [String: Int] = [:]
        for (row, value) in values.enumerated() {
            if let earlier = first.updateValue(row, forKey: value) {
                return
                    """
                    has \(value.quoted) in rows \(earlier + 1) and \(row + 1), but each field needs a \
                    unique name
                    """
            }
        }
        return nil
    }

    private func choose(in layer: FieldLayer, _ warnings: inout [String]) -> FieldColumn? {
        // These columns hold automatic row numbers.
        let counters = ["fid", "ogc_fid", "objectid", "fid_"]
        let candidates = layer.columns.filter { !counters.contains($0.lowercased()) }
        let columns = candidates.lazy.filter { !layer.fractional.contains($0) }.compactMap { name in
            layer.values[name].map {
                layer.formattedAsNames(FieldColumn(name: name, values: $0, kind: layer.kinds[name]))
            }
        }
        let key = layer.key.map { FieldColumn(name: $0.name, values: $0.values) }
        let chosen =
            columns.first { Self.namingProblem(of: $0.values) == nil }
            ?? key.flatMap { Self.namingProblem(of: $0.values) == nil ? $0 : nil }
        // Users expect a column called `name` to name the fields.
        if let name = Self.column("name", of: candidates), name != chosen?.name,
            Self.column(name, of: kept ?? []) == nil,
            layer.values[name].map({ Self.namingProblem(of: $0) != nil }) ?? true
        {
            let choice = chosen.map { "named by the column \($0.name.quoted)" } ?? "numbered"
            warnings.append(
                "the column \(name.quoted) has empty or duplicate values, so the fields are \(choice); add "
                    + "`keep=\(name.onOneLine)` to include it in the table")
        }
        return chosen
    }
}

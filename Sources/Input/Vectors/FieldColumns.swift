import Features
public import Mosaic
import Raster

/// The columns of a file of fields that a table gets.
public struct FieldColumns: Sendable {
    /// Whose values are the fields' names; nil: the first whose values are all different and no fractions,
    /// else the ids of the features, else the rows are numbered.
    public var id: String?
    /// Those that go along with the names; nil: all.
    public var kept: [String]?

    var choice = FeatureChoice()

    /// All that a request says of its file of fields.
    public init(_ request: MosaicRequest) {
        (id, kept) = (request.fieldID, request.keep ?? [])
        (choice.layer, choice.place, choice.system) = (
            request.fieldLayer, request.fieldPlace, request.fieldCRS
        )
        choice.prefersPoints = request.radius != nil
    }

    /// Columns by their names, in any case.
    public init(id: String? = nil, kept: [String]? = []) { (self.id, self.kept) = (id, kept) }

    /// Those of a layer's columns that are asked for.
    func named(among columns: [String]) -> Set<String> {
        Set(((kept ?? columns) + [id].compactMap(\.self)).compactMap { Self.column($0, of: columns) })
    }

    private static func column(_ text: String, of columns: [String]) -> String? {
        columns.first { $0 == text } ?? columns.first { $0.lowercased() == text.lowercased() }
    }

    /// A column of a layer, or its key.
    ///
    /// - Parameter option: names it.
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

    /// The columns that go along with the names.
    ///
    /// - Throws: `RasterError` when one is missing.
    func kept(of layer: FieldLayer) throws -> [FieldColumn] {
        try (kept ?? layer.columns + (layer.key.map { [$0.name] } ?? [])).map {
            try Self.find($0, in: layer, for: "keep")
        }
    }

    /// The column that names a layer's rows; nil: they are numbered.
    ///
    /// - Throws: `RasterError` when the column asked for is missing, or does not tell the rows apart.
    func names(of layer: FieldLayer, warnings: inout [String]) throws -> FieldColumn? {
        guard let id else { return Self.choose(in: layer, &warnings) }
        let column = layer.asNames(try Self.find(id, in: layer, for: "field_id"))
        if let flaw = Self.flaw(of: column.values) {
            throw RasterError("the column \(id.quoted) \(flaw); choose another `field_id`, or leave it out")
        }
        return column
    }

    /// Why values name no fields; nil where they do.
    private static func flaw(of values: [String]) -> String? {
        if let row = values.firstIndex(of: "") { return "is empty in row \(row + 1)" }
        var first: [String: Int] = [:]
        for (row, value) in values.enumerated() {
            if let earlier = first.updateValue(row, forKey: value) {
                return "has \(value.quoted) in rows \(earlier + 1) and \(row + 1), and names each field once"
            }
        }
        return nil
    }

    private static func choose(in layer: FieldLayer, _ warnings: inout [String]) -> FieldColumn? {
        // In these, formats and programs number the rows.
        let counters = ["fid", "ogc_fid", "objectid", "fid_"]
        let candidates = layer.columns.filter { !counters.contains($0.lowercased()) }
        let columns = candidates.lazy.filter { !layer.fractional.contains($0) }.compactMap { name in
            layer.values[name].map {
                layer.asNames(FieldColumn(name: name, values: $0, kind: layer.kinds[name]))
            }
        }
        let key = layer.key.map { FieldColumn(name: $0.name, values: $0.values) }
        let taken =
            columns.first { flaw(of: $0.values) == nil }
            ?? key.flatMap { flaw(of: $0.values) == nil ? $0 : nil }
        // People expect the column `name`.
        if let name = column("name", of: candidates), name != taken?.name,
            layer.values[name].map({ flaw(of: $0) != nil }) ?? true
        {
            let choice = taken.map { "named by the column \($0.name.quoted)" } ?? "numbered"
            warnings.append(
                "the column \(name.quoted) has empty or equal values, so the fields are \(choice); add "
                    + "`keep=\(name.onOneLine)` to have it in the table")
        }
        return taken
    }
}

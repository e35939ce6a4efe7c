import Foundation

/// Finds the column that names the entries of a file or layer.
struct NameColumn {
    /// A column as some rows have it.
    private struct Column {
        let name: String
        let kind: FieldWords.NameKind
        var values: Set<String> = []
        var filled = 0
        var texts = 0
        var integers = 0
        var characters = 0

        /// Short texts, most of which differ.
        var tellsApart: Bool { isText && 2 * values.count > filled }
        var isText: Bool { 5 * texts >= 4 * filled && characters <= 60 * filled }

        /// Ids that programs make for each other.
        var isUnspoken: Bool { values.contains { UUID(uuidString: $0) != nil } }

        mutating func add(_ value: String) {
            filled += 1
            values.insert(value)
            characters += value.count
            if Int(value) != nil { integers += 1 } else if Self.isText(value) { texts += 1 }
        }

        /// Whether people would call something so: no number, date, link, id or list.
        private static func isText(_ value: String) -> Bool {
            // `A1` is a code; `12m` is a measure.
            let isCode = value.first?.isLetter == true && value.last?.isNumber == true
            return (isCode || value.count { $0.isLetter } > 1) && !value.contains("://")
                && !value.contains("\n")
                && !"{[".contains(value.prefix(1)) && UUID(uuidString: value) == nil
                && !["true", "false", "null", "none", "yes", "no", "n/a"].contains(value.lowercased())
                && DateText(value) == nil
        }
    }

    /// Rows that decide.
    static let maxRows = 500

    private var columns: [Column] = []
    private var places: [String: Int] = [:]
    private var rows = 0

    /// Takes the columns of a row that have a value, or may have one.
    mutating func add(_ fields: [EntryCollector.Field]) {
        rows += 1
        for field in fields {
            let value = field.value.trimmingCharacters(in: .whitespacesAndNewlines)
            guard !value.isEmpty else { continue }
            let place = places[field.name] ?? columns.count
            if place == columns.count {
                places[field.name] = place
                columns.append(Column(name: field.name, kind: FieldWords.nameKind(field.name)))
            }
            columns[place].add(value)
        }
    }

    /// The column to prefer to those that are called `name` and so on; nil: they are best, or there is none.
    ///
    /// First comes what is called like a name, then the codes of plots, then texts that tell the rows apart,
    /// then other texts, and numbers and ids last.
    var choice: String? {
        func most(_ found: [Column]) -> String? {
            let best = found.map(\.values.count).max()
            return found.first { $0.values.count == best }?.name
        }
        func has(_ kind: FieldWords.NameKind, _ isFit: (Column) -> Bool = { _ in true }) -> Bool {
            columns.contains { $0.kind == kind && isFit($0) }
        }
        if has(.name) { return nil }
        if let named = most(columns.filter { $0.kind == .likeName }) { return named }
        if has(.place, \.tellsApart) { return nil }
        if let plot = most(columns.filter { $0.kind == .plot && 2 * $0.filled >= rows && !$0.isUnspoken }) {
            return plot
        }
        let others = columns.filter { $0.kind == .other }
        if let first = others.first(where: { $0.tellsApart && 2 * $0.filled >= rows }) { return first.name }
        if has(.place) { return nil }
        if let text = most(others.filter { $0.isText && ($0.values.count > 1 || rows == 1) }) { return text }
        if let id = most(columns.filter { $0.kind == .id && $0.values.count == rows && !$0.isUnspoken }) {
            return id
        }
        return others.first { rows > 2 && $0.integers == rows && $0.values.count == rows }?.name
    }
}

import Foundation

/// Guesses which column of an imported table or layer holds the names of the entries.
struct NameColumn {
    /// Statistics about one column over the sampled rows.
    private struct Column {
        let name: String
        let kind: AttributeNames.NameKind
        var values: Set<String> = []
        var valueCount = 0
        var textCount = 0
        var integerCount = 0
        var characterCount = 0

        /// Whether the values are short texts, most of which differ.
        var isDistinctive: Bool { isText && 2 * values.count > valueCount }
        /// Whether at least four in five values could be names, and the mean length is at most 60 characters.
        var isText: Bool { 5 * textCount >= 4 * valueCount && characterCount <= 60 * valueCount }

        /// Whether the column has machine-generated ids.
        var hasUUIDs: Bool { values.contains { UUID(uuidString: $0) != nil } }

        mutating func add(_ value: String) {
            valueCount += 1
            values.insert(value)
            characterCount += value.count
            if Int(value) != nil { integerCount += 1 } else if Self.isText(value) { textCount += 1 }
        }

        /// Whether a value could be a name: it is not a number, date, link, id or list.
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

    /// The number of rows that are sampled.
    static let maxRows = 500

    private var columns: [Column] = []
    private var columnIndices: [String: Int] = [:]
    private var rowCount = 0

    /// Adds the non-empty values of one row.
    mutating func add(_ fields: [EntryCollector.Field]) {
        rowCount += 1
        for field in fields {
            let value = field.value.trimmingCharacters(in: .whitespacesAndNewlines)
            guard !value.isEmpty else { continue }
            let index = columnIndices[field.name] ?? columns.count
            if index == columns.count {
                columnIndices[field.name] = index
                columns.append(Column(name: field.name, kind: AttributeNames.nameKind(field.name)))
            }
            columns[index].add(value)
        }
    }

    /// The column that best names the entries. It is nil if a standard header such as `name` is best, or if
    /// no column is suitable.
    ///
    /// Headers that resemble "name" rank first, then plot codes, then texts that tell the rows apart, then
    /// other texts, and numbers and ids last.
    var choice: String? {
        func mostVaried(_ found: [Column]) -> String? {
            let best = found.map(\.values.count).max()
            return found.first { $0.values.count == best }?.name
        }
        func has(_ kind: AttributeNames.NameKind, _ isFit: (Column) -> Bool = { _ in true }) -> Bool {
            columns.contains { $0.kind == kind && isFit($0) }
        }
        if has(.name) { return nil }
        if let named = mostVaried(columns.filter { $0.kind == .likeName }) { return named }
        if has(.place, \.isDistinctive) { return nil }
        if let plot = mostVaried(
            columns.filter { $0.kind == .plot && 2 * $0.valueCount >= rowCount && !$0.hasUUIDs })
        {
            return plot
        }
        let others = columns.filter { $0.kind == .other }
        if let first = others.first(where: { $0.isDistinctive && 2 * $0.valueCount >= rowCount }) {
            return first.name
        }
        if has(.place) { return nil }
        if let text = mostVaried(others.filter { $0.isText && ($0.values.count > 1 || rowCount == 1) }) {
            return text
        }
        if let id = mostVaried(
            columns.filter { $0.kind == .id && $0.values.count == rowCount && !$0.hasUUIDs })
        {
            return id
        }
        return others.first { rowCount > 2 && $0.integerCount == rowCount && $0.values.count == rowCount }?
            .name
    }
}

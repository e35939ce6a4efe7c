import Features
import Foundation

/// The map entries imported from a file, with warnings about skipped or ambiguous data.
public struct ImportedEntries: Equatable, Sendable {
    public var entries: [Entry]
    /// The messages for the user.
    public var warnings: [String]
}

/// Converts a file's features into entries, and collects warnings about those that are invalid.
struct EntryCollector {
    /// A name and a value, as the file has them.
    typealias Field = Feature.Attribute

    /// The file's shapes with the same id are parts of one entry.
    var joinsParts = false
    private var entries: [Entry] = []
    private var indexByID: [UUID: Int] = [:]
    private var warnings: [String] = []
    private var hasMoreWarnings = false
    /// The reasons for the first few skipped features.
    private var skipReasons: [String] = []
    private var skippedCount = 0
    /// Ambiguous dates. The file's other dates decide whether the day or the month comes first.
    private var ambiguousDates: [(entry: Int, date: DateText, text: String)] = []
    private var provenDateOrders: Set<DateText.Order> = []
    private var usesByAttribute: [String: AttributeNames.Use] = [:]
    /// The column chosen for the entries' names, if no header clearly marks one.
    private var nameColumn: String?

    /// Adds the features of a layer in degrees.
    mutating func add(_ layer: FeatureLayer) throws {
        if layer.isTable { chooseName(among: layer.features.lazy.map(\.attributes)) }
        for feature in layer.features {
            switch feature.geometry {
            case .shape(let shape): try add(shape, feature.attributes, at: feature.position)
            case .missing(let reason), .broken(let reason): skip(reason)
            }
        }
    }

    /// Decides by the first rows which column names the entries.
    private mutating func chooseName(among rows: some Sequence<[Field]>) {
        var names = NameColumn()
        for fields in rows.prefix(NameColumn.maxRows) { names.add(fields) }
        nameColumn = names.choice
        usesByAttribute = [:]
    }

    /// Adds a warning unless it is a duplicate. The number is capped, since each row may have the same fault.
    mutating func warn(_ sentence: String) {
        guard !warnings.contains(sentence) else { return }
        if warnings.count < 20 { warnings.append(sentence) } else { hasMoreWarnings = true }
    }

    /// Records why a feature is skipped, such as `line 12 has no coordinates`.
    mutating func skip(_ reason: String) {
        skippedCount += 1
        if skipReasons.count < 5 { skipReasons.append(reason) }
    }

    /// Adds an entry, or skips it if its shape is invalid.
    ///
    /// - Parameter position: the feature's position in the file for messages, such as `line 12`.
    mutating func add(_ shape: Entry.Shape, _ fields: [Field], at position: @autoclosure () -> String) throws
    {
        guard entries.count < EntryLimits.entries else {
            throw EntryError("it has more than \(EntryLimits.entries) entries; split the file")
        }
        var checked: Entry.Shape
        do { checked = try shape.checked() } catch {
            skip("\(position()): \(error)")
            return
        }
        let count = checked.pointCount
        if count > Entry.pointLimit {
            guard let thinned = checked.thinned(to: Entry.pointLimit) else {
                return skip("\(position()) has \(count) points, more than \(Entry.pointLimit); split it")
            }
            checked = thinned
            warn(
                "The shape of \(position()) has \(count) points; \(thinned.pointCount) were kept."
            )
        }
        var entry = Entry(name: "", shape: checked)
        let assigned = assignRoles(fields)
        if let id = assigned[.id].flatMap({ UUID(uuidString: $0) }) {
            if let former = indexByID[id] {
                guard joinsParts else {
                    warn(
                        "Two entries have the id \(id.uuidString.lowercased()); the second one got a new id.")
                    return append(&entry, assigned, position())
                }
                try entries[former].shape = Entry.Shape.several([entries[former].shape, checked]).checked()
                return
            }
            entry.id = id
            indexByID[id] = entries.count
        }
        append(&entry, assigned, position())
    }

    private mutating func append(_ entry: inout Entry, _ fields: AssignedFields, _ position: String) {
        entry.name = truncated(fields[.name]?.tidyLine ?? "", to: Entry.nameLimit, "name", position)
        var notes = fields.others.map { "\($0.name): \($0.value)" }
        if let id = fields[.id], UUID(uuidString: id) == nil { notes.insert("id: \(id)", at: 0) }
        if let note = fields[.note] { notes.insert(note, at: 0) }
        entry.creator = fields[.creator]?.tidyLine ?? ""
        entry.isShared = ["true", "1", "yes", "t"].contains(fields[.shared]?.lowercased())
        if let date = fields.date { setDate(date, &entry, &notes, position) }
        entry.note = truncated(notes.joined(separator: "\n").tidyLines, to: Entry.noteLimit, "note", position)
        entries.append(entry)
    }

    private mutating func truncated(_ text: String, to limit: Int, _ what: String, _ position: String)
        -> String
    {
        guard text.utf8.count > limit, text.count > limit else { return text }
        warn("The \(what) of \(position) has more than \(limit) characters; the rest was left out.")
        return String(text.prefix(limit - 1)) + "…"
    }

    private mutating func setDate(
        _ text: String, _ entry: inout Entry, _ notes: inout [String], _ position: String
    ) {
        guard let date = DateText(text), var value = date.value() else {
            warn(
                "Not a date: “\(text.tidyLine.prefix(40))” (\(position)). It was added to the note; "
                    + "use 2024-07-01.")
            notes.append("date: \(text)")
            return
        }
        if date.isWithoutZone {
            // Databases and spreadsheets write a plain date as midnight.
            if value.hasSuffix("T00:00:00Z") {
                value = String(value.prefix(10))
            } else {
                warn("Times without a time zone were read as UTC.")
            }
        }
        if date.order == .unknown {
            ambiguousDates.append((entries.count, date, text))
        } else {
            entry.date = value
        }
        // Only 31/12/2024 and 12/31/2024 prove an order; 2024-12-31 is written by programs.
        if date.provesOrder { provenDateOrders.insert(date.order) }
    }

    /// Returns the collected entries and warnings.
    ///
    /// - Parameter emptyFileMessage: the error message for a file without any features.
    /// - Throws: `EntryError` if no entry was collected.
    mutating func finished(_ emptyFileMessage: String) throws -> ImportedEntries {
        guard !entries.isEmpty else {
            throw EntryError(skipReasons.isEmpty ? emptyFileMessage : skipReasons.joined(separator: "; "))
        }
        resolveAmbiguousDates()
        if skippedCount > 0 {
            let more =
                skippedCount > skipReasons.count ? "; and \(skippedCount - skipReasons.count) more" : ""
            warnings.insert("Left out: \(skipReasons.joined(separator: "; "))\(more)".sentence, at: 0)
        }
        if hasMoreWarnings { warnings.append("There are more warnings like these.") }
        if entries.count > EntryLimits.warningThreshold {
            warnings.insert(
                "The file has \(entries.count) entries. If these are too many, undo the import and "
                    + "upload a file with only the entries you need.", at: 0)
        }
        return ImportedEntries(entries: entries, warnings: warnings)
    }

    private mutating func resolveAmbiguousDates() {
        guard let example = ambiguousDates.first else { return }
        let order = provenDateOrders.count == 1 ? provenDateOrders.first : nil
        for (index, date, text) in ambiguousDates {
            if let order {
                entries[index].date = date.value(order)
            } else {
                entries[index].note += (entries[index].note.isEmpty ? "" : "\n") + "date: \(text.tidyLine)"
            }
        }
        if order == nil {
            warn(
                "Dates such as “\(example.text.tidyLine)” may start with the day or the month. "
                    + "They were added to the notes; use 2024-07-01 to import them as dates.")
        }
    }

    /// A feature's attributes, assigned to the properties of an entry.
    private struct AssignedFields {
        var values: [(rank: Int, field: Field)?] = Array(
            repeating: nil, count: AttributeNames.Role.allCases.count)
        /// The attributes that match no property of an entry.
        var others: [Field] = []

        subscript(role: AttributeNames.Role) -> String? { values[role.rawValue]?.field.value }

        /// Date and time, which tables often keep apart.
        var date: String? {
            guard let date = self[.date], let time = self[.time] else { return self[.date] ?? self[.time] }
            return DateText(date + " " + time) == nil ? date : date + " " + time
        }
    }

    /// Classifies an attribute name. The result is cached, because files repeat the same few names.
    private mutating func use(_ name: String) -> AttributeNames.Use {
        if let known = usesByAttribute[name] { return known }
        let use =
            name == nameColumn
            ? .part(AttributeNames.Meaning(role: .name, rank: -1)) : AttributeNames.use(name)
        if usesByAttribute.count < 10_000 { usesByAttribute[name] = use }
        return use
    }

    private mutating func assignRoles(_ fields: [Field]) -> AssignedFields {
        var assigned = AssignedFields()
        for field in fields where !field.value.isEmpty {
            let meaning: AttributeNames.Meaning
            switch use(field.name) {
            case .part(let found): meaning = found
            case .other:
                assigned.others.append(field)
                continue
            case .style: continue
            }
            let role = meaning.role.rawValue
            guard let former = assigned.values[role] else {
                assigned.values[role] = (meaning.rank, field)
                continue
            }
            if former.field.value == field.value { continue }
            let isBetter = meaning.rank < former.rank
            assigned.others.append(isBetter ? former.field : field)
            if isBetter { assigned.values[role] = (meaning.rank, field) }
        }
        return assigned
    }
}

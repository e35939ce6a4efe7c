import Features
import Foundation

/// What a file holds, and what of it was left out or read with a doubt.
public struct ReadEntries: Equatable, Sendable {
    public var entries: [Entry]
    /// Whole sentences for the person who has the file.
    public var warnings: [String]
}

/// Makes entries of shapes and fields as files have them, and keeps account of what does not fit.
struct EntryCollector {
    /// A name and a value, as the file has them.
    typealias Field = Feature.Attribute

    /// The file's shapes with the same id are parts of one entry.
    var joinsParts = false
    private var entries: [Entry] = []
    private var places: [UUID: Int] = [:]
    private var warnings: [String] = []
    private var hasMore = false
    /// Why something was passed over, of the first few.
    private var reasons: [String] = []
    private var passedOver = 0
    /// Dates of which the whole file decides whether day or month comes first.
    private var openDates: [(entry: Int, date: DateText, text: String)] = []
    private var orders: Set<DateText.Order> = []
    private var uses: [String: FieldWords.Use] = [:]
    /// The column that names the entries, where its own name does not say so.
    private var nameColumn: String?

    /// Adds the features of a layer in degrees.
    mutating func add(_ layer: FeatureLayer) throws {
        if layer.isTable { chooseName(among: layer.features.lazy.map(\.attributes)) }
        for feature in layer.features {
            switch feature.geometry {
            case .shape(let shape): try add(shape, feature.attributes, at: feature.place)
            case .missing(let reason), .broken(let reason): passOver(reason)
            }
        }
    }

    /// Decides by the first rows which column names the entries.
    private mutating func chooseName(among rows: some Sequence<[Field]>) {
        var names = NameColumn()
        for fields in rows.prefix(NameColumn.maxRows) { names.add(fields) }
        (nameColumn, uses) = (names.choice, [:])
    }

    /// Adds a sentence, once; a file with the same fault in each row says so a few times.
    mutating func warn(_ sentence: String) {
        guard !warnings.contains(sentence) else { return }
        if warnings.count < 20 { warnings.append(sentence) } else { hasMore = true }
    }

    /// Leaves something out and says why: `line 12 has no coordinates`.
    mutating func passOver(_ reason: String) {
        passedOver += 1
        if reasons.count < 5 { reasons.append(reason) }
    }

    /// Adds an entry, or passes it over when its shape is none.
    ///
    /// - Parameter place: where the file has it, as `line 12`.
    mutating func add(_ shape: Entry.Shape, _ fields: [Field], at place: @autoclosure () -> String) throws {
        guard entries.count < EntryLimits.entries else {
            throw EntryError("it has more than \(EntryLimits.entries) entries; split the file")
        }
        var checked: Entry.Shape
        do { checked = try shape.checked() } catch {
            passOver("\(place()): \(error)")
            return
        }
        let count = checked.pointCount
        if count > Entry.pointLimit {
            guard let thinned = checked.thinned(to: Entry.pointLimit) else {
                return passOver("\(place()) has \(count) points, more than \(Entry.pointLimit); split it")
            }
            checked = thinned
            warn(
                "The shape of \(place()) has \(count) points; \(thinned.pointCount) were kept."
            )
        }
        var entry = Entry(name: "", shape: checked)
        let sorted = sort(fields)
        if let id = sorted[.id].flatMap({ UUID(uuidString: $0) }) {
            if let former = places[id] {
                guard joinsParts else {
                    warn(
                        "Two entries have the id \(id.uuidString.lowercased()); the second one got a new id.")
                    return append(&entry, sorted, place())
                }
                try entries[former].shape = Entry.Shape.several([entries[former].shape, checked]).checked()
                return
            }
            entry.id = id
            places[id] = entries.count
        }
        append(&entry, sorted, place())
    }

    private mutating func append(_ entry: inout Entry, _ fields: Sorted, _ place: String) {
        entry.name = cut(fields[.name]?.tidyLine ?? "", to: Entry.nameLimit, "name", place)
        var notes = fields.others.map { "\($0.name): \($0.value)" }
        if let id = fields[.id], UUID(uuidString: id) == nil { notes.insert("id: \(id)", at: 0) }
        if let note = fields[.note] { notes.insert(note, at: 0) }
        entry.creator = fields[.creator]?.tidyLine ?? ""
        entry.isShared = ["true", "1", "yes", "t"].contains(fields[.shared]?.lowercased())
        if let date = fields.date { take(date, &entry, &notes, place) }
        entry.note = cut(notes.joined(separator: "\n").tidyLines, to: Entry.noteLimit, "note", place)
        entries.append(entry)
    }

    private mutating func cut(_ text: String, to limit: Int, _ what: String, _ place: String) -> String {
        guard text.utf8.count > limit, text.count > limit else { return text }
        warn("The \(what) of \(place) has more than \(limit) characters; the rest was left out.")
        return String(text.prefix(limit - 1)) + "…"
    }

    private mutating func take(_ text: String, _ entry: inout Entry, _ notes: inout [String], _ place: String)
    {
        guard let date = DateText(text), var value = date.value() else {
            warn(
                "Not a date: “\(text.tidyLine.prefix(40))” (\(place)). It was added to the note; "
                    + "use 2024-07-01.")
            notes.append("date: \(text)")
            return
        }
        if date.isWithoutZone {
            // Databases and spreadsheets write a day so.
            if value.hasSuffix("T00:00:00Z") {
                value = String(value.prefix(10))
            } else {
                warn("Times without a time zone were read as UTC.")
            }
        }
        if date.order == .unknown {
            openDates.append((entries.count, date, text))
        } else {
            entry.date = value
        }
        // Only 31/12/2024 and 12/31/2024 prove an order; 2024-12-31 is written by programs.
        if date.isProof { orders.insert(date.order) }
    }

    /// All that was read.
    ///
    /// - Parameter nothing: the reason when the file has no entries at all.
    /// - Throws: `EntryError` when there is nothing.
    mutating func finished(_ nothing: String) throws -> ReadEntries {
        guard !entries.isEmpty else {
            throw EntryError(reasons.isEmpty ? nothing : reasons.joined(separator: "; "))
        }
        settleDates()
        if passedOver > 0 {
            let more = passedOver > reasons.count ? "; and \(passedOver - reasons.count) more" : ""
            warnings.insert("Left out: \(reasons.joined(separator: "; "))\(more)".sentence, at: 0)
        }
        if hasMore { warnings.append("There are more warnings like these.") }
        if entries.count > EntryLimits.usualEntries {
            warnings.insert(
                "The file has \(entries.count) entries. If these are too many, undo the import and "
                    + "upload a file with those that you need.", at: 0)
        }
        return ReadEntries(entries: entries, warnings: warnings)
    }

    private mutating func settleDates() {
        guard let example = openDates.first else { return }
        let order = orders.count == 1 ? orders.first : nil
        for (index, date, text) in openDates {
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

    /// An entry's fields by what they mean.
    private struct Sorted {
        var values: [(rank: Int, field: Field)?] = Array(
            repeating: nil, count: FieldWords.Role.allCases.count)
        /// What has no place of its own in an entry.
        var others: [Field] = []

        subscript(role: FieldWords.Role) -> String? { values[role.rawValue]?.field.value }

        /// Date and time, which tables often keep apart.
        var date: String? {
            guard let date = self[.date], let time = self[.time] else { return self[.date] ?? self[.time] }
            return DateText(date + " " + time) == nil ? date : date + " " + time
        }
    }

    /// What becomes of a field; files repeat the same few names.
    private mutating func use(_ name: String) -> FieldWords.Use {
        if let known = uses[name] { return known }
        let use =
            name == nameColumn ? .part(FieldWords.Meaning(role: .name, rank: -1)) : FieldWords.use(name)
        if uses.count < 10_000 { uses[name] = use }
        return use
    }

    private mutating func sort(_ fields: [Field]) -> Sorted {
        var sorted = Sorted()
        for field in fields where !field.value.isEmpty {
            let meaning: FieldWords.Meaning
            switch use(field.name) {
            case .part(let found): meaning = found
            case .other:
                sorted.others.append(field)
                continue
            case .style: continue
            }
            let place = meaning.role.rawValue
            guard let former = sorted.values[place] else {
                sorted.values[place] = (meaning.rank, field)
                continue
            }
            if former.field.value == field.value { continue }
            let isBetter = meaning.rank < former.rank
            sorted.others.append(isBetter ? former.field : field)
            if isBetter { sorted.values[place] = (meaning.rank, field) }
        }
        return sorted
    }
}

public import Basics

/// A condition on STAC items in CQL2 (OGC 21-065r2), as text or JSON. It selects the scenes of a job and the
/// results of a STAC search.
public struct ItemFilter: Sendable {
    /// The value of a property or of a literal.
    public enum Value: Codable, Hashable, Sendable {
        case text(String)
        case number(Double)
        case truth(Bool)
        /// Seconds since 1970 of a `TIMESTAMP`, and of the beginning of a `DATE`.
        case instant(Double)
        case day(Double)
        case list([Value])
    }

    indirect enum Operand: Sendable {
        case property(String)
        case literal(Value?)
        case interval(Operand, Operand)
        case lowercased(Operand)
    }

    indirect enum Condition: Sendable {
        case all([Condition])
        case any([Condition])
        case not(Condition)
        /// Compares two operands. `among` lists the accepted results: less (−1), equal (0) or greater (1).
        case order(Operand, Operand, among: [Int])
        case like(Operand, Operand)
        case isNull(Operand)
        case intersects(GeoShape)
        case temporal(TemporalRelation, Operand, Operand)
    }

    enum TemporalRelation: String, CaseIterable {
        case after = "t_after"
        case before = "t_before"
        case during = "t_during"
        case intersects = "t_intersects"
        case disjoint = "t_disjoint"

        func holds(_ a: ClosedRange<Double>, _ b: ClosedRange<Double>) -> Bool {
            switch self {
            case .after: a.lowerBound > b.upperBound
            case .before: a.upperBound < b.lowerBound
            case .during: a.lowerBound > b.lowerBound && a.upperBound < b.upperBound
            case .intersects: a.overlaps(b)
            case .disjoint: !a.overlaps(b)
            }
        }
    }

    /// The maximum length of a request's filter, in UTF-8 bytes.
    public static let maxLength = 16_384
    /// The hint that is shown when a filter matches no item.
    public static let remedy = "put text values in single quotes; to list the properties, run arbutus inspect"

    /// The properties that are needed to evaluate the filter, sorted.
    public let names: [String]
    /// The properties that the user wrote, which messages mention.
    private let writtenNames: [String]
    private let condition: Condition

    /// Parses the filter of a request, which is CQL2 text or CQL2 JSON.
    ///
    /// - Throws: `RequestError` that says what is invalid.
    public init(_ text: String) throws {
        guard text.utf8.count <= Self.maxLength else {
            throw RequestError("`filter` is longer than \(Self.maxLength) bytes; shorten it")
        }
        var json = JSONValue.text(text)
        if text.drop(while: \.isWhitespace).first == "{" {
            do { json = try JSONValue(parsing: text.utf8) } catch {
                throw RequestError("`filter` is not valid JSON: \(error)")
            }
        }
        try self.init(json: json)
    }

    /// Parses an object of CQL2 JSON, or a string of CQL2 text.
    ///
    /// - Throws: `RequestError` that says what is invalid.
    public init(json: JSONValue) throws {
        var compiler = FilterCompiler()
        condition = try compiler.condition(json.text.map(FilterParser.json) ?? json)
        writtenNames = compiler.names.sorted()
        names = compiler.names.union(compiler.hasTemporalOperator ? ["start_datetime", "end_datetime"] : [])
            .sorted()
    }

    /// Whether the condition holds. As in SQL it is unknown, nil, where a property that decides is missing.
    ///
    /// - Parameter properties: the values of `names`, with `geometry` as GeoJSON text.
    public func holds(for properties: [String: Value]) -> Bool? {
        guard case .text(let geometry) = properties["geometry"] else {
            return condition.holds(properties, nil)
        }
        // An invalid geometry counts as missing.
        return condition.holds(properties, try? GeoShape(JSONValue(parsing: geometry.utf8)))
    }

    /// Whether the condition holds for a whole STAC item, or nil if that is unknown.
    public func holds(forItem item: JSONValue) -> Bool? {
        let properties: [String: Value] = names.reduce(into: [:]) { $0[$1] = Value(property: $1, of: item) }
        // An invalid geometry counts as missing.
        let shape = properties["geometry"] == nil ? nil : try? item["geometry"].map { try GeoShape($0) }
        return condition.holds(properties, shape)
    }

    /// Summarises the items' values of the filtered properties, to explain an empty result.
    public func values(in items: [[String: Value]]) -> String {
        writtenNames.map { name in
            let values = items.compactMap { $0[name] }
            return values.isEmpty ? "none has \(name)" : "\(name) is \(Value.summary(of: values))"
        }.joined(separator: "; ")
    }

    /// Returns a warning about the items that were excluded only because they lack a property, if any.
    public func warning(about rejected: [[String: Value]]) -> String? {
        let undecided = rejected.filter { holds(for: $0) == nil }
        let missing = writtenNames.filter { name in undecided.contains { $0[name] == nil } }
        guard !missing.isEmpty else { return nil }
        return "`filter` leaves out \(undecided.count) item\(undecided.count == 1 ? "" : "s") without "
            + "\(missing.joined(separator: " or ")); to keep such items, add OR \(missing[0]) IS NULL"
    }
}

extension ItemFilter.Condition {
    fileprivate func holds(_ properties: [String: ItemFilter.Value], _ geometry: GeoShape?) -> Bool? {
        func any(_ results: [Bool?]) -> Bool? {
            results.contains(true) ? true : results.contains(nil) ? nil : false
        }
        switch self {
        case .any(let parts): return any(parts.map { $0.holds(properties, geometry) })
        case .all(let parts): return any(parts.map { $0.holds(properties, geometry).map(!) }).map(!)
        case .not(let part): return part.holds(properties, geometry).map(!)
        case .isNull(let operand): return operand.values(properties) == nil
        case .intersects(let shape): return geometry?.intersects(shape)
        case .temporal(let relation, let left, let right):
            guard let left = left.period(properties), let right = right.period(properties) else { return nil }
            return relation.holds(left, right)
        case .order(let other, .literal(.list(let list)), [0]),
            .order(.literal(.list(let list)), let other, [0]):
            return other.values(properties).map { $0 == list }
        case .order(let left, let right, let wanted):
            guard let left = left.values(properties), let right = right.values(properties) else { return nil }
            return any(left.flatMap { a in right.map { a.compared(to: $0).map(wanted.contains) } })
        case .like(let operand, let pattern):
            guard case .text(let pattern) = pattern.values(properties)?.first else { return nil }
            return operand.values(properties).flatMap { any($0.map { $0.isLike(pattern) }) }
        }
    }
}

extension ItemFilter.Operand {
    /// Returns the operand's value or list elements. A comparison holds if it does for any of them.
    fileprivate func values(_ properties: [String: ItemFilter.Value]) -> [ItemFilter.Value]? {
        switch self {
        case .literal(let value): value.map { [$0] }
        case .interval: nil
        case .property(let name): properties[name].map { if case .list(let all) = $0 { all } else { [$0] } }
        case .lowercased(let inner):
            inner.values(properties)?.map {
                if case .text(let text) = $0 { .text(text.lowercased()) } else { $0 }
            }
        }
    }

    /// The operand as a range of seconds since 1970. `datetime` covers the whole period of an item that has
    /// one.
    fileprivate func period(_ properties: [String: ItemFilter.Value]) -> ClosedRange<Double>? {
        func seconds(_ end: Self, ifOpen open: Double) -> Double? {
            let value = end.values(properties)?.first
            return value == .text("..") ? open : value?.seconds
        }
        var ends = (self, self)
        if case .interval(let from, let to) = self { ends = (from, to) }
        if case .property("datetime") = self, properties["end_datetime"] != nil {
            ends = (.property("start_datetime"), .property("end_datetime"))
        }
        guard let from = seconds(ends.0, ifOpen: -.infinity), let to = seconds(ends.1, ifOpen: .infinity),
            from <= to
        else { return nil }
        return from...to
    }
}

extension ItemFilter.Value {
    /// Reads a property of a STAC item. The `datetime` of an item that has only a period is its start.
    public init?(property: String, of item: JSONValue) {
        let name = String(property.trimmingPrefix("properties."))
        let parent = ["id", "collection", "geometry", "bbox"].contains(name) ? item : item["properties"]
        var found = parent?[name] ?? name.split(separator: ".").reduce(parent) { $0?[String($1)] } ?? .none
        if name == "datetime", found == .none { found = parent?["start_datetime"] ?? .none }
        self.init(tree: found)
    }

    /// Returns nil for null. An object becomes an empty list, which is not null and matches no comparison.
    init?(tree: JSONValue) {
        switch tree {
        case .none: return nil
        case .flag(let truth): self = .truth(truth)
        case .number, .longNumber: self = .number(tree.number ?? .nan)
        case .text(let text): self = .text(text)
        case .list, .object: self = .list((tree.list ?? []).compactMap { Self(tree: $0) })
        }
    }

    /// Returns nil for null, objects and empty strings.
    public init?(_ json: Json) {
        func scalar(_ json: Json) -> Self? {
            json.string.map(Self.text) ?? json.number.map(Self.number) ?? json.bool.map(Self.truth)
        }
        guard let value = scalar(json) ?? json.array.map({ .list($0.compactMap(scalar)) }), value != .text("")
        else { return nil }
        self = value
    }

    /// The value as a CQL2 literal.
    public var written: String {
        switch self {
        case .text(let text):
            "'\(RequestError.quoted(text).dropFirst().dropLast().replacing("'", with: "''"))'"
        case .number(let number): RequestError.formatted(number)
        case .truth(let truth): "\(truth)"
        case .instant(let time): "TIMESTAMP('\(Timestamp.text(time))')"
        case .day(let time): "DATE('\(Timestamp.day(time))')"
        case .list(let all): "(\(all.prefix(8).map(\.written).joined(separator: ", ")))"
        }
    }

    /// Lists the distinct values for a message, or only their range if there are many.
    public static func summary(of values: [Self]) -> String {
        let numbers = Set(values.compactMap { if case .number(let number) = $0 { number } else { nil } })
        let all =
            numbers.isEmpty
            ? Set(values.map(\.written)).sorted() : numbers.sorted().map(RequestError.formatted)
        return all.count > 6 ? "\(all[0]) to \(all[all.count - 1])" : all.joined(separator: ", ")
    }

    /// Parses a date or a timestamp.
    static func time(_ text: String) -> Self? {
        Timestamp.seconds(text).map { text.utf8.count > 10 ? .instant($0) : .day($0) }
    }

    fileprivate var seconds: Double? {
        switch self {
        case .text(let text): Timestamp.seconds(text)
        case .instant(let time), .day(let time): time
        case .number, .truth, .list: nil
        }
    }

    /// Returns −1, 0 or 1, or nil for values of different kinds. Catalogues write numbers and times as text.
    public func compared(to other: Self) -> Int? { order(to: other) ?? other.order(to: self).map(-) }

    private func order(to other: Self) -> Int? {
        func order<T: Comparable>(_ a: T?, _ b: T) -> Int? { a.map { $0 < b ? -1 : $0 == b ? 0 : 1 } }
        switch (self, other) {
        case (.number(let a), .number(let b)): return order(a, b)
        case (.truth(let a), .truth(let b)): return order(a ? 1 : 0, b ? 1 : 0)
        case (.text(let a), .number(let b)): return order(Double(a), b)
        case (.text, .instant(let b)), (.instant, .instant(let b)): return order(seconds, b)
        case (_, .day(let b)): return order(seconds.map { ($0 / 86_400).rounded(.down) * 86_400 }, b)
        case (.text(let a), .text(let b)): return Self.time(b).flatMap(self.order) ?? order(a, b)
        default: return nil
        }
    }

    /// Matches a LIKE pattern: `%` matches any text, `_` one character, and `\` escapes the next character.
    fileprivate func isLike(_ pattern: String) -> Bool? {
        guard case .text(let whole) = self else { return nil }
        let text = Array(whole)
        // `ends` has the lengths of the prefixes that the pattern matches so far.
        var ends = [0]
        var rest = pattern[...]
        while let mark = rest.popFirst(), let first = ends.first {
            if mark == "%" { rest = rest.drop { $0 == "%" } }
            let literal = mark == "\\" ? rest.popFirst() : mark
            ends =
                mark == "%"
                ? Array(first...text.count)
                : ends.filter { $0 < text.count && (mark == "_" || text[$0] == literal) }.map { $0 + 1 }
        }
        return ends.last == text.count
    }
}
